package offline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/proffer-go/proffer/detect"
	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

const (
	// plainHost is the first agent where it is not detected.
	plainHost = "cpus:4;mem:8192;disk:20480;ports:[31000-32000]"

	gpuHost           = "cpus:24;gpus:2;mem:24576;disk:409600;ports:[21000-24000,30000-34000];bugs(debug_role):{a,b,c}"
	gpuHostAttributes = "rack:abc;zone:west;os:centos5;level:10;keys:[1000-1500]"
	reservedHost      = "cpus:4;mem:2048;cpus(tuyucheng):8;mem(tuyucheng):4096"

	guarantee  = "cpus:1;mem:512;disk:256" // of etlRole
	limit      = "cpus:9"                  // of helloRole: its 8 reserved ones and one more
	helloTime  = 500 * time.Millisecond    // a hello task's run
	greedyTime = 2 * time.Second           // a greedy task's run

	demoStep  = 100 * time.Millisecond // how far the clock moves at a time
	demoLimit = 60 * time.Second       // of the cluster's time: by then every task has finished, or something is wrong
)

var demoCommand = cli.Command{Name: "demo", Summary: "run a master, three agents and four frameworks in this process", Usage: demoUsage,
	Interrupts: 1, Flags: demoFlags}

// run runs a whole cluster in this process and tells what happens. It succeeds only if every task finished and all resources were returned.
func (o *demoOptions) run(c *cli.Call) error {
	defer cli.KeepBrokenPipes()()
	first, warnings, err := o.firstAgent()
	if err != nil {
		return cli.Exit(cli.ExitUsage, err)
	}
	for _, w := range warnings {
		c.Tell(w.String())
	}
	dir, err := os.MkdirTemp("", "proffer-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	d := newDemo(o.seed, dir, c.Stdout)
	if o.record != "" {
		d.cluster.Record(host.TapesIn(o.record))
	}
	err = d.run(c.Ctx, first)
	d.cluster.Close() // ends the tapes
	return errors.Join(err, d.unrecorded)
}

const demoUsage = `usage: proffer demo [flags]

Runs a master, three agents and four frameworks in this process, in virtual time. It prints each offer, where each task runs, and why
a framework gets no offers.

`

type demoOptions struct {
	seed                  uint64
	noDetect              bool
	resources, attributes string
	record                string // a directory, "" none
}

func demoFlags(f *cli.Flags) (check, run cli.Action) {
	var o demoOptions
	f.Uint64Var(&o.seed, "seed", 1, "seed of the random choices; the same seed repeats a run")
	f.BoolVar(&o.noDetect, "no-detect", false, "use "+plainHost+" for the first agent, instead of this machine's resources")
	f.StringVar(&o.resources, "resources", "", "resources of the first agent, such as cpus:4;mem:1024. Missing ones are detected, unless --no-detect is set")
	f.StringVar(&o.attributes, "attributes", "", "attributes of the first agent, such as rack:abc")
	f.StringVar(&o.record, "record", "", "directory for recordings of all nodes, which proffer replay can play")
	return nil, o.run
}

// firstAgent detects or states this host.
func (o demoOptions) firstAgent() (info msg.AgentInfo, warnings []detect.Warning, err error) {
	if !o.noDetect {
		found, err := detect.Host(context.Background(), detect.Options{Resources: o.resources, Attributes: o.attributes, WorkDir: os.TempDir()})
		if err != nil {
			return info, nil, err
		}
		return msg.AgentInfo{Resources: found.Resources, Attributes: found.Attributes}, found.Warnings, nil
	}
	if o.resources == "" {
		o.resources = plainHost
	}
	if info, err = stated(o.resources, o.attributes); err != nil {
		return info, nil, err
	}
	for _, name := range info.Resources.Names() {
		if meant := resource.NearPredefined(name); meant != "" && info.Resources.Named(meant).IsEmpty() {
			warnings = append(warnings, detect.Warning{Stated: name, Meant: meant})
		}
	}
	return info, warnings, nil
}

// stated returns an agent with only the resources and attributes of the flags.
func stated(resources, attributes string) (info msg.AgentInfo, err error) {
	if resources, err = detect.ReadSource(resources); err == nil {
		info.Resources, err = resource.Parse(resources)
	}
	if err != nil {
		return info, fmt.Errorf("--resources: %w", err)
	}
	if attributes, err = detect.ReadSource(attributes); err == nil {
		info.Attributes, err = resource.ParseAttributes(attributes)
	}
	if err != nil {
		return info, fmt.Errorf("--attributes: %w", err)
	}
	return info, nil
}

// demo is one run.
type demo struct {
	cluster *inproc.Cluster
	story   *timeline
	dir     string

	books      error // the first error found in them after a step
	unrecorded error // the first tape that failed

	hello    *hello
	producer *producer
	consumer *consumer
	greedy   *greedy
}

func newDemo(seed uint64, dir string, out io.Writer) *demo {
	d := &demo{cluster: inproc.NewCluster(seed), story: newTimeline(out), dir: dir}
	d.story.now, d.story.start = d.cluster.Now, d.cluster.Now()
	d.cluster.Observe(func(o host.Observation) {
		switch w := o.What.(type) {
		case host.MasterEvent:
			d.story.event(w.Event)
		case host.Unrecorded:
			if d.unrecorded == nil {
				d.unrecorded = fmt.Errorf("--record: the recording of %s is incomplete: %w", o.Node, w.Err)
			}
		}
	})
	d.cluster.AfterStep(func() {
		if d.books == nil {
			d.books = d.cluster.Check()
		}
	})
	d.hello = &hello{tenant: d.tenant("hello", helloRole, 6)}
	d.producer = &producer{tenant: d.tenant("producer", etlRole, 1)}
	d.consumer = &consumer{tenant: d.tenant("consumer", etlRole, 1)}
	d.greedy = &greedy{tenant: d.tenant("greedy", greedyRole, 4)}
	d.greedy.info.Capabilities.GPUResources = true
	return d
}

func (d *demo) tenant(name string, r role.Name, tasks int) tenant {
	return tenant{story: d.story, want: tasks, info: msg.FrameworkInfo{Name: name, Roles: []role.Name{r}}}
}

// run plays the demo: it starts the agents, configures the roles, starts the frameworks, and moves the time on until all is done.
func (d *demo) run(ctx context.Context, first msg.AgentInfo) error {
	if err := d.addAgents(first); err != nil {
		return err
	}
	if err := d.configure(); err != nil {
		return err
	}
	d.cluster.AddScheduler(d.hello.info, d.hello)
	d.cluster.AddScheduler(d.producer.info, d.producer)
	d.cluster.AddScheduler(d.consumer.info, d.consumer)
	d.cluster.Advance(demoStep)
	d.tellWhyNot()
	d.cluster.AddScheduler(d.greedy.info, d.greedy)
	told := false
	for !d.done() && d.cluster.Now().Sub(d.story.start) < demoLimit {
		if ctx.Err() != nil {
			return fmt.Errorf("%w after %v of the cluster's time", cli.ErrInterrupted, d.cluster.Now().Sub(d.story.start))
		}
		d.cluster.Advance(demoStep)
		if err := d.failed(); err != nil {
			return err
		}
		if !told && d.greedy.launched > 0 {
			told = true
			d.tellRoles("while tasks run")
		}
	}
	d.tellRoles("at the end")
	return d.verdict()
}

func (d *demo) addAgents(first msg.AgentInfo) error {
	master := d.cluster.AddMaster(master.Config{Version: "demo"})
	if master == nil {
		return d.cluster.Err()
	}
	gpus, err := stated(gpuHost, gpuHostAttributes)
	if err != nil {
		return err
	}
	reserved, err := stated(reservedHost, "")
	if err != nil {
		return err
	}
	for _, a := range []struct {
		name msg.Node
		info msg.AgentInfo
	}{{"this-host", first}, {"gpu-host", gpus}, {"reserved-host", reserved}} {
		d.cluster.AddAgent(a.name, a.info, d.executors(), inproc.WorkDir(filepath.Join(d.dir, string(a.name))))
		d.cluster.Settle()
	}
	d.cluster.Advance(2 * time.Second) // agents register after a random moment
	return d.cluster.Check()
}

// configure is the operator: weights, a guarantee and a limit.
func (d *demo) configure() error {
	d.story.say("operator", "gives %s weight 2 and %s weight 1", greedyRole, helloRole)
	weights := msg.UpdateWeights{Weights: []role.Weight{{Role: greedyRole, Weight: 2}, {Role: helloRole, Weight: 1}}}
	if err := d.cluster.Operate(weights); err != nil {
		return err
	}
	least, err := resource.ParseQuantities(guarantee)
	if err != nil {
		return err
	}
	most, err := resource.ParseLimits(limit)
	if err != nil {
		return err
	}
	d.story.say("operator", "guarantees %s %s and limits %s to %s", etlRole, least, helloRole, most)
	return d.cluster.Operate(msg.UpdateQuota{Configs: []quota.Config{{Role: etlRole, Guarantees: least}, {Role: helloRole, Limits: most}}})
}

// executors returns the executors that every agent can run. Each is a function of this program.
func (d *demo) executors() host.Executors {
	return host.Executors{
		"hello-executor": func(s host.StartInfo) framework.Executor {
			return &worker{dir: s.Directory, work: func(w *worker, e framework.ExecutorDriver, t msg.TaskInfo) ([]byte, error) {
				d.story.say("executor", "%s prints: Hello from task %s", s.Executor.ID, t.ID)
				d.cluster.After(helloTime, func() { finish(e, t.ID, nil, e.SendMessage([]byte("Hello Framework"))) })
				return nil, errLater
			}}
		},
		"producer-executor": func(s host.StartInfo) framework.Executor {
			return &worker{dir: s.Directory, work: func(w *worker, _ framework.ExecutorDriver, t msg.TaskInfo) ([]byte, error) {
				d.story.say("executor", "%s writes %q to %s on the volume", s.Executor.ID, fileText, fileName)
				return nil, os.WriteFile(w.path(), []byte(fileText), 0o600)
			}}
		},
		"consumer-executor": func(s host.StartInfo) framework.Executor {
			return &worker{dir: s.Directory, work: func(w *worker, _ framework.ExecutorDriver, t msg.TaskInfo) ([]byte, error) {
				text, err := os.ReadFile(w.path())
				if err == nil {
					d.story.say("executor", "%s reads %q from %s on the volume", s.Executor.ID, text, fileName)
				}
				return text, err
			}}
		},
		"greedy-executor": func(s host.StartInfo) framework.Executor {
			return &worker{dir: s.Directory, work: func(w *worker, e framework.ExecutorDriver, t msg.TaskInfo) ([]byte, error) {
				d.cluster.After(greedyTime, func() { finish(e, t.ID, nil, nil) })
				return nil, errLater
			}}
		},
	}
}

func (d *demo) done() bool {
	return d.hello.done() && d.producer.done() && d.consumer.done() && d.consumer.cleaned && d.greedy.done()
}

// failed returns the first error so far of a framework or of the resource accounting.
func (d *demo) failed() error {
	return errors.Join(d.hello.failure, d.producer.failure, d.consumer.failure, d.greedy.failure, d.books, d.cluster.Check())
}

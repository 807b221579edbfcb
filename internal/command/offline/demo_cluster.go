package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

const (
	gpuHost           = "cpus:24;gpus:2;mem:24576;disk:409600;ports:[21000-24000,30000-34000];bugs(debug_role):{a,b,c}"
	gpuHostAttributes = "rack:abc;zone:west;os:centos5;level:10;keys:[1000-1500]"
	reservedHost      = "cpus:4;mem:2048;cpus(web):8;mem(web):4096"

	demoStep  = 500 * time.Millisecond // how far the clock moves at a time
	demoLimit = 2 * time.Minute        // of the cluster's time, for each wait
	demoTasks = 1000                   // at most; on a larger machine the tasks grow
)

// demo is one run.
type demo struct {
	ctx        context.Context
	cluster    *inproc.Cluster
	out        io.Writer
	events     *timeline
	unrecorded error // the first tape that failed

	agents     []msg.AgentInfo
	firstOffer *msg.Offer
	taskCPUs   int // of the tasks of sales and research
	slots      int // how many of these fit into the cluster

	web, sales, research, borrower *tenant
	workers                        []*worker
}

func newDemo(ctx context.Context, seed uint64, out, events io.Writer) *demo {
	d := &demo{ctx: ctx, cluster: inproc.NewCluster(seed), out: out, events: newTimeline(events)}
	d.events.now, d.events.start = d.cluster.Now, d.cluster.Now()
	d.cluster.Observe(func(o host.Observation) {
		switch w := o.What.(type) {
		case host.MasterEvent:
			d.events.event(w.Event)
			if made, ok := w.Event.(master.OfferMade); ok {
				d.firstOffer = cmp.Or(d.firstOffer, &made.Offer)
			}
		case host.Unrecorded:
			d.unrecorded = cmp.Or(d.unrecorded, fmt.Errorf("--record: the recording of %s is incomplete: %w", o.Node, w.Err))
		}
	})
	return d
}

// start starts the masters, the agents, and the frameworks. These have no work yet.
func (d *demo) start(first msg.AgentInfo) error {
	rules := offer.DefaultRules(offer.V2)
	rules.Lend = 5 * time.Second
	d.cluster.HoldElections()
	for _, name := range []msg.Node{"master", "standby"} {
		d.cluster.AddMaster(master.Config{Node: name, Version: "demo", Allocator: offer.Config{Rules: rules}})
	}
	if err := d.addAgents(first); err != nil {
		return err
	}
	atItsReservation := offer.Constraints{"web": {{Attributes: []offer.Constraint{{By: offer.ByHostname, Is: offer.Equals, Value: "reserved-host"}}}}}
	d.web = d.addTenant("web", 1, msg.FrameworkInfo{Name: "shop", Constraints: atItsReservation})
	d.web.uncut = true
	d.sales = d.addTenant("sales", d.taskCPUs, msg.FrameworkInfo{Name: "reports"})
	d.research = d.addTenant("research", d.taskCPUs, msg.FrameworkInfo{Name: "training"})
	d.borrower = d.addTenant("sales", d.taskCPUs, msg.FrameworkInfo{Name: "forecasts", Labels: []resource.Label{{Key: msg.PreemptibleLabel}}})
	return d.await("the agents and frameworks to register", d.allAreConnected)
}

func (d *demo) addAgents(first msg.AgentInfo) error {
	gpus, err := stated(gpuHost, gpuHostAttributes)
	if err != nil {
		return err
	}
	d.agents = []msg.AgentInfo{first, gpus, {Resources: resource.MustParse(reservedHost)}}
	d.taskCPUs = 1 + int(first.Resources.Quantity("cpus").Float()/demoTasks)
	executors := host.Executors{demoExecutor: func(s host.StartInfo) framework.Executor {
		w := &worker{framework: s.Executor.Framework}
		d.workers = append(d.workers, w)
		return w
	}}
	for i, name := range []string{"this-host", "gpu-host", "reserved-host"} {
		d.agents[i].Hostname = name
		d.slots += int(d.agents[i].Resources.Unreserved().Quantity("cpus").Float()) / d.taskCPUs
		d.cluster.AddAgent(msg.Node(name), d.agents[i], executors)
	}
	return d.cluster.Err()
}

func (d *demo) addTenant(team role.Name, cpus int, info msg.FrameworkInfo) *tenant {
	t := &tenant{name: info.Name, team: team, needs: resource.MustParse(fmt.Sprint("cpus:", cpus)), running: map[msg.TaskID]bool{}}
	info.Roles, info.FailoverTimeout, info.Capabilities.GPUResources = []role.Name{team}, time.Hour, true
	t.driver = d.cluster.AddScheduler(info, t)
	return t
}

func (d *demo) tenants() []*tenant { return []*tenant{d.web, d.sales, d.research, d.borrower} }

func (d *demo) allAreConnected() bool {
	m := d.cluster.Master()
	if m == nil || len(m.Agents()) < len(d.agents) {
		return false
	}
	connected := 0
	for _, f := range m.Frameworks() {
		if f.State == master.FrameworkConnected {
			connected++
		}
	}
	return connected == len(d.tenants())
}

// await lets time pass until done returns true. It checks the cluster meanwhile.
func (d *demo) await(what string, done func() bool) error {
	for began := d.cluster.Now(); ; {
		d.cluster.Advance(demoStep)
		err := d.cluster.Check()
		for _, t := range d.tenants() {
			err = errors.Join(err, t.failure)
		}
		switch {
		case d.ctx.Err() != nil:
			return fmt.Errorf("%w after %v of the cluster's time", cli.ErrInterrupted, d.cluster.Now().Sub(d.events.start))
		case err != nil || done():
			return err
		case d.cluster.Now().Sub(began) >= demoLimit:
			return fmt.Errorf("has waited in vain for %s; --events shows what happened", what)
		}
	}
}

// finish lets all tasks of a tenant end. It wants no new ones.
func (d *demo) finish(t *tenant) {
	t.want(0)
	for _, w := range d.workers {
		if w.framework == t.id {
			w.finishAll()
		}
	}
}

// end lets all tasks end, and checks that every agent has its resources back.
func (d *demo) end() error {
	for _, t := range d.tenants() {
		d.finish(t)
	}
	if err := d.await("all tasks to end", func() bool { return len(d.cluster.Master().Tasks()) == 0 }); err != nil {
		return err
	}
	for _, a := range d.cluster.Master().Agents() {
		if b, _ := d.cluster.Master().Books(a.Info.ID); !b.Allocated.IsEmpty() {
			return fmt.Errorf("%s is still in use on %s, although all tasks have ended", b.Allocated, a.Info.Hostname)
		}
	}
	return nil
}

package offline

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"

	"github.com/proffer-go/proffer/detect"
	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

// plainHost is the first agent where it is not detected.
const plainHost = "cpus:4;mem:8192;disk:20480;ports:[31000-32000]"

var demoCommand = cli.Command{Name: "demo", Summary: "watch three teams share a small cluster in this process", Usage: demoUsage,
	Interrupts: 1, Flags: demoFlags}

// run runs a whole cluster in this process and tells what happens. It succeeds only if the story held and all resources were returned.
func (o *demoOptions) run(c *cli.Call) error {
	defer cli.KeepBrokenPipes()()
	first, warnings, err := o.firstAgent()
	if err != nil {
		return cli.Exit(cli.ExitUsage, err)
	}
	for _, w := range warnings {
		c.Tell(w.String())
	}
	events := io.Discard
	if o.events {
		events = c.Stdout
	}
	d := newDemo(c.Ctx, o.seed, c.Stdout, events)
	if o.record != "" {
		d.cluster.Record(host.TapesIn(o.record))
	}
	err = d.play(first)
	d.cluster.Close() // ends the tapes
	return cmp.Or(d.unrecorded, err)
}

const demoUsage = `usage: proffer demo [flags]

Runs two masters, three agents and the frameworks of three teams in this process, in virtual time. One agent has the resources of
this machine. It shows an offer, weights, lending and a failover. All figures are read from that cluster.

`

type demoOptions struct {
	seed                  uint64
	noDetect, events      bool
	resources, attributes string
	record                string // a directory, "" none
}

func demoFlags(f *cli.Flags) (check, run cli.Action) {
	var o demoOptions
	f.Uint64Var(&o.seed, "seed", 1, "seed of the random choices; the same seed repeats a run")
	f.BoolVar(&o.noDetect, "no-detect", false, "use "+plainHost+" for the first agent, instead of this machine's resources")
	f.BoolVar(&o.events, "events", false, "also print each offer, and each state of each task")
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
	doubtful, err := detect.Host(context.Background(), detect.Options{Attributes: o.attributes, Prober: detect.Fixed{}})
	return info, append(warnings, doubtful.Warnings...), err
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

package client

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// This file has the parts of the commands for services and their ports.

var AddressCommand = operatorCommand{name: "address", args: "NAME", summary: "print where a run listens",
	help: `Prints host:port for each running command of a run that has a port. The port is the command's $PORT0. NAME is the run's id or name.

NAME may also be a framework or a task. Tasks whose health check fails are left out. If all fail it, all are printed, with a warning.

  redis-cli -u redis://$(proffer address --wait redis)`,
	flags: func(f *cli.Flags) func(*operator) error {
		wait := f.Bool("wait", false, "wait until a command runs, and then up to 10 s until the first address accepts a TCP connection")
		return func(o *operator) error {
			name := o.Args[0]
			return o.withRun(name, func(id string) error {
				client := o.runs(busyPatience)
				if *wait {
					client.Patience = runs.Forever
				}
				return o.printAddresses(*wait, func() ([]string, error) {
					all, err := client.Addresses(o.Ctx, id)
					return all, explainRunError(err)
				})
			}, func() error {
				return o.printAddressesOfTasks(*wait, name)
			})
		}
	}}.command()

// listenPatience is how long a command may take from its start until it listens. It may use UDP, or be behind a firewall.
const listenPatience = 10 * time.Second

func (o *operator) printAddresses(wait bool, read func() ([]string, error)) (err error) {
	var all []string
	var giveUp time.Time
	runs.Poll(o.Ctx, func() bool {
		if all, err = read(); err != nil || !wait || o.Ctx.Err() != nil {
			return true
		}
		if len(all) == 0 {
			return false
		}
		if giveUp.IsZero() {
			giveUp = time.Now().Add(listenPatience)
		}
		refused := o.probe(all[0])
		if refused != nil && time.Now().After(giveUp) {
			o.Tell(cli.Printable("warning: the command runs, but does not answer: " + refused.Error()))
			return true
		}
		return refused == nil
	})
	switch {
	case o.Ctx.Err() != nil:
		return cli.Exit(cli.ExitInterrupted, nil)
	case err != nil:
		return err
	case len(all) == 0:
		return fmt.Errorf("no command of %q runs now; add --wait, or ask proffer why", o.Args[0])
	}
	for _, address := range all {
		fmt.Fprintln(o.Stdout, cli.Printable(address))
	}
	return nil
}

func (o *operator) probe(address string) error {
	ctx, cancel := context.WithTimeout(o.Ctx, 2*time.Second)
	defer cancel()
	c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return c.Close()
}

// printAddressesOfTasks is for a run of proffer run, and for other frameworks. If no task is healthy it fails open, like a load
// balancer: a database without a quorum fails every check, and its operator needs the addresses to repair it.
func (o *operator) printAddressesOfTasks(wait bool, name string) error {
	var allUnhealthy bool
	err := o.printAddresses(wait, func() ([]string, error) {
		tasks, err := o.listeningTasks(name)
		serving := slices.DeleteFunc(slices.Clone(tasks), taskRow.isUnhealthy)

		allUnhealthy = len(serving) == 0
		if allUnhealthy {
			serving = tasks
		}
		return addressesOf(serving), err
	})

	if err == nil && allUnhealthy {
		o.Tell(cli.Printable(fmt.Sprintf("warning: all tasks of %q are unhealthy; proffer why has the causes", name)))
	}
	return err
}

// listeningTasks returns the running tasks that have an address.
func (o *operator) listeningTasks(name string) ([]taskRow, error) {
	rows, err := o.tasksNamed(name)
	found := findTasks(rows, name)
	switch {
	case err != nil:
		return nil, err
	case len(found) == 0:
		return nil, noSuchTask(name)
	case found[0].Ended:
		return nil, fmt.Errorf("%q %w", name, errEnded)
	case len(frameworksOf(found)) > 1:
		return nil, ambiguous(o, name, taskHeader, frameworksOf(found))
	}
	found = slices.DeleteFunc(found, func(t taskRow) bool { return t.agent == nil || t.report.State != msg.TaskRunning })
	if len(found) > 0 && !slices.ContainsFunc(found, func(t taskRow) bool { return len(t.Ports) > 0 }) {
		return nil, fmt.Errorf("%q has no port; start it with --port or --ports", name)
	}

	return slices.DeleteFunc(found, func(t taskRow) bool {
		isLaterMember := t.Rank != nil && *t.Rank != 0
		return len(t.Ports) == 0 || isLaterMember
	}), nil
}

// addressesOf returns host:port of each task. Without --port, the first port of a task is its lowest.
func addressesOf(tasks []taskRow) (all []string) {
	for _, t := range tasks {
		port := cmp.Or(numberLabel(t.report, runner.PortLabel), &t.Ports[0])
		all = append(all, net.JoinHostPort(cmp.Or(t.agent.IP, t.Host), strconv.Itoa(*port)))
	}
	return all
}

// portsIn returns the lowest ports of a task.
func portsIn(has resource.Resources) (all []int) {
	ports, _ := has.Ranges("ports")
	for r := range ports.All() {
		for port := r.Begin; port <= r.End && len(all) < runs.MaxListedPorts; port++ {
			all = append(all, int(port))
		}
	}
	return all
}

// portsCell returns the first ports for a table.
func portsCell(ports []int) string {
	const most = 5
	var texts []string
	for _, n := range ports[:min(len(ports), most)] {
		texts = append(texts, strconv.Itoa(n))
	}
	if len(ports) > most {
		texts = append(texts, "…")
	}
	return strings.Join(texts, ",")
}

// warnOfSharedVolumes warns if other commands could use the files of a service. Errors do not matter: the submission reports them.
func (o *operator) warnOfSharedVolumes(spec *runner.Spec) {
	if spec.Needs.PersistentVolumes().IsEmpty() {
		return
	}
	all, _ := askMaster[master.AgentsResult](o, msg.GetAgents{})
	for need := range spec.Needs.PersistentVolumes().Items() {
		for _, a := range agentRows(all) {
			if slices.ContainsFunc(a.volumes(), func(v volumeRow) bool { return v.Shared && v.ID == need.VolumeID() && spec.Role.IsWithin(v.Role) }) {
				o.Tell(cli.Printable(fmt.Sprintf("warning: the volume %q on %s is shared, so other commands can change its files while the service runs. "+
					"Create it with: proffer volume create --exclusive", need.VolumeID(), a.Host)))
				break
			}
		}
	}
}

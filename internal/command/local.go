package command

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/proffer-go/proffer/offer/master"
)

const localUsage = `usage: proffer local [flags]

Runs a cluster on this machine: a master and agents in one process. They serve the HTTP API of Mesos and run tasks as processes. When
the cluster is ready, it prints the master's address, then the id and address of each agent. More agents can join it (proffer agent).

An interrupt, SIGTERM or closing the terminal ends the cluster and all its tasks within 10 s; a second one kills them at once. On
Linux this includes processes that have left their task's process group; on other systems they go on.

Without --credentials every user of this machine can run commands on the cluster, as the user who started it. Web pages cannot.

A task runs as the user who started the cluster. If root did, a command can name another user; and with --acls a command that
names none runs as its framework's user, who must exist on this machine.

`

// runLocal serves a cluster until it is told to end: proffer local [flags]. See localUsage.
func runLocal(args []string, _ io.Reader, stdout, stderr io.Writer) int {
	first, second, stop := twoInterrupts()
	defer stop()
	defer keepBrokenPipes()()
	return localUntil(first, second, args, stdout, stderr)
}

// twoInterrupts returns a context that ends with the first interrupt, SIGTERM or SIGHUP, and one that ends with the second. stop ends
// both.
func twoInterrupts() (first, second context.Context, stop func()) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it; otherwise it means that the terminal was closed
		signal.Notify(signals, syscall.SIGHUP)
	}
	first, end := context.WithCancelCause(context.Background())
	second, endAtOnce := context.WithCancelCause(context.Background())
	over := make(chan struct{})
	go func() {
		defer signal.Stop(signals) // a third one ends the process
		for _, cancel := range []context.CancelCauseFunc{end, endAtOnce} {
			select {
			case <-signals:
				cancel(errInterrupted)
			case <-over:
				return
			}
		}
	}()
	return first, second, func() {
		close(over)
		end(nil)
		endAtOnce(nil)
	}
}

// localUntil runs the cluster until ctx ends, and then gives tasks time to end. When atOnce ends, it kills them.
func localUntil(ctx, atOnce context.Context, args []string, stdout, stderr io.Writer) int {
	cfg, err := localFlags(args, stdout, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return exitOK
	}
	if err != nil {
		return failed(stderr, "local", exitUsage, err)
	}
	c, err := startCluster(ctx, cfg, func(text string) { fmt.Fprintln(stderr, "proffer local:", text) })
	if err != nil {
		return startFailed(ctx, stderr, "local", exitOK, err)
	}
	if os.Geteuid() == 0 && cfg.authorize == nil {
		fmt.Fprintln(stderr, "proffer local:", asRoot)
	}
	fmt.Fprintf(stdout, "master %s\n", c.URL)
	for _, a := range c.agents {
		fmt.Fprintf(stdout, "agent %s %s\n", a.ID, a.URL)
	}
	return c.untilEnd(ctx, atOnce, stderr, "local")
}

// asRoot warns root. Without access control lists tasks do not run as the user of their framework, because that user may exist only
// on the machine of the framework.
const asRoot = "tasks run as root unless their commands name another user; with --acls they run as their framework's user"

func localFlags(args []string, help, stderr io.Writer) (cfg clusterConfig, err error) {
	cfg.log = newLog(stderr)
	f := newFlags("local")
	f.IntVar(&cfg.agents, "agents", 1, "`NUMBER` of agents")
	f.StringVar(&cfg.resources, "resources", "", "`RESOURCES` of each agent, such as cpus:4;mem:1024. Missing ones are detected and divided among the agents; ports are always divided")
	f.StringVar(&cfg.attributes, "attributes", "", "`ATTRIBUTES` of each agent, such as rack:abc;level:10")
	f.StringVar(&cfg.workDir, "work-dir", "", "`DIR` for sandboxes, volumes and the cluster's state. With it, ids, reservations and volumes survive a restart (default: a temporary directory)")
	access := f.access(&cfg, "127.0.0.1:5050", "`HOST:PORT` of the master; agents take the ports after it, or free ones")
	sandboxes := f.sandboxes(&cfg)
	offerRules := f.offerRules(&cfg, "mesos") // with these rules an offer stays valid while a user types
	if err := f.parseSettings(args, localUsage, help, stderr); err != nil {
		return cfg, err
	}
	switch {
	case f.NArg() > 0:
		return cfg, fmt.Errorf("unexpected argument %q; proffer local takes flags only", f.Arg(0))
	case cfg.agents < 1 || cfg.agents > maxAgents:
		return cfg, fmt.Errorf("--agents %d: want 1 to %d", cfg.agents, maxAgents)
	}
	if err := errors.Join(sandboxes(), offerRules(), access()); err != nil {
		return cfg, err
	}
	if rules := cfg.authorize; rules != nil {
		cfg.authorize = func(r master.Request) error {
			if r.Action == master.RegisterAgent && r.Principal == "" { // only agents of this process have no principal; they need no rule
				return nil
			}
			return rules(r)
		}
	}
	return cfg, nil
}

// maxAgents limits --agents, because each agent needs a port and some files.
const maxAgents = 1000

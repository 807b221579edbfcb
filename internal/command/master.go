package command

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry/filestore"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/httplink"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const masterUsage = `usage: proffer master --registry REGISTRY [flags]

Runs the master of a cluster. It serves the HTTP API of Mesos, and agents on any machine join it (proffer agent). When it is
ready it prints its address. Its log goes to stderr, one line for each event.

The registry remembers agents, reservations, weights and quota. It is a directory on a disk of this machine. If another master on this
machine uses it, this one waits and takes over when the other ends. Start both with the same --listen: then agents and frameworks find
the new master by themselves.

Masters on several machines need a registry in etcd, and a proffer that is built with it: see the package
github.com/proffer-go/proffer/offer/registry/etcdstore. One master leads. The others are standbys, which name the leader to clients.

With --acls an agent may join if a rule of register_agents allows it for its principal, or if the file is permissive.

An interrupt or SIGTERM ends the master. Tasks go on, and agents join the next master with the same registry.

`

// runMaster serves a master until it is told to end: proffer master [flags]. See masterUsage.
func runMaster(args []string, _ io.Reader, stdout, stderr io.Writer) int {
	first, second, stop := twoInterrupts()
	defer stop()
	defer keepBrokenPipes()()
	o, err := masterFlags(args, stdout, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return exitOK
	}
	if err != nil {
		return failed(stderr, "master", exitUsage, err)
	}
	passHangups()
	log := o.log
	log.Info("started", "version", buildVersion(), "listen", o.listen)
	led := false
	if o.open == nil {
		led, err = o.serve(first, second, stdout, log)
	} else {
		led, err = o.serveShared(first, second, stdout, log)
	}
	switch {
	case !led:
		return startFailed(first, stderr, "master", exitOK, err)
	case err != nil:
		return failed(stderr, "master", exitFail, err)
	}
	log.Info("stopped")
	return exitOK
}

// masterOptions are the flags of proffer master.
type masterOptions struct {
	clusterConfig
	registry  string
	advertise string                                                              // host:port; "": that of the listener
	open      func(ctx context.Context, log *slog.Logger) (SharedRegistry, error) // nil: registry is a directory
	shared    SharedRegistry                                                      // what open returned
}

func masterFlags(args []string, help, stderr io.Writer) (o masterOptions, err error) {
	o.log = newLog(stderr)
	f := newFlags("master")
	f.StringVar(&o.registry, "registry", "", "`REGISTRY` for the state of the masters: a directory, which is created if it is missing"+registryForms())
	f.StringVar(&o.advertise, "advertise", "", "`HOST:PORT` at which agents, frameworks and other masters reach this master (default: the address of --listen)")
	access := f.access(&o.clusterConfig, "127.0.0.1:5050", "`HOST:PORT` for agents, frameworks and operators")
	offerRules := f.offerRules(&o.clusterConfig, "v1")
	open := f.registries()
	if err := f.parseSettings(args, masterUsage, help, stderr); err != nil {
		return o, err
	}
	switch {
	case f.NArg() > 0:
		return o, fmt.Errorf("unexpected argument %q; proffer master takes flags only", f.Arg(0))
	case o.registry == "":
		return o, errors.New("name a directory with --registry DIR; the master remembers its agents there")
	}
	if host, port, err := net.SplitHostPort(o.advertise); o.advertise != "" && (err != nil || host == "" || port == "") {
		return o, fmt.Errorf("--advertise %q: want HOST:PORT, such as 10.0.0.1:5050", o.advertise)
	}
	if err := errors.Join(offerRules(), access()); err != nil {
		return o, err
	}
	o.open, err = open(o.registry, o.access.Insecure)
	return o, err
}

// serve serves one master until it is told to end, or resigns. led is false if it never led.
func (o *masterOptions) serve(ctx, atOnce context.Context, stdout io.Writer, log *slog.Logger) (led bool, err error) {
	c := newNodes(1, httplink.Config{})
	err = o.start(ctx, c, log)
	if err == nil {
		err = c.awaitLead(ctx)
	}
	if err != nil {
		return false, errors.Join(err, c.stop(atOnce))
	}
	if o.shared == nil { // no shared registry announces the leader
		c.leader.Set(msg.Node(c.address))
	}
	log.Info("leading", "master", c.URL)
	ready(log, "leading")
	fmt.Fprintf(stdout, "master %s\n", c.URL)
	return true, c.serveUntil(ctx, atOnce)
}

// start opens the registry, waits for it if necessary, and starts the master.
func (o *masterOptions) start(ctx context.Context, c *nodes, log *slog.Logger) error {
	remembers := []host.Option{host.Observe(logMaster(log))}
	if o.shared == nil {
		store, err := openRegistry(ctx, o.registry, log)
		if err != nil {
			return fmt.Errorf("--registry: %w", err)
		}
		c.closeLast(store.Close)
		remembers = append(remembers, host.WithStore(store))
	}
	listener, err := net.ListenTCP("tcp", o.listen)
	if err != nil {
		return fmt.Errorf("--listen: %w; use port 0 to get a free port", err)
	}
	c.closeLast(listener.Close)
	at := listener.Addr().(*net.TCPAddr)
	c.address = cmp.Or(o.advertise, o.address(listener))
	self := msg.Node(c.address)
	if o.shared != nil {
		o.listen = at // the next master of this process has the same address
		remembers = append(remembers, host.WithStore(o.shared), host.WithContender(o.shared))
		if err := c.follow(ctx, o.shared, self, log); err != nil {
			return err
		}
	}
	return c.startMaster(ctx, o.clusterConfig, listener, self, remembers...)
}

// awaitLead waits until the master has read its registry and leads. If the master cannot, it ends by itself.
func (c *nodes) awaitLead(ctx context.Context) error {
	look := time.NewTicker(10 * time.Millisecond)
	defer look.Stop()
	for !c.master.Leading() {
		select {
		case err := <-c.ended:
			return err
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-look.C:
		}
	}
	close(c.leads)
	return nil
}

// registryRetry is how long a standby waits before it tries to open the registry again.
const registryRetry = time.Second

// openRegistry waits while another master has the registry.
func openRegistry(ctx context.Context, dir string, log *slog.Logger) (*filestore.Store, error) {
	for waited := false; ; waited = true {
		store, err := filestore.Open(dir)
		if !errors.Is(err, filestore.ErrLocked) {
			return store, err
		}
		if !waited {
			log.Info("standby: another master uses the registry; this one takes over when that one ends", "registry", dir)
			ready(log, "standby")
		}
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-time.After(registryRetry):
		}
	}
}

// dialPatience is how long an agent that dials waits until the master has read its registry.
const dialPatience = 5 * time.Second

// withLinks adds links to the master and the name of the leader to the master's HTTP API. Every link goes to the master, so agents may
// dial it by any address of this machine.
func (c *nodes) withLinks(api http.Handler, self msg.Node, authenticated bool) http.Handler {
	var principal func(*http.Request) string
	if authenticated {
		principal = func(r *http.Request) string { return mesosv1.Principal(r.Context()) }
	}
	accept := c.network.Handler(principal)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case httplink.LeaderPath:
			c.leader.ServeHTTP(w, r)
		case httplink.Path:
			if err := c.awaitTurn(r.Context()); err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
				return
			}
			r = r.Clone(r.Context())
			query := r.URL.Query()
			query.Set("to", string(self))
			r.URL.RawQuery = query.Encode()
			accept.ServeHTTP(w, r)
		default:
			api.ServeHTTP(w, r)
		}
	})
}

// awaitTurn makes agents that dial wait while this master reads its registry. It refuses them if another master leads: a standby would
// never answer.
func (c *nodes) awaitTurn(ctx context.Context) error {
	if leader := string(c.leader.Node()); leader != "" && leader != c.address {
		return fmt.Errorf("this master is a standby, and %s leads; name all masters: --master URL,URL", leader)
	}
	select {
	case <-c.leads:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(dialPatience):
		return errors.New("this master does not lead, and does not know the leader; try again soon")
	}
}

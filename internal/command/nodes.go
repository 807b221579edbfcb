package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/console"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/httplink"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// nodes are the master and the agents that run in this process and serve HTTP.
type nodes struct {
	URL    string // the master's
	agents []*localAgent

	ended   chan error // an unexpected end of a node
	network *httplink.Transport
	master  *host.MasterNode
	address string          // host:port of a master for other machines; "": the address that a request came to
	leader  httplink.Leader // the leader, as far as the master knows it
	leads   chan struct{}   // closed when the master leads
	running sync.WaitGroup
	closers []func() error // called in reverse order after all nodes have ended

	// asked ends when this program is asked to end. If the cause is errInterrupted, all tasks end, too. nil: they always end.
	asked context.Context
}

// newNodes prepares for count nodes.
func newNodes(count int, links httplink.Config) *nodes {
	return &nodes{ended: make(chan error, count), network: httplink.New(links), leads: make(chan struct{})}
}

type localAgent struct {
	ID  offer.AgentID // set by await
	URL string

	node       *host.AgentNode
	launcher   launcher
	leave      func()        // lets lasting executors outlive this program
	registered chan struct{} // closed when the master knows the agent
}

// startMaster starts a master with the name self. It serves the HTTP API, the page and the links of agents on l.
func (c *nodes) startMaster(ctx context.Context, cfg clusterConfig, l *net.TCPListener, self msg.Node, opts ...host.Option) error {
	config := master.Config{Version: mesosVersion, Allocator: offer.Config{Rules: cfg.rules}, Authorize: cfg.authorize}
	var node atomic.Pointer[host.MasterNode]
	server := mesosv1.Wrap(c.network, mesosv1.Options{
		Leading: func() bool { n := node.Load(); return n != nil && n.Leading() },
		Leader:  func() string { return string(c.leader.Node()) },
		Address: c.address,
		Hand:    func(e msg.Envelope, answered func(error)) { node.Load().Hand(e, answered) },
		Ask: func(ctx context.Context, principal string, call msg.OperatorCall) (master.Result, error) {
			return node.Load().Ask(ctx, principal, call)
		},
		Follow: func(ctx context.Context, principal string, queue int, first func(master.EventsResult) error, next func(master.Event) error) error {
			return node.Load().Follow(ctx, principal, queue, first, next)
		},
	})
	n, err := host.OpenMaster(ctx, server, config, append(opts, host.As(self))...)
	if err != nil {
		return err
	}
	node.Store(n)
	c.master = n
	c.run("the master", func() error { return n.Run(context.Background()) })
	page := console.New(n, server, console.Options{MayRead: mayRead(cfg.authorize, c.userOf)})
	c.closeLast(page.Close)
	served := c.withLinks(page, self, len(cfg.access.Credentials) > 0)
	c.URL = cfg.url(cmp.Or(c.address, cfg.address(l)))
	c.serve(cfg.certificate.listen(l), cfg.access.Protect(served))
	return nil
}

// agentConfig is the configuration of one agent.
type agentConfig struct {
	name    msg.Node
	dir     string // of its sandboxes, volumes and checkpoint
	share   hostShare
	backoff time.Duration          // longest wait after the first attempt to register; 0: 1 s
	lasting bool                   // executors of frameworks that checkpoint outlive this program
	limits  func() *process.Limits // nil: containers are not limited. It is called when no other agent uses dir
	observe host.Observer          // may be nil
}

// startAgent starts an agent and serves its HTTP API on listener.
func (c *nodes) startAgent(ctx context.Context, cfg clusterConfig, one agentConfig, listener *net.TCPListener, opts ...host.Option) (*localAgent, error) {
	at := listener.Addr().(*net.TCPAddr)
	config := agent.Config{
		Node: one.name,
		Info: msg.AgentInfo{Hostname: cfg.hostname(), IP: reachable(at.IP).String(), Port: at.Port, TLS: cfg.certificate != nil,
			Resources: one.share.resources, Attributes: one.share.attributes},
		WorkDir:  filepath.ToSlash(one.dir),
		Timeouts: agent.Timeouts{RegistrationBackoff: one.backoff},
	}
	if cfg.workDir != "" {
		store, err := dirstore.Open(filepath.Join(one.dir, "checkpoint"))
		if err != nil {
			return nil, fmt.Errorf("--work-dir: %w", err)
		}
		c.closeLast(store.Close)
		opts = append(opts, host.WithCheckpoint(store))
	}
	a, api, err := c.newAgent(cfg, one, config.Info)
	if err != nil {
		return nil, err
	}
	known := sync.OnceFunc(func() { close(a.registered) })
	opts = append(opts, host.WithLauncher(a.launcher), host.WithSandboxAge(cfg.keepSandboxes), host.Observe(func(o host.Observation) {
		if one.observe != nil {
			one.observe(o)
		}
		if e, ok := o.What.(host.AgentEvent); ok && (e.Event.Kind == agent.EventRegistered || e.Event.Kind == agent.EventReregistered) {
			known()
		}
	}))
	if a.node, err = host.OpenAgent(ctx, api, config, nil, opts...); err != nil {
		return nil, err
	}
	c.agents = append(c.agents, a)
	c.run(string(one.name), func() error { return a.node.Run(context.Background()) })
	userOf := a.userOf
	if c.master != nil { // the master also remembers frameworks that have ended
		userOf = c.userOf
	}
	a.URL = cfg.url(cfg.address(listener))
	c.serve(cfg.certificate.listenForExecutors(listener), cfg.certificate.protect(api.Handler(cfg.access,
		mesosv1.AgentAPI{Files: mesosv1.Sandboxes{WorkDir: one.dir}, Version: mesosVersion, MayRead: mayRead(cfg.authorize, userOf), Do: a.node.Do})))
	return a, nil
}

// await waits until the master knows a.
func (c *nodes) await(ctx context.Context, a *localAgent) error {
	select {
	case <-a.registered:
		return a.node.Do(ctx, func(m *agent.Machine) { a.ID = m.ID() })
	case err := <-c.ended:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// run runs a node in a goroutine. If the node ends by itself, the error goes to c.ended.
func (c *nodes) run(name string, node func() error) {
	c.running.Go(func() {
		err := node()
		if err == nil {
			err = errors.New("the node stopped")
		}
		c.ended <- fmt.Errorf("%s: %w", name, err)
	})
}

// serve serves h until the nodes stop.
func (c *nodes) serve(l net.Listener, h http.Handler) {
	s := &http.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute, ErrorLog: log.New(io.Discard, "", 0)}
	over := make(chan struct{})
	go func() {
		defer close(over)
		_ = s.Serve(l) // ends with Close
	}()
	c.closeLast(func() error {
		defer func() { <-over }()
		return s.Close()
	})
}

func (c *nodes) closeLast(f func() error) { c.closers = append(c.closers, f) }

// untilEnd calls serveUntil, prints its error and returns the exit status.
func (c *nodes) untilEnd(ctx, atOnce context.Context, stderr io.Writer, name string) int {
	if err := c.serveUntil(ctx, atOnce); err != nil {
		return failed(stderr, name, exitFail, err)
	}
	return exitOK
}

// serveUntil waits for the end of ctx or of a node, and stops all nodes. Tasks get time to end, until atOnce ends.
func (c *nodes) serveUntil(ctx, atOnce context.Context) (err error) {
	select {
	case <-ctx.Done():
	case err = <-c.ended:
	}
	return errors.Join(err, c.stop(atOnce))
}

// stop ends the nodes. Tasks get SIGTERM, and SIGKILL after gentleEnd or when ctx ends. It returns an error if something could not be
// closed or removed.
func (c *nodes) stop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, gentleEnd)
	defer cancel()
	var ending sync.WaitGroup
	for _, a := range c.agents {
		if c.asked != nil && !errors.Is(context.Cause(c.asked), errInterrupted) {
			a.leave()
		}
		ending.Go(func() { a.end(ctx) })
	}
	ending.Wait()
	if c.master != nil {
		c.master.Close()
	}
	c.running.Wait()
	var failed []error
	for _, f := range slices.Backward(c.closers) {
		if err := f(); err != nil && !errors.Is(err, net.ErrClosed) {
			failed = append(failed, err)
		}
	}
	return errors.Join(failed...)
}

// end ends an agent and its tasks. It closes the agent instead of stopping it, because a stopped agent unregisters and loses its id.
func (a *localAgent) end(ctx context.Context) {
	a.launcher.Shutdown(ctx)
	a.node.Close()
	_ = a.launcher.Close()
}

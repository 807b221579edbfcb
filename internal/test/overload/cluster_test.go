// Package overload tests that peers do not push a slow master further behind. Its nodes are live, and run in virtual time.
package overload

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/internal/protocol/production"
	"github.com/proffer-go/proffer/internal/protocol/wiring"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/stream"
)

var quiet = host.WithLogger(slog.New(slog.DiscardHandler))

// cluster has one master at a time. Its peers reach it through pipes, so only the master is slow.
type cluster struct {
	t       *testing.T
	ctx     context.Context
	random  *rand.Rand
	running sync.WaitGroup
	joined  []*proffer.Cluster
	store   registry.Store
	client  *http.Client
	master  atomic.Pointer[runningMaster]

	started, killed atomic.Int64 // tasks that never end by themselves
}

// inCluster calls test in virtual time, once for each seed.
func inCluster(t *testing.T, test func(*testing.T, *cluster)) {
	for seed := range long.Seeds(t, long.Or(t, 10, 1)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				c := &cluster{t: t, ctx: ctx, random: rand.New(rand.NewPCG(seed, 0)), store: registry.NewMemory()}
				c.serveHTTP()

				defer c.awaitEnd()
				defer cancel()
				test(t, c)
			})
		})
	}
}

func (c *cluster) awaitEnd() {
	for _, process := range c.joined {
		c.running.Go(func() { _ = process.Close() })
	}
	c.running.Wait()

	time.Sleep(time.Minute) // for the goroutines of closed connections
}

func (c *cluster) entropy() host.Option {
	var entropy [16]byte
	binary.BigEndian.PutUint64(entropy[:], c.random.Uint64())
	entropy[15] = 1
	return host.Entropy(entropy)
}

// sleep ends early with ctx.
func sleep(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}

	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// forbidden is a role that every master refuses.
const forbidden = "forbidden"

// masterSetup describes a master. The zero value is fast.
type masterSetup struct {
	perInput   time.Duration // its time for each message, and each start or end of a link
	perWelcome time.Duration // its further time for each subscription or registration that it carries out
	firstWrite time.Duration // it leads after this time, and drops all calls until then

	answersRepetitions bool // as earlier releases do
	hidesLead          bool // its HTTP server lacks Options.Leading
	wrapsPort          bool // as a program does that counts or logs messages
}

// runningMaster has the settings of proffer.Start, and serves HTTP too.
type runningMaster struct {
	masterSetup
	node  *host.MasterNode
	links *stream.Transport
	api   *mesosv1.Server
	ctx   context.Context
	stop  func()

	frameworks, welcomes, lostLinks atomic.Int64
}

// startMaster ends the present master, and starts another one with its registry.
func (c *cluster) startMaster(setup masterSetup) *runningMaster {
	if old := c.master.Load(); old != nil {
		old.stop()
	}

	ctx, cancel := context.WithCancel(c.ctx)
	m := &runningMaster{masterSetup: setup, links: stream.New(nil), ctx: ctx}

	var options mesosv1.Options
	if !setup.hidesLead {
		options.Leading = func() bool { return m.node.Leading() }
	}
	m.api = mesosv1.Wrap(m.links, options)

	var links transport.Transport = m.api
	if setup.answersRepetitions {
		links = withoutAttempts{links}
	}
	if setup.wrapsPort {
		links = portWrapper{links}
	}

	cfg := production.EmbeddedMaster(offer.Config{Rules: offer.DefaultRules(offer.V2)})
	cfg.StoreTimeout = production.DiskTimeout
	cfg.Authorize = func(r master.Request) error {
		if r.Role == forbidden {
			return errors.New("this role is forbidden")
		}
		return nil
	}

	var err error
	store := &slowStore{Store: c.store, next: setup.firstWrite}
	m.node, err = host.OpenMaster(ctx, links, cfg, quiet, c.entropy(), host.WithStore(store), host.Observe(m.observe))
	require.NoError(c.t, err)

	var running sync.WaitGroup
	running.Go(func() { _ = m.node.Run(ctx) })
	c.running.Go(running.Wait)
	m.stop = func() {
		cancel()
		running.Wait()
	}

	c.master.Store(m)
	return m
}

// observe runs on the master's goroutine, so all inputs wait while it sleeps.
func (m *runningMaster) observe(o host.Observation) {
	switch what := o.What.(type) {
	case host.Delivered, host.LinkUp:
		sleep(m.ctx, m.perInput)
	case host.LinkDown:
		m.lostLinks.Add(1)
		sleep(m.ctx, m.perInput)
	case host.Sent:
		m.noteAnswer(what.Body)
	case host.Lost:
		m.noteAnswer(what.Body)
	case host.MasterEvent:
		if _, isAdded := what.Event.(master.FrameworkAdded); isAdded {
			m.frameworks.Add(1)
		}
	}
}

func (m *runningMaster) noteAnswer(answer msg.Message) {
	switch answer.(type) {
	case msg.Subscribed:
		m.welcomes.Add(1)
		sleep(m.ctx, m.perWelcome)
	case msg.AgentRegistered, msg.AgentReregistered:
		sleep(m.ctx, m.perWelcome)
	}
}

// slowStore delays its next write.
type slowStore struct {
	registry.Store
	next time.Duration
}

func (s *slowStore) Commit(ctx context.Context, at registry.Revision, ops []registry.Op) (registry.Revision, error) {
	sleep(ctx, s.next)
	s.next = 0
	return s.Store.Commit(ctx, at, ops)
}

// portWrapper hides all methods of its port that transport.Port lacks.
type portWrapper struct{ transport.Transport }

func (t portWrapper) Open(ctx context.Context, self msg.Node, in transport.Inbox) (transport.Port, error) {
	port, err := t.Transport.Open(ctx, self, in)
	return struct{ transport.Port }{port}, err
}

// withoutAttempts removes from each subscription the fields by which a master knows a repetition.
type withoutAttempts struct{ transport.Transport }

func (t withoutAttempts) Open(ctx context.Context, self msg.Node, in transport.Inbox) (transport.Port, error) {
	return t.Transport.Open(ctx, self, attemptRemover{in})
}

type attemptRemover struct{ transport.Inbox }

func (in attemptRemover) Deliver(e msg.Envelope) {
	if call, ok := e.Body.(msg.Subscribe); ok {
		call.Session, call.Attempt = msg.UUID{}, 0
		e.Body = call
	}
	in.Inbox.Deliver(e)
}

// overLink returns a transport to the present master.
func (c *cluster) overLink() *stream.Transport {
	return stream.New(func(context.Context, msg.Node) (stream.Stream, error) {
		here, there := net.Pipe()
		go c.master.Load().links.Serve(stream.Framed(there), "")
		return stream.Framed(here), nil
	})
}

// join returns a process for one agent or scheduler.
func (c *cluster) join(options ...host.Option) *proffer.Cluster {
	process, err := proffer.Join("127.0.0.1:1", nil, append(options, quiet, c.entropy())...) // it is never dialed
	require.NoError(c.t, err)

	wiring.SetTransport(process, c.overLink())
	c.joined = append(c.joined, process)
	return process
}

// overHTTP returns a transport to the API of the present master.
func (c *cluster) overHTTP() *mesosv1.Client {
	return &mesosv1.Client{URL: "http://127.0.0.1:1", HTTP: c.client}
}

func (c *cluster) serveHTTP() {
	listener := &pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}
	c.client = &http.Client{Transport: &http.Transport{DialContext: listener.dial}}

	handler := func(w http.ResponseWriter, r *http.Request) { c.master.Load().api.ServeHTTP(w, r) }
	server := &http.Server{Handler: http.HandlerFunc(handler)}
	c.running.Go(func() { _ = server.Serve(listener) })
	c.running.Go(func() {
		<-c.ctx.Done()
		_ = server.Close()
	})
}

// pipeListener accepts the connections that its dial makes.
type pipeListener struct {
	conns  chan net.Conn
	closed chan struct{}
}

func (l *pipeListener) dial(context.Context, string, string) (net.Conn, error) {
	here, there := net.Pipe()
	select {
	case l.conns <- there:
		return here, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	close(l.closed)
	return nil
}

func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }

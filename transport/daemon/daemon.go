package daemon

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/transport/httplink"
)

// State says what a daemon does.
type State string

// The states of masters and agents. A local cluster is Leading.
const (
	Standby   State = "standby"
	Leading   State = "leading"
	Searching State = "looks for the master"
	Joined    State = "joined the master"
)

// Status describes a daemon.
type Status struct {
	State  State
	URL    string        // of the daemon's master; "" for an agent, and for a standby that does not listen yet
	Agents []AgentStatus // the daemon's agents, when they have joined; read-only
}

// AgentStatus describes an agent that has joined its master.
type AgentStatus struct {
	ID  offer.AgentID
	URL string
}

// A Daemon is a running master, agent or local cluster: see [StartMaster], [StartAgent] and [StartLocal]. Its methods may be called from
// any goroutine, and more than once.
type Daemon struct {
	server        *server
	asked, atOnce context.Context // they end when the daemon must end, and when its tasks must be killed
	ask, kill     context.CancelCauseFunc
	started, done chan struct{}
	err           error               // set before done is closed
	links         *httplink.Transport // of an agent; set before started is closed
	changing      sync.Mutex          // of the access
	notifying     sync.Mutex
	status        atomic.Pointer[Status]
}

// errStop is the cause of Daemon.asked if all tasks must end, too.
var errStop = errors.New("the daemon was stopped")

// start calls run in a goroutine, and waits for the first status.
func start(ctx context.Context, cfg Server, run func(*Daemon) error) (*Daemon, error) {
	s, err := newServer(cfg)
	if err != nil {
		return nil, err
	}
	d := &Daemon{server: s, started: make(chan struct{}), done: make(chan struct{})}
	d.atOnce, d.kill = context.WithCancelCause(context.Background())
	d.asked, d.ask = context.WithCancelCause(d.atOnce)
	go func() {
		defer close(d.done)
		var watching sync.WaitGroup
		watching.Go(func() { s.warnOfExpiry(d.asked) })
		defer watching.Wait()
		defer d.kill(nil)
		if d.err = run(d); d.asked.Err() != nil && (errors.Is(d.err, context.Cause(d.asked)) || errors.Is(d.err, context.Canceled)) {
			d.err = nil // it was still starting
		}
	}()
	select {
	case <-d.started:
		return d, nil
	case <-d.done:
		return nil, d.err
	case <-ctx.Done():
		return nil, errors.Join(context.Cause(ctx), d.Leave(ctx))
	}
}

func (d *Daemon) report(s Status) {
	d.notifying.Lock()
	defer d.notifying.Unlock()
	if d.status.Swap(&s) == nil {
		defer close(d.started)
	}
	if d.server.Notify != nil {
		d.server.Notify(s)
	}
}

// Status returns the latest status.
func (d *Daemon) Status() Status { return *d.status.Load() }

// Wait waits until the daemon has ended and closed everything. It returns nil after a clean Stop or Leave.
func (d *Daemon) Wait() error {
	<-d.done
	return d.err
}

// Stop ends the daemon, and returns what Wait does. The tasks of its agents get SIGTERM, and SIGKILL after 6 s or when ctx ends. An
// agent keeps its id, reservations and volumes. The end of a master ends no task of other daemons.
func (d *Daemon) Stop(ctx context.Context) error { return d.end(ctx, errStop) }

// Leave is Stop for an upgrade: on an agent of [StartAgent], tasks of frameworks that checkpoint go on. Start it again within 15 minutes.
func (d *Daemon) Leave(ctx context.Context) error { return d.end(ctx, errors.New("the daemon left")) }

func (d *Daemon) end(ctx context.Context, cause error) error {
	d.ask(cause)
	defer context.AfterFunc(ctx, func() { d.kill(nil) })()
	return d.Wait()
}

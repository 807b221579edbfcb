package conformance_test

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/host"
)

// A cluster has a master and one agent.
type cluster interface {
	clock() time.Time
	// wait lets d pass in virtual time. In real time, it waits for done instead.
	wait(d time.Duration, done func() bool)

	addScheduler(msg.FrameworkInfo, framework.Scheduler)
	operate(msg.OperatorCall) error

	startAgent()
	crashAgent()
	stopAgent() // gracefully; it returns when the agent has ended

	sharedDir() string // of the test and its commands
	awaitReady(msg.TaskID)
	exit(id msg.TaskID, status int)
	sicken(msg.TaskID)
}

// A restartable cluster has a master that can end without its schedulers.
type restartable interface{ restartMaster() }

// An inspected cluster has its state read at the end of each step.
type inspected interface{ endStep() }

func endStep(c cluster) {
	if c, ok := c.(inspected); ok {
		c.endStep()
	}
}

const (
	agentName = "agent-1"
	machine   = "cpus:4;mem:1024;disk:1024;ports:[31000-32000]"
	stopTime  = 10 * time.Second // is enough for an agent's end in virtual time
)

var quiet = host.WithLogger(slog.New(slog.DiscardHandler))

type harness struct{ c *offertest.Cluster }

func newHarness(t *testing.T, newCluster func(offertest.TB, ...offertest.Option) *offertest.Cluster, d offertest.Deployment) harness {
	return harness{newCluster(t, offertest.WithDeployment(d), offertest.WithAgents(1, machine), offertest.WithExecutor(echoProgram, newEcho))}
}

func (h harness) clock() time.Time                    { return time.Unix(0, int64(h.c.Now())) }
func (h harness) wait(d time.Duration, _ func() bool) { h.c.Advance(d) }
func (h harness) operate(call msg.OperatorCall) error { return h.c.Operate(call) }
func (h harness) startAgent()                         { h.c.RestartAgent(agentName) }
func (h harness) sharedDir() string                   { return "" }
func (h harness) awaitReady(msg.TaskID)               {}
func (h harness) sicken(id msg.TaskID)                { h.c.Task(id).SetHealthy(false) }

func (h harness) addScheduler(info msg.FrameworkInfo, s framework.Scheduler) { h.c.Scheduler(info, s) }

func (h harness) crashAgent() {
	h.c.CrashAgent(agentName)
	h.c.Settle()
}

func (h harness) stopAgent() {
	h.c.StopAgent(agentName)
	h.c.Advance(stopTime)
}

func (h harness) exit(id msg.TaskID, status int) {
	if status == 0 {
		h.c.Finish(id)
	} else {
		h.c.Fail(id, "it was told to")
	}
}

func (h harness) restartMaster() {
	h.c.KillLeader()
	h.c.StartMaster()
}

// embedded is proffer.Start with host.Func, in a bubble.
type embedded struct {
	t     *testing.T
	c     *proffer.Cluster
	dir   string
	agent *host.AgentNode

	mu    sync.Mutex
	exits map[msg.TaskID]chan int
}

func newEmbedded(t *testing.T) *embedded {
	c, err := proffer.Start(proffer.Config{}, quiet)
	require.NoError(t, err)

	e := &embedded{t: t, c: c, dir: t.TempDir(), exits: map[msg.TaskID]chan int{}}
	t.Cleanup(func() { _ = c.Close() })
	e.startAgent()
	return e
}

// work uses all of its grace period, as a simulated function does.
func (e *embedded) work(ctx context.Context, task msg.TaskInfo) ([]byte, error) {
	select {
	case <-ctx.Done():
		time.Sleep(task.Kill.Grace)
	case status := <-e.exitOf(task.ID):
		if status != 0 {
			return nil, errors.New("it was told to")
		}
	}
	return nil, nil
}

func (e *embedded) exitOf(id msg.TaskID) chan int {
	e.mu.Lock()
	defer e.mu.Unlock()

	if e.exits[id] == nil {
		e.exits[id] = make(chan int, 1)
	}
	return e.exits[id]
}

func (e *embedded) clock() time.Time               { return time.Now() }
func (e *embedded) sharedDir() string              { return "" }
func (e *embedded) awaitReady(msg.TaskID)          {}
func (e *embedded) sicken(msg.TaskID)              {}
func (e *embedded) exit(id msg.TaskID, status int) { e.exitOf(id) <- status }

func (e *embedded) wait(d time.Duration, _ func() bool) {
	synctest.Sleep(d)
}

func (e *embedded) addScheduler(info msg.FrameworkInfo, s framework.Scheduler) {
	go func() { _ = e.c.RunScheduler(e.t.Context(), info, s) }()
}

func (e *embedded) operate(call msg.OperatorCall) error {
	return e.c.Master().Operate(e.t.Context(), "", call)
}

func (e *embedded) startAgent() {
	executors := host.Executors{"work": host.Func(e.work), echoProgram: newEcho}
	agent, err := e.c.AddAgent(proffer.Agent{Name: agentName, Resources: machine, Dir: e.dir}, executors)
	require.NoError(e.t, err)
	e.agent = agent
}

func (e *embedded) crashAgent() {
	require.NoError(e.t, e.agent.Close())
	synctest.Wait()
}

func (e *embedded) stopAgent() {
	e.agent.Stop()
	time.Sleep(stopTime)
}

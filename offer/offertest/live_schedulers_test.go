package offertest_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/exampletest"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// liveStyle is one way to write a scheduler with goroutines. It is correct if bug is empty.
type liveStyle struct {
	name  string
	start func(t *testing.T, c *offertest.Cluster, bug string) func() error
	opts  []offertest.Option
	bugs  []string
}

var liveStyles = []liveStyle{
	{"worker", startKeeper, nil, []string{"ignores-lost", "keeps-strays", "never-reconciles"}},
	{"controller", startController, nil, []string{"hoards-offers", "forgets-serial", "stays-suppressed", "ticker-stays-stopped"}},
	{"jobs", startJobs, []offertest.Option{offertest.WithTasks(offertest.RunFor(2 * time.Minute))},
		[]string{"no-timeout", "reuses-id", "gives-up"}},
}

func (s liveStyle) check(t *testing.T, bug string, opts ...offertest.Option) {
	start := func(t *testing.T, c *offertest.Cluster) func() error { return s.start(t, c, bug) }
	daemons := []offertest.Option{offertest.WithDeployment(offertest.DeployDaemons)}
	offertest.CheckSchedulerLive(t, start, slices.Concat(daemons, s.opts, opts)...)
}

func smallCommand(id msg.TaskID) msg.TaskInfo {
	return msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1;mem:64"), Command: &msg.CommandInfo{Value: "work"}}
}

// The first style is the keeper of the Example. Its bugs drop some of its updates and calls.

type deafKeeper struct {
	*keeper
	bug string
}

func (k deafKeeper) StatusUpdate(d framework.Driver, s msg.TaskStatus) {
	if k.bug != "ignores-lost" || s.State != msg.TaskLost {
		k.keeper.StatusUpdate(d, s)
	}
}

type muteDriver struct {
	framework.HostDriver
	bug string
}

func (d muteDriver) Kill(id msg.TaskID, agent offer.AgentID, p msg.KillPolicy) error {
	if d.bug == "keeps-strays" {
		return nil
	}
	return d.HostDriver.Kill(id, agent, p)
}

func (d muteDriver) Reconcile(tasks ...msg.TaskRef) error {
	if d.bug == "never-reconciles" {
		return nil
	}
	return d.HostDriver.Reconcile(tasks...)
}

func startKeeper(t *testing.T, c *offertest.Cluster, bug string) func() error {
	k := &keeper{offers: make(chan []msg.Offer), updates: make(chan msg.TaskStatus)}
	d := c.Scheduler(exampletest.Info, deafKeeper{k, bug})
	go k.work(t.Context(), muteDriver{d.(framework.HostDriver), bug})
	return exampletest.Running(c, 1)
}

// controller is level-triggered, as in Kubernetes: callbacks change a store under a mutex, and two tickers act on it. It may crash.
type controller struct {
	framework.NopScheduler
	*controllerStore
	bug    string
	ctx    context.Context
	stop   func()
	resync *time.Ticker
	offers []msg.Offer
}

// controllerStore outlives a crash.
type controllerStore struct {
	mu     sync.Mutex
	serial int
	tasks  []msg.TaskRef
}

const controlledServers = 3

func startController(t *testing.T, c *offertest.Cluster, bug string) func() error {
	store := &controllerStore{}
	next := func() framework.Scheduler {
		if bug == "forgets-serial" {
			store.serial = 0
		}

		s := &controller{controllerStore: store, bug: bug, resync: time.NewTicker(45 * time.Second)}
		s.ctx, s.stop = context.WithCancel(t.Context())
		return s
	}

	c.Scheduler(exampletest.Info, next())
	c.AllowRestart(exampletest.Info.Name, next)
	return exampletest.Running(c, controlledServers)
}

func (s *controller) SessionEnded(error) { s.stop() }

func (s *controller) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	go s.loop(time.Tick(5*time.Second), func() { s.place(d) })
	go s.loop(s.resync.C, func() { s.reconcile(d) })
}

func (s *controller) loop(ticks <-chan time.Time, act func()) {
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-ticks:
		}

		s.mu.Lock()
		act()
		s.mu.Unlock()
	}
}

func (s *controller) place(d framework.Driver) {
	if len(s.offers) == 0 {
		return
	}

	for _, o := range s.offers {
		if s.bug == "hoards-offers" && len(s.tasks) == controlledServers {
			break
		}

		plan := framework.Plan(d, o)
		id := msg.TaskID(fmt.Sprint("server-", s.serial))
		if len(s.tasks) < controlledServers && plan.Launch(smallCommand(id)) {
			s.serial++
			s.tasks = append(s.tasks, msg.TaskRef{Task: id})
		}
		plan.Answer()
	}

	s.offers = nil
	if len(s.tasks) == controlledServers {
		d.Suppress()
	}
}

func (s *controller) reconcile(d framework.Driver) {
	d.Reconcile(slices.Clone(s.tasks)...)
	d.Reconcile()
	if len(s.tasks) < controlledServers && s.bug != "stays-suppressed" {
		d.Revive()
	}
}

func (s *controller) Disconnected(framework.Driver) {
	if s.bug == "ticker-stays-stopped" {
		s.resync.Stop()
	}
}

func (s *controller) ResourceOffers(_ framework.Driver, offers []msg.Offer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.offers = append(s.offers, offers...)
}

func (s *controller) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	time.Sleep(20 * time.Millisecond) // a slow database

	s.mu.Lock()
	defer s.mu.Unlock()
	switch i := slices.Index(s.tasks, msg.TaskRef{Task: u.Task}); {
	case i >= 0 && u.State.Terminal():
		s.tasks = slices.Delete(s.tasks, i, i+1)
	case i < 0 && !u.State.Terminal():
		d.Kill(u.Task, u.Agent, msg.KillPolicy{})
	}
}

// jobRunner has a goroutine for each job, which blocks until it gets an offer, and then until its task ends.
type jobRunner struct {
	framework.NopScheduler
	bug      string
	driver   framework.Driver
	offers   chan msg.Offer
	ends     sync.Map // a chan msg.TaskState for each task
	finished atomic.Int32
}

func startJobs(t *testing.T, c *offertest.Cluster, bug string) func() error {
	const jobs = 4
	r := &jobRunner{bug: bug, offers: make(chan msg.Offer)}
	r.driver = c.Scheduler(exampletest.Info, r)

	var all sync.WaitGroup
	t.Cleanup(all.Wait)
	for job := range jobs {
		all.Go(func() { r.run(t.Context(), job) })
	}

	return func() error {
		if n := r.finished.Load(); n != jobs {
			return fmt.Errorf("%d jobs have finished", n)
		}
		return nil
	}
}

func (r *jobRunner) run(ctx context.Context, job int) {
	for attempt := 0; ctx.Err() == nil; attempt++ {
		time.Sleep(time.Duration(job*20+attempt) * time.Second)

		id := msg.TaskID(fmt.Sprintf("job-%d-%d", job, attempt))
		if r.bug == "reuses-id" {
			id = msg.TaskID(fmt.Sprint("job-", job))
		}

		state := r.try(ctx, id)
		if state == msg.TaskFinished {
			r.finished.Add(1)
			return
		}
		if r.bug == "gives-up" && state == msg.TaskLost {
			return
		}
	}
}

func (r *jobRunner) try(ctx context.Context, id msg.TaskID) msg.TaskState {
	end := make(chan msg.TaskState, 1)
	r.ends.Store(id, end)

	offers := r.offers // nil after the launch
	for {
		select {
		case <-ctx.Done():
			return msg.TaskKilled
		case state := <-end:
			return state
		case o := <-offers:
			plan := framework.Plan(r.driver, o)
			if plan.Launch(smallCommand(id)) {
				offers = nil
			}
			plan.Answer()
		case <-time.After(time.Minute):
			if offers == nil && r.bug != "no-timeout" {
				r.driver.Reconcile(msg.TaskRef{Task: id})
			}
		}
	}
}

func (r *jobRunner) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		select {
		case r.offers <- o:
		default:
			framework.Answer(d, framework.Reply{RefuseFor: time.Minute}, o)
		}
	}
}

func (r *jobRunner) StatusUpdate(_ framework.Driver, s msg.TaskStatus) {
	if !s.State.Terminal() {
		return
	}
	if end, waits := r.ends.LoadAndDelete(s.Task); waits {
		end.(chan msg.TaskState) <- s.State
	}
}

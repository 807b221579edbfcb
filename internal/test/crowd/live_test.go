package crowd

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/offer/queue/pool"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// This file plays tenants whose callers are goroutines. Unlike a Story, it reaches the pool and Do.

const cpusPerWorker = 4

// A setup describes a service.
type setup struct {
	workers int
	weights []role.Weight // plain frameworks need one for each tenant
	quota   []quota.Config
	maxJobs int
}

// A service has its workers behind one of the front ends.
type service struct {
	*testing.T
	setup

	ctx        context.Context
	goroutines sync.WaitGroup
	began      time.Time
	callers    uint64
	do         doFunc

	mu       sync.Mutex
	requests []*request
}

// A request is a call as its caller sees it. Times count from the start of the scene.
type request struct {
	tenant         role.Name
	cpus, priority int
	takes          time.Duration
	came, start    time.Duration // start is Forever while it waits
}

// A doFunc calls service.work with this number in the turn of j, and waits for its end.
type doFunc func(j queue.Job, number int) error

// A frontEnd starts the workers and the scheduler of a service.
type frontEnd func(*service) doFunc

// serve plays a scene in virtual time, and returns all its requests.
func serve(t *testing.T, front frontEnd, with setup, scene func(*service)) (requests []request) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		s := &service{T: t, setup: with, ctx: ctx}
		defer s.goroutines.Wait()
		defer cancel()

		s.do = front(s)
		s.began = time.Now()
		scene(s)

		s.mu.Lock()
		defer s.mu.Unlock()
		for _, r := range s.requests {
			requests = append(requests, *r)
		}
	})
	return requests
}

// loop starts callers that send their next request when the last one has ended.
func (s *service) loop(callers int, next func(*rand.Rand) request) {
	for range callers {
		s.callers++
		random := rand.New(rand.NewPCG(s.callers, 0))

		s.goroutines.Go(func() {
			for s.ctx.Err() == nil {
				r := next(random)
				err := s.do(queue.Job{Role: r.tenant, Needs: cpus(r.cpus), Priority: r.priority}, s.record(r))
				if err != nil && s.ctx.Err() == nil {
					s.Error(err)
					return
				}
			}
		})
		time.Sleep(10 * time.Microsecond) // so the order is the same each time
	}
}

// flood is a loop of equal requests. Their lengths differ by up to a fifth.
func (s *service) flood(callers int, like request) {
	s.loop(callers, func(random *rand.Rand) request {
		r := like
		r.takes = time.Duration(float64(like.takes) * (.8 + .4*random.Float64()))
		return r
	})
}

// record returns the number of a new request.
func (s *service) record(r request) int {
	r.came = time.Since(s.began)
	r.start = Forever

	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests = append(s.requests, &r)
	return len(s.requests) - 1
}

func (s *service) work(number int) {
	s.mu.Lock()
	r := s.requests[number]
	r.start = time.Since(s.began)
	s.mu.Unlock()

	select {
	case <-time.After(r.takes):
	case <-s.ctx.Done():
	}
}

// await waits for a channel, or for the end of the scene.
func (s *service) await(event <-chan struct{}) error {
	select {
	case <-event:
	case <-s.ctx.Done():
	}
	return s.ctx.Err()
}

func tenantName(i int) role.Name { return role.Name(fmt.Sprint("tenant", i)) }

func cpus(n int) resource.Resources { return resource.MustParse(fmt.Sprint("cpus:", n)) }

func (s *service) queueConfig() queue.Config {
	return queue.Config{Weights: s.weights, Quota: s.quota, MaxJobs: s.maxJobs}
}

func workerSpec(i int) offer.AgentSpec {
	return offer.AgentSpec{ID: offer.AgentID(fmt.Sprint("worker", i)), Total: cpus(cpusPerWorker)}
}

// inQueue is the frontEnd with a bare queue.
func inQueue(s *service) doFunc {
	q, err := queue.New(s.queueConfig())
	require.NoError(s, err)
	for i := range s.workers {
		require.NoError(s, q.AddAgent(0, workerSpec(i)))
	}

	var mu sync.Mutex
	var out queue.Batch
	change := func(call func(offer.Time) error) {
		mu.Lock()
		defer mu.Unlock()

		now := offer.Time(time.Since(s.began))
		assert.NoError(s, call(now))
		q.Poll(now, &out)
		for _, start := range out.Start {
			close(start.Data.(chan struct{}))
		}
	}

	return func(j queue.Job, number int) error {
		started := make(chan struct{})
		j.ID = queue.JobID(strconv.Itoa(number))
		j.Data = started

		change(func(now offer.Time) error { return q.Submit(now, j) })
		if err := s.await(started); err != nil {
			return err
		}

		s.work(number)
		change(func(now offer.Time) error { return q.Finish(now, j.ID) })
		return nil
	}
}

// inPool is the frontEnd with Pool.Do.
func inPool(s *service) doFunc {
	p, err := pool.New(s.queueConfig())
	require.NoError(s, err)
	for i := range s.workers {
		require.NoError(s, p.AddAgent(workerSpec(i)))
	}

	return func(j queue.Job, number int) error {
		return p.Do(s.ctx, j, func(context.Context, queue.Start) error {
			s.work(number)
			return nil
		})
	}
}

var noLog = host.WithLogger(slog.New(slog.DiscardHandler))

func (s *service) run(node interface{ Run(context.Context) error }, err error) {
	require.NoError(s, err)
	s.goroutines.Go(func() { _ = node.Run(s.ctx) })
}

// startCluster starts a master with V2, and the workers.
func (s *service) startCluster() *inproc.Network {
	network := inproc.NewLive(inproc.Config{})
	cfg := master.Config{Weights: s.weights}
	leader, err := host.OpenMaster(s.ctx, network, cfg, noLog)
	s.run(leader, err)

	work := host.Func(func(_ context.Context, task msg.TaskInfo) ([]byte, error) {
		number, err := strconv.Atoi(string(task.Data))
		s.work(number)
		return nil, err
	})
	for i := range s.workers {
		info := msg.AgentInfo{Hostname: fmt.Sprint("worker", i), Resources: cpus(cpusPerWorker).Add(resource.MustParse("mem:8192"))}
		s.run(host.OpenAgent(s.ctx, network, agent.Config{Info: info}, host.Executors{"work": work}, noLog))
	}

	time.Sleep(time.Second)
	if len(s.quota) > 0 {
		require.NoError(s, leader.Operate(s.ctx, "", msg.UpdateQuota{Configs: s.quota}))
	}
	return network
}

func taskFor(number int) msg.TaskInfo {
	return msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "work"}, Data: []byte(strconv.Itoa(number))}
}

// withDo is the frontEnd with Scheduler.Do of package batch.
func withDo(s *service) doFunc {
	network := s.startCluster()
	jobs, err := batch.New(batch.Config{Queue: queue.Config{MaxJobs: s.maxJobs}})
	require.NoError(s, err)

	s.run(host.OpenScheduler(s.ctx, network, framework.SchedulerConfig{Framework: msg.FrameworkInfo{Name: "calls"}}, jobs, noLog))
	time.Sleep(time.Second)

	return func(j queue.Job, number int) error {
		_, err := jobs.Do(s.ctx, j, taskFor(number))
		return err
	}
}

// inFrameworks is the frontEnd with a plain framework for each tenant. All jobs need one cpu.
func inFrameworks(s *service) doFunc {
	network := s.startCluster()

	frameworks := map[role.Name]*plainFramework{}
	for _, w := range s.weights {
		f := &plainFramework{role: w.Role, ends: map[msg.TaskID]chan struct{}{}}
		frameworks[w.Role] = f

		info := msg.FrameworkInfo{Name: string(w.Role), Roles: []role.Name{w.Role}}
		s.run(host.OpenScheduler(s.ctx, network, framework.SchedulerConfig{Framework: info}, f, noLog))
	}
	time.Sleep(time.Second)

	return func(j queue.Job, number int) error { return s.await(frameworks[j.Role].add(number)) }
}

// plainFramework starts its tasks in their order, and hints how many wait.
type plainFramework struct {
	framework.NopScheduler
	role role.Name

	mu      sync.Mutex
	driver  framework.Driver
	waiting []msg.TaskInfo
	ends    map[msg.TaskID]chan struct{}
}

var oneCPU = cpus(1)

// add returns a channel that is closed when the new task has ended.
func (f *plainFramework) add(number int) <-chan struct{} {
	task := taskFor(number)
	task.ID = msg.TaskID(task.Data)
	task.Resources = oneCPU

	f.mu.Lock()
	defer f.mu.Unlock()
	f.waiting = append(f.waiting, task)
	f.ends[task.ID] = make(chan struct{})
	f.hint()
	return f.ends[task.ID]
}

// hint and the other calls of the driver fail only after the scene has ended.
func (f *plainFramework) hint() {
	_ = f.driver.SetHint(f.role, &offer.Hint{Unit: oneCPU.Quantities(), Count: len(f.waiting)})
}

func (f *plainFramework) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.driver = d
	f.hint()
}

func (f *plainFramework) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	f.mu.Lock()
	defer f.mu.Unlock()

	for _, o := range offers {
		plan := framework.Plan(d, o)
		plan.RefuseFor = offer.NoRefusal
		for len(f.waiting) > 0 && plan.Launch(f.waiting[0]) {
			f.waiting = slices.Delete(f.waiting, 0, 1)
		}

		f.hint()
		_ = plan.Answer()
	}
}

func (f *plainFramework) StatusUpdate(_ framework.Driver, status msg.TaskStatus) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if end := f.ends[status.Task]; end != nil && status.State.Terminal() {
		close(end)
		delete(f.ends, status.Task)
	}
}

package overload

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
)

const (
	hold proffer.Func[int, int] = "hold" // runs until it is killed
	echo proffer.Func[int, int] = "echo"
)

var oneCPU = resource.MustParse("cpus:1;mem:32")

func endlessTask(id msg.TaskID) msg.TaskInfo {
	return msg.TaskInfo{ID: id, Data: []byte("0"), Executor: &msg.ExecutorInfo{ID: msg.ExecutorID(hold)}}
}

// addAgent adds an agent with one slot, which only the jobs of a backlog need.
func (c *cluster) addAgent() {
	holds := hold.Executor(func(ctx context.Context, _ int) (int, error) {
		c.started.Add(1)
		select {
		case <-ctx.Done():
			c.killed.Add(1)
		case <-c.ctx.Done():
		}
		return 0, nil
	})
	echoes := echo.Executor(func(_ context.Context, n int) (int, error) { return n, nil })

	agent := proffer.Agent{Name: fmt.Sprint("agent-", len(c.joined)), Resources: "cpus:32;mem:8192;disk:1024;slots:1"}
	_, err := c.join().AddAgent(agent, holds, echoes)
	require.NoError(c.t, err)
}

// session is what the test sees of any scheduler.
type session struct {
	subscribed atomic.Bool
	offers     atomic.Int64
	faults     atomic.Int64 // errors of the master, and messages that the driver has refused
}

func (s *session) observe(o host.Observation) {
	switch what := o.What.(type) {
	case host.Refused:
		s.faults.Add(1)
	case host.Callback:
		s.noteCallback(what.Call)
	}
}

func (s *session) noteCallback(call framework.Callback) {
	switch call.(type) {
	case framework.OnRegistered, framework.OnReregistered:
		s.subscribed.Store(true)
	case framework.OnDisconnected:
		s.subscribed.Store(false)
	case framework.OnOffers:
		s.offers.Add(1)
	case framework.OnError:
		s.subscribed.Store(false)
		s.faults.Add(1)
	}
}

// oneTask launches an endless task, and declines all other offers.
type oneTask struct {
	framework.NopScheduler
	hasLaunched bool
}

func (s *oneTask) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	task := endlessTask("task")
	task.Resources = oneCPU

	for _, o := range offers {
		plan := framework.Plan(d, o)
		plan.RefuseFor = time.Hour
		if !s.hasLaunched {
			s.hasLaunched = plan.Launch(task)
		}
		_ = plan.Answer()
	}
}

// plainScheduler is a framework with one role and one task. It has no id at first, and the default failover timeout of 0.
type plainScheduler struct {
	session
	info   msg.FrameworkInfo
	driver framework.Driver
}

func (c *cluster) addPlain(name string, links transport.Transport) *plainScheduler {
	s := &plainScheduler{info: describe(name)}
	cfg := framework.SchedulerConfig{Framework: s.info}
	node, err := host.OpenScheduler(c.ctx, links, cfg, &oneTask{}, quiet, c.entropy(), host.Observe(s.observe))
	require.NoError(c.t, err)

	s.driver = node.Driver()
	c.running.Go(func() { _ = node.Run(c.ctx) })
	return s
}

func describe(name string) msg.FrameworkInfo {
	return msg.FrameworkInfo{Name: name, User: "u", Roles: []role.Name{role.Name(name)}, Checkpoint: true}
}

func (c *cluster) run(info msg.FrameworkInfo, scheduler framework.Scheduler) *session {
	s := new(session)
	process := c.join(host.Observe(s.observe))
	c.running.Go(func() { _ = process.RunScheduler(c.ctx, info, scheduler) })
	return s
}

// addBatch adds a scheduler whose endless jobs need a slot each.
func (c *cluster) addBatch(name string, jobs int) *session {
	scheduler, err := batch.New(batch.Config{})
	require.NoError(c.t, err)

	needs := resource.MustParse("cpus:1;mem:32;slots:1")
	for i := range jobs {
		job := queue.Job{ID: queue.JobID(fmt.Sprint("job-", i)), Role: role.Name(name), Needs: needs}
		require.NoError(c.t, scheduler.Submit(job, endlessTask("")))
	}
	return c.run(describe(name), scheduler)
}

// addReplicas adds a service with one replica.
func (c *cluster) addReplicas(name string) *session {
	cfg := replicas.Config{
		Name:  name,
		Count: 1,
		Needs: oneCPU,
		Task:  func(replicas.Replica) msg.TaskInfo { return endlessTask("") },
		Save:  func([]byte) error { return nil },
	}
	scheduler, err := replicas.New(cfg, nil)
	require.NoError(c.t, err)

	return c.run(scheduler.Framework(), scheduler)
}

// caller is a process that uses Cluster.Jobs.
type caller struct {
	session
	jobs *batch.Scheduler
	job  queue.Job
}

// addCaller adds a caller with one endless call.
func (c *cluster) addCaller(name string) *caller {
	s := &caller{job: queue.Job{Role: role.Name(name)}}
	s.jobs = c.join(host.Observe(s.observe)).Jobs()
	c.running.Go(func() { _, _ = hold.Do(c.ctx, s.jobs, s.job, 0) })
	return s
}

// within lets time pass until done is true, and returns that time. It fails the test after bound.
func (c *cluster) within(bound time.Duration, what string, done func() bool) time.Duration {
	c.t.Helper()

	start := time.Now()
	for {
		isDone := done()
		require.LessOrEqual(c.t, time.Since(start), bound, "not in time: %s", what)
		if isDone {
			return time.Since(start)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

package host_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/system"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// taskBatch launches n tasks, as many as fit each offer, and stops its driver when all have finished.
type taskBatch struct {
	framework.NopScheduler
	left, running int
	id            offer.FrameworkID
	failover      bool
}

func (b *taskBatch) Registered(_ framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) { b.id = id }

func (b *taskBatch) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	need := resource.MustParse("cpus:1;mem:32")
	for _, o := range offers {
		var tasks []msg.TaskInfo
		for free := o.Resources; b.left > 0 && free.Contains(need); b.left-- {
			free = free.SubSaturating(need)
			tasks = append(tasks, msg.TaskInfo{ID: msg.TaskID(fmt.Sprintf("task-%d", b.left)), Resources: need,
				Executor: &msg.ExecutorInfo{ID: "sleeper"}})
		}
		b.running += len(tasks)
		_ = framework.Answer(d, framework.Reply{Tasks: tasks, RefuseFor: offer.NoRefusal}, o)
	}
}

func (b *taskBatch) StatusUpdate(d framework.Driver, s msg.TaskStatus) {
	if !s.State.Terminal() {
		return
	}
	if b.running--; b.running == 0 && b.left == 0 {
		_ = d.Acknowledge(s)
		d.Stop(b.failover)
	}
}

// sleeper runs each task on a goroutine of its own for a moment.
type sleeper struct {
	framework.NopExecutor
	running *sync.WaitGroup
}

func (s sleeper) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	s.running.Go(func() {
		_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
		time.Sleep(5 * time.Millisecond)
		_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskFinished})
	})
}

func sleepers(wg *sync.WaitGroup) host.Executors {
	return host.Executors{"sleeper": func(host.StartInfo) framework.Executor { return sleeper{running: wg} }}
}

// fast has short agent timeouts, for tests in real time.
var fast = agent.Timeouts{RegistrationBackoff: 10 * time.Millisecond, ExecutorShutdownGrace: 50 * time.Millisecond}

func agentConfig(name msg.Node) agent.Config {
	return agent.Config{Node: name, Timeouts: fast, Info: msg.AgentInfo{Hostname: string(name), Resources: resource.MustParse("cpus:2;mem:512")}}
}

// crew runs nodes on goroutines and collects their results.
type crew struct {
	wg     sync.WaitGroup
	mu     sync.Mutex
	errors []error
}

func (c *crew) run(f func() error) {
	c.wg.Go(func() {
		if err := f(); err != nil {
			c.mu.Lock()
			c.errors = append(c.errors, err)
			c.mu.Unlock()
		}
	})
}

// wait waits for all nodes and requires that none returned an error.
func (c *crew) wait(t *testing.T) {
	t.Helper()
	c.wg.Wait()
	require.NoError(t, errors.Join(c.errors...))
}

// live runs a master, two agents and a scheduler over tr until the batch has finished, and then ends them all.
func live(t *testing.T, tr transport.Transport, b *taskBatch) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var servers crew
	var tasks sync.WaitGroup
	m, err := host.OpenMaster(ctx, tr, master.Config{})
	require.NoError(t, err)
	servers.run(func() error { return m.Run(ctx) })
	for _, name := range []msg.Node{"agent-1", "agent-2"} {
		servers.run(func() error { return host.RunAgent(ctx, tr, agentConfig(name), sleepers(&tasks)) })
	}
	info := msg.FrameworkInfo{Name: "batch", Roles: []role.Name{"batch"}}
	require.NoError(t, host.RunScheduler(ctx, tr, info, b))
	require.NotEmpty(t, b.id)
	require.NoError(t, m.Do(ctx, func(m *master.Machine) { require.NoError(t, m.Check()) }))
	require.NoError(t, m.Operate(ctx, "ops", msg.UpdateWeights{Weights: []role.Weight{{Role: "batch", Weight: 2}}}))
	cancel()
	servers.wait(t)
	tasks.Wait()
	require.ErrorIs(t, m.Do(context.Background(), func(*master.Machine) {}), host.ErrEnded)
	require.ErrorIs(t, m.Operate(context.Background(), "", msg.TeardownFramework{}), host.ErrEnded)
}

// All parties run live and in real time, from registration to the end of the last task. No goroutine is left.
// docs/frameworks.md §3
func TestLive(t *testing.T) {
	before := goroutines()
	live(t, inproc.NewLive(inproc.Config{}), &taskBatch{left: 12})
	require.Empty(t, leftOver(before))
}

// The same with latency, in the virtual time of a bubble, which fails if a goroutine is left.
// docs/frameworks.md §3
func TestLiveWithLatency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live(t, inproc.NewLive(inproc.Config{Seed: 1, Latency: 30 * time.Millisecond, Jitter: 50 * time.Millisecond}), &taskBatch{left: 12})
	})
}

// When its context ends, a scheduler stops with failover: its framework continues, and the next scheduler takes it over.
// docs/frameworks.md §1
func TestLiveFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tr := inproc.NewLive(inproc.Config{})
		ctx, cancel := context.WithCancel(context.Background())
		var servers crew
		var tasks sync.WaitGroup
		m, err := host.OpenMaster(ctx, tr, master.Config{})
		require.NoError(t, err)
		servers.run(func() error { return m.Run(ctx) })
		servers.run(func() error { return host.RunAgent(ctx, tr, agentConfig("agent-1"), sleepers(&tasks)) })
		info := msg.FrameworkInfo{Name: "batch", Roles: []role.Name{"batch"}, FailoverTimeout: time.Hour}
		first, stop := context.WithTimeout(ctx, time.Second)
		b := &taskBatch{left: 1, running: 1} // never done
		require.NoError(t, host.RunScheduler(first, tr, info, b))
		stop()
		states := func() (out []string) {
			require.NoError(t, m.Do(ctx, func(m *master.Machine) {
				for _, f := range m.Frameworks() {
					out = append(out, f.State.String())
				}
			}))
			return out
		}
		synctest.Wait()
		require.Equal(t, []string{"disconnected"}, states())
		info.ID = b.id
		next := &taskBatch{left: 3, failover: true}
		require.NoError(t, host.RunScheduler(ctx, tr, info, next))
		require.Equal(t, b.id, next.id)
		synctest.Wait()
		require.Equal(t, []string{"disconnected"}, states())
		cancel()
		servers.wait(t)
		tasks.Wait()
	})
}

// A scheduler that the master refuses ends with the text of Error.
// docs/frameworks.md §1
func TestLiveRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tr := inproc.NewLive(inproc.Config{})
		ctx, cancel := context.WithCancel(context.Background())
		var servers crew
		servers.run(func() error { return host.RunMaster(ctx, tr, master.Config{}) })
		time.Sleep(time.Millisecond)
		err := host.RunScheduler(ctx, tr, msg.FrameworkInfo{Name: "x", Roles: []role.Name{"not a role"}}, framework.NopScheduler{})
		require.ErrorIs(t, err, host.ErrAborted)
		require.ErrorContains(t, err, "not a role")
		cancel()
		servers.wait(t)
	})
}

// aborter aborts in its first callback, Registered. It must get no later one.
type aborter struct {
	framework.NopScheduler
	status msg.DriverStatus
	after  int
}

func (a *aborter) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	a.status = d.Abort()
}
func (a *aborter) ResourceOffers(framework.Driver, []msg.Offer) { a.after++ }

// docs/frameworks.md §3
func TestLiveAbort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tr := inproc.NewLive(inproc.Config{})
		ctx, cancel := context.WithCancel(context.Background())
		var servers crew
		servers.run(func() error { return host.RunMaster(ctx, tr, master.Config{}) })
		servers.run(func() error { return host.RunAgent(ctx, tr, agentConfig("agent-1"), nil) })
		time.Sleep(time.Second)
		a := &aborter{}
		n, err := host.OpenScheduler(ctx, tr, framework.SchedulerConfig{Framework: msg.FrameworkInfo{Name: "x", Roles: []role.Name{"x"}}}, a)
		require.NoError(t, err)
		require.ErrorIs(t, n.Run(ctx), host.ErrAborted)
		require.Equal(t, msg.DriverAborted, a.status)
		require.Zero(t, a.after)
		var ended *framework.StatusError
		require.ErrorAs(t, n.Driver().Revive(), &ended)
		require.Equal(t, msg.DriverAborted, ended.Status)
		require.Equal(t, msg.DriverAborted, n.Driver().Stop(false))
		cancel()
		servers.wait(t)
	})
}

// While a callback of a scheduler runs, the session is not stepped, so no two callbacks run at the same time.
// docs/frameworks.md §3
func TestLiveCallbacksOneAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tr := inproc.NewLive(inproc.Config{})
		ctx, cancel := context.WithCancel(context.Background())
		var servers crew
		var tasks sync.WaitGroup
		servers.run(func() error { return host.RunMaster(ctx, tr, master.Config{}) })
		servers.run(func() error { return host.RunAgent(ctx, tr, agentConfig("agent-1"), sleepers(&tasks)) })
		s := &slow{taskBatch: taskBatch{left: 6}}
		require.NoError(t, host.RunScheduler(ctx, tr, msg.FrameworkInfo{Name: "x", Roles: []role.Name{"x"}}, s))
		require.False(t, s.met)
		cancel()
		servers.wait(t)
		tasks.Wait()
	})
}

// slow is a taskBatch whose callbacks take a while.
type slow struct {
	taskBatch
	inside, met bool
}

func (s *slow) enter() func() {
	s.met = s.met || s.inside
	s.inside = true
	time.Sleep(20 * time.Millisecond)
	return func() { s.inside = false }
}
func (s *slow) ResourceOffers(d framework.Driver, o []msg.Offer) {
	defer s.enter()()
	s.taskBatch.ResourceOffers(d, o)
}
func (s *slow) StatusUpdate(d framework.Driver, x msg.TaskStatus) {
	defer s.enter()()
	s.taskBatch.StatusUpdate(d, x)
}

// Directories makes, links and removes real directories. It replaces nothing but links.
// docs/reservations.md §3
func TestDirectories(t *testing.T) {
	system.NeedLinks(t)

	dir, v := t.TempDir(), host.Directories{}
	volume, sandbox := filepath.Join(dir, "volumes", "roles", "db", "v1"), filepath.Join(dir, "sandbox")
	at := filepath.Join(sandbox, "deep", "data")
	require.NoError(t, v.Do(agent.Volume{Kind: agent.VolumeCreate, Path: volume}))
	require.NoError(t, v.Do(agent.Volume{Kind: agent.VolumeCreate, Path: volume}))
	require.NoError(t, v.Sandbox(sandbox))
	for range 2 {
		require.NoError(t, v.Do(agent.Volume{Kind: agent.VolumeLink, Path: at, Target: volume}))
	}
	require.NoError(t, os.WriteFile(filepath.Join(at, "file"), []byte("x"), 0o600))
	require.FileExists(t, filepath.Join(volume, "file"))
	require.ErrorIs(t, v.Do(agent.Volume{Kind: agent.VolumeLink, Path: filepath.Join(at, "file"), Target: volume}), host.ErrVolume)
	require.NoError(t, v.Do(agent.Volume{Kind: agent.VolumeRemove, Path: volume, Mount: true}))
	require.DirExists(t, volume)
	require.NoFileExists(t, filepath.Join(volume, "file"))
	for range 2 {
		require.NoError(t, v.Do(agent.Volume{Kind: agent.VolumeRemove, Path: volume}))
		require.NoDirExists(t, volume)
	}
	require.NoError(t, v.Do(agent.Volume{Kind: agent.VolumeRemove, Path: volume, Mount: true}))
	require.ErrorIs(t, v.Do(agent.Volume{Path: volume}), host.ErrVolume)
}

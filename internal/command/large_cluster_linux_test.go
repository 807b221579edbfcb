package command

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/httplink"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// BenchmarkLargeCluster loads a real proffer master over loopback. This process has the agents, whose executors are Go functions, and the
// schedulers. Run it with -benchtime 1x. Each agent needs an open file in both processes.
//
// The part "throughput" has one scheduler that uses the HTTP API. The part "waits" has many teams, and measures how long a call waits.
func BenchmarkLargeCluster(b *testing.B) {
	for _, agents := range []int{1000, 10_000} {
		b.Run(fmt.Sprint("throughput/agents=", agents), func(b *testing.B) {
			for b.Loop() {
				measureLargeCluster(b, agents)
			}
		})
	}

	for _, agents := range []int{200, 2000, 10_000} {
		b.Run(fmt.Sprint("waits/agents=", agents), func(b *testing.B) {
			for b.Loop() {
				measureWaits(b, agents, min(agents/2, 1000))
			}
		})
	}
}

func measureLargeCluster(b *testing.B, agents int) {
	const shortTasks, tasksOfAgent = 10_000, 5
	var nodes sync.WaitGroup
	defer nodes.Wait()
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	registry := b.TempDir()
	m := startLoadedMaster(b, registry, "127.0.0.1:0")
	defer func() { m.kill() }()
	await := func(count *atomic.Int64, want int) time.Duration {
		began := time.Now()
		require.Eventually(b, func() bool { return count.Load() >= int64(want) }, 10*time.Minute, 5*time.Millisecond)
		return time.Since(began)
	}

	var joined atomic.Int64
	countJoins := host.Observe(func(o host.Observation) {
		if e, ok := o.What.(host.AgentEvent); ok && (e.Event.Kind == agent.EventRegistered || e.Event.Kind == agent.EventReregistered) {
			joined.Add(1)
		}
	})
	began, address := time.Now(), m.address
	for n := range agents {
		info := msg.AgentInfo{Hostname: fmt.Sprint("node", n), Resources: resource.MustParse("cpus:16;mem:65536")}
		nodes.Go(func() {
			_ = host.RunAgent(ctx, httplink.New(httplink.Config{}), agent.Config{Info: info},
				host.Executors{"idle": func(host.StartInfo) framework.Executor { return idleExecutor{} }},
				host.As(msg.Node(info.Hostname)), host.Leader(msg.Node(address)), countJoins) // the end of ctx
		})
	}
	await(&joined, agents)
	b.ReportMetric(time.Since(began).Seconds(), "s/join")
	b.ReportMetric(m.megabytes("VmRSS"), "MB/idle")

	s := &loadScheduler{driver: make(chan framework.Driver, 1)}
	nodes.Go(func() {
		info := msg.FrameworkInfo{Name: "load", User: "nobody", Roles: []role.Name{"load"}, FailoverTimeout: time.Hour, Checkpoint: true}
		_ = host.RunScheduler(ctx, &mesosv1.Client{URL: "http://" + address}, info, s, host.Observe(func(host.Observation) {})) // the end of ctx
	})
	driver, before := <-s.driver, m.processorTime()
	s.want(b, driver, "short", shortTasks, 10)
	b.ReportMetric(shortTasks/await(&s.finished, shortTasks).Seconds(), "tasks/s")
	b.ReportMetric(float64((m.processorTime()-before).Microseconds())/shortTasks, "master-µs/task")
	s.want(b, driver, "long", agents*tasksOfAgent, tasksOfAgent)
	await(&s.running, shortTasks+agents*tasksOfAgent)
	b.ReportMetric(m.megabytes("VmRSS"), "MB/busy")

	began = time.Now()
	state, err := http.Get("http://" + address + "/state")
	require.NoError(b, err)
	_, err = io.Copy(io.Discard, state.Body)
	require.NoError(b, err)
	require.NoError(b, state.Body.Close())
	b.ReportMetric(time.Since(began).Seconds(), "s/state")
	b.ReportMetric(m.megabytes("VmHWM"), "MB/peak")
	require.Zero(b, s.losses.Load(), "subscriptions that were lost")

	m.kill()
	began = time.Now()
	m = startLoadedMaster(b, registry, address)
	await(&joined, 2*agents)
	b.ReportMetric(time.Since(began).Seconds(), "s/return")
}

// loadedMaster is the process of a master.
type loadedMaster struct {
	*exec.Cmd
	address string
}

func startLoadedMaster(b *testing.B, registry, address string) loadedMaster {
	c := exec.Command(os.Args[0], "master", "--registry", registry, "--listen", address)
	c.Env, c.SysProcAttr = append(os.Environ(), asProffer+"=1"), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := c.StdoutPipe()
	require.NoError(b, err)
	require.NoError(b, c.Start())
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(b, err, "the master did not start")
	return loadedMaster{c, strings.TrimPrefix(strings.Fields(line)[1], "http://")}
}

func (m loadedMaster) kill() {
	_ = m.Process.Kill() // it may have ended already
	_ = m.Wait()
}

func (m loadedMaster) proc(file string) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", m.Process.Pid, file)) // without it, the figure is 0
	return string(text)
}

func (m loadedMaster) megabytes(field string) (n float64) {
	_, value, _ := strings.Cut(m.proc("status"), field+":")
	_, _ = fmt.Sscan(value, &n)
	return n * 1024 / 1e6
}

func (m loadedMaster) processorTime() time.Duration {
	var user, system time.Duration // in hundredths of a second
	_, afterName, _ := strings.Cut(m.proc("stat"), ") ")
	_, _ = fmt.Sscanf(strings.Join(strings.Fields(afterName)[11:13], " "), "%d %d", &user, &system)
	return (user + system) * 10 * time.Millisecond
}

// idleExecutor runs nothing. It ends tasks with the name "short" at once.
type idleExecutor struct{ framework.NopExecutor }

func (idleExecutor) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	if d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning}) == nil && t.Name == "short" {
		_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskFinished}) // an error shows as a task that never ends
	}
}

// loadScheduler launches tasks as fast as it can.
type loadScheduler struct {
	framework.NopScheduler
	driver                    chan framework.Driver
	running, finished, losses atomic.Int64

	mu                   sync.Mutex
	name                 string
	left, most, launched int // most is for one offer
	states               map[msg.TaskID]msg.TaskState
}

func (s *loadScheduler) want(b *testing.B, d framework.Driver, name string, tasks, most int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.name, s.left, s.most = name, tasks, most
	require.NoError(b, d.Revive())
}

func (s *loadScheduler) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	s.states = map[msg.TaskID]msg.TaskState{}
	s.driver <- d
}

func (s *loadScheduler) Disconnected(framework.Driver) { s.losses.Add(1) }

// ResourceOffers ignores errors: they mean that the driver has stopped.
func (s *loadScheduler) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	size := resource.MustParse("cpus:1;mem:128")
	for ; len(offers) > 0 && s.left > 0; offers = offers[1:] {
		reply := framework.Reply{RefuseFor: offer.NoRefusal}
		for range min(s.left, s.most, int(offers[0].Resources.Quantity("cpus").Float())) {
			s.left, s.launched = s.left-1, s.launched+1
			reply.Tasks = append(reply.Tasks, msg.TaskInfo{ID: msg.TaskID(fmt.Sprint("task-", s.launched)), Name: s.name, Resources: size,
				Executor: &msg.ExecutorInfo{ID: "idle"}})
		}
		_ = framework.Answer(d, reply, offers[0])
	}
	if s.left == 0 {
		_ = d.Suppress()
		_ = framework.Answer(d, framework.Reply{RefuseFor: offer.NoRefusal}, offers...)
	}
}

func (s *loadScheduler) StatusUpdate(_ framework.Driver, status msg.TaskStatus) {
	if s.states[status.Task] == status.State { // a repeat
		return
	}
	switch s.states[status.Task] = status.State; status.State {
	case msg.TaskRunning:
		s.running.Add(1)
	case msg.TaskFinished:
		s.finished.Add(1)
	}
}

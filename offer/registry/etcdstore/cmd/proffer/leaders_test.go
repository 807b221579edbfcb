package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/httplink"
)

const agents = 1000

// service keeps one task on every agent.
type service struct {
	framework.NopScheduler
	mu      sync.Mutex
	driver  framework.Driver
	id      offer.FrameworkID
	tasks   map[msg.TaskID]offer.AgentID
	running map[msg.TaskID]bool // that the present leader has confirmed
	wrong   []string
	offered time.Time // the latest offer
	news    chan struct{}
}

func (s *service) Registered(d framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.driver, s.id = d, id
}

func (s *service) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.offered = time.Now()
	for _, o := range offers {
		reply := framework.Reply{RefuseFor: time.Hour}
		task := msg.TaskID("on-" + o.Agent)
		if _, known := s.tasks[task]; !known {
			s.tasks[task] = o.Agent
			reply.Tasks = []msg.TaskInfo{{ID: task, Resources: resource.MustParse("cpus:1;mem:32"), Executor: &msg.ExecutorInfo{ID: "server"}}}
		}
		_ = framework.Answer(d, reply, o)
	}
	s.tell()
}

func (s *service) StatusUpdate(_ framework.Driver, u msg.TaskStatus) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if u.State != msg.TaskRunning {
		s.wrong = append(s.wrong, fmt.Sprintf("%s: %v %v %s", u.Task, u.State, u.Reason, u.Message))
	}
	s.running[u.Task] = true
	s.tell()
}

func (s *service) tell() {
	select {
	case s.news <- struct{}{}:
	default:
	}
}

// await waits until is holds; it is called with the lock.
func (s *service) await(t *testing.T, what string, is func() bool) {
	t.Helper()
	late := time.After(2 * time.Minute)
	for {
		s.mu.Lock()
		ok, wrong := is(), slices.Clone(s.wrong)
		count := len(s.running)
		s.mu.Unlock()
		require.Empty(t, wrong, "tasks were lost")
		if ok {
			return
		}
		select {
		case <-s.news:
		case <-late:
			t.Fatalf("not within 2 minutes: %s; %d tasks run", what, count)
		}
	}
}

// server runs its tasks until it is told to end.
type server struct{ framework.NopExecutor }

func (server) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
}

// The machine of the leader dies again and again, and comes back as a standby. Each time another master leads when the lease has ended, and
// makes offers at once. No agent is lost and no task, and none is launched twice.
//
// docs/failures.md §1
func TestLeadersDie(t *testing.T) {
	m := startMasters(t, false, "--etcd-lease", "2")
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	links := httplink.New(httplink.Config{})
	follow := func(agent bool) host.Option {
		return host.WithDetector(httplink.Masters{Transport: links, Addresses: m.nodes(), Agent: agent})
	}
	for i := range agents {
		running.Go(func() {
			name := fmt.Sprint("agent-", i)
			cfg := agent.Config{Info: msg.AgentInfo{Hostname: name, Resources: resource.MustParse("cpus:2;mem:64")},
				Timeouts: agent.Timeouts{ExecutorShutdownGrace: 50 * time.Millisecond}}
			_ = host.RunAgent(ctx, links, cfg, host.Executors{"server": func(host.StartInfo) framework.Executor { return server{} }},
				host.As(msg.Node(name)), follow(true))
		})
	}
	s := &service{tasks: map[msg.TaskID]offer.AgentID{}, running: map[msg.TaskID]bool{}, news: make(chan struct{}, 1)}
	running.Go(func() {
		info := msg.FrameworkInfo{Name: "service", Roles: []role.Name{"web"}, FailoverTimeout: time.Hour, Checkpoint: true}
		_ = host.RunScheduler(ctx, links, info, s, host.As("service"), follow(false))
	})
	s.await(t, "every agent runs a task", func() bool { return len(s.running) == agents })

	var leases, offers []time.Duration
	losses := long.OrMore(t, 50, 5)
	for n := range losses {
		for i := range m.programs {
			m.leader(t, i) // it is a member of etcd again
		}
		leader, freed := m.watchLeader(t)
		killed := time.Now()
		m.programs[leader].kill()
		var ended time.Time
		select {
		case ended = <-freed:
		case <-time.After(time.Minute):
			t.Fatalf("the lease of master %d did not end", leader)
		}
		s.await(t, "a new offer", func() bool { return s.offered.After(ended) })
		leases, offers = append(leases, ended.Sub(killed)), append(offers, time.Since(ended))
		t.Logf("loss %d: the lease ended after %v, and the first offer came %v later", n+1, leases[n].Round(time.Millisecond), offers[n].Round(time.Millisecond))
		m.start(t, leader)
		if n%5 == 4 {
			s.reconcile(t)
			t.Logf("all %d tasks run, %v after the lease ended", agents, time.Since(ended).Round(time.Millisecond))
		}
	}
	require.Len(t, s.tasks, agents, "tasks were launched again")
	slices.Sort(leases)
	slices.Sort(offers)
	t.Logf("until the lease ended: median %v, longest %v; from then to the first offer: median %v, longest %v", leases[losses/2], leases[losses-1], offers[losses/2], offers[losses-1])
	if losses > 5 { // a busy machine needs longer
		require.Less(t, offers[losses-1], time.Second)
	}
}

// watchLeader returns the leader, and a channel that tells when its lease has ended.
func (m *masters) watchLeader(t *testing.T) (int, <-chan time.Time) {
	const key = defaultPrefix + "/leader"
	first := m.client(t, 0)
	defer first.Close()
	var now *clientv3.GetResponse
	require.Eventually(t, func() bool { // on a busy machine the lead may change without a kill
		var err error
		now, err = first.Get(t.Context(), key)
		return err == nil && len(now.Kvs) == 1 && len(now.Kvs[0].Value) > 0
	}, time.Minute, 10*time.Millisecond, "nobody leads")
	leader := slices.Index(m.addresses, string(now.Kvs[0].Value))
	c := m.client(t, (leader+1)%3)
	freed := make(chan time.Time, 1)
	changes := c.Watch(t.Context(), key, clientv3.WithRev(now.Header.Revision+1))
	go func() {
		defer c.Close()
		for r := range changes {
			for _, e := range r.Events {
				if e.Type == mvccpb.DELETE {
					freed <- time.Now()
					return
				}
			}
		}
	}()
	return leader, freed
}

// reconcile asks for the states of tasks until all are known. Nobody answers for an agent that is not back yet, so it asks again.
func (s *service) reconcile(t *testing.T) {
	s.mu.Lock()
	clear(s.running) // the leader of now is to say so
	s.mu.Unlock()
	again := time.NewTicker(300 * time.Millisecond)
	defer again.Stop()
	for late := time.Now().Add(2 * time.Minute); ; {
		refs := s.refs()
		if len(refs) == 0 {
			return
		}
		require.True(t, time.Now().Before(late), "%d tasks are not known after 2 minutes", len(refs))
		require.NoError(t, s.driver.Reconcile(refs...))
		<-again.C
	}
}

// refs names all tasks that are not confirmed.
func (s *service) refs() (all []msg.TaskRef) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for task, on := range s.tasks {
		if !s.running[task] {
			all = append(all, msg.TaskRef{Task: task, Agent: on})
		}
	}
	return all
}

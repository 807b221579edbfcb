package replicas_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

// A database elects leaders on up to 20 agents, while members crash or flap, versions arrive, and the master and agents restart, also with
// a lost state and a lost registry. All machines stay up, because only then is it certain that a service finds its old volumes.
func TestRandomQuorum(t *testing.T) {
	underBothRules(t, func(t *testing.T, rules offer.Rules) {
		random := long.Rand(t)
		for range long.OrMore(t, 200, long.Or(t, 12, 1)) {
			seed := random.Uint64N(1e9)
			if !t.Run(fmt.Sprint(seed), func(t *testing.T) { newStory(t, rules, seed).play() }) {
				return
			}
		}
	})
}

// story plays a database and its operator. It stands between the service and its driver, and checks each launch and kill.
type story struct {
	*program
	t      *testing.T
	random *rand.Rand
	err    error

	eraser      registryEraser
	electionEnd offer.Time
	storm       *storm // nil: none
	members     map[msg.TaskID]*member
	volumes     map[int]string // by index
	upgrading   map[int]bool   // killed, and its next task has not been healthy yet
	isAdopted   bool           // so no member may found
}

// member is a live task, as its status updates describe it.
type member struct {
	index        int
	firstHealthy offer.Time
	failingSince offer.Time
}

// storm is a series of elections. It lasts until most members run a version that is newer than its start.
type storm struct {
	began    offer.Time
	up, down time.Duration // with a leader, and without
	fix      string        // the version
}

func newStory(t *testing.T, rules offer.Rules, seed uint64) *story {
	random := rand.New(rand.NewPCG(seed, 0))
	cfg := quorum(3 + 2*random.IntN(2))
	cfg.MinReady = []time.Duration{5 * time.Second, 30 * time.Second, 2 * time.Minute}[random.IntN(3)]

	s := &story{t: t, random: random, members: map[msg.TaskID]*member{}, volumes: map[int]string{}, upgrading: map[int]bool{}}
	agents := agentNames(cfg.Count + random.IntN(21-cfg.Count))
	latency := offertest.WithLatency(time.Duration(random.IntN(20))*time.Millisecond, 0)
	c := offertest.New(t, site(rules, agents, offertest.WithSeed(seed), latency, s.eraser.option(), offertest.WithTasks(s.runMember))...)

	s.program = newProgram(c, cfg)
	c.Always(func() error { return s.err })
	return s
}

func (s *story) play() {
	s.run()
	s.awaitMembers()
	if s.random.IntN(4) == 0 {
		addBacklog(s.c, v2)
	}

	events := []func(){
		s.elect, s.crashMember, s.crashMember, s.deployNext, s.deployNext, s.deployByRestart, s.restartMaster, s.restartAgents,
		s.keepElecting, s.loseState, s.loseState,
	}
	for range 12 {
		events[s.random.IntN(len(events))]()
		s.c.Advance(s.upTo([]time.Duration{5 * time.Second, 40 * time.Second}[s.random.IntN(2)]))
	}

	s.awaitMembers()
}

func (s *story) upTo(d time.Duration) time.Duration { return time.Duration(s.random.Int64N(int64(d))) }

func (s *story) run() {
	s.open()
	s.c.Scheduler(s.Framework(), s)
}

func (s *story) awaitMembers() {
	s.await(s.t, 30*time.Minute, func() bool { return s.Status().Ready == s.cfg.Count })
}

// runMember makes a task healthy while a quorum runs and has a leader.
func (s *story) runMember(task *offertest.Task) {
	if task.Info.Name != s.cfg.Name {
		play(task)
		return
	}

	var judge func()
	judge = func() {
		task.SetHealthy(s.hasLeader() && len(s.tasks()) > s.cfg.Count/2)
		task.After(time.Second, judge)
	}
	task.After(0, judge)
	task.Running()
}

func (s *story) hasLeader() bool {
	now := s.c.Now()
	if st := s.storm; st != nil && s.running(st.fix) <= s.cfg.Count/2 {
		return now.Sub(st.began)%(st.down+st.up) >= st.down
	}
	return now >= s.electionEnd
}

// keepElecting lets the checks of all members flap, and requires that the fix arrives.
func (s *story) keepElecting() {
	seconds := func(least, most int) time.Duration {
		return time.Duration(least+s.random.IntN(most-least+1)) * time.Second
	}
	s.storm = &storm{began: s.c.Now(), up: seconds(1, 4), down: seconds(4, 15), fix: s.cfg.Version + "+"}
	s.c.Advance(3*time.Second + s.upTo(time.Minute)) // members that fail only after a new version has arrived must wait

	[]func(){s.deployNext, s.deployByRestart}[s.random.IntN(2)]()
	deadline := s.c.Now().Add(20 * time.Minute)
	for s.running(s.storm.fix) < s.cfg.Count && s.err == nil {
		s.require(s.c.Now() < deadline, "the fix has not arrived: %+v", s.Status())
		s.c.Advance(5 * time.Second)
	}
	s.storm = nil
}

func (s *story) elect() { s.electionEnd = s.c.Now().Add(2*time.Second + s.upTo(6*time.Second)) }

// loseMember starts an election if that member was the leader.
func (s *story) loseMember() {
	if s.random.IntN(2) == 0 {
		s.elect()
	}
}

func (s *story) crashMember() {
	if tasks := s.tasks(); len(tasks) > 0 {
		tasks[s.random.IntN(len(tasks))].Fail("crashed")
		s.loseMember()
	}
}

func (s *story) deployNext() { s.deploy(s.cfg.Version + "+") }

func (s *story) deployByRestart() {
	s.c.KillScheduler(s.cfg.Name)
	s.cfg.Version += "+"
	s.run()
}

func (s *story) restartMaster() {
	s.c.KillLeader()
	s.startMasterLater()
}

func (s *story) startMasterLater() {
	s.c.Advance(s.upTo(30 * time.Second))
	s.c.StartMaster()
}

// awaitAgents lets time pass until all agents are connected.
func (s *story) awaitAgents() {
	isAway := func(a offertest.AgentState) bool { return !a.Runs || a.State != agent.Running }
	s.await(s.t, 2*time.Minute, func() bool { return !slices.ContainsFunc(s.c.Snapshot().Agents, isAway) })
}

// restartAgents restarts the agents that have the volumes. The members keep running.
func (s *story) restartAgents() {
	s.crashAgents(s.Status())
	s.awaitAgents()
}

// crashAgents also plans their restarts, before the master counts them as unreachable.
func (s *story) crashAgents(service replicas.Status) {
	for _, r := range service.Replicas {
		s.c.CrashAgent(msg.Node(r.Host))
		s.c.After(s.upTo(40*time.Second), func() { s.c.RestartAgent(msg.Node(r.Host)) })
	}
}

// loseState restarts the program without its state, while something hides the volumes. The operator then follows Why, and takes some time.
func (s *story) loseState() {
	s.await(s.t, time.Minute, func() bool { return s.Status().Err == nil })
	s.awaitAgents()
	old, oldID := s.Status(), s.Framework().ID
	s.c.KillScheduler(s.cfg.Name)

	switch s.random.IntN(4) {
	case 0:
		addSlowRival(s.c, old, s.upTo(20*time.Second))
	case 1:
		s.restartMaster()
	case 2:
		s.eraser.killLeader(s.t, s.c)
		s.startMasterLater()
	case 3:
		s.crashAgents(old)
	}

	s.saved = nil
	s.run()
	s.await(s.t, 5*time.Minute, func() bool { return strings.Contains(s.replica(0).Why, "unknown volume") })

	must(0, s.c.Operate(msg.TeardownFramework{Framework: oldID}))
	clear(s.members)
	clear(s.upgrading)
	s.isAdopted = true

	for _, index := range s.random.Perm(len(old.Replicas)) {
		must(0, s.Adopt(old.Replicas[index].Volume, old.Replicas[index].Host))
		s.c.Advance(s.upTo(3 * time.Second))
	}
	s.awaitAgents() // the next master would not know of the teardown
}

func (s *story) require(ok bool, format string, args ...any) {
	if !ok && s.err == nil {
		s.err = fmt.Errorf(format, args...)
	}
}

type storyDriver struct {
	framework.HostDriver
	s *story
}

func (s *story) Registered(d framework.Driver, id offer.FrameworkID, m msg.MasterInfo) {
	s.Scheduler.Registered(storyDriver{d.(framework.HostDriver), s}, id, m)
}

func (s *story) StatusUpdate(d framework.Driver, status msg.TaskStatus) {
	s.Scheduler.StatusUpdate(d, status)

	m := s.members[status.Task]
	switch {
	case m == nil:
	case status.State.Terminal():
		delete(s.members, status.Task)
	case status.Healthy == nil:
	case *status.Healthy:
		m.failingSince = 0
		if m.firstHealthy == 0 {
			m.firstHealthy = s.c.Now()
			delete(s.upgrading, m.index)
		}
	case m.failingSince == 0:
		m.failingSince = s.c.Now()
	}
}

func (d storyDriver) Accept(ids []msg.OfferID, operations []msg.Operation, f msg.Filters) error {
	for _, operation := range operations {
		for _, task := range operation.Tasks() {
			d.s.checkLaunch(task)
		}
	}

	return d.HostDriver.Accept(ids, operations, f)
}

func (d storyDriver) Kill(id msg.TaskID, agent offer.AgentID, policy msg.KillPolicy) error {
	d.s.checkKill(id)
	return d.HostDriver.Kill(id, agent, policy)
}

func (s *story) checkLaunch(task msg.TaskInfo) {
	var r replicas.Replica
	for _, start := range s.starts {
		if start.Task == task.ID {
			r = start
		}
	}

	old := s.volumes[r.Index]
	isNewVolume := old != "" && old != r.Volume
	s.require(r.Joins || !isNewVolume && !s.isAdopted, "it founds a second cluster, on %s", r.Volume)
	s.require(!isNewVolume, "it loses data: replica %d moves from %s to %s", r.Index, old, r.Volume)

	s.volumes[r.Index] = r.Volume
	s.members[task.ID] = &member{index: r.Index}
}

// longOutage is the two minutes of the manual, less the earlier elections that a storm may continue.
const longOutage = 90 * time.Second

func (s *story) checkKill(id msg.TaskID) {
	m, now := s.members[id], s.c.Now()
	if m == nil {
		return
	}
	delete(s.members, id)

	isBroken := m.firstHealthy == 0 || m.failingSince != 0 && now.Sub(m.failingSince) >= 20*time.Second
	keepsElecting := s.storm != nil && now.Sub(s.storm.began) >= longOutage
	if !isBroken && !keepsElecting {
		s.require(len(s.upgrading) == 0, "it stops member %d, although these are still down: %v", m.index, s.upgrading)
		for _, other := range s.members {
			isFresh := other.firstHealthy != 0 && now.Sub(other.firstHealthy) < s.cfg.MinReady
			s.require(!isFresh, "it stops member %d, although member %d has just started", m.index, other.index)
		}
		s.loseMember()
	}

	s.upgrading[m.index] = true
}

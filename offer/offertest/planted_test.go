package offertest_test

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// bug is a mistake that a test plants in a replicator.
type bug string

// plan is what a replicator keeps in its database.
type plan struct {
	want     int
	launches int
}

// replicator keeps a number of tasks running. It is correct, unless it has a bug.
type replicator struct {
	framework.NopScheduler
	*plan
	bug    bug
	d      framework.HostDriver
	live   map[msg.TaskID]offer.AgentID
	doomed map[msg.TaskID]offer.AgentID // killed, but not ended yet
	idle   bool                         // offers are suppressed
	seen   map[msg.UUID]bool
}

// replicate returns the test of a replicator. It wants three tasks, then four, then two.
func replicate(b bug, restarts bool) func(*offertest.Cluster) func() error {
	return func(c *offertest.Cluster) func() error {
		p := &plan{want: 3}
		var s *replicator
		next := func() framework.Scheduler {
			s = &replicator{plan: p, bug: b, live: map[msg.TaskID]offer.AgentID{}, doomed: map[msg.TaskID]offer.AgentID{}, seen: map[msg.UUID]bool{}}
			return s
		}
		info := msg.FrameworkInfo{Name: "web", Roles: []role.Name{"web"}, FailoverTimeout: time.Hour, Checkpoint: true,
			Capabilities: msg.Capabilities{PartitionAware: true}}
		c.SchedulerOf(framework.SchedulerConfig{Framework: info, ExplicitAck: true}, next())
		if restarts {
			c.AllowRestart("web", next)
		}
		c.After(time.Minute, func() { p.want = 4; s.adjust() })
		c.After(3*time.Minute, func() { p.want = 2; s.adjust() })
		return func() error {
			if n := len(c.Tasks()); n != 2 {
				return fmt.Errorf("%d tasks run, want 2", n)
			}
			return nil
		}
	}
}

func (s *replicator) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	s.d = d.(framework.HostDriver)
	s.tick()
	for i := 0; s.bug == "sends a burst" && i < 1000; i++ {
		_ = d.Reconcile()
	}
}

func (s *replicator) tick() {
	if s.bug != "never reconciles" {
		var refs []msg.TaskRef
		for _, tasks := range []map[msg.TaskID]offer.AgentID{s.live, s.doomed} {
			for _, id := range slices.Sorted(maps.Keys(tasks)) {
				refs = append(refs, msg.TaskRef{Task: id, Agent: tasks[id]})
			}
		}
		_ = s.d.Reconcile(refs...)
		if s.bug != "asks only for known tasks" {
			_ = s.d.Reconcile()
		}
	}
	if s.bug != "forgets a kill" {
		for _, id := range slices.Sorted(maps.Keys(s.doomed)) {
			_ = s.d.Kill(id, s.doomed[id], msg.KillPolicy{})
		}
	}
	if s.bug == "polls" {
		s.d.After(time.Second, s.tick)
		return
	}
	s.d.After(2*time.Minute, s.tick)
}

func (s *replicator) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		var r framework.Reply
		t := msg.TaskInfo{Resources: resource.MustParse("cpus:1;mem:128"), Command: &msg.CommandInfo{Value: "serve"}}
		if s.bug == "launches invalid tasks" {
			t.Command = nil
			r.RefuseFor = time.Minute
		}
		switch {
		case len(s.live) < s.want && o.Resources.Unallocate().Contains(t.Resources):
			t.ID = s.newID()
			s.live[t.ID], r.Tasks = o.Agent, []msg.TaskInfo{t}
		case s.bug == "leaks offers":
			continue
		}
		_ = framework.Answer(d, r, o)
	}
	s.adjust()
}

func (s *replicator) newID() msg.TaskID {
	s.launches++
	for n := 1; s.bug == "reuses ids"; n++ {
		if id := msg.TaskID(fmt.Sprint("web-", n)); s.live[id] == "" {
			return id
		}
	}
	return msg.TaskID(fmt.Sprint("web-", s.launches))
}

func (s *replicator) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	if !u.UUID.IsZero() && (s.bug != "ignores repeated updates" || !s.seen[u.UUID]) {
		s.seen[u.UUID] = true
		_ = d.Acknowledge(u)
	}
	_, doomed := s.doomed[u.Task]
	switch {
	case s.bug == "panics" && u.State == msg.TaskUnreachable:
		panic("unexpected state")
	case u.State.Terminal() || u.State == msg.TaskUnknown:
		delete(s.live, u.Task)
		delete(s.doomed, u.Task)
	case u.State == msg.TaskUnreachable:
		delete(s.live, u.Task)
	case doomed:
	case s.bug == "keeps both" && s.live[u.Task] == "":
	default:
		s.live[u.Task] = u.Agent
	}
	s.adjust()
}

// adjust kills surplus tasks, and asks for offers while tasks are missing.
func (s *replicator) adjust() {
	if s.d == nil {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(s.live))[min(s.want, len(s.live)):] {
		s.doomed[id] = s.live[id]
		delete(s.live, id)
		_ = s.d.Kill(id, s.doomed[id], msg.KillPolicy{})
	}
	switch full := len(s.live) >= s.want; {
	case s.bug == "launches invalid tasks": // it never has enough
	case s.bug == "revives at every offer":
		_ = s.d.Revive()
	case full && !s.idle && s.launches >= 4:
		s.idle = true
		_ = s.d.Suppress()
	case !full && s.idle && s.bug != "never revives":
		s.idle = false
		_ = s.d.Revive()
	}
}

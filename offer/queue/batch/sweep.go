package batch

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// sweep learns the state of all tasks after a subscription.
//
// A new master does not know the tasks of agents that have not returned yet, and it does not say when a list of tasks is
// complete. So the sweep asks for a marker, a task that does not exist. The master answers only when it knows all agents.
// Then the sweep asks for all tasks and for a second marker, whose answer comes last.
type sweep struct {
	markers int        // made so far
	marker  msg.TaskID // the one that has no answer yet; "": the sweep is over
	final   bool       // it is the second one
	next    offer.Time // when to ask again
	wait    time.Duration
}

const (
	firstSweepWait = time.Second
	lastSweepWait  = 30 * time.Second
	maxRefs        = 1000 // tasks in one call
)

func (s *Scheduler) beginSweep() {
	for _, m := range s.members {
		m.unsure = true
	}
	s.askForAll(false)
}

// askForAll asks for all tasks and for a new marker.
func (s *Scheduler) askForAll(final bool) {
	w := &s.sweep
	w.markers++
	w.marker, w.final, w.wait = msg.TaskID(fmt.Sprint("%marker-", w.markers)), final, firstSweepWait
	if final || s.found.searching { // a restarted scheduler adopts its tasks as early as it can
		_ = s.driver.Reconcile()
	}
	s.askForUnsure()
}

// askForUnsure asks for the members without an answer, and for the marker.
func (s *Scheduler) askForUnsure() {
	w := &s.sweep
	var refs []msg.TaskRef
	for _, id := range slices.Sorted(maps.Keys(s.members)) {
		if m := s.members[id]; m.unsure {
			refs = append(refs, msg.TaskRef{Task: id, Agent: m.agent.spec.ID})
		}
	}
	if w.marker != "" {
		refs = append(refs, msg.TaskRef{Task: w.marker})
	}
	s.reconcile(refs)
	w.next = never
	if len(refs) > 0 {
		w.next = s.now.Add(w.wait + time.Duration(len(refs))*time.Millisecond) // a master limits its answers per second
		w.wait = min(2*w.wait, lastSweepWait)
	}
}

// unreachableWait is the time between two questions about a task on an unreachable agent.
const unreachableWait = 2 * time.Second

// askAgain asks for an unreachable member soon. If its agent returns without it, the master tells only those who ask.
func (s *Scheduler) askAgain(m *member) {
	m.unsure = true
	if w := &s.sweep; w.next == never || w.wait > 2*unreachableWait {
		w.next, w.wait = min(w.next, s.now.Add(unreachableWait)), unreachableWait
	}
}

func (s *Scheduler) reconcile(refs []msg.TaskRef) {
	for part := range slices.Chunk(refs, maxRefs) {
		_ = s.driver.Reconcile(part...)
	}
}

func (s *Scheduler) repeatSweep() {
	if s.now >= s.sweep.next {
		s.askForUnsure()
	}
}

// continueSweep handles the answer about the marker.
func (s *Scheduler) continueSweep() {
	if !s.sweep.final {
		s.askForAll(true)
		return
	}
	s.sweep.marker = ""
	s.endSearch()
}

// loseMembers handles the members on an agent that was lost. It asks for their states, because a new master never knew them.
func (s *Scheduler) loseMembers(g *agent) {
	var refs []msg.TaskRef
	for _, j := range g.sortedJobs() {
		for _, m := range j.attempt.members {
			switch t := m.pending; {
			case m.agent != g || m.ended:
			case !s.delayed.has(m):
				refs = append(refs, msg.TaskRef{Task: m.id, Agent: g.spec.ID})
			case killedByOthers(t):
				t.Reason = msg.ReasonAgentRemoved
				s.endMember(m, t)
			}
		}
	}
	s.reconcile(refs)
}

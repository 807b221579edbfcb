package offertest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// This file finds the status updates that schedulers have missed, for the dump of New and Live. Unlike CheckScheduler, it only observes
// events, and the cluster may still have faults. So it compares with the master's view, which is all that a scheduler could have heard.

// lastHeard has what each framework last heard of its tasks. It outlasts a scheduler, whose successor may have stored that.
type lastHeard struct {
	frameworks map[msg.Node]offer.FrameworkID // of each scheduler
	tasks      map[frameworkTask]heardState   // without those that have ended for certain
}

type frameworkTask struct {
	framework offer.FrameworkID
	id        msg.TaskID
}

type heardState struct {
	state msg.TaskState // TASK_STAGING after the launch
	agent offer.AgentID
}

// mostHeard limits the tasks of a lastHeard. Beyond it, new tasks get no note.
const mostHeard = 100_000

func newLastHeard() lastHeard {
	return lastHeard{frameworks: map[msg.Node]offer.FrameworkID{}, tasks: map[frameworkTask]heardState{}}
}

// noteLaunches records the tasks that a scheduler sends to the master.
func (e *events) noteLaunches(from msg.Node, s host.Sent) {
	accept, ok := s.Body.(msg.Accept)
	if !ok {
		return
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	for _, op := range accept.Operations {
		for _, t := range op.Tasks() {
			e.heard.set(from, t.ID, heardState{msg.TaskStaging, t.Agent})
		}
	}
}

// noteCallback records what a scheduler hears.
func (e *events) noteCallback(at msg.Node, call framework.Callback) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch x := call.(type) {
	case framework.OnRegistered:
		e.heard.frameworks[at] = x.Framework
	case framework.OnStatus:
		e.heard.set(at, x.Status.Task, heardState{x.Status.State, x.Status.Agent})
	}
}

func (h lastHeard) set(scheduler msg.Node, id msg.TaskID, heard heardState) {
	task := frameworkTask{h.frameworks[scheduler], id}
	before, known := h.tasks[task]

	switch {
	case heard.state.Terminal() && heard.state != msg.TaskLost: // a lost task can return
		delete(h.tasks, task)
	case known || len(h.tasks) < mostHeard:
		h.tasks[task] = heardState{heard.state, cmp.Or(heard.agent, before.agent)}
	}
}

// missedUpdates returns a sentence for the first few tasks of each framework whose end or return it has missed.
func (e *events) missedUpdates(s Snapshot) (notes []string) {
	if !s.Leading {
		return nil
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	view := newMasterView(s)
	tasks := slices.SortedFunc(maps.Keys(e.heard.tasks), func(x, y frameworkTask) int { return cmp.Compare(x.id, y.id) })

	for _, f := range s.Master.Frameworks {
		limit := len(notes) + mostNotes
		for _, task := range tasks {
			if task.framework != f.Info.ID || len(notes) == limit {
				continue
			}

			heard := e.heard.tasks[task]
			if truth := view.contradiction(task, heard); truth != "" {
				notes = append(notes, fmt.Sprintf("the scheduler of %q last heard that task %s is %s, but %s; %s",
					f.Info.Name, task.id, heard.state, truth, reconcileAdvice))
			}
		}
	}
	return notes
}

// masterView has the leader's tasks, and the agents that it still awaits after a failover.
type masterView struct {
	active  map[frameworkTask]master.TaskReport // on registered agents, which resend their updates
	ended   map[frameworkTask]master.TaskReport // or unreachable
	awaited map[offer.AgentID]bool
}

func newMasterView(s Snapshot) masterView {
	v := masterView{
		active:  map[frameworkTask]master.TaskReport{},
		ended:   map[frameworkTask]master.TaskReport{},
		awaited: map[offer.AgentID]bool{},
	}

	for _, t := range s.Done {
		v.ended[frameworkTask{t.Framework, t.ID}] = t
	}
	for _, t := range s.Master.Tasks {
		if t.Unreachable == 0 {
			v.active[frameworkTask{t.Framework, t.ID}] = t
		} else {
			v.ended[frameworkTask{t.Framework, t.ID}] = t
		}
	}
	for _, a := range s.Master.Recovered {
		v.awaited[a.Info.ID] = true
	}
	return v
}

// contradiction says what the master knows instead of heard. It returns "" if they agree, or if an update may still come.
func (v masterView) contradiction(task frameworkTask, heard heardState) string {
	active, isActive := v.active[task]
	ended, hasEnded := v.ended[task]

	switch {
	case !isAlive(heard.state) && isActive && isAlive(active.State):
		return fmt.Sprintf("it is %s again", active.State)
	case !isAlive(heard.state), isActive, v.awaited[heard.agent]:
		return ""
	case hasEnded:
		return fmt.Sprintf("it is %s", ended.State)
	}
	return "the master does not know it"
}

// isAlive reports whether a scheduler that hears this state takes its task to be starting or running.
func isAlive(s msg.TaskState) bool {
	return !s.Terminal() && s != msg.TaskUnreachable && s != msg.TaskUnknown
}

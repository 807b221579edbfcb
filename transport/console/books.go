package console

import (
	"cmp"
	"slices"

	"github.com/proffer-go/proffer/internal/protocol/admin"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// maxEnded limits a pastTasks.
const maxEnded = 1000

// pastTasks has the latest tasks that have ended, the newest last.
type pastTasks []*master.TaskReport

func (p *pastTasks) add(t *master.TaskReport) {
	*p = append((*p)[max(len(*p)+1-maxEnded, 0):], t)
}

// books is the part of the cluster's state that one viewer may see. It starts with a read of the master, and is updated by events.
type books struct {
	agents        map[offer.AgentID]master.AgentReport
	away          map[offer.AgentID]awayAgent
	frameworks    map[offer.FrameworkID]master.FrameworkReport
	tasks         map[taskKey]*master.TaskReport // rows are read-only
	failed, ended pastTasks                      // apart, so that successes push no failure out
	calls         map[taskKey]*master.TaskReport // failed calls, from readJobs; each replaces the killed task with its key
	executors     map[msg.ExecutorRef]master.ExecutorReport
	offers        map[msg.OfferID]msg.Offer

	used, offered map[offer.AgentID]*use
	held          map[offer.FrameworkID]*use // by tasks and executors
	running       map[offer.AgentID]int      // tasks
}

// awayAgent is an agent that is not registered. host is "" if it is unknown.
type awayAgent struct{ host, state string }

type taskKey struct {
	framework offer.FrameworkID
	agent     offer.AgentID
	task      msg.TaskID
	leftover  bool // its framework may have another task with the id
}

func keyOf(t *master.TaskReport) taskKey { return taskKey{t.Framework, t.Agent, t.ID, t.Leftover} }

func newBooks(s master.StateResult) *books {
	b := &books{agents: map[offer.AgentID]master.AgentReport{}, away: map[offer.AgentID]awayAgent{}, frameworks: map[offer.FrameworkID]master.FrameworkReport{},
		tasks: map[taskKey]*master.TaskReport{}, executors: map[msg.ExecutorRef]master.ExecutorReport{}, offers: map[msg.OfferID]msg.Offer{},
		used: map[offer.AgentID]*use{}, offered: map[offer.AgentID]*use{},
		held: map[offer.FrameworkID]*use{}, running: map[offer.AgentID]int{}}
	for _, a := range s.Agents.Agents {
		b.agents[a.Info.ID] = a.AgentReport
		at(b.used, a.Info.ID).add(a.Info.ID, a.Allocated, 1)
		at(b.offered, a.Info.ID).add(a.Info.ID, a.Offered, 1)
	}
	b.setAway(s.Agents.Recovered, s.Agents.Unreachable, s.Agents.Gone)
	for _, f := range s.Frameworks.Frameworks {
		b.frameworks[f.Info.ID] = f.FrameworkReport
		for _, o := range f.Offers {
			b.offers[o.ID] = o
		}
	}
	for _, e := range s.Executors.Executors {
		b.executors[e.Ref()] = e
	}
	for _, list := range [][]master.TaskReport{s.Tasks.Tasks, s.Tasks.Unreachable} {
		for i := range list {
			b.tasks[keyOf(&list[i])] = &list[i]
			if holds(&list[i]) {
				b.running[list[i].Agent]++
			}
		}
	}

	var ended []*master.TaskReport
	for i := range s.Tasks.Completed {
		ended = append(ended, &s.Tasks.Completed[i])
	}
	slices.SortStableFunc(ended, func(x, y *master.TaskReport) int { return cmp.Compare(changed(x), changed(y)) })
	for _, t := range ended {
		b.pastOf(t).add(new(*t)) // a copy, or one row would keep all others in memory
	}

	b.countHeld(s.Frameworks.Frameworks)
	return b
}

// countHeld fills b.held. The sum in a framework's row does not say on which agents its shared volumes are, so these come from its
// tasks and executors, as far as the viewer may see them.
func (b *books) countHeld(frameworks []master.FrameworkRow) {
	located := map[offer.FrameworkID]*resource.Sum{}
	for _, f := range frameworks {
		located[f.Info.ID] = &resource.Sum{}
	}

	locate := func(f offer.FrameworkID, a offer.AgentID, r resource.Resources) {
		if volumes := r.Shared(); !volumes.IsEmpty() && located[f] != nil {
			located[f].Add(volumes)
			at(b.held, f).add(a, volumes, 1)
		}
	}
	for _, t := range b.tasks {
		if holds(t) {
			locate(owner(t), t.Agent, t.Resources)
		}
	}
	for _, e := range b.executors {
		locate(e.Info.Framework, e.Agent, e.Info.Resources)
	}

	for _, f := range frameworks {
		counted := located[f.Info.ID].Resources()
		rest := f.Allocated.Filter(func(r resource.Resource) bool { return !r.Shared || !counted.ContainsResource(r) })
		at(b.held, f.Info.ID).add("", rest, 1)
	}
}

func (b *books) setAway(recovered []master.RecoveredRow, unreachable []master.UnreachableRow, gone []master.GoneRow) {
	clear(b.away)
	for _, a := range recovered {
		b.away[a.Info.ID] = awayAgent{a.Info.Hostname, admin.Awaited}
	}
	for _, a := range unreachable {
		b.away[a.ID] = awayAgent{a.Hostname, admin.Unreachable}
	}
	for _, a := range gone {
		b.away[a.ID] = awayAgent{state: admin.Gone}
	}
}

func (b *books) pastOf(t *master.TaskReport) *pastTasks {
	if groupOf(t) == taskFailed {
		return &b.failed
	}
	return &b.ended
}

func (b *books) hostOf(id offer.AgentID) string {
	return cmp.Or(b.agents[id].Info.Hostname, b.away[id].host)
}

// holds reports whether a task uses its resources.
func holds(t *master.TaskReport) bool { return !t.State.Terminal() && t.Unreachable == 0 }

// at returns the entry of id. It adds one if it is missing.
func at[K comparable](m map[K]*use, id K) *use {
	if m[id] == nil {
		m[id] = newUse()
	}
	return m[id]
}

// apply updates b with an event.
func (b *books) apply(e master.Event) {
	switch e := e.(type) {
	case master.AgentAdded:
		b.agents[e.Agent.Info.ID] = e.Agent
		delete(b.away, e.Agent.Info.ID)
	case master.AgentUpdated:
		b.agents[e.Agent.Info.ID] = e.Agent
	case master.AgentRemoved:
		delete(b.agents, e.Agent)
		delete(b.used, e.Agent)
		delete(b.offered, e.Agent)
		delete(b.running, e.Agent)
	case master.AgentsInherited:
		b.setAway(e.Recovered, e.Unreachable, e.Gone)
	case master.AgentRecovered:
		b.away[e.Agent.Info.ID] = awayAgent{e.Agent.Info.Hostname, admin.Awaited}
	case master.AgentUnreachable:
		b.away[e.Agent.ID] = awayAgent{e.Agent.Hostname, admin.Unreachable}
	case master.AgentGone:
		b.away[e.Agent.ID] = awayAgent{state: admin.Gone}
	case master.AgentForgotten:
		delete(b.away, e.Agent)
	case master.FrameworkAdded:
		b.frameworks[e.Framework.Info.ID] = e.Framework
	case master.FrameworkUpdated:
		b.frameworks[e.Framework.Info.ID] = e.Framework
	case master.FrameworkRemoved:
		delete(b.frameworks, e.Framework)
		delete(b.held, e.Framework)
	case master.ExecutorAdded:
		b.executors[e.Executor.Ref()] = e.Executor
		b.hold(e.Executor.Info.Framework, e.Executor.Agent, e.Executor.Info.Resources, 1)
	case master.ExecutorRemoved:
		if x, known := b.executors[e.Executor]; known {
			delete(b.executors, e.Executor)
			b.hold(x.Info.Framework, x.Agent, x.Info.Resources, -1)
		}
	case master.TaskAdded:
		b.forgetLoss(e.Task)
		b.put(e.Task)
	case master.TaskUpdated:
		b.put(e.Task)
	case master.TaskRemoved:
		b.drop(keyOf(e.Task))
		b.pastOf(e.Task).add(e.Task)
	case master.LeftoverChanged:
		b.changeLeftover(e)
	case master.OfferMade:
		b.offers[e.Offer.ID] = e.Offer
		at(b.offered, e.Offer.Agent).add(e.Offer.Agent, e.Offer.Resources, 1)
	case master.OfferEnded:
		if o, known := b.offers[e.Offer]; known {
			delete(b.offers, e.Offer)
			if u := b.offered[o.Agent]; u != nil {
				u.add(o.Agent, o.Resources, -1)
			}
		}
	}
}

// forgetLoss drops the row that shows a task as lost or unreachable, if its agent reports it again.
func (b *books) forgetLoss(t *master.TaskReport) {
	if t.State == msg.TaskStaging { // a new launch, which may reuse an id
		return
	}

	for _, past := range []*pastTasks{&b.failed, &b.ended} {
		for i, row := range slices.Backward(*past) {
			if keyOf(row) != keyOf(t) {
				continue
			}

			if row.State == msg.TaskLost || row.State == msg.TaskUnreachable {
				*past = slices.Delete(*past, i, i+1)
			}
			break
		}
	}
}

// changeLeftover lists a task as live while its processes may run. The leftover of an executor only uses resources.
func (b *books) changeLeftover(e master.LeftoverChanged) {
	switch t := e.Task; {
	case t.ID == "" && e.Gone:
		b.hold("", t.Agent, t.Resources, -1)
	case t.ID == "":
		b.hold("", t.Agent, t.Resources, 1)
	case e.Gone:
		b.drop(keyOf(t))
	default:
		b.put(t)
	}
}

// hasLeftover reports whether a task that has ended is listed as a leftover instead.
func (b *books) hasLeftover(t *master.TaskReport) bool {
	return !holds(t) && b.tasks[taskKey{t.Framework, t.Agent, t.ID, true}] != nil
}

// owner returns the framework that a task's resources count for; "" for a leftover.
func owner(t *master.TaskReport) offer.FrameworkID {
	if t.Leftover {
		return ""
	}
	return t.Framework
}

// put replaces the row of a task.
func (b *books) put(t *master.TaskReport) {
	b.drop(keyOf(t))
	b.tasks[keyOf(t)] = t
	if holds(t) {
		b.running[t.Agent]++
		b.hold(owner(t), t.Agent, t.Resources, 1)
	}
}

func (b *books) drop(k taskKey) {
	t := b.tasks[k]
	if t == nil {
		return
	}
	delete(b.tasks, k)
	if holds(t) {
		b.running[t.Agent]--
		b.hold(owner(t), t.Agent, t.Resources, -1)
	}
}

// hold records that a framework starts (n = 1) or stops (n = -1) to use resources of an agent.
func (b *books) hold(f offer.FrameworkID, a offer.AgentID, r resource.Resources, n resource.Scalar) {
	at(b.used, a).add(a, r, n)
	if f != "" {
		at(b.held, f).add(a, r, n)
	}
}

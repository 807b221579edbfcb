package simulate

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/jobs/accounting"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

// This file follows what each master can know about tasks. It reads that from the messages between masters and agents, because the
// master's events about tasks are what the meter counts.

// term is one process of a master.
type term struct {
	node     msg.Node
	meter    accounting.Meter
	begun    bool
	replaced offer.Time    // when the next leader began
	wrote    offer.Time    // its last write
	ahead    time.Duration // of its clock at that time

	awaited map[offer.AgentID]bool  // agents of the registry that have not returned
	asked   map[msg.Node]offer.Time // when each agent may have made its first report
	reports map[msg.Node][]report   // that have arrived, and are not answered
	present map[msg.Node]*stay
	stays   []*stay   // since its last write
	beliefs []*belief // the same
}

// report says for each task and executor that an agent lists whether it holds resources.
type report map[msg.Holder]bool

// stay is the time for which an agent is registered with a master.
type stay struct {
	span
	agent    offer.AgentID
	node     msg.Node
	link     msg.Link
	capacity *job
	believed map[msg.Holder]*belief
	gap      *gap // nil unless the stay has ended a failover since the last write
}

// gap describes the return of an agent to a new leader.
type gap struct {
	ahead    time.Duration // of the leader's clock
	delay    time.Duration // of the report: its tasks seem younger by this
	reported map[msg.Holder]bool
}

// belief is a time for which a master must assume that a job holds its resources.
type belief struct {
	span
	job      *job
	leftover bool // only msg.Released ends it
}

// forgetPast is called after a write.
func (t *term) forgetPast(now offer.Time, ahead time.Duration) {
	t.wrote, t.ahead = now, ahead
	t.beliefs = slices.DeleteFunc(t.beliefs, func(b *belief) bool { return b.to != endless })
	t.stays = slices.DeleteFunc(t.stays, func(v *stay) bool { return v.to != endless })
	for _, v := range t.stays {
		v.gap = nil
	}
}

// term returns the present process of a master, or nil for another node.
func (x *usage) term(n msg.Node) *term {
	if x.terms[n] == nil && slices.Contains(x.w.masters, n) {
		x.terms[n] = &term{node: n, replaced: endless, awaited: map[offer.AgentID]bool{}, asked: map[msg.Node]offer.Time{},
			reports: map[msg.Node][]report{}, present: map[msg.Node]*stay{}}
	}
	return x.terms[n]
}

func (x *usage) observe(o host.Observation) error {
	t := x.term(o.Node)
	if t == nil {
		x.noteReport(o)
		return nil
	}
	switch e := o.What.(type) {
	case host.MasterEvent:
		x.begin(t)
		t.meter.Note(o.Time, e.Event)
		x.noteAgents(t, e.Event)
	case host.Sent:
		x.toAgent(t, t.present[e.To], e.Link, e.Body)
	case host.Lost:
		x.toAgent(t, t.present[e.To], e.Link, e.Body)
	case host.Delivered:
		x.fromAgent(t, e)
	}
	return nil
}

// begin is called with each event of a master. The first one shows that it leads.
func (x *usage) begin(t *term) {
	if t.begun {
		return
	}
	if x.writer != nil && x.w.leads(t.node) {
		x.writer.replaced = min(x.writer.replaced, x.w.c.Now())
	}
	t.begun, t.ahead = true, x.ahead[t.node]
	x.load(t)
}

// noteReport notes when an agent first sends its report to a master.
func (x *usage) noteReport(o host.Observation) {
	s, _ := o.What.(host.Sent)
	if _, ok := s.Body.(msg.ReregisterAgent); !ok || x.term(s.To).asked[o.Node] != 0 {
		return
	}
	made := x.w.c.Now()
	if x.w.isShaky(o.Node) { // the report may have waited for the disk
		made = 1
	}
	x.term(s.To).asked[o.Node] = made
}

// noteAgents follows which agents a master has.
func (x *usage) noteAgents(t *term, e master.Event) {
	now := x.w.c.Now()
	switch e := e.(type) {
	case master.AgentsInherited:
		for _, a := range e.Recovered {
			t.awaited[a.Info.ID] = true
		}
	case master.AgentAdded:
		v := &stay{span: span{now, endless}, agent: e.Agent.Info.ID, node: msg.Node(e.Agent.Info.Hostname),
			capacity: newJob(e.Agent.Total, capacityRow), believed: map[msg.Holder]*belief{}}
		if t.awaited[v.agent] {
			v.gap = &gap{x.ahead[t.node], now.Sub(t.asked[v.node]), map[msg.Holder]bool{}}
		}
		delete(t.awaited, v.agent)
		t.present[v.node], t.stays = v, append(t.stays, v)
		x.believeReports(t, v) // the link may have ended, so that no answer follows
	case master.AgentRemoved:
		for _, v := range t.stays {
			if v.agent == e.Agent && v.to == endless {
				v.to = now
				delete(t.present, v.node)
				x.learnEnd(v, slices.Collect(maps.Keys(v.believed))...)
			}
		}
	case master.AgentUnreachable:
		delete(t.awaited, e.Agent.ID)
	case master.AgentGone:
		delete(t.awaited, e.Agent.ID)
	}
}

func (x *usage) toAgent(t *term, v *stay, link msg.Link, body msg.Message) {
	if v == nil {
		return
	}
	switch b := body.(type) {
	case msg.AgentRegistered:
		if v.link != link {
			x.acceptReports(t, v, link, nil)
		}
		delete(t.reports, v.node)
	case msg.AgentReregistered:
		x.acceptReports(t, v, link, b.Reconcile)
	case msg.AwaitRelease:
		for _, h := range b.Holders {
			x.believe(t, v, h, true)
		}
	case msg.RunTasks:
		launch := func(h msg.Holder, e msg.ExecutorID, r resource.Resources) {
			j := newJob(r, accounting.ByUser+" "+b.Framework.User, accounting.ByRole+" "+string(b.Role))
			j.agent, j.executor, j.launched, x.jobs[h] = v.agent, e, x.w.c.Now(), j
			x.slack.add(j, messageTime)
			x.believe(t, v, h, false)
		}
		for _, task := range b.Tasks {
			e := cmp.Or(task.Executor, &msg.ExecutorInfo{ID: msg.ExecutorID(task.ID)})
			launch(msg.Holder{Framework: b.Framework.ID, Task: task.ID}, e.ID, task.Resources)
			if !e.Resources.IsEmpty() {
				launch(msg.Holder{Framework: b.Framework.ID, Executor: e.ID}, e.ID, e.Resources)
			}
		}
	}
}

// acceptReports is called when a master answers an agent's report. It asks the agent about the missing tasks.
func (x *usage) acceptReports(t *term, v *stay, link msg.Link, missing []msg.RunningTask) {
	again := v.link == link
	v.link = link
	last := x.believeReports(t, v)
	for h := range v.believed { // any order: each changes only itself
		if _, listed := last[h]; !listed && last != nil {
			x.learnEnd(v, h)
		}
	}
	delete(t.reports, v.node)
	for _, m := range missing {
		x.believe(t, v, msg.Holder{Framework: m.Framework, Task: m.Task}, false)
		if again { // its executor may be about to start
			x.believe(t, v, msg.Holder{Framework: m.Framework, Executor: m.Executor}, false)
		}
	}
}

// believeReports takes the reports of an agent that wait for an answer, and returns the last one.
func (x *usage) believeReports(t *term, v *stay) (last report) {
	for _, last = range t.reports[v.node] {
		for h, holds := range last { // any order: the beliefs are only added up
			if holds {
				x.believe(t, v, h, false)
			}
		}
	}
	return last
}

func (x *usage) fromAgent(t *term, d host.Delivered) {
	if b, ok := d.Body.(msg.RegisterAgent); ok { // it may have survivors
		d.Body = msg.ReregisterAgent{LeftTasks: b.LeftTasks, LeftExecutors: b.LeftExecutors}
	}
	if b, ok := d.Body.(msg.ReregisterAgent); ok {
		r := report{}
		for _, task := range slices.Concat(b.Tasks, b.LeftTasks) {
			r[msg.Holder{Framework: task.Framework, Task: task.Info.ID}] = !task.State.Terminal()
		}
		for _, e := range slices.Concat(b.Executors, b.LeftExecutors) {
			r[msg.Holder{Framework: e.Info.Framework, Executor: e.Info.ID}] = true
		}
		t.reports[d.From] = append(t.reports[d.From], r)
	}
	v := t.present[d.From]
	if v == nil || v.link != d.Link {
		return
	}
	var ended msg.Holder // if it has survived, the master sends msg.AwaitRelease
	switch b := d.Body.(type) {
	case msg.Released:
		x.learnEnd(v, b.Holders...)
	case msg.ExitedExecutor:
		ended = msg.Holder{Framework: b.Framework, Executor: b.Executor}
	case msg.StatusUpdate:
		if b.Latest.Terminal() {
			ended = msg.Holder{Framework: b.Framework, Task: b.Status.Task}
		}
	}
	if b := v.believed[ended]; b != nil && !b.leftover {
		x.learnEnd(v, ended)
	}
}

// believe notes that a master must assume from now on that h holds its resources.
func (x *usage) believe(t *term, v *stay, h msg.Holder, leftover bool) {
	if j := x.jobs[h]; j != nil && v.believed[h] == nil {
		v.believed[h] = &belief{span: span{x.w.c.Now(), endless}, job: j}
		t.beliefs = append(t.beliefs, v.believed[h])
	}
	if b := v.believed[h]; b != nil {
		b.leftover = leftover
	}
	if v.gap != nil && v.from == x.w.c.Now() {
		v.gap.reported[h] = true
	}
}

func (x *usage) learnEnd(v *stay, holders ...msg.Holder) {
	for _, h := range holders {
		if b := v.believed[h]; b != nil {
			b.to = x.w.c.Now()
			delete(v.believed, h)
			if b.job.ran == (span{}) { // it has held its resources without a process, for example on an agent that stops
				x.held.add(b.job, b.length())
			}
		}
	}
}

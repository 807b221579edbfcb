package mesosv1

import (
	"errors"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// legacyBooks is the state of a master, with the tasks and executors of each framework.
type legacyBooks struct {
	agents     master.AgentsResult
	frameworks []legacyFramework
	completed  []legacyFramework
}

type legacyFramework struct {
	master.FrameworkRow
	executors                    []master.ExecutorReport
	tasks, unreachable, finished []master.TaskReport
}

func (l *legacyRequest) books() legacyBooks {
	state := fetch[master.StateResult](l, msg.GetState{})
	owner := func(t master.TaskReport) offer.FrameworkID { return t.Framework }
	executors := groups(state.Executors.Executors, func(e master.ExecutorReport) offer.FrameworkID { return e.Info.Framework })
	tasks, unreachable, finished := groups(state.Tasks.Tasks, owner), groups(state.Tasks.Unreachable, owner), groups(state.Tasks.Completed, owner)
	of := func(f master.FrameworkRow) legacyFramework {
		id := f.Info.ID
		return legacyFramework{f, executors[id], tasks[id], unreachable[id], finished[id]}
	}
	b := legacyBooks{agents: state.Agents}
	for _, f := range state.Frameworks.Frameworks {
		b.frameworks = append(b.frameworks, of(f))
	}
	for _, f := range state.Frameworks.Completed {
		b.completed = append(b.completed, of(master.FrameworkRow{FrameworkReport: f}))
	}
	return b
}

func groups[T any](rows []T, owner func(T) offer.FrameworkID) map[offer.FrameworkID][]T {
	m := map[offer.FrameworkID][]T{}
	for _, x := range rows {
		m[owner(x)] = append(m[owner(x)], x)
	}
	return m
}

// legacyState writes the whole state in one document.
func legacyState(l *legacyRequest) ([]byte, error) {
	b := l.books()
	info := fetch[master.MasterResult](l, msg.GetMaster{})
	known := l.err == nil
	flags := fetch[master.FlagsResult](l, msg.GetFlags{})
	if known && errors.Is(l.err, master.ErrUnauthorized) {
		l.err = nil // the caller may still see the rest
	}
	return l.document(func(o *wire.Object) {
		pid := "master@" + l.form.Master.String()
		wire.Text(o, "version", &l.server.o.Version, wire.Must)
		wire.Seconds(o, "start_time", &info.Started, wire.Must)
		wire.Seconds(o, "elected_time", &info.Elected, wire.Must)
		wire.Text(o, "id", &info.Info.ID, wire.Must)
		wire.Text(o, "pid", &pid, wire.Must)
		wire.Text(o, "hostname", &l.form.Master.Hostname, wire.Must)
		wire.Texts(o, "capabilities", &wire.MasterCapabilities)
		wire.Text(o, "leader", &pid, wire.Must)
		wire.Message(o, "leader_info", wire.Must, func(o *wire.Object) {
			wire.Text(o, "id", &info.Info.ID, wire.Must)
			wire.Text(o, "pid", &pid, wire.Must)
			wire.Number(o, "port", &l.form.Master.Port, wire.Must)
			wire.Text(o, "hostname", &l.form.Master.Hostname, wire.Must)
		})
		wire.Message(o, "flags", wire.Must, func(o *wire.Object) { flagFields(o, flags) })
		active := 0
		for _, a := range b.agents.Agents {
			if wire.IsActive(a.AgentReport) {
				active++
			}
		}
		inactive, unreachable := len(b.agents.Agents)-active, len(b.agents.Unreachable)
		wire.Number(o, "activated_slaves", &active, wire.Must)
		wire.Number(o, "deactivated_slaves", &inactive, wire.Must)
		wire.Number(o, "unreachable_slaves", &unreachable, wire.Must)
		b.slaves(o, "")
		b.clients(o, "")
		none(o, "orphan_tasks")
	})
}

// legacySlaves writes all agents, or only the one with the id slave_id.
func legacySlaves(l *legacyRequest) ([]byte, error) {
	b := l.books()
	return l.document(func(o *wire.Object) { b.slaves(o, offer.AgentID(l.query().Get("slave_id"))) })
}

func (b *legacyBooks) slaves(o *wire.Object, only offer.AgentID) {
	other := func(a msg.AgentInfo) bool { return only != "" && a.ID != only }
	agents := slices.DeleteFunc(b.agents.Agents, func(a master.AgentRow) bool { return other(a.Info) })
	recovered := slices.DeleteFunc(b.agents.Recovered, func(a master.RecoveredRow) bool { return other(a.Info) })
	rows(o, "slaves", agents, legacySlave)
	rows(o, "recovered_slaves", recovered, func(o *wire.Object, a *master.RecoveredRow) {
		legacySlave(o, &master.AgentRow{AgentReport: master.AgentReport{Info: a.Info, Total: a.Info.Resources, Deactivated: a.Deactivated, Drain: a.Drain}})
	})
}

// legacyFrameworks writes all frameworks, or only the one with the id framework_id.
func legacyFrameworks(l *legacyRequest) ([]byte, error) {
	b := l.books()
	return l.document(func(o *wire.Object) { b.clients(o, offer.FrameworkID(l.query().Get("framework_id"))) })
}

func (b *legacyBooks) clients(o *wire.Object, only offer.FrameworkID) {
	other := func(f legacyFramework) bool { return only != "" && f.Info.ID != only }
	rows(o, "frameworks", slices.DeleteFunc(b.frameworks, other), legacyFrameworkFields)
	rows(o, "completed_frameworks", slices.DeleteFunc(b.completed, other), legacyFrameworkFields)
	none(o, "unregistered_frameworks")
}

// legacySummary writes the agents and frameworks, with the number of their tasks in each state.
func legacySummary(l *legacyRequest) ([]byte, error) {
	b := l.books()
	ofAgent, ofFramework := map[offer.AgentID]*tasksByState{}, map[offer.FrameworkID]*tasksByState{}
	for _, f := range b.frameworks {
		for _, t := range slices.Concat(f.tasks, f.unreachable, f.finished) {
			count(ofAgent, t.Agent, t.State, string(t.Framework))
			count(ofFramework, t.Framework, t.State, string(t.Agent))
		}
	}
	return l.document(func(o *wire.Object) {
		wire.Text(o, "hostname", &l.form.Master.Hostname, wire.Must)
		rows(o, "slaves", b.agents.Agents, func(o *wire.Object, a *master.AgentRow) {
			legacySlave(o, a)
			ofAgent[a.Info.ID].fields(o, "framework_ids")
		})
		rows(o, "frameworks", b.frameworks, func(o *wire.Object, f *legacyFramework) {
			legacyFrameworkInfo(o, &f.FrameworkRow)
			ofFramework[f.Info.ID].fields(o, "slave_ids")
		})
	})
}

// tasksByState counts the tasks of a framework or an agent by state. It also lists the agents of a framework's tasks, or the frameworks of
// an agent's tasks.
type tasksByState struct {
	n    [msg.TaskUnknown + 1]int
	ends map[string]bool
}

func count[K comparable](all map[K]*tasksByState, of K, s msg.TaskState, end string) {
	if all[of] == nil {
		all[of] = &tasksByState{ends: map[string]bool{}}
	}
	all[of].n[s]++
	all[of].ends[end] = true
}

func (c *tasksByState) fields(o *wire.Object, ends string) {
	if c == nil {
		c = &tasksByState{}
	}
	for s, n := range c.n {
		wire.Number(o, msg.TaskState(s).String(), &n, wire.Must)
	}
	words(o, ends, slices.Sorted(maps.Keys(c.ends)))
}

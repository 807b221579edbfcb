package agent

import (
	"fmt"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/builtin"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// A process may survive SIGKILL, for example while it waits for a broken driver or disk. Its task then ends for the framework as usual.
// But it keeps its resources and its GPUs as a survivor, until the host says that the process is gone.

// Survivors lists the tasks and executors with a process that has survived SIGKILL. An [EventSurvivors] announces each change. The host
// watches the processes, and reports their end with [msg.SurvivorsGone]. It keeps the list for [msg.RestoreSurvivors].
func (m *Machine) Survivors() []msg.Survivor { return slices.Clone(m.survivors) }

func holderOf(s msg.Survivor) msg.Holder {
	if s.Task != nil {
		return msg.Holder{Framework: s.Framework.ID, Task: s.Task.Info.ID}
	}
	return msg.Holder{Framework: s.Framework.ID, Executor: s.Executor.Info.ID}
}

func (m *Machine) survives(h msg.Holder) bool {
	return slices.ContainsFunc(m.survivors, func(s msg.Survivor) bool { return holderOf(s) == h })
}

// reusesSurvivor reports whether a launch has the id of a survivor that the master waits for. The master could count only one of the two.
func (m *Machine) reusesSurvivor(r msg.RunTasks) bool {
	taken := func(h msg.Holder) bool { return m.master.releases.awaited[h] && m.survives(h) }
	return taken(msg.Holder{Framework: r.Framework.ID, Executor: r.Executor.ID}) ||
		slices.ContainsFunc(r.Tasks, func(t msg.TaskInfo) bool { return taken(msg.Holder{Framework: r.Framework.ID, Task: t.ID}) })
}

// takeSurvivorsLabel returns a status without the label that names surviving processes, and notes these. Only the built-in executors
// are believed.
func (m *Machine) takeSurvivorsLabel(t *task, st msg.TaskStatus) msg.TaskStatus {
	at := slices.IndexFunc(st.Labels, func(l resource.Label) bool { return l.Key == builtin.SurvivorsLabel && l.Value != nil })
	if at < 0 || !st.State.Terminal() || t.state.Terminal() || !t.exec.command && t.exec.info.Type != msg.ExecutorDefault {
		return st
	}
	m.taskSurvives(t, *st.Labels[at].Value)
	st.Labels = slices.Delete(slices.Clone(st.Labels), at, at+1)
	return st
}

func (m *Machine) taskSurvives(t *task, processes string) {
	m.addSurvivor(msg.Survivor{Framework: t.framework.info, Task: new(t.leftover()), Processes: processes}, &t.devices)
}

// executorSurvives is called before the end of an executor with surviving processes. They may belong to any of its live tasks.
func (m *Machine) executorSurvives(e *executor, processes string) {
	for _, id := range sortedKeys(e.live) {
		if t := e.live[id]; t.delivered() {
			m.taskSurvives(t, processes)
		}
	}
	if !e.command {
		r := e.report()
		r.Info.Data, r.Info.Command = nil, onlyUser(r.Info.Command)
		m.addSurvivor(msg.Survivor{Framework: e.framework.info, Executor: &r, Processes: processes}, &e.devices)
	}
}

// addSurvivor adds a survivor, and moves the devices to it. A repeated report replaces the first, and keeps its devices. Several
// survivors have the same name if a framework has used an id again.
func (m *Machine) addSurvivor(s msg.Survivor, devices *[]string) {
	s.Devices, *devices = *devices, nil
	same := func(old msg.Survivor) bool { return holderOf(old) == holderOf(s) && old.Processes == s.Processes }
	if at := slices.IndexFunc(m.survivors, same); at >= 0 {
		s.Devices = slices.Concat(m.survivors[at].Devices, s.Devices)
		m.survivors = slices.Delete(m.survivors, at, at+1)
	}
	m.survivors = append(m.survivors, s)
	m.survivorsChanged()
}

func (m *Machine) restoreSurvivors(in msg.RestoreSurvivors) error {
	if slices.ContainsFunc(in.Survivors, func(s msg.Survivor) bool { return (s.Task == nil) == (s.Executor == nil) }) {
		return fmt.Errorf("%w: a survivor must be either a task or an executor", ErrMalformed)
	}
	for _, s := range in.Survivors {
		if e := m.executorOf(holderOf(s)); e != nil { // the former run ended before it had recorded the end
			own := &e.devices
			if s.Task != nil {
				own = &e.live[s.Task.Info.ID].devices
			}
			*own = slices.DeleteFunc(slices.Clone(*own), func(d string) bool { return slices.Contains(s.Devices, d) })
		}
		for _, device := range s.Devices {
			m.gpus.busy[device] = true
		}
		m.addSurvivor(s, new(s.Devices))
	}
	return nil
}

func (m *Machine) survivorsGone(in msg.SurvivorsGone) {
	before := len(m.survivors)
	m.survivors = slices.DeleteFunc(m.survivors, func(s msg.Survivor) bool {
		if s.Processes != in.Processes {
			return false
		}
		m.freeGPUs(&s.Devices)
		m.noteEnd(holderOf(s))
		return true
	})
	if len(m.survivors) < before {
		m.survivorsChanged()
	}
}

// survivorsChanged tells the host at once, without waiting for records. The host must store a survivor before the end of its task, or a
// crash between the two would free its resources.
func (m *Machine) survivorsChanged() {
	m.free.Events = append(m.free.Events, Event{Time: m.now, Kind: EventSurvivors, Text: m.trouble()})
	m.tellHealth()
}

// trouble describes the survivors. It names no task, because every user may read it.
func (m *Machine) trouble() string {
	var ids []string
	for _, s := range m.survivors {
		shown, _, _ := strings.Cut(s.Processes, ";")
		if !slices.Contains(ids, shown) {
			ids = append(ids, shown)
		}
	}
	if len(ids) == 0 {
		return ""
	}
	return "processes have survived SIGKILL, and keep the resources of their tasks: " + msg.CutText(strings.Join(ids, ","), maxHealth)
}

// markSurvivor says in a message about the end of a task or an executor whether it is a survivor.
func (m *Machine) markSurvivor(b msg.Message) msg.Message {
	if len(m.survivors) == 0 {
		return b
	}
	switch b := b.(type) {
	case msg.StatusUpdate:
		b.Survives = m.survives(msg.Holder{Framework: b.Framework, Task: b.Status.Task})
		return b
	case msg.ExitedExecutor:
		b.Survives = m.survives(msg.Holder{Framework: b.Framework, Executor: b.Executor})
		return b
	}
	return b
}

package agent

import (
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer/msg"
)

// Info returns the agent's description from its configuration, with the id that a master assigned.
func (m *Machine) Info() msg.AgentInfo { return m.agentInfo() }

// Frameworks lists the frameworks with tasks or executors on the agent, sorted by id. It omits frameworks without a description and
// frameworks that are being shut down.
func (m *Machine) Frameworks() []msg.FrameworkInfo { return m.frameworkReports() }

// Executors lists the executors for a re-registration, sorted by framework and id: all that have not ended, except those of command
// tasks.
func (m *Machine) Executors() []msg.ExecutorReport { return m.executorReports() }

// Tasks lists the tasks for a re-registration, sorted by framework and id: waiting and running tasks, and tasks whose last update
// is not acknowledged. It omits tasks that never were on this agent. The agent only answers the master's
// questions about them: it does not know their role, and their update is sent in any case.
func (m *Machine) Tasks() []msg.TaskReport { return m.taskReports() }

// Operations lists the operations with an id that are pending or not acknowledged.
func (m *Machine) Operations() []msg.OperationReport { return m.operations.operationReports() }

// Draining returns the current drain. It returns false if the agent accepts tasks.
func (m *Machine) Draining() (msg.Drain, bool) {
	if m.drain == nil {
		return msg.Drain{}, false
	}
	return *m.drain, true
}

// Runs describes all executors that have not ended, including those of command tasks and those that are not started yet.
func (m *Machine) Runs() []Start {
	var all []Start
	for _, e := range m.allExecutors() {
		all = append(all, m.executors.startOf(e))
	}
	return all
}

// EndedTasks returns how many tasks have ended in each state since the agent started.
func (m *Machine) EndedTasks() map[msg.TaskState]int { return maps.Clone(m.tasks.ends) }

// History describes the runs that have ended since the agent started, oldest first, and then those that have not ended. It keeps ended runs
// for the latest 200 tasks.
func (m *Machine) History() []RunHistory {
	all := slices.Clone(m.executors.history)
	for _, e := range m.allExecutors() {
		all = append(all, RunHistory{Start: m.executors.startOf(e), Tasks: e.endedTasks()})
	}
	return all
}

// Survivors lists the tasks and executors with a process that has survived SIGKILL. An [EventSurvivors] announces each change. The host
// watches the processes, and reports their end with [msg.SurvivorsGone]. It keeps the list for [msg.RestoreSurvivors].
func (m *Machine) Survivors() []msg.Survivor { return slices.Clone(m.survivors) }

// Unrecorded describes a task or an executor that may have processes, but is not in the checkpoint. After a crash only the host can
// restore it as a survivor. It returns nil for all others. The result changes only with an [Event] about that task or executor.
func (m *Machine) Unrecorded(h msg.Holder) (*msg.Survivor, msg.ContainerID) {
	e := m.executorOf(h)
	switch {
	case e == nil || e.recorded || !e.asked:
	case h.Task == "" && !e.command:
		return new(e.survivor()), e.container
	case h.Task != "" && e.live[h.Task].delivered():
		return new(e.live[h.Task].survivor()), e.container
	}
	return nil, ""
}

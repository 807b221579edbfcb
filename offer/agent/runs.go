package agent

import (
	"maps"

	"github.com/proffer-go/proffer/offer/msg"
)

// startOf describes a run for the host.
func (m *Machine) startOf(e *executor) Start {
	s := Start{
		Container:     e.container,
		Framework:     e.framework.info,
		Executor:      e.allowed(),
		Command:       e.command,
		Agent:         m.cfg.Node,
		Directory:     e.directory,
		Role:          e.role,
		AgentID:       m.id,
		Allowance:     e.allowance(),
		ShutdownGrace: m.grace(e),
	}
	if t := e.live[msg.TaskID(e.id)]; e.command && t != nil {
		s.Task = t.info
	}
	if e.framework.info.Checkpoint {
		s.RecoveryTimeout = m.cfg.Timeouts.ExecutorRecovery
	}
	if len(m.cfg.GPUs) > 0 && s.Executor.Command != nil {
		s.Executor.Command = seeing(*s.Executor.Command, m.cfg.namesOf(e.visible))
	}
	return s
}

// Runs describes all executors that have not ended, including those of command tasks and those that are not started yet.
func (m *Machine) Runs() []Start {
	var all []Start
	for _, e := range m.allExecutors() {
		all = append(all, m.startOf(e))
	}
	return all
}

// EndedTasks returns how many tasks have ended in each state since the agent started.
func (m *Machine) EndedTasks() map[msg.TaskState]int { return maps.Clone(m.ends) }

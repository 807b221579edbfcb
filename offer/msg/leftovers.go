package msg

import "github.com/proffer-go/proffer/offer"

// Holder names a task on an agent, or else an executor. Both hold resources.
type Holder struct {
	Framework offer.FrameworkID
	Task      TaskID     // "": it is an executor
	Executor  ExecutorID // "": it is a task
}

// Messages about leftovers. A leftover is a task or an executor that has ended for its framework, but may still have processes.
type (
	// AwaitRelease asks an agent to name each of the holders in a Released, as soon as it has no processes. The request ends with the
	// link. Only an agent with AgentCapabilities.Leftovers gets it.
	AwaitRelease struct {
		Holders []Holder
		Now     bool // those of frameworks that have ended lose the rest of their grace period
	}
	// Released answers AwaitRelease.
	Released struct{ Holders []Holder }
)

// MaxHolders limits the holders of one message.
const MaxHolders = 5_000

func (AwaitRelease) isMessage() {}
func (Released) isMessage()     {}

// AgentHealth is what an agent knows to be wrong with its machine. The zero value means nothing.
type AgentHealth struct {
	Sick    string // why its health check fails; then its resources are not offered
	Trouble string // a problem that does not stop offers

	// These tell of a graceful shutdown. Commit 2750338d sends and reads only certain texts in Sick and Trouble.
	Stopping      bool `json:",omitempty" digest:"-"`
	TasksEnd      bool `json:",omitempty" digest:"-"` // with Stopping: no task can outlive the agent
	BackAfterStop bool `json:",omitempty" digest:"-"` // in a registration: the former run has shut down, but could not say so
}

// Survivor is a task or an executor with a process that has survived SIGKILL.
type Survivor struct {
	Framework FrameworkInfo
	Task      *TaskReport // nil: it is an executor
	Executor  *ExecutorReport
	Devices   []string // its GPUs
	Processes string   // as in Exited.Survivors
}

// Holder names the task or the executor. It is zero if s has neither.
func (s Survivor) Holder() Holder {
	switch {
	case s.Task != nil:
		return Holder{Framework: s.Framework.ID, Task: s.Task.Info.ID}
	case s.Executor != nil:
		return Holder{Framework: s.Framework.ID, Executor: s.Executor.Info.ID}
	}
	return Holder{}
}

// Inputs of an agent's host about the state of the machine.
type (
	// SetSick gives the result of a health check: why it failed, or "" if it passed.
	SetSick struct{ Why string }
	// RestoreSurvivors gives an agent the survivors of its former run.
	RestoreSurvivors struct{ Survivors []Survivor }
	// SurvivorsGone says that these processes of a Survivor have ended.
	SurvivorsGone struct{ Processes string }
)

func (SetSick) isInput()          {}
func (RestoreSurvivors) isInput() {}
func (SurvivorsGone) isInput()    {}

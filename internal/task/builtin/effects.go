package builtin

import (
	"strconv"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/msg"
)

// Effect is an order to the host: Start, Signal, Check, Update or End.
type Effect interface{ isEffect() }

type (
	// Start starts a task's process. Answer it with Started or NotStarted, and after Started with Exited.
	Start struct{ Task msg.TaskInfo }
	// Signal sends SIGTERM, or with Kill SIGKILL, to all processes of a task. If its Start is not complete, cancel the Start or let it
	// finish: after Started the signal is repeated.
	Signal struct {
		Task msg.TaskID
		Kill bool
	}
	// Check checks a task once, for at most Info.Timeout. Answer it with Checked, with the same Task and Health.
	Check struct {
		Task   msg.TaskID
		Health bool
		Info   msg.CheckInfo
	}
	// Update sends a status to the agent.
	Update struct{ Status msg.TaskStatus }
	// End is the last effect. End the executor when the agent has received its updates.
	End struct{}
)

func (Start) isEffect()  {}
func (Signal) isEffect() {}
func (Check) isEffect()  {}
func (Update) isEffect() {}
func (End) isEffect()    {}

// Exit describes how a process ended. The zero value is a success.
type Exit struct {
	Status int    // -1 unknown
	Signal string // such as "Killed"; "" if it ended by itself
}

// String returns the text that Mesos uses.
func (e Exit) String() string {
	if e.Signal != "" {
		return taskmeta.TerminatedWithSignal + e.Signal
	}
	if e.Status < 0 {
		return "ended with an unknown status"
	}
	return taskmeta.ExitedWithStatus + strconv.Itoa(e.Status)
}

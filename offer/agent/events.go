package agent

import (
	"fmt"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// EventKind is the kind of an event.
type EventKind uint8

// The kinds of events.
const (
	// EventRegistered: the master admitted the agent.
	EventRegistered EventKind = iota + 1
	// EventReregistered: the master admitted the agent again.
	EventReregistered
	// EventDisconnected: the master is unreachable, or considers the agent lost; Text says why.
	EventDisconnected
	// EventExecutorStarted: the host was asked to start an executor.
	EventExecutorStarted
	// EventExecutorSubscribed: an executor opened its stream.
	EventExecutorSubscribed
	// EventExecutorStopping: an executor was told to end, or is being stopped; Text says why.
	EventExecutorStopping
	// EventExecutorExited: an executor ended, or did not start; Text has its status.
	EventExecutorExited
	// EventTaskReceived: a task arrived.
	EventTaskReceived
	// EventTaskDelivered: a task was sent to its executor.
	EventTaskDelivered
	// EventTaskUpdated: a task has a new status, which the agent keeps until it is acknowledged.
	EventTaskUpdated
	// EventTaskForgotten: a task's last update was acknowledged.
	EventTaskForgotten
	// EventTaskRefused: a task was refused, and the agent reports this once; Text says why.
	EventTaskRefused
	// EventOperationApplied: an operation changed the total.
	EventOperationApplied
	// EventOperationFailed: an operation changed nothing; Text says why.
	EventOperationFailed
	// EventFrameworkRemoved: the agent has nothing of a framework any more.
	EventFrameworkRemoved
	// EventRecovered: the agent continues from its checkpoint; Text describes the recovered state.
	EventRecovered
	// EventStopped: the agent ended; Text says why, and is empty after msg.CloseAgent.
	EventStopped
	// EventDraining: the agent was told to drain.
	EventDraining
	// EventDrainEnded: the agent accepts tasks again.
	EventDrainEnded
	// EventRefused: the master does not admit the agent; Text says why. The agent tries again.
	EventRefused
	// EventSurvivors: the result of Machine.Survivors has changed; Text describes it, and is empty if none is left.
	EventSurvivors
	// EventDropped: a link or a message of an executor, or a message for one, was dropped without an answer; Text says why.
	EventDropped
	// EventTasksAbandoned: the agent starts under a new name, and will never report the tasks in its checkpoint; Text counts them.
	EventTasksAbandoned
)

var eventNames = [...]string{"none", "registered", "reregistered", "disconnected", "executor started", "executor subscribed",
	"executor stopping", "executor exited", "task received", "task delivered", "task updated", "task forgotten", "task refused",
	"operation applied", "operation failed", "framework removed", "recovered", "stopped", "draining", "drain ended", "refused",
	"survivors", "dropped", "tasks abandoned"}

// String returns the name of the kind.
func (k EventKind) String() string {
	if int(k) < len(eventNames) {
		return eventNames[k]
	}
	return fmt.Sprintf("EventKind(%d)", uint8(k))
}

// Event is something that happened at an agent. Only the fields of its kind are set.
type Event struct {
	Time      offer.Time
	Kind      EventKind
	Framework offer.FrameworkID
	Executor  msg.ExecutorID
	Container msg.ContainerID
	Task      msg.TaskID
	State     msg.TaskState // EventTaskUpdated, EventTaskRefused
	Reason    msg.Reason    // EventTaskUpdated, EventTaskRefused; EventExecutorExited if the host gave a reason
	Operation msg.UUID
	Text      string
}

// String returns the event as one line, without its time.
func (e Event) String() string {
	var b strings.Builder
	b.WriteString(e.Kind.String())
	for _, f := range []struct{ name, value string }{
		{"framework", string(e.Framework)}, {"executor", string(e.Executor)}, {"task", string(e.Task)},
	} {
		if f.value != "" {
			fmt.Fprintf(&b, " %s=%s", f.name, f.value)
		}
	}
	if e.Kind == EventTaskUpdated || e.Kind == EventTaskRefused {
		fmt.Fprintf(&b, " %v", e.State)
	}
	if e.Reason != "" {
		fmt.Fprintf(&b, " %s", e.Reason)
	}
	if e.Text != "" {
		fmt.Fprintf(&b, ": %s", e.Text)
	}
	return b.String()
}

package msg

import (
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A Kept is one value of an agent's checkpoint. The agent needs them after a restart of its process.
// All types are in this package.
type Kept interface{ isKept() }

type (
	// KeptAgent is the agent's description with the id that a master assigned, its address, and the boot id of its machine. Address
	// and boot id are "" if unknown.
	KeptAgent struct {
		Info AgentInfo
		Node Node
		Boot string
	}
	// KeptTotal is the agent's resources after all operations: with dynamic reservations and volumes.
	// Last is the latest operation, if it has an id and is not acknowledged. Its own record follows, and counts as written with
	// this one.
	KeptTotal struct {
		Saved resource.Resources
		Last  *KeptOperation
	}
	// KeptDrain is the current drain. Without one the agent is not draining.
	KeptDrain struct{ Drain Drain }
	// KeptFramework is a checkpointing framework with tasks or executors on the agent.
	KeptFramework struct{ Info FrameworkInfo }
	// KeptExecutor is a run of an executor that was started and has not ended.
	KeptExecutor struct {
		Info      ExecutorInfo // Framework is set
		Role      role.Name    // role that its resources are allocated to
		Container ContainerID
		Command   bool     // was made for a single command task
		Used      bool     // has received a task
		Devices   []string // the GPUs of the executor itself
	}
	// KeptTask is a task. It is kept until its last update is acknowledged. Container is the executor's run, "" for none. The
	// task's state is in its newest KeptUpdate; without one it is TASK_STAGING.
	KeptTask struct {
		Framework offer.FrameworkID
		Role      role.Name
		Executor  ExecutorID
		Container ContainerID
		Info      TaskInfo
		Devices   []string    // its GPUs
		Preempted *KillPolicy // nil unless the agent has killed it for regular work
	}
	// KeptUpdate is the N-th status of a task, counted from 1. Acked means acknowledged by the scheduler; then its Data is removed.
	KeptUpdate struct {
		Framework offer.FrameworkID
		N         uint64
		Status    TaskStatus
		Acked     bool
	}
	// KeptOperation is an operation with an id that has ended. It is kept until its status is acknowledged.
	KeptOperation struct{ Report OperationReport }
)

func (KeptAgent) isKept()     {}
func (KeptTotal) isKept()     {}
func (KeptDrain) isKept()     {}
func (KeptFramework) isKept() {}
func (KeptExecutor) isKept()  {}
func (KeptTask) isKept()      {}
func (KeptUpdate) isKept()    {}
func (KeptOperation) isKept() {}

// MarshalKept writes a value of a checkpoint in the form of Marshal. It refuses resources that UnmarshalKept would reject, such as a
// sum above [resource.MaxScalar].
func MarshalKept(k Kept, bounds ...CodecBounds) ([]byte, error) {
	w := writer{bounds: boundsOf(bounds), isKept: true}
	return w.write(make([]byte, 0, usualSize), kept, k)
}

// UnmarshalKept reads text that MarshalKept wrote. Like UnmarshalInput it refuses unknown fields, because the agent would lose them
// when it writes the value again.
func UnmarshalKept(b []byte, bounds ...CodecBounds) (Kept, error) {
	return unmarshal[Kept](kept, b, bounds, false)
}

package msg

import (
	"fmt"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
)

// TaskState is a task's state, with the number used on the wire.
type TaskState uint8

// The states.
const (
	TaskStarting       TaskState = 0
	TaskRunning        TaskState = 1
	TaskFinished       TaskState = 2
	TaskFailed         TaskState = 3
	TaskKilled         TaskState = 4
	TaskLost           TaskState = 5
	TaskStaging        TaskState = 6
	TaskError          TaskState = 7
	TaskKilling        TaskState = 8
	TaskDropped        TaskState = 9
	TaskUnreachable    TaskState = 10
	TaskGone           TaskState = 11
	TaskGoneByOperator TaskState = 12
	TaskUnknown        TaskState = 13
)

var taskStates = [...]string{"STARTING", "RUNNING", "FINISHED", "FAILED", "KILLED", "LOST", "STAGING", "ERROR", "KILLING", "DROPPED",
	"UNREACHABLE", "GONE", "GONE_BY_OPERATOR", "UNKNOWN"}

// String returns the wire name, for example TASK_RUNNING.
func (s TaskState) String() string {
	if int(s) < len(taskStates) {
		return "TASK_" + taskStates[s]
	}
	return fmt.Sprintf("TaskState(%d)", uint8(s))
}

// Terminal reports whether s is final: finished, failed, killed, lost, error, dropped, gone, or gone by operator. An unreachable task
// may still return.
func (s TaskState) Terminal() bool {
	switch s {
	case TaskFinished, TaskFailed, TaskKilled, TaskLost, TaskError, TaskDropped, TaskGone, TaskGoneByOperator:
		return true
	}
	return false
}

// FromExecutor reports whether an executor may send s. It is false for unknown states, and for states that only masters and agents
// use.
func (s TaskState) FromExecutor() bool {
	switch s {
	case TaskStaging, TaskUnreachable, TaskGoneByOperator, TaskUnknown:
		return false
	}
	return s <= TaskUnknown
}

// For returns the state that a framework gets. Without PARTITION_AWARE it gets TASK_LOST for all newer states.
func (s TaskState) For(c Capabilities) TaskState {
	if !c.PartitionAware && s >= TaskDropped {
		return TaskLost
	}
	return s
}

// Source says which party made a status.
type Source uint8

// The sources, with the numbers used on the wire.
const (
	SourceMaster   Source = 0
	SourceAgent    Source = 1
	SourceExecutor Source = 2
)

// String returns the wire name, for example SOURCE_MASTER.
func (s Source) String() string {
	switch s {
	case SourceMaster:
		return "SOURCE_MASTER"
	case SourceAgent:
		return "SOURCE_AGENT"
	case SourceExecutor:
		return "SOURCE_EXECUTOR"
	}
	return fmt.Sprintf("Source(%d)", uint8(s))
}

// Reason is the cause of a status: the wire name without REASON_; "" means none.
type Reason string

// The reasons that masters, agents and drivers of Proffer give for a task's state.
const (
	ReasonTaskInvalid                   Reason = "TASK_INVALID"
	ReasonTaskGroupInvalid              Reason = "TASK_GROUP_INVALID"
	ReasonTaskUnauthorized              Reason = "TASK_UNAUTHORIZED"       // the principal may not launch it: ERROR
	ReasonTaskGroupUnauthorized         Reason = "TASK_GROUP_UNAUTHORIZED" // the same for one task of a group: ERROR for all
	ReasonInvalidOffers                 Reason = "INVALID_OFFERS"
	ReasonAgentRemoved                  Reason = "AGENT_REMOVED"
	ReasonAgentRemovedByOperator        Reason = "AGENT_REMOVED_BY_OPERATOR"
	ReasonAgentDisconnected             Reason = "AGENT_DISCONNECTED"
	ReasonAgentReregistered             Reason = "AGENT_REREGISTERED"
	ReasonAgentRestarted                Reason = "AGENT_RESTARTED"
	ReasonReconciliation                Reason = "RECONCILIATION"
	ReasonFrameworkRemoved              Reason = "FRAMEWORK_REMOVED"
	ReasonMasterDisconnected            Reason = "MASTER_DISCONNECTED"
	ReasonExecutorTerminated            Reason = "EXECUTOR_TERMINATED"
	ReasonExecutorRegistrationTimeout   Reason = "EXECUTOR_REGISTRATION_TIMEOUT"
	ReasonExecutorReregistrationTimeout Reason = "EXECUTOR_REREGISTRATION_TIMEOUT"
	ReasonContainerLaunchFailed         Reason = "CONTAINER_LAUNCH_FAILED" // it did not start, or its files could not be fetched: FAILED
	ReasonTaskKilledDuringLaunch        Reason = "TASK_KILLED_DURING_LAUNCH"
	ReasonResourcesUnknown              Reason = "RESOURCES_UNKNOWN"
	ReasonAgentDraining                 Reason = "AGENT_DRAINING"
)

// The reasons for an executor's end that only the agent's host knows.
const (
	ReasonContainerLimitation       Reason = "CONTAINER_LIMITATION"        // it exceeded a limit that no other reason names: FAILED
	ReasonContainerLimitationDisk   Reason = "CONTAINER_LIMITATION_DISK"   // it exceeded its disk limit: FAILED
	ReasonContainerLimitationMemory Reason = "CONTAINER_LIMITATION_MEMORY" // it exceeded its memory limit: FAILED
	ReasonContainerPreempted        Reason = "CONTAINER_PREEMPTED"         // it was ended to free its resources for others: GONE/LOST, or KILLED by lending
	ReasonContainerUpdateFailed     Reason = "CONTAINER_UPDATE_FAILED"     // its resource limits could not be changed: GONE/LOST
)

// Reasons that other executors and agents use. Proffer passes them on, and they affect no decision. Executors may use other reasons
// too.
const (
	ReasonGCError                      Reason = "GC_ERROR"                         // an old sandbox could not be protected from removal: DROPPED/LOST
	ReasonTaskHealthCheckStatusUpdated Reason = "TASK_HEALTH_CHECK_STATUS_UPDATED" // TaskStatus.Healthy has changed: RUNNING
	ReasonTaskCheckStatusUpdated       Reason = "TASK_CHECK_STATUS_UPDATED"        // TaskStatus.Check has changed: RUNNING
	ReasonMaxCompletionTimeReached     Reason = "MAX_COMPLETION_TIME_REACHED"      // TaskInfo.MaxCompletion has passed: FAILED
)

// TaskStatus reports the [TaskState] of a task, with its [Reason]. A scheduler must acknowledge it if UUID is not zero, and only then.
type TaskStatus struct {
	Task      TaskID
	State     TaskState
	Source    Source
	Reason    Reason
	Message   string
	Data      []byte
	Agent     offer.AgentID
	Executor  ExecutorID
	Container ContainerID
	UUID      UUID
	Time      offer.Time
	Healthy   *bool        // result of the last health check; nil: no result, or the task is ending for another reason
	Check     *CheckStatus // result of the last check; nil: the task has no check
	Labels    []resource.Label
	// UnreachableTime is when the task's agent became unreachable. It is 0 if the master does not report it.
	UnreachableTime offer.Time
	Networks        []NetworkInfo       // addresses of the task; empty: unknown
	Limitation      resource.Quantities // the limits that the task exceeded, if that ended it
}

// NetworkInfo has the addresses of a task on one network.
type NetworkInfo struct {
	Name string   // "": the network of the agent's machine
	IPs  []string // the task's addresses, IPv4 or IPv6
}

// Container reports whether an agent's host may use r for the end of an executor. s is the state that the executor's tasks get:
// TASK_FAILED or TASK_GONE. Frameworks that do not know TASK_GONE get TASK_LOST.
func (r Reason) Container() (s TaskState, ok bool) {
	switch r {
	case ReasonContainerLaunchFailed, ReasonContainerLimitation, ReasonContainerLimitationDisk, ReasonContainerLimitationMemory:
		return TaskFailed, true
	case ReasonContainerPreempted, ReasonContainerUpdateFailed:
		return TaskGone, true
	}
	return TaskFailed, false
}

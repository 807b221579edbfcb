package msg

import (
	"slices"

	"github.com/proffer-go/proffer/resource"
)

// UnstartedLabel is in the last status of a task that has never started, if its state and its reason do not prove that.
const UnstartedLabel = "proffer/unstarted"

// TaskHistory is what a framework knows of a task beside its last status. See [TaskStatus.NeverStarted].
type TaskHistory struct {
	Checkpoint bool // the task was launched with FrameworkInfo.Checkpoint
	Heard      bool // it has had a status that was not TASK_STAGING, TASK_UNREACHABLE or TASK_UNKNOWN
}

// NeverStarted reports whether s proves that its task has never started, and never will. Only then is it safe to launch work again that
// must not run twice. Store each launch before you send it, and each update before you acknowledge it.
//
// A terminal status is proof in these cases:
//   - It has the reason CONTAINER_LAUNCH_FAILED or TASK_KILLED_DURING_LAUNCH, or [UnstartedLabel].
//   - The task has had no other update, and its launch was rejected: for an invalid offer or task, a missing master, missing resources or
//     permissions, or a drain.
//   - The task has had no other update, the framework has Checkpoint, and the agent does not know the task, or restarted before it
//     delivered the task.
func (s TaskStatus) NeverStarted(h TaskHistory) bool {
	switch {
	case !s.State.Terminal():
		return false
	case s.Reason == ReasonContainerLaunchFailed, s.Reason == ReasonTaskKilledDuringLaunch,
		slices.ContainsFunc(s.Labels, func(l resource.Label) bool { return l.Key == UnstartedLabel }):
		return true
	case h.Heard, s.Source == SourceExecutor:
		return false
	}
	// An agent stores the tasks of a framework that checkpoints before it starts them, and keeps them until their last update is
	// acknowledged. So only such a framework can conclude anything from a task that its agent does not know.
	dropped := s.State == TaskDropped
	switch s.Reason {
	case ReasonInvalidOffers, ReasonMasterDisconnected, ReasonResourcesUnknown, ReasonTaskInvalid, ReasonTaskGroupInvalid,
		ReasonTaskUnauthorized, ReasonTaskGroupUnauthorized:
		return dropped || s.State == TaskLost || s.State == TaskError
	case ReasonAgentDraining:
		return dropped
	case ReasonExecutorTerminated:
		return h.Checkpoint && dropped
	case ReasonAgentRestarted: // without a container, an older agent says this after a reboot, also of tasks that it had delivered
		return h.Checkpoint && dropped && s.Container != ""
	case ReasonReconciliation:
		if s.Source == SourceMaster { // with other fields or states, it only repeats an agent's status without the reason
			return h.Checkpoint && s.State == TaskGone && s.Container == "" && s.Executor == ""
		}
		return h.Checkpoint && dropped
	}
	return false
}

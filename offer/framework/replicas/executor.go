package replicas

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer/msg"
)

// ownExecutor returns the executor for the next task of r. Replicas with volumes cannot share one, because its sandbox has only one
// volumePath. The program's id stays unless a replica on the same agent has it, because the executor may depend on that id.
func (s *Scheduler) ownExecutor(r *replica, wanted *msg.ExecutorInfo) *msg.ExecutorInfo {
	if wanted == nil || r.Volume == nil {
		return wanted
	}

	sharesIt := func(other *replica) bool {
		v := other.Volume
		return other != r && v != nil && v.Agent == r.Volume.Agent && v.Executor == wanted.ID
	}

	own := *wanted
	if slices.ContainsFunc(s.record.Replicas, sharesIt) {
		own.ID = msg.ExecutorID(fmt.Sprint(wanted.ID, "-", r.index))
		own.Name = cmp.Or(wanted.Name, string(wanted.ID)) // host.Executors also finds a function by this name
	}

	r.Volume.Executor = own.ID
	return &own
}

// noteExecutor learns the executor of a task that an earlier release has launched. A command task's executor has the id of its task.
func (r *replica) noteExecutor(status msg.TaskStatus) {
	isCustom := status.Executor != "" && string(status.Executor) != string(status.Task)
	if isCustom && r.Volume != nil && r.Volume.Executor == "" {
		r.Volume.Executor = status.Executor
	}
}

package taskmeta

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// The updates of a short command, and the requests for its output, cost more than the command. So a scheduler can ask for fewer by a label.
const (
	// BriefLabel marks a task that gets no TASK_STARTING, and TASK_RUNNING only if it runs for BriefFor.
	BriefLabel = "proffer/brief"
	// EmptyLabel is in the last status of such a task once for each empty output file. Its value is "stdout" or "stderr".
	EmptyLabel = "proffer/empty"
	// BriefFor is how long such a task runs before it gets TASK_RUNNING.
	BriefFor = 100 * time.Millisecond
)

// IsBrief reports whether a task has BriefLabel.
func IsBrief(t msg.TaskInfo) bool {
	return slices.ContainsFunc(t.Labels, func(l resource.Label) bool { return l.Key == BriefLabel })
}

// IsEmpty reports whether a status says that an output file is empty.
func IsEmpty(s msg.TaskStatus, file string) bool {
	return slices.ContainsFunc(s.Labels, func(l resource.Label) bool { return l.Key == EmptyLabel && l.Value != nil && *l.Value == file })
}

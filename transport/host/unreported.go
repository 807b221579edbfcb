package host

import (
	"maps"
	"slices"
	"sync/atomic"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
)

// unreportedTasks has the tasks that an executor's code has got, until the agent acknowledges an update of them. See msg.Exited.Unreported.
type unreportedTasks struct {
	ids   map[msg.TaskID]bool          // only the executor's goroutine uses it
	final atomic.Pointer[msg.TaskList] // nil: the executor may still get tasks
}

func (u *unreportedTasks) noteCallback(c framework.ExecutorCallback) {
	launch, ok := c.(framework.OnLaunch)
	if !ok || u.ids[launch.Task.ID] {
		return
	}

	for _, t := range launch.Group { // the first callback may start all of them
		u.ids[t.ID] = true
	}
}

func (u *unreportedTasks) noteInput(in msg.Input) {
	envelope, _ := in.(msg.Envelope)
	if ack, ok := envelope.Body.(msg.UpdateAcked); ok {
		delete(u.ids, ack.Task)
	}
}

// finish is called after the last callback.
func (u *unreportedTasks) finish() {
	u.final.Store(&msg.TaskList{IDs: slices.Sorted(maps.Keys(u.ids))})
}

package daemon

import (
	"github.com/proffer-go/proffer/offer/master"
)

// eventReader is an operator who follows the master's events. These have whole tasks. Without the right to read a task's sandbox, the
// reader gets only its public part, as in other answers.
type eventReader struct {
	principal string
	authorize func(master.Request) error // nil: everybody may read everything
}

func (r eventReader) task(t *master.TaskReport) *master.TaskReport {
	sandbox := master.Request{Action: master.AccessSandbox, Principal: r.principal, Framework: t.Framework, User: t.User}
	if r.authorize == nil || r.authorize(sandbox) == nil {
		return t
	}
	return new(t.Public())
}

func (r eventReader) state(send func(master.EventsResult) error) func(master.EventsResult) error {
	return func(e master.EventsResult) error {
		for _, rows := range [][]master.TaskReport{e.State.Tasks.Tasks, e.State.Tasks.Unreachable, e.State.Tasks.Completed} {
			for i := range rows {
				rows[i] = *r.task(&rows[i])
			}
		}
		return send(e)
	}
}

func (r eventReader) events(send func(master.Event) error) func(master.Event) error {
	return func(e master.Event) error {
		switch x := e.(type) {
		case master.TaskAdded:
			x.Task = r.task(x.Task)
			e = x
		case master.TaskUpdated:
			x.Task = r.task(x.Task)
			e = x
		}
		return send(e)
	}
}

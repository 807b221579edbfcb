package console

import (
	"cmp"

	"github.com/proffer-go/proffer/internal/protocol/wiring"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// readJobs adds what only the schedulers in this process know. They hide nothing, so it is for viewers who may see everything.
func (f *feed) readJobs(read *rolesRead) {
	reports := wiring.JobsAt(f.node)

	f.mu.Lock()
	defer f.mu.Unlock()
	if f.books == nil || !f.whole {
		return
	}

	read.jobs = map[clientKey][]kindRow{}
	f.books.calls = map[taskKey]*master.TaskReport{}

	for _, report := range reports {
		for _, jobs := range report.Waiting {
			key := clientKey{report.Framework, jobs.Role}
			row := kindRow{First: jobs.First, Needs: quantities(jobs.Needs), Tasks: jobs.Count, Reason: jobs.Reason, Never: jobs.Never}
			read.jobs[key] = append(read.jobs[key], row)
		}

		for _, call := range report.Failed {
			t := taskOf(call, report.Framework)
			t.User = f.books.frameworks[report.Framework].Info.User
			f.books.calls[keyOf(t)] = t
		}
	}
}

// taskOf lets a failed call appear in the lists of tasks.
func taskOf(call wiring.FailedCall, framework offer.FrameworkID) *master.TaskReport {
	id := msg.TaskID(cmp.Or(call.Task, call.Job))

	return &master.TaskReport{
		Framework: framework,
		Agent:     call.Agent,
		ID:        id,
		Name:      call.Job,
		Role:      call.Role,
		Executor:  msg.ExecutorID(call.Function),
		Resources: call.Needs,
		State:     msg.TaskFailed,
		Forwarded: msg.TaskStatus{Task: id, State: msg.TaskFailed, Message: call.Cause, Time: call.At},
	}
}

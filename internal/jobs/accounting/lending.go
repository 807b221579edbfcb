package accounting

import (
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// If the master lends, a launch may wait on its agent until borrowers have stopped. That wait must not count against its user. So a task
// then counts from its first status on, and not from its launch.

func isStaging(t *master.TaskReport) bool { return t.State == msg.TaskStaging && holds(t) }

// noteStart begins to count a task that was staging until now.
func (m *Meter) noteStart(t *master.TaskReport) {
	began, was := m.staging[holderOf(t)]
	if !was || isStaging(t) {
		return
	}
	delete(m.staging, holderOf(t))
	if holds(t) {
		m.noteTask(t, true)
	} else if t.Role != "" && !t.Forwarded.NeverStarted(msg.TaskHistory{}) { // a short task may report only its end
		if used, known := taskmeta.UsedBy(t.Forwarded); known {
			began = max(began, m.now.Add(-used.Took))
		}
		m.settle(&account{key: m.owners[t.Framework].inRole(t.Role), holds: sizeOf(t.Resources), since: began})
	}
}

// countPreemption takes each task once, after its end.
func (m *Meter) countPreemption(t *master.TaskReport) {
	if k := m.owners[t.Framework].inRole(t.Role); k.Borrowed && t.Forwarded.Preempted() {
		r := m.record(dayOf(m.now))
		addAt(r.rows, r.place(k), Amounts{Preemptions: 1})
		r.changed = true
	}
}

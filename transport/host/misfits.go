package host

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// This file warns of tasks that wait in vain. A scheduler sees those that fit no offer of an idle agent. But a hinted task that is larger
// than every agent gets no offer, so only the master sees it.

const (
	misfitPatience = time.Minute // before a warning, and between two of them
	misfitMemory   = time.Hour   // then a warning is repeated
	mostMisfits    = 64          // kinds of tasks in that time
)

// misfits decides when to warn of each kind of task. Only the node's goroutine uses it, except for any.
type misfits struct {
	warnAt     map[string]offer.Time
	quietUntil offer.Time
	forgetAt   offer.Time
	any        atomic.Bool // warnAt is not empty
}

// note records that a kind of task does not fit, and reports whether to warn now.
func (m *misfits) note(now offer.Time, kind string) bool {
	at, known := m.warnAt[kind]
	if known && now >= max(at, m.quietUntil) {
		m.warnAt[kind], m.quietUntil = now.Add(misfitMemory), now.Add(misfitPatience)
		return true
	}
	if !known && now >= m.forgetAt { // nobody says when a task is given up
		m.warnAt, m.forgetAt = map[string]offer.Time{}, now.Add(misfitMemory)
	}
	if !known && len(m.warnAt) < mostMisfits {
		m.warnAt[kind] = now.Add(misfitPatience)
		m.any.Store(true)
	}
	return false
}

// NoteMisfit is called by framework.Plan, which cannot log. So are NoteFit and HasMisfits.
func (d *hostDriver) NoteMisfit(task msg.TaskID, needs, lacks string, o msg.Offer) {
	n := d.node
	if !n.log.Enabled(context.Background(), slog.LevelWarn) {
		return
	}
	n.misfits.any.Store(true) // the task may fit the next offer of the same callback
	n.push(item{do: func() {
		if n.misfits.note(n.now, needs) && n.warns() {
			n.log.Warn("a task keeps fitting no offer, although an agent is idle; check the agents' size and the role's quota, "+
				"and that a hint includes the task's ports, new volumes and executor",
				"task", task, "needs", needs, "lacks", lacks, "offered", o.Resources.String(), "host", o.Hostname, "role", o.Role)
		}
	}})
}

func (d *hostDriver) NoteFit(needs string) {
	m := &d.node.misfits
	d.node.push(item{do: func() {
		delete(m.warnAt, needs)
		m.any.Store(len(m.warnAt) > 0)
	}})
}

func (d *hostDriver) HasMisfits() bool { return d.node.misfits.any.Load() }

// warnOfOversized looks at the hints from time to time. It needs no timer, because a master with agents keeps pinging them.
func (n *MasterNode) warnOfOversized() {
	if n.now < n.nextSizeCheck {
		return
	}
	n.nextSizeCheck = n.now.Add(misfitPatience)
	if !n.warns() {
		return
	}
	for _, w := range n.machine.OversizedTasks() {
		if n.misfits.note(n.now, string(w.Framework)+" "+w.Unit.String()) {
			n.log.Warn("a waiting task gets no offer; make it smaller, or add a larger agent", "framework", w.Framework, "role", w.Role, "cause", w.Reason)
		}
	}
}

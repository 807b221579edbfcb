package host

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file warns of tasks that wait in vain. A scheduler sees those that fit no offer of an idle agent. But a hinted task that is larger
// than every agent gets no offer, so only the master sees it.
//
// If a hint lacks something, the task may still start on a trial offer. Then the warning comes with that start.

const (
	misfitPatience = time.Minute // before a warning, and between two of them
	misfitMemory   = time.Hour   // then a warning is repeated
	mostMisfits    = 64          // kinds of tasks in that time
)

// misfits decides when to warn of each kind of task. Only the node's goroutine uses it, except for any, hasHinted and hinted.
type misfits struct {
	warnAt     map[string]offer.Time
	quietUntil offer.Time
	forgetAt   offer.Time
	any        atomic.Bool // warnAt is not empty
	hasHinted  atomic.Bool

	hinted         hintedUnits
	byHint         map[string]misfit // the kinds of warnAt that did not fit into what their hint asked for
	hintQuietUntil offer.Time
}

// misfit is a task that did not fit into an offer.
type misfit struct {
	unit    resource.Quantities // of the hint, if the offer had that much; else empty
	advice  string
	details []any // for the log
}

// hintedUnits has the first shape of each hint that cuts all offers, for up to mostMisfits roles.
type hintedUnits struct {
	mu     sync.Mutex
	byRole map[role.Name]offer.Shape
}

func (u *hintedUnits) set(r role.Name, h *offer.Hint) {
	u.mu.Lock()
	defer u.mu.Unlock()

	delete(u.byRole, r)
	if h == nil || h.Uncut || h.Leftovers || len(u.byRole) >= mostMisfits {
		return
	}

	if u.byRole == nil {
		u.byRole = map[role.Name]offer.Shape{}
	}
	u.byRole[r] = offer.Shape{Unit: h.Unit, Count: h.Count}
	if len(h.Shapes) > 0 {
		u.byRole[r] = h.Shapes[0]
	}
}

func (u *hintedUnits) of(r role.Name) offer.Shape {
	u.mu.Lock()
	defer u.mu.Unlock()

	return u.byRole[r]
}

func (d *hostDriver) SetHint(r role.Name, h *offer.Hint) error {
	err := d.Driver.SetHint(r, h)
	if err == nil {
		d.node.misfits.hinted.set(r, h)
		d.node.misfits.hasHinted.Store(true)
	}
	return err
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
		m.byHint = map[string]misfit{}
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

	m := &n.misfits
	found := misfit{details: []any{"task", task, "needs", needs, "lacks", lacks, "offered", o.Resources.String(), "host", o.Hostname, "role", o.Role}}
	found.advice = adviceFor(lacks, o.Role, d.Framework().Capabilities)

	hinted := m.hinted.of(o.Role)
	if o.Resources.ContainsQuantities(hinted.Unit) {
		found.unit = hinted.Unit
	}

	m.any.Store(true) // the task may fit the next offer of the same callback
	n.push(item{do: func() {
		if m.note(n.now, needs) {
			n.warnOfMisfit(found)
		}

		delete(m.byHint, needs) // if an uncut offer lacks it, too, then the agent is the cause
		if _, known := m.warnAt[needs]; known && !found.unit.IsEmpty() && !exceedsHint(o, hinted) {
			m.byHint[needs] = found
		}
	}})
}

// adviceFor says what to check if offers lack these things. The text of framework.Plan begins with the volumes.
func adviceFor(lacks string, offeredTo role.Name, can msg.Capabilities) string {
	const forVolumes = "check that its volume exists for this role and is not in use, and that a hint names it"

	switch lacksVolume := strings.HasPrefix(lacks, "volume "); {
	case lacksVolume && offeredTo.IsDefault():
		return "the role * has no volumes, so put the volume's role into FrameworkInfo.Roles"
	case strings.Contains(lacks, "gpus:") && !can.GPUResources:
		return "agents with gpus are offered only with FrameworkInfo.Capabilities.GPUResources, so set that"
	case !lacksVolume:
		return "check the agents' size and the role's quota, and that a hint includes the task's ports, new volumes and executor"
	case can.SharedResources:
		return forVolumes
	}
	return "if its volume is shared, set FrameworkInfo.Capabilities.SharedResources; else " + forVolumes
}

func (d *hostDriver) NoteFit(needs string, o msg.Offer) {
	n, m := d.node, &d.node.misfits
	hinted := m.hinted.of(o.Role)

	n.push(item{do: func() {
		found, known := m.byHint[needs]
		isSameHint := known && found.unit.Equal(hinted.Unit)
		if isSameHint && exceedsHint(o, hinted) { // else the task has only needed another agent
			n.warnOfMisfit(found)
		}

		delete(m.byHint, needs)
		delete(m.warnAt, needs)
		m.any.Store(len(m.warnAt) > 0)
	}})
}

// exceedsHint reports whether o has more than an offer that is cut to the tasks of s.
func exceedsHint(o msg.Offer, s offer.Shape) bool {
	room := o.Resources.SubSaturating(o.Resources.PersistentVolumes())
	for name, has := range room.Quantities().All() {
		switch unit := s.Unit.Get(name); {
		case unit > 0 && (has%unit > 0 || int64(has/unit) > int64(s.Count)):
			return true
		case unit == 0 && name != "cpus" && name != "mem": // each offer has these two
			return true
		}
	}
	return false
}

func (n *SchedulerNode) warnOfMisfit(found misfit) {
	if !found.unit.IsEmpty() {
		m := &n.misfits
		if n.now < m.hintQuietUntil {
			return
		}
		m.hintQuietUntil = n.now.Add(misfitMemory)
	}

	if n.warns() {
		n.log.Warn("a task keeps fitting no offer, although an agent is idle; "+found.advice, found.details...)
	}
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

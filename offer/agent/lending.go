package agent

import (
	"cmp"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// lendingManager holds launches back until they fit, and preempts borrowers for them (preempt.go). It owns the waiting launches and the
// deadlines of the preemptions.
//
// A master that lends gives borrowed resources to regular tasks as if they were free (docs/lending.md). The agent makes the room without it.
type lendingManager struct {
	*bookkeeper
	leftovers *leftoverManager
	executors *executorManager
	launches  *launchManager

	on       bool             // the latest master lends
	grace    time.Duration    // the longest grace period of a borrower; it stays when lending is turned off
	waiting  []*waitingLaunch // in order of arrival
	chooseAt offer.Time       // when the next victims are chosen; 0: none are needed
	stopsEnd offer.Time       // the latest stopBy of the victims that are still here; 0: there are none
	alarm    *alarm           // only causes a step
}

// roomPatience is how long a launch still waits when all stopped borrowers should be gone.
const roomPatience = 30 * time.Second

// assumedLend is the grace period for former borrowers, if no master has lent since the agent's start.
const assumedLend = 30 * time.Second

// waitingLaunch is a launch that must not begin yet.
type waitingLaunch struct {
	*launch
	needs    resource.Resources
	state    waitState
	deadline offer.Time // without room it then fails; with room it begins without the master's word
	gangBy   offer.Time // the deadline once it has room; about the same on all agents, and later than the other members give up
}

type waitState uint8

const (
	waitsForRoom   waitState = iota
	waitsForMaster           // it has room, and belongs to a gang; the master does not know that it is ready
	waitsForGang             // the master knows
)

// lacksRoom reports whether l waits for its resources. l may be nil.
func (l *launch) lacksRoom() bool { return l != nil && l.wait != nil && l.wait.state == waitsForRoom }

// firstWaits reports whether the first tasks of e are held back. Then e does not start, because its processes need room, too.
func (e *executor) firstWaits() bool { return len(e.queue) > 0 && e.queue[0].wait != nil }

func (t *task) isGangMember() bool { return taskmeta.GangOf(t.info.Labels).Members > 0 }

// setLend takes Rules.Lend from a master that has admitted the agent.
func (m *lendingManager) setLend(grace time.Duration) {
	m.on = grace > 0
	m.grace = cmp.Or(grace, m.grace, assumedLend)
	if m.mustClearReservations() {
		m.planChoice()
	}

	for _, w := range m.waiting {
		if w.state == waitsForGang {
			w.state = waitsForMaster
		}
	}
}

// holdBack is called for each new launch. If it need not wait, reviewLending lets it begin in the same step.
func (m *lendingManager) holdBack(l *launch) {
	if !m.on && !m.mustClearReservations() {
		return
	}

	needs := exclusive(l.resources).Add(needsOf(l.tasks))
	if slices.ContainsFunc(l.tasks, (*task).isGangMember) || !needs.IsEmpty() && m.hasBorrowers() {
		l.wait = &waitingLaunch{launch: l, needs: needs, deadline: m.now.Add(roomPatience), gangBy: m.now.Add(m.grace).Add(2 * roomPatience)}
		m.waiting = append(m.waiting, l.wait)
	}
}

// reviewLending is the part of each step that stops borrowers, and ends waits.
func (m *lendingManager) reviewLending() {
	isQuiet := len(m.waiting) == 0 && m.stopsEnd == 0 && m.chooseAt == 0
	if isQuiet || m.gone {
		return
	}
	m.alarms.Stop(m.alarm)
	if m.chooseAt != 0 && m.chooseAt <= m.now {
		m.chooseAt = 0
		m.chooseVictims()
	}
	m.enforceStops()
	if m.stopsEnd == 0 {
		m.setLendingFault("")
	}
	for m.grantRoom() || m.endWaits() { // a launch that fails leaves room for others
	}
	m.waiting = slices.DeleteFunc(m.waiting, (*waitingLaunch).isOver)
	for _, w := range m.waiting {
		m.reviewBy(w.deadline)
	}
	m.planChoice()
}

// postpone keeps a pause of the agent from ending a wait. The awaited input may be the next one.
func (m *lendingManager) postpone(pause time.Duration) {
	for _, w := range m.waiting {
		w.deadline = w.deadline.Add(max(pause, 0))
	}
}

// reviewBy makes sure that there is a step at this time or earlier.
func (m *lendingManager) reviewBy(at offer.Time) {
	if t := m.alarm; !m.gone && at > m.now && (!t.IsSet() || at < t.At()) {
		m.alarms.Set(t, at)
	}
}

func (w *waitingLaunch) isOver() bool {
	return w.wait == nil || w.over || w.exec.state == execTerminating
}

// wantingRoom lists the launches of one class that wait only for room.
func (m *lendingManager) wantingRoom(regular bool) (list []*waitingLaunch) {
	for _, w := range m.waiting {
		if !w.isOver() && w.state == waitsForRoom && w.after <= m.opsDone && w.exec.framework.info.Preemptible() != regular {
			list = append(list, w)
		}
	}
	return list
}

// grantRoom gives room to the launches that fit now, and reports whether there were any. Regular ones come first. None takes what an
// earlier one waits for.
func (m *lendingManager) grantRoom() (any bool) {
	regular, borrowers := m.wantingRoom(true), m.wantingRoom(false)
	if len(regular)+len(borrowers) == 0 {
		return false
	}
	x := m.load()
	borrowed := x.borrowed()
	idle, isFirst := x.room.SubSaturating(borrowed), true
	for _, w := range regular {
		_, doomed := m.launches.missing(w.launch)
		switch left := x.room.SubSaturating(w.needs); {
		case doomed:
			m.endWait(w) // begin says why
			return true
		case !left.Contains(x.stuck): // no stop would help
			continue
		case left.Contains(borrowed) && (isFirst || idle.Contains(w.needs)) && !w.followsSetup():
			x.room, any = left, true
			m.gotRoom(w)
		default:
			isFirst, w.deadline = false, max(w.deadline, m.stopsEnd.Add(roomPatience))
		}
		idle = idle.SubSaturating(w.needs)
	}
	for _, w := range borrowers {
		if idle.Contains(w.needs) && w.exec.stopBy == 0 && !w.followsSetup() {
			idle, any = idle.SubSaturating(w.needs), true
			m.gotRoom(w)
		}
	}
	return any
}

// followsSetup reports whether the executor of w has no room yet.
func (w *waitingLaunch) followsSetup() bool {
	return w.launch != w.exec.setup && w.exec.setup.lacksRoom()
}

// gotRoom lets w begin, or wait for its gang.
func (m *lendingManager) gotRoom(w *waitingLaunch) {
	if !slices.ContainsFunc(w.tasks, (*task).isGangMember) {
		m.endWait(w)
		return
	}
	w.state, w.deadline = waitsForMaster, w.gangBy
}

func (m *lendingManager) endWait(w *waitingLaunch) {
	w.wait = nil
	m.launches.advance(w.exec)
}

// endWaits handles deadlines, and tells the master of gang members that are ready. It reports whether a wait has ended.
func (m *lendingManager) endWaits() (any bool) {
	for _, w := range m.waiting {
		switch late := w.deadline <= m.now; {
		case w.isOver():
		case w.after > m.opsDone: // its wait for room has not begun
			w.deadline = m.now.Add(roomPatience)
		case w.state == waitsForRoom && late:
			m.giveUp(w)
			return true
		case late:
			m.endWait(w)
			any = true
		case w.state == waitsForMaster && m.master.registered && m.on && w.isNext():
			w.state = waitsForGang
			for _, t := range w.tasks {
				m.toMaster(msg.MemberReady{Framework: t.framework.info.ID, Task: t.info.ID})
			}
		}
	}
	return any
}

// isNext reports whether only members of its own gang wait before w. An executor gets its launches in order.
func (w *waitingLaunch) isNext() bool {
	gangOf := func(l *launch) taskmeta.Gang { return taskmeta.GangOf(l.tasks[0].info.Labels) }
	before := w.exec.queue[:slices.Index(w.exec.queue, w.launch)]
	return !slices.ContainsFunc(before, func(l *launch) bool { return l.wait != nil && gangOf(l) != gangOf(w.launch) })
}

// giveUp ends a launch as not started, so that its framework can try another agent.
func (m *lendingManager) giveUp(w *waitingLaunch) {
	if w.exec.framework.info.Preemptible() {
		m.launches.fail(w.launch, msg.TaskKilled, msg.ReasonContainerPreempted, preemptedText)
	} else {
		if end := m.stopsEnd; end != 0 && end.Add(roomPatience) <= m.now { // no survivor, so the master would offer its room again
			m.setLendingFault("a preempted executor was stopped, but has not ended")
		}
		m.launches.fail(w.launch, msg.TaskDropped, msg.ReasonContainerLaunchFailed,
			"processes of a preempted task do not end, and still hold its resources; launch it on another agent")
	}
	m.launches.advance(w.exec)
}

// endWithExecutor returns the state of a live task whose executor has ended. One that was held back, or queued behind such a task, has not
// failed: its executor may just have run out of work.
func (t *task) endWithExecutor() msg.TaskState {
	if t.launch != nil && (t.launch.wait != nil || t.exec.firstWaits()) && t.exec.verdict == msg.TaskFailed {
		return msg.TaskDropped
	}
	return t.exec.verdict
}

// startMember ends the wait for a gang. It may be repeated, or come too late.
func (m *lendingManager) startMember(b msg.StartMember) {
	f := m.frameworks[b.Framework]
	if f == nil || f.tasks[b.Task] == nil {
		return
	}
	if l := f.tasks[b.Task].launch; l != nil && l.wait != nil && !l.lacksRoom() {
		m.endWait(l.wait)
	}
}

package queue

import (
	"cmp"

	"github.com/proffer-go/proffer/offer/queue/internal/vector"
)

// This file decides whether a job overtakes that of a sibling. Suppose a role holds many gpus, and gets its turn only for a cpu job. If its
// gpu job used that turn, it would take a gpu that is due to a rival. So the cpu job goes first. But without a rival the gpus would idle,
// and the gpu job would starve. So then the sub-roles keep their order.

// overtaken is a job that comes first among the sub-roles of a team, while the team competes for another job.
type overtaken struct {
	job      *job // nil: there is none
	resource int  // its dominant one
}

// waitingNeeds counts the jobs in the lanes below a team that need some of each resource. It is empty in a leaf.
type waitingNeeds struct {
	waitersFor      vec
	smallWaitersFor [knownNames]int64 // memory for waitersFor
}

func (w *waitingNeeds) countNeeds(j *job, n int) {
	for r, need := range j.needs() {
		if need > 0 {
			w.waitersFor.Add(r, int64(n))
		}
	}
}

// eachLeafOvertaken is eachLeafBelow for a team whose next job overtakes another.
func (q *Queue) eachLeafOvertaken(t *team, yield func(*team) bool) bool {
	first := t.next.leaf
	if !yield(first) {
		return false
	}

	yieldOthers := func(leaf *team) bool { return leaf == first || yield(leaf) }
	for _, kid := range t.order.teams() {
		if !q.eachLeafBelow(kid, false, yieldOthers) {
			return false
		}
	}
	return true
}

// hasRival reports whether a job outside t competes with the overtaken job of t. Usually that is any job that waits for the same
// resource, even at a limit: it may want the next one that comes free. But while enough of the resource idles for the overtaken job, only
// a job that may take it counts.
func (q *Queue) hasRival(t *team) bool {
	o := t.overtaken
	if q.root.waitersFor.At(o.resource) == t.waitersFor.At(o.resource) {
		return false
	}

	// The last test is the most costly, and most clusters never reach it.
	return !q.idlesFor(o) || q.hasRivalForIdle(t) || q.isBlockedByLasting(o)
}

// hasRivalForIdle reports whether a job outside t may take the idle resource that the overtaken job of t needs.
func (q *Queue) hasRivalForIdle(t *team) bool {
	o := t.overtaken

	isRival := func(l *lane) bool { return q.mayTakeIdle(l, o) }
	if l := q.search.lastRival; l != nil && l.class != nil && !l.leaf.within(t) && isRival(l) { // saves time
		return true
	}

	rival := q.root.findLane(t, o.resource, isRival)
	q.search.lastRival = cmp.Or(rival, q.search.lastRival)
	return rival != nil
}

// idlesFor reports whether quota and agents leave enough of its dominant resource for all members of an overtaken job. The job need not
// fit: it may still lack cpus, which it gets by going first.
func (q *Queue) idlesFor(o overtaken) bool {
	j := o.job

	var buffer [4]allowance
	for _, a := range q.allowances(buffer[:0], j.leaf, o.resource, q.isBound(j.class), firm) {
		if a.amount < j.demand().total(o.resource) {
			return false
		}
	}

	members := 0
	return q.anyAdmitted(q.agentsWithFree(j, o.resource), j.class.match, func(g *agent) bool {
		members += q.idleMembers(g, o)
		return members >= j.count()
	})
}

// idleMembers returns for how many members of an overtaken job its dominant resource idles on g.
func (q *Queue) idleMembers(g *agent, o overtaken) int {
	j := o.job
	if !q.suits(g, j.leaf, j.class, j.demand()) || g.isShortOf(&g.room, j, o.resource, 1) {
		return 0
	}

	reserved, open := g.usable(&g.room, j.leaf, o.resource)
	return vector.Often(reserved+open, j.needs()[o.resource], g.unitsOf(&g.empty, j, j.count()))
}

// isBlockedByLasting reports whether lasting jobs leave an overtaken job no room where its dominant resource idles. If it went first, room
// would then be kept for it on other agents, at the cost of a rival.
func (q *Queue) isBlockedByLasting(o overtaken) bool {
	j := o.job

	members := 0
	return !q.anyAdmitted(q.agentsWithFree(j, o.resource), j.class.match, func(g *agent) bool {
		if fit := g.unitsOf(q.roomBesideLasting(g), j, j.count()); fit > 0 {
			members += min(fit, q.idleMembers(g, o))
		}
		return members >= j.count()
	})
}

// roomBesideLasting returns what is free on g once all jobs have ended that are expected to end. It is valid until the next call.
func (q *Queue) roomBesideLasting(g *agent) *room {
	left := &q.search.besideLasting
	left.copy(&g.empty)

	for _, p := range g.places {
		if p.run.state == running && q.lastsFrom(p.run) <= q.now {
			left.give(p.parts, -1)
		}
	}
	return left
}

// mayTakeIdle reports whether a job of l may have some of what idles for an overtaken job. It does not ask whether one fits now, because a
// true rival often lacks cpus for a moment.
func (q *Queue) mayTakeIdle(l *lane, o overtaken) bool {
	if l.least.needs().At(o.resource) == 0 || q.shortage(l.leaf, l.class, l.least, firm).isLimit() {
		return false
	}

	return q.anyAdmitted(q.agentsWithFree(o.job, o.resource), l.class.match, func(g *agent) bool {
		reserved, open := g.usable(&g.room, l.leaf, o.resource)
		return reserved+open > 0 && q.idleMembers(g, o) > 0 && q.suits(g, l.leaf, l.class, l.least)
	})
}

// suits reports whether a member of a job of leaf t could start on g now, if g ran nothing.
func (q *Queue) suits(g *agent, t *team, c *class, d demand) bool {
	return c.match.admits(g) && !g.isDown(q.now, q.now, d.takes()) && g.units(&g.empty, t, d.needs(), c.gpus, 1) > 0
}

// findLane returns a lane below t, but not below skipped, that passes; or nil. It may leave out lanes that need none of resource r.
func (t *team) findLane(skipped *team, r int, passes func(*lane) bool) *lane {
	for _, l := range t.lanes {
		if passes(l) {
			return l
		}
	}
	if t == skipped || t.waitersFor.At(r) == 0 {
		return nil
	}

	for _, kid := range t.order.teams() {
		if l := kid.findLane(skipped, r, passes); l != nil {
			return l
		}
	}
	return nil
}

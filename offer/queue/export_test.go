package queue

import (
	"slices"

	"github.com/proffer-go/proffer/role"
)

// HasLead reports whether recent work may count in the order of a role.
func (q *Queue) HasLead(r role.Name) bool {
	t := q.teamOf[r]
	return t != nil && (t.isInCrowd() || t.leaf.isInCrowd())
}

// ForgetRecentWork forgets it, as a restart does.
func (q *Queue) ForgetRecentWork() {
	q.root.eachBelow(func(t *team) bool {
		if t.work.kids != nil {
			t.work.kids.CloseAll(crowdRoles{q})
		}
		for _, kid := range slices.SortedFunc(slices.Values(t.kids), compareNames) {
			q.workChanged(kid)
		}
		return true
	})
}

// RunsSeenToGainRoom returns how many running jobs byAgent yields until there is room for a job.
func (q *Queue) RunsSeenToGainRoom(id JobID) (seen int) {
	t := q.newTrial(q.jobs[id], func(*agent) bool { return true }, true)
	defer t.putBack(0)

	q.liftUntilDone(t, func(yield func(*run) bool) {
		for r := range q.byAgent(t) {
			seen++
			if !yield(r) {
				return
			}
		}
	})
	return seen
}

// LiftsToGainRoom reports whether waiting can give room to a job with a semaphore, and how many running jobs were lifted to find out.
func (q *Queue) LiftsToGainRoom(id JobID) (lifts int, canGain bool) {
	canGain = q.canGainRoom(q.jobs[id])
	return q.trial.moves / 2, canGain // each is also put back
}

// CopyForkExceptions gives q the two things of from that a fork lacks, although they can change a decision: see Fork.
func (q *Queue) CopyForkExceptions(from *Queue) {
	for _, t := range from.leaves {
		if twin := q.teamOf[t.parent.name]; twin != nil && twin.leaf != nil {
			twin.leaf.taken.Widen(len(t.uses(nil))) // see setTargets
		}

		for _, l := range t.lanes {
			isRefusedForClaim := l.refuser != nil && len(l.refuser.claims) > 0
			if twin := q.jobs[l.first().id].lane; isRefusedForClaim && twin != nil && twin.refuser == nil {
				twin.refuse(q.teamOf[l.refuser.name])
			}
		}
	}
}

// refuse records that the limit of t has refused l, as isAllowed does.
func (l *lane) refuse(t *team) {
	l.refuser, l.refusedAt = t, len(t.refused)
	t.refused = append(t.refused, l)

	l.leaf.live.Drop(l.class.id)
	if l.class.witness != nil && l.class.witness.lane == l {
		l.class.witness = nil
	}
}

// CopyWorkerEstimates gives a restored queue what the old one has learnt of its agents' workers. A restart loses that.
func (q *Queue) CopyWorkerEstimates(old *Queue) {
	for id, g := range q.agentOf { // any order: each is changed alone
		was := old.agentOf[id]
		g.heard, g.workers, g.misses, g.doubtedUntil = was.heard, was.workers, was.misses, was.doubtedUntil
		g.lastUsed = was.lastUsed
		q.updateRow(g)
	}
	q.crewsAt = old.crewsAt
}

package queue

import "slices"

// This file removes roles without jobs. A server may see a new tenant with each request, so that must be cheap.

// mostLeaves returns the number of leaves at which the idle ones make room for a new one.
func (q *Queue) mostLeaves() int {
	most := q.cfg.MaxRoles
	if q.cfg.HalfLife == 0 { // idle roles have little to remember
		most = min(most, defaultMaxRoles)
	}

	return max(most, q.busyRoles+q.busyRoles/4) // a drop looks at all leaves, so it must find many
}

// tidyIfDue removes unused teams, if there may be many.
func (q *Queue) tidyIfDue() {
	switch {
	case len(q.leaves)/2 > q.mostLeaves(): // a crowd has left
		q.dropIdle()
	case len(q.teams) > q.tidyAt:
		if len(q.leaves) > defaultMaxRoles {
			q.releaseIdle(0)
		}
		q.tidy(true)
	}
}

// dropIdle removes the roles without jobs. Then the order among equal shares starts anew for them. Of the roles with
// past use, it removes only the half that has used the least.
func (q *Queue) dropIdle() {
	if len(q.leaves) == q.busyRoles {
		return
	}

	q.releaseIdle(q.medianIdlePast())
	q.tidy(false)
}

// medianIdlePast returns the median past use of the leaves without jobs.
func (q *Queue) medianIdlePast() float64 {
	if q.cfg.HalfLife == 0 {
		return 0
	}

	var pasts []float64
	for _, t := range q.leaves {
		if t.jobs == 0 {
			pasts = append(pasts, q.pastAt(t, q.now))
		}
	}

	slices.Sort(pasts)
	return pasts[(len(pasts)-1)/2]
}

// releaseIdle lets tidy remove the leaves that have no jobs, and at most this past use.
func (q *Queue) releaseIdle(mostPast float64) {
	for _, t := range q.leaves {
		if t.jobs == 0 && q.pastAt(t, q.now) <= mostPast {
			t.parent.leaf = nil
		}
	}
}

// usualTeams is the number of teams whose memory a queue keeps: a node and a leaf for each role.
const usualTeams = 2 * defaultMaxRoles

// tidy removes the teams that nothing refers to. keepPast says that past use is a reason to keep one.
func (q *Queue) tidy(keepPast bool) {
	q.settle()
	before := len(q.teams)
	q.leaves = slices.DeleteFunc(q.leaves, (*team).isReleased)

	for i, t := range slices.Backward(q.teams) {
		q.dropGoneKids(t)
		if t.isReleased() || t.isUnusedNode() && !(keepPast && q.pastAt(t, q.now) > 0) {
			q.retire(t)
			q.teams[i] = nil
		}
	}
	q.dropGoneKids(q.root)
	q.teams = slices.DeleteFunc(q.teams, func(t *team) bool { return t == nil })

	if most := max(usualTeams-len(q.teams), 0); len(q.spareTeams) > most {
		q.spareTeams = slices.Delete(q.spareTeams, most, len(q.spareTeams))
	}
	q.tidyAt = max(2*len(q.teams), min(before, usualTeams)) + 1000
	q.allSharesChanged()
}

func (t *team) isReleased() bool { return t.isLeaf && t.parent.leaf != t }

func (t *team) isUnusedNode() bool {
	hasQuota := t.guarantee != nil || t.limit != nil
	return !t.isLeaf && len(t.kids) == 0 && t.owns == 0 && !hasQuota
}

// retire marks t as gone. A new team may get its memory, unless dues.short or changedUse still lists it.
func (q *Queue) retire(t *team) {
	t.parent = nil
	if !t.isLeaf {
		delete(q.teamOf, t.name)
	}
	if !t.isShort && !t.past.stale {
		q.spareTeams = append(q.spareTeams, t)
	}
}

// blankTeam returns a team with the zero value.
func (q *Queue) blankTeam() *team {
	last := len(q.spareTeams) - 1
	if last < 0 {
		return new(team)
	}

	t := q.spareTeams[last]
	q.spareTeams = slices.Delete(q.spareTeams, last, last+1)
	*t = team{}
	return t
}

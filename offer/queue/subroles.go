package queue

import "math"

// This file ranks a role whose sub-roles need different resources. By its dominant share, a role would starve all its sub-roles as soon
// as one of them holds the gpus. So it competes with its share of what its next job needs.

// candidates has the jobs for which a team competes. It is empty in a role that neither is a sub-role nor has one.
type candidates struct {
	next *job // has the next turn at or below the team; nil: no job waits there, or none fits

	// other is the first job there that needs none of the dominant resource of next, or nil. It may overtake next.
	other      *job
	otherShare float64 // rank.share, if other were next

	discounted bool // rank.share counts less than the team holds

	// overtaker is the leaf that comes first below the team, against the order of its children; or nil. It does so only while a role
	// outside the team waits for the resource overtakenFor. Otherwise that resource would idle, and the overtaken job would starve.
	overtaker    *team
	overtakenFor int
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

// hasRivalFor reports whether a job outside t waits for resource r.
func (t *team) hasRivalFor(r int) bool {
	root := t
	for root.parent != nil {
		root = root.parent
	}
	return root.waitersFor.At(r) > t.waitersFor.At(r)
}

// finding is what the searches of this Poll have learned of a leaf. Until then, its first job stands for it.
type finding struct {
	isKnown bool
	fits    *job // the first of its jobs that fits, or nil
}

// lanesForOther limits the lanes of a leaf in which each event looks for candidates.other.
const lanesForOther = 16

// hasRelatives reports whether the role of leaf t is a sub-role, or has one.
func (q *Queue) hasRelatives(t *team) bool {
	return t.parent.parent != q.root || len(t.parent.kids) > 1
}

// candidatesOf returns the jobs for which t competes. The ranks of its children are up to date.
func (q *Queue) candidatesOf(t *team) candidates {
	switch {
	case !t.isLeaf:
		return q.candidatesAmong(t.order.teams())
	case t.waiting == 0 || !q.hasRelatives(t):
		return candidates{}
	case t.finding.isKnown:
		return candidates{next: t.finding.fits}
	}
	return q.candidatesIn(t.lanes)
}

func (q *Queue) candidatesIn(lanes []*lane) candidates {
	found := candidates{next: lanes[0].first()}
	if len(lanes) == 1 {
		return found
	}

	_, wanted := q.dominantOf(found.next.needs())
	for _, l := range lanes[1:min(len(lanes), lanesForOther)] {
		if l.first().needsNone(wanted) {
			found.other = l.first()
			break
		}
	}
	return found
}

// candidatesAmong picks from the candidates of kids, which are in the order of their turns.
func (q *Queue) candidatesAmong(kids []*team) (found candidates) {
	wanted := -1
	shareToBeat := math.Inf(1) // that of the child with found.other

	for _, kid := range kids {
		if kid.next == nil {
			continue
		}
		if found.next == nil {
			found.next = kid.next
			_, wanted = q.dominantOf(kid.next.needs())
		}

		switch {
		case kid.share >= shareToBeat:
			return found
		case kid.next.needsNone(wanted):
			found.other = kid.next
			return found
		case kid.other != nil && kid.otherShare < shareToBeat && kid.other.needsNone(wanted):
			found.other = kid.other
			shareToBeat = kid.otherShare
		}
	}
	return found
}

// needsNone reports whether r is a resource, and j does not need it.
func (j *job) needsNone(r int) bool { return r >= 0 && j.needs().At(r) == 0 }

// discount lowers the share of t, a role with sub-roles, to that for its next job. full is the share of all that t holds.
func (q *Queue) discount(t *team, full float64) {
	share := q.shareFor(t, t.next)

	// If t has too many GPUs, its waiting GPU job must not block its CPU jobs (head-of-line blocking). So a CPU job may overtake.
	// ForShares is the exception: each such start would raise the share of t, and get its running GPU jobs preempted.
	if t.other != nil {
		forOther := q.shareFor(t, t.other)
		t.otherShare = t.orderKey(forOther)

		if forOther < share && q.cfg.Reclaim&ForShares == 0 {
			_, wanted := q.dominantOf(t.next.needs())
			t.candidates = candidates{next: t.other, overtaker: t.other.leaf, overtakenFor: wanted}
			share = forOther
		}
	}

	t.share = t.orderKey(share)
	t.discounted = share != full
}

// shareFor returns the share, without a weight, with which t competes for j, a job below it. The dominant resource of j counts in full,
// and so does all that the role of j holds. Any other resource counts by the square of how much j needs of it, relative to its dominant
// one: nearly in full if j needs nearly as much, and hardly at all if j needs little. Without the square, the one cpu of a gpu job would
// let a sibling with most cpus starve it. How the other holdings are split among sub-roles does not matter, so splitting gains nothing.
func (q *Queue) shareFor(t *team, j *job) float64 {
	q.scratch = t.uses(q.scratch)
	_, held := q.dominantOf(q.scratch)
	size, wanted := q.dominantOf(j.needs())
	if wanted < 0 || wanted == held {
		return q.shareOf(q.scratch)
	}

	for r, amount := range q.scratch {
		fraction := float64(j.needs().At(r)) / float64(max(q.total.At(r), 1))
		need := min(fraction/size, 1)
		q.scratch[r] = max(j.leaf.useForShare(r), int64(need*need*float64(amount)))
	}
	return q.shareOf(q.scratch)
}

// shareAfterStop returns the weighted share of t without victim, a job below it that a waiting job wants to stop. As in shareFor, a
// resource that neither job needs counts only as far as the victim's own role holds it. Otherwise stops for shares would undo each start
// that the order prefers.
func (q *Queue) shareAfterStop(t *team, victim, waiting *job) float64 {
	q.scratch = t.uses(q.scratch)
	q.scratch.AddTimes(victim.needs(), -int64(victim.count()))

	for r := range q.scratch {
		if victim.needsNone(r) && waiting.needsNone(r) {
			q.scratch[r] = victim.leaf.useForShare(r)
		}
	}
	return q.shareOf(q.scratch) / t.weight
}

// eachLeafOvertaken is eachLeaf for a team with an overtaker.
func (t *team) eachLeafOvertaken(yield func(*team) bool) bool {
	first := t.overtaker
	if !yield(first) {
		return false
	}

	yieldOthers := func(leaf *team) bool { return leaf == first || yield(leaf) }
	for _, kid := range t.order.teams() {
		if !kid.eachLeaf(false, yieldOthers) {
			return false
		}
	}
	return true
}

// correctOrder is called before j starts. Its place in the order may rest on a discount for another job, of a sibling or of its own
// role, that does not fit. Then correctOrder ranks the roles by what the search has found, and returns true.
func (q *Queue) correctOrder(j *job) (changed bool) {
	if !j.leaf.isDiscounted() {
		return false
	}

	for _, leaf := range q.search.failed {
		changed = q.learn(leaf, nil) || changed
	}
	if j.leaf.next != j || j.leaf.other != nil {
		changed = q.learn(j.leaf, j) || changed
	}
	return changed
}

// isDiscounted reports whether the place of a leaf in the order depends on which job is next.
func (t *team) isDiscounted() bool {
	for t != nil && !t.discounted {
		t = t.parent
	}
	return t != nil
}

// learn records the first job of a leaf that fits, or nil, and reports whether that is news.
func (q *Queue) learn(leaf *team, fits *job) bool {
	news := finding{isKnown: true, fits: fits}
	if leaf.finding == news {
		return false
	}

	leaf.finding = news
	q.search.learned = append(q.search.learned, leaf)
	q.shareChanged(leaf)
	return true
}

// forgetAllFindings is called at the end of a Poll.
func (q *Queue) forgetAllFindings() {
	for _, leaf := range q.search.learned {
		leaf.finding = finding{}
		q.shareChanged(leaf)
	}
	q.search.learned = q.search.learned[:0]
}

// forgetFinding is called when j leaves its lane.
func (q *Queue) forgetFinding(j *job) {
	if j.leaf.finding.fits == j {
		j.leaf.finding = finding{}
		q.shareChanged(j.leaf)
	}
}

package queue

import "math"

// This file finds the jobs for which a role with sub-roles competes. At first these are the first jobs of its sub-roles. If a search
// shows that they do not fit, correctOrder replaces them until the Poll ends.

// candidates has the jobs for which a team competes. It is empty in a role that neither is a sub-role nor has one.
type candidates struct {
	next *job // has the next turn at or below the team; nil: no job waits there, or none fits

	// other is the first job there that needs none of the dominant resource of next, or nil. It may overtake next.
	other      *job
	otherShare float64 // rank.share, if other were next

	discounted bool // rank.share counts less than the team holds

	overtaken overtaken // the job whose turn next has taken, if any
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

// finding is what the searches of this Poll have learned of a leaf. Until then, its first job stands for it.
type finding struct {
	isKnown bool
	fits    *job // the first of its jobs that fits, or nil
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

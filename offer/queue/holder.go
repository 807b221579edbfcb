package queue

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/internal/past"
)

// This file explains the wait of a job whose role is behind others because of what a sibling holds.

// holderText says that the role of j, or one above it, is behind a rival because of another resource than j lacks, and who holds that.
func (q *Queue) holderText(j *job, why Reason) string {
	lacked := q.lackedResource(j, why)
	if lacked < 0 || j.leaf.fillsGuarantee(j.needs()) {
		return ""
	}

	q.settle()
	for t := j.leaf.parent; t != q.root; t = t.parent {
		if why.Cause == Limit && t.name == why.Role { // the roles outside do not compete for this limit
			break
		}

		_, r := q.dominantOf(t.uses(nil))
		if r < 0 || r == lacked || len(t.parent.kids) == 1 {
			continue
		}

		rival := q.rivalAhead(t, j, r, lacked)
		if holder := t.largestHolder(j, r); rival != nil && holder != nil {
			return fmt.Sprintf("; role %s comes after role %s, and its share counts the %s that role %s holds: a guarantee of %s for role %s would help",
				t.name, rival.name, q.names.Text(r, holder.useForShare(r)), holder.name, q.names.List[lacked], j.leaf.name)
		}
	}
	return ""
}

// lackedResource returns the resource for which j competes with other roles, or -1.
func (q *Queue) lackedResource(j *job, why Reason) int {
	switch why.Cause {
	case TooFull, Limit:
		return q.names.Index[why.Resource]
	case KeptRoom:
		_, wanted := q.dominantOf(j.needs())
		return wanted
	}
	return -1
}

// rivalAhead returns a sibling of t that has some of the lacked resource, and goes before j only because t holds resource r; or nil.
func (q *Queue) rivalAhead(t *team, j *job, r, lacked int) *team {
	held := t.uses(nil)
	full := q.shareOf(held)

	held[r] = 0
	if !j.needsNone(r) {
		held[r] = j.leaf.useForShare(r)
	}
	without := q.shareOf(held)

	// Without r, the past use of t would be lower too, whichever resource that is.
	keyWithout := t.orderKey(without - past.Excused(t.past.counted, full, without))
	key := max(t.share, q.discountedKey(t, q.shareFor(t, j), full))

	// All that t holds counts when it wants to stop the jobs of a rival.
	stops := q.cfg.Reclaim&ForShares != 0
	held.AddTimes(j.needs(), int64(j.count()))
	withJob := q.shareOf(held) / t.weight

	for _, rival := range t.parent.order.teams() {
		startsFirst := isLess(keyWithout, rival.share) && rival.share <= key
		staysRunning := stops && isLess(withJob, rival.plain) && isLess(rival.plain, t.plain)
		if rival != t && rival.useForShare(lacked) > 0 && (startsFirst || staysRunning) {
			return rival
		}
	}
	return nil
}

// largestHolder returns the leaf below t that holds most of resource r, or nil. The role of j counts only if j needs none of r.
func (t *team) largestHolder(j *job, r int) (largest *team) {
	t.eachBelow(func(leaf *team) bool {
		if !leaf.isLeaf || leaf == j.leaf && !j.needsNone(r) {
			return true
		}

		if amount := leaf.useForShare(r); amount > 0 && (largest == nil || amount > largest.useForShare(r)) {
			largest = leaf
		}
		return true
	})
	return largest
}

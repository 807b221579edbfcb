package queue

import "github.com/proffer-go/proffer/offer/internal/past"

// This file computes the share of a role whose sub-roles need different resources. By its dominant share, a role would starve all its
// sub-roles as soon as one of them holds the gpus. So it competes with its share of what its next job needs:
//
//  1. candidates.go finds that job, and another one that needs none of its dominant resource.
//  2. discount ranks the role by the one for which it has the lower share.
//  3. If that is the other job, overtaking.go decides which of the two goes first.

// discount lowers the share of t, a role with sub-roles, to that for its next job. full is the share of all that t holds.
func (q *Queue) discount(t *team, full float64) {
	share := q.shareFor(t, t.next)

	// If t has too many GPUs, its waiting GPU job must not block its CPU jobs (head-of-line blocking). So a CPU job may overtake.
	// ForShares is the exception: each such start would raise the share of t, and get its running GPU jobs preempted.
	if t.other != nil {
		forOther := q.shareFor(t, t.other)
		t.otherShare = q.discountedKey(t, forOther, full)

		if forOther < share && q.cfg.Reclaim&ForShares == 0 {
			_, wanted := q.dominantOf(t.next.needs())
			t.candidates = candidates{next: t.other, overtaken: overtaken{job: t.next, resource: wanted}}
			share = forOther
		}
	}

	t.share = q.discountedKey(t, share, full)
	t.discounted = share != full
}

// discountedKey is orderKey for a discounted share. The gpus that t holds are also in its past use, so that is discounted too. Its cpus
// and mem excuse no past use, as in the allocator: a role nearly always holds some, so they would hide the gpus that it has had.
// Nor is any excused under Config.Share: with a price as the share, the past is money that the role has spent.
func (q *Queue) discountedKey(t *team, share, full float64) float64 {
	if q.cfg.Share != nil || t.past.counted == 0 || share == full { // the last two save time
		return t.orderKey(share)
	}

	q.scratch = append(q.scratch[:0], t.useForShare(cpus), t.useForShare(mem))
	unexcused := max(share, q.shareOf(q.scratch))
	return t.orderKey(share - past.Excused(t.past.counted, full, unexcused))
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

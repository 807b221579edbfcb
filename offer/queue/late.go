package queue

import "slices"

// This file makes sure that the order of roles holds up no job for ever.

// turnovers is how often the other jobs may take turns on their part of the cluster, while the senior job of a role
// waits. Then that job comes first, even if its role has more than its share. It is large, so that it only matters for
// roles whose jobs do not end.
const turnovers = 100

// senior returns the job that was submitted first, of the hopeful jobs of a leaf with the highest priority. It is the
// first job, unless requeued jobs have come before it.
func (t *team) senior() *job {
	best := t.firstHopeful(nil, anyLane, anyJob)
	if best == nil || !best.front {
		return best
	}
	for _, l := range t.lanes {
		for n := l.jobs.first; n != nil && n.job.priority >= best.priority; n = n.next() {
			if j := n.job; !j.demand().hopeless() {
				if j.seq < best.seq {
					best = j
				}
				if !j.front {
					break
				}
			}
		}
	}
	return best
}

// review looks for jobs that have waited for too long. It does that rarely, so that each start costs little.
func (q *Queue) review() {
	k := &q.kept
	if q.cfg.Behind == Pass || q.starts < k.reviewAt {
		return
	}
	k.reviewAt = q.starts + int64(max(len(q.leaves), 16))
	for _, t := range q.leaves {
		j := t.senior()
		if j != t.head && (t.head == nil || !t.head.demand().hopeless()) {
			if t.head, t.headSince = j, q.starts; j != nil {
				t.headSince -= j.seniority
			}
			t.reviewAt = t.headSince + turnovers
		}
		if q.starts < t.reviewAt {
			continue
		}
		for j != nil && j.claim == nil && q.isNever(j) {
			q.giveUp(j)
			j = t.senior()
		}
		if t.head = j; j == nil || j.late {
			continue
		}
		waited, width := q.starts-t.headSince, int64(0)
		for r := q.youngest; r != nil && r.seq > t.headSince && width*turnovers <= waited; r = r.prev {
			width++
		}
		if t.reviewAt = q.starts + waited/4; width*turnovers <= waited {
			j.late, j.passed, k.late = true, patience, append(k.late, j)
			if j.claim != nil {
				j.claim.firm = true
				q.doubt(j.claim)
			}
		}
	}
}

// tendLate starts the jobs that have waited for too long, or gives them claims.
func (q *Queue) tendLate() {
	k := &q.kept
	if len(k.late) == 0 {
		return
	}
	k.late = slices.DeleteFunc(k.late, func(j *job) bool {
		j.late = !j.demand().hopeless() && j.leaf.firstHopeful(nil, anyLane, anyJob).priority == j.priority
		return !j.late
	})
	for _, j := range slices.Clone(k.late) {
		if !j.late || j.demand().hopeless() || q.startIfFits(j) {
			continue
		}
		if short := q.shortage(j.leaf, j.class, j.demand(), firm); short.team != nil {
			for _, c := range slices.Clone(short.team.keepers) {
				if c.resource == short.resource && !c.job.late {
					q.dropClaim(c)
				}
			}
		}
		if _, ok := q.mayClaim(j); ok {
			q.keepFor(j)
		}
	}
}

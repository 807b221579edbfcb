package queue

import "slices"

// A job within its guarantee, and a job that stops others, may take room that is kept for another job. When such a job ends,
// its room is the only free room, so the next one takes it again. The waiting job would never start.
//
// So a job that has lost its room a few times insists on it, until the end of its next attempt. Stops for shares then leave
// that room alone. A guarantee takes it only if it can get no other room.

// loseRoom records that another job takes room of c. All losses at one time count as one.
func (k *keeper) loseRoom(c *claim) {
	if c.displacedAt != k.q.now+1 && !c.job.insists() {
		c.displacedAt, c.job.displaced = k.q.now+1, c.job.displaced+1
	}
}

// displace is called when the room on g goes to j, for which others are stopped.
func (k *keeper) displace(g *agent, j *job) {
	if c := g.claim; c != nil && c.job != j {
		k.doubt(c)
		c.force = min(c.force, binds) // if its job starts later now, the estimates are not to blame
		k.loseRoom(c)
	}
}

// overtake is called when a job within its guarantee starts in the room of c.
func (k *keeper) overtake(c *claim) {
	if c.job.insists() {
		c.job.overtaken = min(c.job.overtaken+1, maxOvertaken)
	}
	k.loseRoom(c)
}

// takenBack is called when the start of j is taken back. It keeps what it has earned by waiting. If that room was kept for
// j, it has lost it once more.
func (k *keeper) takenBack(j *job, before waited) {
	j.passed, j.displaced = before.passed, before.displaced
	if before.head && j.lane != nil { // or it would never be late
		j.leaf.head = j
	}
	if before.hadClaim && !j.insists() {
		j.displaced++
	}
}

// hasOtherRoom reports whether j can do without the agents on which other jobs insist. It counts on the end of the jobs of
// other roles, unless they last or are within a guarantee.
func (q *Queue) hasOtherRoom(j *job) bool {
	t := q.newTrial(j, func(g *agent) bool { return !g.claim.insistsAgainst(j) && !g.isDown(q.now, q.now, j.demand().takes()) }, false)
	defer t.putBack(0)
	return slices.ContainsFunc(q.agents, func(g *agent) bool {
		if g == nil || !t.mayUse(g) {
			return false
		}
		for _, p := range g.places {
			if r := p.run; !t.done() && !r.lifted && r.state == running && r.job.leaf != j.leaf && q.staysFrom(r) > q.now && !r.isGuaranteed() {
				t.lift(r)
			}
		}
		return t.done()
	})
}

// maxOvertaken is how often guaranteed jobs take the room on which a job insists, before the keeper asks whether that room
// is kept in vain.
const maxOvertaken = 16

// pauseBesideGuarantees gives up j for a while if it cannot fit beside the jobs that run within guarantees, and reports
// whether it did. Such jobs take kept room again and again, so the rest of that room would stay idle for ever.
func (k *keeper) pauseBesideGuarantees(j *job) bool {
	q := k.q
	j.overtaken = 0
	t := q.newTrial(j, func(g *agent) bool { return !g.isDown(q.now, q.now, j.demand().takes()) }, true)
	for r := q.youngest; r != nil && !t.done(); r = r.prev {
		if r.job.leaf == j.leaf || !r.isGuaranteed() {
			t.lift(r)
		}
	}
	fits := t.done()
	t.putBack(0)
	if fits {
		return false
	}
	k.giveUp(j)
	if k.pauseEnds == 0 {
		k.pauseEnds = q.starts + turnovers*int64(max(q.running, maxOvertaken))
	}
	return true
}

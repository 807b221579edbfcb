package queue

import (
	"iter"

	"github.com/proffer-go/proffer/offer"
)

// plan says for which running jobs a waiting job waits.
//
// A timed plan waits for the jobs that are expected to end first. Other jobs may use the room if they end before that.
// If estimates do not help, the plan waits for the youngest jobs, because old jobs are more likely to be services.
type plan struct {
	timed bool
	at    offer.Time // when the job fits, if timed
	until offer.Time // when the plan must be made anew
	spare int        // how many more members than the job has will fit then
	cut   bool       // spare may be too small

	before   int64      // a plan that is not timed waits for no run with a later seq, so that the wait has an end
	possible offer.Time // under a limit: until then, it is known that the agents can have room for the job
	allowed  bool       // and that the guarantees of other roles can leave it
}

const (
	// maxMissed is how often the expected start of a job may move to a later time. Then estimates no longer count for it.
	maxMissed = 3
	// maxTies limits the jobs that a plan looks at after it is complete, because they end at the same time.
	maxTies = 128
)

// renew makes a new plan for c. If there is none, it drops c and returns false.
func (q *Queue) renew(c *claim) bool {
	j := c.job
	q.detach(c)
	c.stale, c.eased = false, false
	q.contested = false
	if (c.limit == nil || q.isPossible(c)) && (q.planByEnds(c) || q.planByAge(c)) {
		if c.limit != nil {
			c.until = min(c.until, c.possible)
		}
		q.attach(c)
		return true
	}
	if q.dropClaim(c); !q.contested {
		q.giveUp(j)
	}
	return false
}

// isPossible reports whether a job that waits for a limit could get agents, too.
func (q *Queue) isPossible(c *claim) bool {
	j := c.job
	short := q.shortage(j.leaf, j.class, j.demand(), firm)
	allowed := short.team == nil || short.team == q.root
	if q.now < c.possible && (c.allowed || !allowed) {
		return true
	}
	if q.oldest != nil && q.oldest.since.Add(q.lasts) > q.now && q.windows.root == nil { // all jobs are expected to end
		c.possible, c.allowed = q.oldest.since.Add(q.lasts), true
		return !q.isNever(j)
	}
	t := q.newTrial(j, func(g *agent) bool { return !g.isDownDuring(q.now, q.now, j) }, allowed)
	defer t.putBack(0)
	c.allowed = allowed
	c.possible = q.liftUntilDone(t, q.byAge(nil, q.starts))
	return t.done()
}

// isDownDuring reports whether j would run into the window of g if it started at some time from from to to.
func (g *agent) isDownDuring(from, to offer.Time, j *job) bool {
	return g.end != nil && (int64(from) < g.end.key[0] || g.end.key[0] == int64(never)) &&
		to.Add(max(j.demand().takes(), 1)) > g.window.Start
}

// trialFor begins a trial for c, whose job starts at the latest at this time.
func (q *Queue) trialFor(c *claim, latest offer.Time) *trial {
	if c.limit != nil {
		return q.newTrial(c.job, nil, true)
	}
	return q.newTrial(c.job, func(g *agent) bool {
		q.contested = q.contested || !c.mayGet(g)
		return c.mayGet(g) && !g.isDownDuring(q.now, latest, c.job)
	}, true)
}

// matters reports whether the end of r can help the job of a trial.
func (t *trial) matters(r *run, top *team) bool {
	return t.isOnUsable(r) || t.quota && (top != nil && r.job.leaf.within(top) || t.allows != nil && t.q.isBound(t.job.class))
}

// liftUntilDone lifts the jobs that are being stopped, and then those of list until the trial is done. It returns the
// first time at which one of them is expected to run for ever.
func (q *Queue) liftUntilDone(t *trial, list iter.Seq[*run]) offer.Time {
	top, until := t.job.leaf.topLimit(), never
	if t.done() {
		return until
	}
	for _, r := range q.stops.stopping {
		if t.matters(r, top) {
			t.lift(r)
		}
	}
	if t.done() {
		return until
	}
	for r := range list {
		if r.stopping || !t.matters(r, top) {
			continue
		}
		if !r.promised {
			from := q.lastsFrom(r)
			if from <= q.now {
				continue
			}
			until = min(until, from)
		}
		if t.lift(r); t.done() {
			break
		}
	}
	return until
}

// planByEnds makes a timed plan, and reports whether there is one.
func (q *Queue) planByEnds(c *claim) bool {
	j := c.job
	if q.cfg.Behind != Backfill || j.missed >= maxMissed {
		return false
	}
	for latest, round := q.now, 0; ; round++ {
		t := q.trialFor(c, latest)
		at, until := q.liftByEnds(t, c)
		ok := t.done()
		if ok && t.runsIntoWindow(at) {
			if t.putBack(0); round < 2 {
				latest = at
			} else {
				latest = never
			}
			continue
		}
		if c.timed && (!ok || at > c.at) {
			if j.missed++; j.missed == maxMissed {
				ok, j.passed = false, patience
			}
		}
		if c.timed = ok && at > q.now; ok {
			if c.at = at; c.timed {
				until = min(until, at)
			}
			c.binding = c.binding || len(t.lifted) > 0 || j.passed >= patience
			q.adoptTrial(c, t, until)
		}
		t.putBack(0)
		return ok
	}
}

// liftByEnds lifts jobs in the order of their expected ends, until the trial is done. It also lifts the jobs that end
// at the same time as the last. It returns that time, and the result of liftUntilDone.
func (q *Queue) liftByEnds(t *trial, c *claim) (at, until offer.Time) {
	at, until = q.now, q.liftUntilDone(t, func(func(*run) bool) {})
	top, ties := t.job.leaf.topLimit(), 0
	done := t.done()
	for r := range q.byEnds(c.scope()) {
		if done {
			if ties++; q.expectedEnd(r) > at || ties > maxTies {
				t.cut = t.cut || ties > maxTies
				break
			}
		}
		if r.stopping || !t.matters(r, top) {
			continue
		}
		if from, end := q.lastsFrom(r), q.expectedEnd(r); from > q.now && end != never {
			t.lift(r)
			at, until, done = end, min(until, from), done || t.done()
		}
	}
	return at, until
}

func (t *trial) runsIntoWindow(at offer.Time) bool {
	for _, g := range t.seen {
		if g.trial.units > 0 && g.isDownDuring(t.q.now, at, t.job) {
			return true
		}
	}
	return false
}

// planByAge makes a plan that is not timed, and reports whether there is one.
func (q *Queue) planByAge(c *claim) bool {
	c.binding = c.job.passed >= patience || q.cfg.Behind == Wait
	if c.before == 0 || !c.binding {
		c.before = q.starts
	}
	for {
		t := q.trialFor(c, q.now)
		until := q.liftUntilDone(t, q.byAge(c.scope(), c.before))
		ok := t.done()
		if ok {
			q.adoptTrial(c, t, until)
		}
		if t.putBack(0); ok || c.before == q.starts {
			return ok
		}
		c.before = q.starts
	}
}

// adoptTrial makes a trial that is done the plan of c.
func (q *Queue) adoptTrial(c *claim, t *trial, until offer.Time) {
	j := c.job
	c.until, c.spare, c.cut = until, t.fit-j.count(), t.cut
	for _, g := range t.seen {
		if g.trial.units == 0 {
			continue
		}
		if other := g.claim; other != nil {
			q.detach(other)
			q.doubt(other)
		}
		g.later.copy(&g.room)
		g.members, c.agents = g.trial.units, append(c.agents, g)
		if g.end != nil {
			c.until = min(c.until, g.window.Start.Add(1-max(j.demand().takes(), 1)))
		}
	}
	var buffer [4]allowance
	for r, need := range j.needs() {
		if need == 0 || !t.quota {
			continue
		}
		for _, k := range q.allowances(buffer[:0], j.leaf, r, q.isBound(j.class), firm) {
			if k.amount = max(k.amount-j.demand().total(r), 0); k.team == c.limit && r == c.resource && q.cfg.Behind == Wait && len(t.lifted) > 0 {
				k.amount = 0
			}
			if k.team != q.root || c.limit == nil {
				c.spares = append(c.spares, k)
			}
		}
	}
}

// scope returns the role whose jobs matter for c, or nil if all jobs do.
func (c *claim) scope() *team {
	if c.limit == nil {
		return nil
	}
	return c.job.leaf.topLimit()
}

// byEnds yields the running jobs with estimates below top, or all if top is nil, by their expected ends.
func (q *Queue) byEnds(top *team) iter.Seq[*run] {
	if top != nil {
		return q.sorted(top, func(k *keyed) (key, bool) {
			if due := offer.Time(k.key[0]); due <= q.now && due != never {
				k.key[0] = int64(q.expectedEnd(k.run))
			}
			return k.key, k.key[0] != int64(never)
		})
	}
	return func(yield func(*run) bool) {
		for n := q.updateEnds(); n != nil && yield(n.job.run); n = n.next() {
		}
	}
}

// byAge yields the promises, and then the running jobs below top, the youngest first. None has a seq above last.
func (q *Queue) byAge(top *team, last int64) iter.Seq[*run] {
	return func(yield func(*run) bool) {
		for _, p := range q.stops.promises {
			if p.seq <= last && !yield(p) {
				return
			}
		}
		if top != nil {
			q.sorted(top, func(k *keyed) (key, bool) { return key{-k.key[1]}, k.key[1] <= last })(yield)
			return
		}
		for r := q.lastRunUpTo(last); r != nil && yield(r); r = r.prev {
		}
	}
}

// lastRunUpTo returns the youngest run whose seq is at most last, or nil. A job that waits for long asks for the same
// seq many times, so recent answers are kept.
func (q *Queue) lastRunUpTo(last int64) *run {
	m := &q.marks[last%int64(len(q.marks))]
	if m.last == last && m.run != nil && m.run.job.run == m.run {
		return m.run
	}
	r := q.youngest
	for r != nil && r.seq > last {
		r = r.prev
	}
	if r != q.youngest {
		m.last, m.run = last, r
	}
	return r
}

// mark is an answer of lastRunUpTo.
type mark struct {
	last int64
	run  *run
}

// keyed is a run with its place in some order.
type keyed struct {
	key key
	run *run
}

// sorted yields the running jobs below top that pass, in the order of the keys. pass gets an element of line.runs, and
// returns its key.
func (q *Queue) sorted(top *team, pass func(*keyed) (key, bool)) iter.Seq[*run] {
	return func(yield func(*run) bool) {
		q.keyed = q.keyed[:0]
		top.eachBelow(func(t *team) bool {
			for i := range t.runs {
				if key, ok := pass(&t.runs[i]); ok {
					q.keyed = append(q.keyed, keyed{key, t.runs[i].run})
				}
			}
			return true
		})
		h := newHeap(q.keyed, func(a, b *keyed) bool { return a.key.before(&b.key) })
		for len(h.items) > 0 && yield(h.items[0].run) {
			h.pop()
		}
	}
}

// eachBelow calls visit for t and the teams below it. If visit returns false, it skips those below that team.
func (t *team) eachBelow(visit func(*team) bool) {
	if visit(t) {
		for _, k := range t.kids {
			k.eachBelow(visit)
		}
	}
}

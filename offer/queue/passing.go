package queue

import "slices"

// This file tells the claims about jobs that start and end.

// noteEnd is called after the room of r has become free.
func (q *Queue) noteEnd(r *run) {
	k := &q.kept
	k.again = true
	for t := r.job.leaf.parent; t != q.root; t = t.parent {
		for _, c := range t.claims {
			q.doubt(c)
		}
	}
	for _, c := range q.root.claims {
		c.eased = true
	}
	for _, p := range r.places {
		switch {
		case p.agent.claim != nil:
			q.doubt(p.agent.claim)
		case len(k.onAgents) == 0:
		case len(k.freed) < maxClaims:
			k.freed = append(k.freed, p.agent)
		default:
			for _, c := range k.onAgents {
				q.doubt(c)
			}
		}
	}
}

// lookAtFreed finds the claims whose jobs may start earlier, because jobs have ended on agents that are not theirs.
func (q *Queue) lookAtFreed() {
	for _, c := range q.kept.onAgents {
		if c.awake && (c.timed || !c.binding) {
			c.stale = c.stale || slices.ContainsFunc(q.kept.freed, func(g *agent) bool { return q.couldHelp(g, c) })
		}
	}
	q.kept.freed = q.kept.freed[:0]
}

// noteStart is called for a run that has taken its room, before it is booked.
func (q *Queue) noteStart(a *ask, r *run) {
	for _, p := range r.places {
		g, c := p.agent, p.agent.claim
		switch {
		case c == nil || !c.binding || c.job == r.job:
		case !a.obeys(c):
			q.doubt(c)
		case !c.isOverAfter(q.now, a.demand):
			g.later.give(p.parts, -1)
			left := g.unitsOf(&g.later, c.job, g.members)
			if left < g.members && c.cut {
				q.doubt(c)
			}
			c.spare, g.members = c.spare-(g.members-left), left
		}
	}
	for t := r.job.leaf.parent; t != nil; t = t.parent {
		for _, c := range t.claims {
			q.useSpares(a, c, t)
		}
		for _, c := range t.keepers {
			if a.demand.total(c.resource) > 0 {
				q.pass(c, r)
			}
		}
	}
	for _, c := range q.kept.onAgents {
		if q.competes(r, c) {
			q.pass(c, r)
		}
	}
}

// useSpares subtracts a job that starts from what c leaves of the allowances of t.
func (q *Queue) useSpares(a *ask, c *claim, t *team) {
	if c.job == a.job || !c.binding || c.isOverAfter(q.now, a.demand) {
		return
	}
	for i := range c.spares {
		if k := &c.spares[i]; k.team == t {
			if k.amount -= max(a.demand.total(k.resource)-q.ownPart(a, c, *k), 0); k.amount < 0 {
				k.amount = 0
				q.doubt(c)
			}
		}
	}
}

// competes reports whether r takes something that the job of a claim on agents could use.
func (q *Queue) competes(r *run, c *claim) bool {
	if c.firm && (c.timed || c.job.passed >= patience) {
		return false // it no longer matters
	}
	return q.cfg.Behind == Wait || slices.ContainsFunc(r.places, func(p place) bool { return p.agent.couldHold(c.job) }) ||
		slices.ContainsFunc(c.spares, func(k allowance) bool { return k.team == q.root && r.job.needs().get(k.resource) > 0 })
}

// couldHold reports whether a member of j fits on g if no job runs there.
func (g *agent) couldHold(j *job) bool {
	return g.active && g.unitsOf(&g.empty, j, 1) > 0 && j.class.match.admits(g)
}

// pass records that r starts before the job of c.
func (q *Queue) pass(c *claim, r *run) {
	j := c.job
	if j == r.job {
		return
	}
	if j.passed < patience {
		if j.passed++; j.passed == patience && !c.binding {
			q.doubt(c)
		}
	}
	if !c.firm && (q.cfg.Behind == Backfill || j.passed >= patience) {
		if c.firm = true; !c.awake {
			q.doubt(c)
		}
	}
}

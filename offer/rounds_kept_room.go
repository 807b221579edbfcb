package offer

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/keep"
	"github.com/proffer-go/proffer/resource"
)

// This file corrects the room that is kept for a wrong hint. On a busy cluster a trial offer has little more than that room. So if the
// client leaves it unused, more is kept next time, or it is kept on another agent. rounds.go has the overview.

// correction has what trial offers have shown about a hint of one shape.
type correction struct {
	larger       *keep.Kind // the keeper gets it in place of the hinted kind; nil: it gets that
	unitSuffices bool       // the client has begun to use an agent with whole units
	avoided      amount.Set // no room is kept on these agents,
	avoidedUntil Time       // until then
}

const avoidTime = 4 * longestRound // after the last agent was added

// hasOneKindOfTask reports whether the hint of c has one shape, which is no gang.
func (c *client) hasOneKindOfTask() bool { return len(c.shapes) == 1 && !c.shapes[0].isGang() }

// keptKind returns the kind that the keeper gets for a shape of c.
func (r *rounds) keptKind(c *client, s *shape) *keep.Kind {
	if r == nil || r.of(c).larger == nil {
		return s.kind
	}
	return r.of(c).larger
}

// avoids reports whether no room should be kept for a client on an agent.
func (r *rounds) avoids(client, agent int32) bool {
	return r != nil && r.clients[client].avoided.Has(agent) && r.a.now < r.clients[client].avoidedUntil
}

// fillsItself reports whether a client holds so much of an agent that no further task fits. By a unit that omits an executor, one
// would, and room would be kept there for ever.
func (r *rounds) fillsItself(client, agent int32) bool {
	if r == nil || r.clients[client].doubt != wrongHint {
		return false
	}

	c, g := r.a.clients.list[client], r.a.agents.list[agent]
	own := c.uses[agent]
	return own != nil && c.hasOneKindOfTask() && !c.fitsUnit(g, g.total.Res.SubSaturating(own.b.Res))
}

// correctAfterUnused is called when o stays unused.
func (r *rounds) correctAfterUnused(o *offer) {
	c := o.client
	x := r.of(o.client)
	if !r.isTrial(o) || x.doubt != wrongHint || !c.hasOneKindOfTask() || !c.mayHaveTasks() {
		return
	}

	kept := r.keptKind(c, &c.shapes[0]).Unit
	if !o.b.Res.ContainsQuantities(kept) {
		return
	}

	switch more := r.justAbove(c, kept, o.b.Res); {
	case !more.Equal(kept):
		r.keepFor(c, more)
	case c.uses[o.agent.index] == nil && !r.avoids(c.index, o.agent.index):
		r.avoid(c, o.agent)
	default:
		return
	}

	if x.pace.latest <= briefHold {
		r.a.keeper.Excuse(c.index)
	}
}

// avoid sends the keeper on to other agents than g. When no large one is left, the hinted unit may suffice on a small one.
func (r *rounds) avoid(c *client, g *agent) {
	x := r.of(c)
	if r.a.now >= x.avoidedUntil {
		x.avoided = nil
	}
	x.avoided.Add(g.index)
	x.avoidedUntil = r.a.now.Add(avoidTime)

	if x.larger != nil && !r.fitsSomeAgent(c, x.larger.Unit) {
		r.keepFor(c, c.shapes[0].Unit)
	}
}

// justAbove raises kept above each amount of room that may have been too small for a task of c. Some agent can hold the result.
func (r *rounds) justAbove(c *client, kept resource.Quantities, room resource.Resources) resource.Quantities {
	s := &c.shapes[0]
	if r.of(c).unitSuffices || s.TimeLimit > 0 { // backfill knows a job by its kind
		return kept
	}

	for _, name := range [...]string{"cpus", "mem"} {
		unit := s.Unit.Get(name)
		had := room.Quantity(name)
		if had-unit >= unit/2 {
			continue
		}

		more := kept.Add(resource.SumQuantities(resource.Quantity{Name: name, Amount: had - kept.Get(name) + unit/8}))
		if r.fitsSomeAgent(c, more) {
			kept = more
		}
	}
	return kept
}

func (r *rounds) fitsSomeAgent(c *client, unit resource.Quantities) bool {
	for g := range r.a.agents.all() {
		if g.total.Res.ContainsQuantities(unit) && c.shapes[0].allows(g) && !r.avoids(c.index, g.index) {
			return true
		}
	}
	return false
}

// correctAfterLaunch is called before c uses b of g. Only its first launch on an agent shows all that it needs, such as an executor.
func (r *rounds) correctAfterLaunch(c *client, g *agent, b *amount.Bundle) {
	x := r.of(c)
	x.avoided.Drop(g.index)
	if x.unitSuffices || !c.hasOneKindOfTask() || c.uses[g.index] != nil {
		return
	}

	unit := c.shapes[0].Unit
	used := b.Res.Quantities()
	x.unitSuffices = amount.Times(unit, max(amount.Units(used, unit), 1)).Contains(used)
	switch {
	case x.larger == nil:
	case x.unitSuffices:
		r.keepFor(c, unit)
	default:
		needless := x.larger.Unit.Sub(used)
		r.keepFor(c, x.larger.Unit.Sub(needless))
	}
}

// keepFor gives the keeper this unit in place of the hinted one.
func (r *rounds) keepFor(c *client, unit resource.Quantities) {
	x := r.of(c)
	hinted := c.shapes[0].kind
	x.larger = nil
	if !hinted.Unit.Contains(unit) {
		x.larger = new(*hinted)
		x.larger.Unit = unit
		x.larger.Key += fmt.Sprint(unit)
	}
	r.a.keeper.SetHint(c.index, c.hintForKeeper(r))
}

// endCorrection is called while the hint of c does not count as wrong.
func (r *rounds) endCorrection(c *client) {
	x := r.of(c)
	x.avoided = nil
	if x.larger != nil {
		r.keepFor(c, c.shapes[0].Unit)
	}
}

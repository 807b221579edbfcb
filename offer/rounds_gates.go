package offer

import (
	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/resource"
)

// This file has the checks that differ for a trial offer. rounds.go has the overview.

// trial says whether a look is for a trial offer, and names its kind.
type trial uint8

const (
	noTrial     trial = iota
	trialInTurn       // it comes before richer clients, so it is cut to the fair share
	trialOfRest       // no other client has taken the room
)

func (t trial) purpose() purpose { return purpose{joining: joinAlways, uncapped: true, trial: t} }

// fit ends the look for a trial offer. It takes the place of the gates for the hint and for refusals.
func (r *rounds) fit(cy *cycle, c *client, g *agent, v *verdict, t trial) {
	a := r.a
	if t == trialOfRest {
		r.leaveRoom(c, g, v)
	} else if c.isCut() {
		r.cutToShare(c, v)
	}
	cy.sparePortsUncut(c, g, v)

	piece := cy.pieceOf(c, g, t.purpose())
	hasOtherTerms := piece != nil && piece.job != nil
	switch {
	case hasOtherTerms, !a.passesMinimum(c, g, v.Bundle), !r.maySuffice(c, g, v.Bundle):
		v.gate = GateHint
	case t == trialInTurn && v.All.Get(cpus) == 0:
		v.gate = GateHint
	case a.refusals.RefusesItself(g.index, c.index, v.Bundle):
		v.gate = GateRefused
	}
}

// maySuffice reports whether a task of c may fit into b and its open offers of g. A client that keeps smaller offers would fill its
// share with them.
func (r *rounds) maySuffice(c *client, g *agent, b *amount.Bundle) bool {
	if !c.isCut() && c.latest != nil {
		const oneCPU = 1000 // its latest launch may have had many tasks
		return b.All.Get(cpus) >= min(c.latest.All.Get(cpus), oneCPU)
	}
	if !c.isCut() || c.hint.Leftovers {
		return true
	}

	room := b.Res
	for _, o := range g.offers {
		if o.client == c {
			room = room.Add(o.b.Res)
		}
	}
	return c.fitsUnit(g, room) || r.hasTooLargeUnit(c) && amount.NearlyContains(room, c.shapes[0].Unit)
}

// cutToShare cuts the names that the hint has to what c lacks of its fair share. It leaves two units, because one may be too small.
func (r *rounds) cutToShare(c *client, v *verdict) {
	a := r.a
	var unit amount.Vec
	for i := range c.shapes {
		amount.Raise(&unit, new(a.sizes.Scalars(c.shapes[i].Unit)))
	}

	most := a.order.BelowFairShare(c.index)
	for i := range a.sizes.Len() {
		least := v.Unres.Get(i)
		if q := unit.Get(i); q > 0 {
			least = int64(a.wholeUp(a.sizes.Name(i), resource.Scalar(2*min(q, least))))
		}
		most.Set(i, max(most.Get(i), least))
	}

	r.cutTo(v, &most)
}

// leaveRoom cuts v if it reaches into the last quarter of the idle room, c is slow, and will probably not use g. Such offers
// cannot go back at once, so the next task of an active rival would wait. It leaves half of v, and room for that rival's last launch.
func (r *rounds) leaveRoom(c *client, g *agent, v *verdict) {
	a := r.a
	x := r.of(c)
	last := r.launches.ofOther(c.index)
	isPicky := x.doubt == wrongHint && c.uses[g.index] == nil && (len(c.uses) > 0 || x.avoided.Len() > 0)
	if x.helped && !isPicky || x.pace.latest < leastKept || a.now >= last.activeUntil {
		return
	}

	offered := a.order.Offered(c.index).View()
	more := v.Unres.Get(cpus)
	if offered.Get(cpus)+more <= heldPerFree*(a.quota.Free.Get(cpus)-more) {
		return
	}

	most := amount.Less(&v.Unres, &last.used.Unres)
	for i := range most.Len() {
		most.Set(i, min(most.Get(i), v.Unres.Get(i)/2))
	}
	r.cutTo(v, &most)
}

// cutTo cuts the unreserved scalars of v.
func (r *rounds) cutTo(v *verdict, most *amount.Vec) {
	if !most.Contains(&v.Unres) {
		cut := r.a.sizes.Shrink(v.Res.Filter(amount.Rationed), most)
		v.cutTo(r.a.sizes.Bundle(cut.Add(v.Res.Filter(amount.Unrationed))))
	}
}

// passesClaim reports whether a trial offer may have the room that is kept on g. Fair shares rest on hints, too. So the room that c needs
// may be kept for a richer client, or for a unit of its own that is too large.
func (r *rounds) passesClaim(cy *cycle, c *client, g *agent) bool {
	a := r.a
	index, ready, kept := a.keeper.ClaimOn(g.index)
	if !kept {
		return false
	}

	owner := a.clients.list[index]
	if owner == c {
		// With several shapes, its small tasks would take the room that grows for its large ones.
		mayTryReadyRoom := r.of(c).doubt == wrongHint && !r.awaitsWholeOffer(c, g)
		return c.hasOneKindOfTask() || ready && mayTryReadyRoom
	}

	canSpareIt := owner.listed() && !cy.wantsGuarantee(owner) && (ready || !a.order.IsBelowFairShare(index))
	return canSpareIt && keeperBooks{a}.IsRicher(index, c.index)
}

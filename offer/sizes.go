package offer

import (
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// This file is a shortcut for hinted clients; see skip.go. Thousands of waiting shapes mostly have only a few hundred sizes. So a client
// that was refused is filed under the sizes of its waiting tasks, and an agent is compared with these sizes instead of with all clients.

// sizeIndex has the clients that were filed during one list of agents. It is empty at all other times, so Check has nothing to verify.
//
// During a list, free resources and rations only shrink, and waiting tasks only become fewer. The exception is an offer that grows: it is
// counted anew, perhaps for other tasks. So cycle.give takes its client out of filed.
type sizeIndex struct {
	on       bool
	sizes    []waitingSize
	byKey    map[string]int // indices in sizes, by keep.Kind.Key
	filed    amount.Set     // clients whose waiting tasks are all in sizes, or fit no agent of the list
	entitled amount.Set     // those of them that want a guarantee, and so may take kept room

	visited sizesOnAgent
}

// A waitingSize has the clients that wait with equal single tasks: their needs and their allowed agents are the same.
type waitingSize struct {
	shape        *shape // of any of them
	unit         amount.Vec
	clients      amount.Set
	withinRation amount.Set // those of them whose ration suffices for one task
}

// sizesOnAgent has what the index has found out about one agent. A deal asks about that agent again after each of its steps.
type sizesOnAgent struct {
	agent    *agent
	compared int   // so many of the first sizes were compared with it
	fitting  []int // those of them that fitted then; the others never will

	unfit  amount.Set // the last result of unfitOn
	grants uint64     // figures.grants at that time

	// The clients that may have more of it than others, at that time.
	unrationed amount.Set // their part may have reserved or revocable resources
	exempt     amount.Set // they may take kept room
}

// close empties the index, but keeps its memory.
func (x *sizeIndex) close() {
	x.on = false
	x.sizes = x.sizes[:0]
	x.filed = x.filed[:0]
	x.entitled = x.entitled[:0]
	x.visited.agent = nil
	clear(x.byKey)
}

// file files c under the sizes of its single tasks without an offer, and under no others. v has just refused it.
func (cy *cycle) file(c *client, v *verdict) {
	x := &cy.bySize
	if !x.on || !c.isCut() || !v.lacksRoom() {
		return
	}

	wait := c.waiting(nil)
	if cy.mayBecomeSated(c, &wait) {
		return
	}

	x.unfile(c)
	ration := cy.rationInStage(c, v)
	for i := range c.shapes {
		if s := &c.shapes[i]; wait[i] > 0 && !s.isGang() {
			cy.fileShape(c, s, ration)
		}
	}

	x.filed.Add(c.index)
	if cy.wantsGuarantee(c) {
		x.entitled.Add(c.index)
	}
}

// lacksRoom reports whether v has refused a client because it may have too little of the agent.
func (v *verdict) lacksRoom() bool {
	switch v.gate {
	case GateNothingFree, GateTooLittle, GateStage, GateCutTooSmall, GateKept, GateHint:
		return true
	}
	return false
}

// mayBecomeSated reports whether c has no waiting task, and a later look must still record that. Only then does its next hint start a cycle.
func (cy *cycle) mayBecomeSated(c *client, wait *tasks) bool {
	return wait.sum() <= 0 && !cy.a.order.WasSated(c.index)
}

// rationInStage returns the most that this stage gives c of an ordinary agent. It returns nil if v shows no sign that quota binds c.
func (cy *cycle) rationInStage(c *client, v *verdict) *amount.Vec {
	switch {
	case cy.stage == guarantees: // the rest of a guarantee is often less than a task
		return new(cy.quota.FirstRation(c.role.index, &cy.a.cluster.totals))
	case v.rationed:
		return new(cy.rationOf(c, nil))
	}
	return nil
}

// unfile takes c out of all sizes.
func (x *sizeIndex) unfile(c *client) {
	for i := range c.shapes {
		if at, known := x.byKey[c.shapes[i].kind.Key]; known {
			x.sizes[at].clients.Drop(c.index)
			x.sizes[at].withinRation.Drop(c.index)
		}
	}
}

// fileShape files c under the size of s. A size that fits no agent of the list stays out of the index, or each visit would pay for it.
func (cy *cycle) fileShape(c *client, s *shape, ration *amount.Vec) {
	x := &cy.bySize
	at, known := x.byKey[s.kind.Key]
	if !known {
		cy.survey()
		unit := cy.a.sizes.Scalars(s.Unit)
		if !cy.skips.mostOfAll.Contains(&unit) {
			return
		}
		at = x.addSize(s, unit)
	}

	size := &x.sizes[at]
	size.clients.Add(c.index)
	if ration == nil || !cy.a.exceeds(s.Unit, ration) {
		size.withinRation.Add(c.index)
	}
}

// addSize adds the size of s without any client, and returns its index.
func (x *sizeIndex) addSize(s *shape, unit amount.Vec) int {
	at := len(x.sizes)
	x.sizes = slices.Grow(x.sizes, 1)[:at+1]

	old := &x.sizes[at] // its sets have the memory of an earlier list
	x.sizes[at] = waitingSize{shape: s, unit: unit, clients: old.clients[:0], withinRation: old.withinRation[:0]}

	if x.byKey == nil {
		x.byKey = map[string]int{}
	}
	x.byKey[s.kind.Key] = at
	return at
}

// unfitOn returns filed clients of which no task fits into the part of g that they may have. The result is read-only, and holds until the
// next grant: that may end a claim on g, and so leave them more.
func (cy *cycle) unfitOn(g *agent) amount.Set {
	x, here := &cy.bySize, &cy.bySize.visited
	if len(x.filed) == 0 {
		return nil
	}
	if here.agent == g && here.grants == cy.a.figures.grants {
		return here.unfit
	}

	cy.findFitting(g)
	here.grants = cy.a.figures.grants
	here.unfit = append(here.unfit[:0], x.filed...)

	cy.findUnrationed(g)
	common := cy.besideClaim(g)
	for _, at := range here.fitting {
		if size := &x.sizes[at]; g.free.All.Contains(&size.unit) && size.clients.Meets(here.unfit) {
			here.dropTakers(size, &common)
		}
	}

	cy.dropOffered(g, here.unfit)
	return here.unfit
}

// findFitting compares g with the sizes that it was not yet compared with.
func (cy *cycle) findFitting(g *agent) {
	x, here := &cy.bySize, &cy.bySize.visited
	if here.agent != g {
		here.agent = g
		here.compared = 0
		here.fitting = here.fitting[:0]
	}

	for ; here.compared < len(x.sizes); here.compared++ {
		cy.effort.Searched++
		if size := &x.sizes[here.compared]; g.free.All.Contains(&size.unit) && size.shape.allows(g) {
			here.fitting = append(here.fitting, here.compared)
		}
	}
}

// findUnrationed sets sizesOnAgent.unrationed.
func (cy *cycle) findUnrationed(g *agent) {
	x, here := &cy.bySize, &cy.bySize.visited
	here.unrationed = here.unrationed[:0]
	if !g.isOrdinaryBesideReservations() {
		here.unrationed.AddAll(x.filed)
		return
	}

	for c := range cy.a.ownersOf(g) {
		here.unrationed.Add(c.index)
	}
}

// besideClaim returns the free unreserved scalars of g that are not kept, and sets sizesOnAgent.exempt.
func (cy *cycle) besideClaim(g *agent) amount.Vec {
	x, here := &cy.bySize, &cy.bySize.visited
	here.exempt = here.exempt[:0]

	left, isKept := cy.a.keeper.BesideClaim(g.index, &here.exempt)
	if !isKept {
		return g.free.Unres
	}

	here.exempt.AddAll(x.entitled)
	return amount.Lowest(&g.free.Unres, &left)
}

// dropTakers takes the clients out of unfit that may get a task of this size, which fits into the free resources. common is the part of
// these that is neither reserved nor kept.
func (here *sizesOnAgent) dropTakers(size *waitingSize, common *amount.Vec) {
	if common.Contains(&size.unit) {
		here.unfit.DropAll(size.withinRation)
	}
	for c := range size.withinRation.Common(here.exempt) {
		here.unfit.Drop(c)
	}
	for c := range size.clients.Common(here.unrationed) {
		here.unfit.Drop(c)
	}
}

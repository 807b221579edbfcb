package offer

import (
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// This file protects other clients from trial offers. These may hold a whole idle cluster. So they go back when a rival has work, but only
// if their client keeps them. A slow scheduler may be about to launch on them, and would lose these tasks. rounds.go has the overview.

// endCycle takes trial offers back for the clients that have just shown work, or after a full cycle for all that have some.
func (r *rounds) endCycle(full bool) {
	if r == nil {
		return
	}

	rivals := r.asking
	if full {
		rivals = r.a.order.ListedClients()
	}
	if len(r.trials) > 0 {
		r.recall(rivals)
	}

	clear(r.fresh)
	clear(r.asking)
}

func (r *rounds) recall(rivals amount.Set) {
	var kept []OfferID
	for i := range rivals.All() {
		if !r.a.order.IsListed(i) || r.lackOf(r.a.clients.list[i]) == 0 {
			continue
		}

		if kept == nil {
			kept = slices.DeleteFunc(slices.Sorted(maps.Keys(r.trials)), func(id OfferID) bool { return !r.mayRecall(r.a.offers.get(id)) })
		}
		r.recallFor(r.a.clients.list[i], kept)
	}
}

// lackOf returns for how many tasks c seems to lack room.
func (r *rounds) lackOf(c *client) int {
	switch x := r.of(c); {
	case c.isCut() && (x.hasWork || x.misses == 0):
		return c.waits()
	case x.hasWork && c.mayHaveTasks() && len(c.offers) == 0:
		return amount.MostUnits
	}
	return 0
}

// mayRecall reports whether o is open and kept, and its client would have its fair share without it.
func (r *rounds) mayRecall(o *offer) bool {
	return o != nil && r.isKept(o) && r.a.order.CanSpare(o.client.index, &o.b.All)
}

// recallFor takes back the offers of ids that the rival needs, as long as their clients are richer.
func (r *rounds) recallFor(rival *client, ids []OfferID) {
	a := r.a
	lack := r.lackOf(rival)
	for _, id := range ids {
		o := a.offers.get(id)
		if lack <= 0 {
			return
		}
		if !r.mayRecall(o) || o.client == rival || !(keeperBooks{a}).IsRicher(o.client.index, rival.index) {
			continue
		}

		if tasks := r.tasksInstead(rival, o); tasks > 0 {
			lack -= tasks
			r.noteShown(o)
			a.rescind(o, RescindTrial)
		}
	}
}

// tasksInstead returns for how many tasks the rival could be offered room if o went back. Without a hint, that is 1 at most.
func (r *rounds) tasksInstead(rival *client, o *offer) int {
	a, g := r.a, o.agent
	if r.avoids(rival.index, g.index) {
		return 0
	}

	free := g.free
	room := free.Res.Add(o.b.Res.NonShared())

	tasks, p := 1, purpose{}
	if rival.isCut() {
		s := rival.firstUnoffered(g, room)
		if s == nil {
			return 0
		}

		tasks = unitsIn(room, s.Unit)
		if s.isGang() {
			tasks = s.membersIn(room)
			p.job = job{s, s.Members}
		}
	}

	pretend := func(free *amount.Bundle, sign int) {
		g.free = free
		a.quota.Consume(o.client.role.index, &o.b.Unres, -sign)
		amount.Add(&a.quota.Free, &o.b.Unres, sign)
	}
	pretend(a.sizes.Bundle(room), 1)
	defer pretend(free, -1)

	cy := a.question()
	cy.stage = fairShare
	if cy.look(rival, g, p).gate != 0 {
		return 0
	}
	return tasks
}

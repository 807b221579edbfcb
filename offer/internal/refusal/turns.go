package refusal

import (
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// This file decides who had a turn on an agent. Such a client comes after all others there. Otherwise the client with the lowest
// share could get every offer of an agent that it does not use.

// patience is how many offers may be accepted without making an agent fuller, before an accept counts as a turn. A client gets
// one more for each task that it already runs there: they may all end in a row, and it only replaces them.
const patience = 4

// filling watches an agent while clients take less than they could. Tasks that end as fast as they start would keep the agent on
// offer to their client for ever, and nearly empty.
type filling struct {
	low     amount.Vec // the least that was free of each name; replaced, never changed
	tries   int64      // accepts since low fell
	stalled amount.Set // clients that accepted after the patience was over
	since   uint64     // by the clock of the book
}

func (f *filling) clone() *filling {
	if f == nil {
		return nil
	}
	c := *f
	c.stalled = slices.Clone(f.stalled)
	return &c
}

// Took records that client c accepted used of agent g, so that it holds held there and free is left. Earlier declines no longer
// count, because the agent has changed. The accept is no turn, unless the agent does not get fuller.
func (k *Book) Took(g, c int32, used, held, free *amount.Bundle) {
	if !k.rules.Turns {
		return
	}
	if free.Res.IsEmpty() || !free.All.Contains(&used.All) { // there is no room for as much again
		k.NewRound(g)
		return
	}
	x := k.at(g)
	x.turns.clear()
	switch f := x.filling; {
	case f == nil:
		x.filling = &filling{low: free.All, since: k.clock}
	case !free.All.Contains(&f.low):
		*f = filling{low: amount.Lowest(&f.low, &free.All), since: k.clock}
	default:
		part, all := amount.Part(&used.All, &held.All)
		if f.tries++; f.tries >= patience+all/max(part, 1)-1 {
			k.dropYounger(f.stalled, f.since)
			f.stalled.Add(c)
			f.since = k.clock
		}
	}
}

// HadTurn records that client c declined the present free part of agent g.
func (k *Book) HadTurn(g, c int32, free *amount.Bundle) {
	if !k.rules.Turns || free.Res.IsEmpty() {
		return
	}
	m := &k.at(g).turns
	if !m.areOf(free) || m.since < k.clients[c].born {
		clear(m.who)
		m.since = k.clock
	}
	m.of = free
	m.who.Add(c)
}

// areOf reports whether m is still valid for these free resources.
func (m *marks) areOf(free *amount.Bundle) bool {
	return m.of != nil && (m.of == free || m.of.Res.Equal(free.Res))
}

func (m *marks) clear() {
	clear(m.who)
	m.of = nil
}

// Turns returns the clients that had their turn on agent g, and false if no client had one.
func (k *Book) Turns(g int32, free *amount.Bundle) (had amount.Set, any bool) {
	x := k.on(g)
	if any = x.turns.areOf(free); any {
		had = x.turns.who
		k.dropYounger(had, x.turns.since)
	}
	if f := x.filling; f != nil && f.stalled != nil {
		k.dropYounger(f.stalled, f.since)
		had, any = slices.Clone(had), true
		for c := range f.stalled.All() {
			had.Add(c)
		}
	}
	return had, any
}

// dropYounger removes the numbers that other clients have got since then.
func (k *Book) dropYounger(s amount.Set, since uint64) {
	if since >= k.youngest {
		return
	}
	for c := range s.All() {
		if k.clients[c].born > since {
			s.Drop(c)
		}
	}
}

// Stalled reports whether client c had its turn on agent g because its accepts did not make the agent fuller.
func (k *Book) Stalled(g, c int32) bool {
	f := k.on(g).filling
	return f != nil && f.stalled.Has(c) && f.since >= k.clients[c].born
}

// NewRound clears the turns on agent g.
func (k *Book) NewRound(g int32) {
	if x := k.on(g); x != &untouched {
		x.turns.clear()
		x.filling = nil
	}
}

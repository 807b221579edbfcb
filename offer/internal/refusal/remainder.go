package refusal

import (
	"time"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// This file is about the last part of a quota, which is too small for a task. A client would decline it on one agent after another, for
// ever. But it may seek a certain agent. So it gets the remainder once on each agent in a round, and each round lasts twice as long.

// mostDoublings limits the length of a round.
const mostDoublings = 6

// A Remainder is so much of one name.
type Remainder struct {
	Name   int
	Amount int64
}

// covers reports whether b has no more than r, and nothing that quota does not count.
func (r Remainder) covers(b *amount.Bundle) bool {
	return b.Kinds&^amount.Other == 0 && b.All.Get(r.Name) <= r.Amount
}

// rounds is the record of a client that declines a remainder.
type rounds struct {
	Remainder
	agents    amount.Set // on which it has declined in this round; nil: no round goes on
	until     time.Duration
	doublings int
}

// RefuseRemainder stops offers of r on agent g to client c until its round ends. first is the length of a first round.
func (k *Book) RefuseRemainder(now time.Duration, g, c int32, r Remainder, first time.Duration) {
	x := k.clients[c].rounds
	if x != nil && x.agents != nil && (r.Name != x.Name || r.Amount > x.Amount) { // it has not declined that much on the other agents
		k.EndRounds(c)
		x = nil
	}
	if x == nil {
		x = &rounds{}
		k.clients[c].rounds = x
	}
	if x.agents == nil {
		if x.until > 0 && now-x.until <= first<<x.doublings {
			x.doublings = min(x.doublings+1, mostDoublings)
		} else {
			x.doublings = 0
		}
		x.Remainder, x.until = r, later(now, first<<x.doublings)
		k.inRound.Add(c)
	}
	x.agents.Add(g)
}

// RefusesRemainder reports whether client c has declined a remainder on agent g in this round, which covers b; with nil, any.
func (k *Book) RefusesRemainder(g, c int32, b *amount.Bundle) bool {
	if !k.inRound.Has(c) {
		return false
	}
	x := k.clients[c].rounds
	return x.agents.Has(g) && (b == nil || x.covers(b))
}

// RemainderRefusedOn returns the agents on which client c refuses every part of these unreserved scalars; read-only.
func (k *Book) RemainderRefusedOn(c int32, room *amount.Vec) amount.Set {
	if x := k.clients[c].rounds; x != nil && room.Get(x.Name) <= x.Amount {
		return x.agents
	}
	return nil
}

// EndRounds forgets the remainders that client c has declined.
func (k *Book) EndRounds(c int32) {
	if k.clients[c].rounds != nil {
		k.endRound(c, func(int32) {})
		k.clients[c].rounds = nil
	}
}

// endRound calls ended for the agents of the round of c.
func (k *Book) endRound(c int32, ended func(g int32)) {
	x := k.clients[c].rounds
	for g := range x.agents.All() {
		k.on(g).all.who.Drop(c)
		ended(g)
	}
	x.agents = nil
	k.inRound.Drop(c)
}

package refusal

import "github.com/proffer-go/proffer/offer/internal/amount"

// marks is a set of clients. It is valid only while the agent's free resources equal the field of.
type marks struct {
	of    *amount.Bundle
	since uint64 // by the clock of the book; the marks miss later changes
	who   amount.Set
}

// untouched is the shared record for agents without refusals; read-only.
var untouched agent

// on returns the record of agent g; read-only.
func (k *Book) on(g int32) *agent {
	if int(g) < len(k.agents) && k.agents[g] != nil {
		return k.agents[g]
	}
	return &untouched
}

// NoteAll records that client c refused all free resources of agent g. Runs can skip this pair until the free part changes, a refusal
// there ends or the client is forgiven.
func (k *Book) NoteAll(g, c int32, free *amount.Bundle) {
	m := &k.at(g).all
	if m.of != free || m.since < k.clients[c].forgiven {
		clear(m.who)
		m.of, m.since = free, k.clock
	}
	m.who.Add(c)
}

// RefusedAll reports whether NoteAll recorded client c for agent g, and the record is still valid.
func (k *Book) RefusedAll(g, c int32, free *amount.Bundle) bool {
	m := &k.on(g).all
	return m.of == free && m.who.Has(c) && m.since >= k.clients[c].forgiven
}

// AllRefusers returns the clients for which RefusedAll returns true.
func (k *Book) AllRefusers(g int32, free *amount.Bundle) amount.Set {
	m := &k.on(g).all
	if m.of != free {
		return nil
	}
	if since := int(k.clock - m.since); since > len(k.lately) {
		clear(m.who)
	} else {
		for _, c := range k.lately[len(k.lately)-since:] {
			m.who.Drop(c)
		}
	}
	m.since = k.clock
	return m.who
}

// HadTurn records that client c refused the present free part of agent g. It comes after all others until no other client wants it.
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

// Turns returns the clients that had their turn on agent g, and false if no client had a turn on its present free part.
func (k *Book) Turns(g int32, free *amount.Bundle) (amount.Set, bool) {
	m := &k.on(g).turns
	if m.of == nil || !m.areOf(free) {
		return nil, false
	}
	if m.since < k.youngest {
		for c := range m.who.All() {
			if k.clients[c].born > m.since {
				m.who.Drop(c)
			}
		}
	}
	return m.who, true
}

// HadItsTurn reports whether client c had its turn on the present free part of agent g.
func (k *Book) HadItsTurn(g, c int32, free *amount.Bundle) bool {
	m := &k.on(g).turns
	return m.areOf(free) && m.who.Has(c) && m.since >= k.clients[c].born
}

// NewRound clears the turns on agent g.
func (k *Book) NewRound(g int32) {
	if m := &k.on(g).turns; m.of != nil {
		clear(m.who)
		m.of = nil
	}
}

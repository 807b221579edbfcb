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

// NoteAll records that client c refused all free resources of agent g. Cycles can skip this pair until the free part changes, a refusal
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

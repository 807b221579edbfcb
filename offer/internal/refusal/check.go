package refusal

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// Check counts the refusals of the known clients again. It also checks that the clients marked by NoteAll do refuse all free resources
// of the agent.
func (k *Book) Check(clients []int32, free func(g int32) *amount.Bundle) error {
	inForce, ending := make([]int, len(k.clients)), 0
	for _, x := range k.agents {
		if x == nil {
			continue
		}
		first := x.next
		for _, r := range x.refusals {
			first = min(first, r.until)
			if !x.who.Has(r.client) {
				return fmt.Errorf("agent %d: client %d has a refusal, but is missing from the agent's set of refusing clients", x.number, r.client)
			}
			if r.gen == k.clients[r.client].gen {
				inForce[r.client]++
			}
		}
		if len(x.refusals) > 0 {
			ending++
			if !k.ends.Has(x) || first < x.next {
				return fmt.Errorf("agent %d: the end of its refusals is %v, the first one ends at %v", x.number, x.next, first)
			}
		}
		if b := free(x.number); x.all.of == b {
			for c := range x.all.who.All() {
				if k.RefusedAll(x.number, c, b) && !k.Refuses(x.number, c, b) {
					return fmt.Errorf("agent %d: client %d is marked as refusing all free resources, but does not refuse them all", x.number, c)
				}
			}
		}
	}
	if ending != k.ends.Len() {
		return fmt.Errorf("%d agents have refusals, but %d have an expiry time", ending, k.ends.Len())
	}
	for _, c := range clients {
		if got := k.clients[c].inForce; got != inForce[c] {
			return fmt.Errorf("client %d has %d refusals in force, the agents give %d", c, got, inForce[c])
		}
	}
	return nil
}

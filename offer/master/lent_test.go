package master_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
)

// A reservation would hold kept room for ever.
func TestLentRoomCannotBeReserved(t *testing.T) {
	for _, lent := range []bool{false, true} {
		r := newRig(t, func(c *master.Config) { c.Allocator.Rules = offer.DefaultRules(offer.V2) })
		small, running := r.scheduler("small", info("bob")), task("t", "", "cpus:2")
		r.scheduler("large", info("ann"))
		r.say("large", msg.SetHint{Role: "ann", Hint: &offer.Hint{Unit: cpus(4)}})
		running.Agent, running.MaxCompletion = r.agent("a", "cpus:4;mem:1024"), time.Hour
		first := r.offer(small)
		r.say("small", msg.Suppress{})
		r.launch("small", first, running)
		if lent {
			r.say("large", msg.SetHint{Role: "ann", Hint: &offer.Hint{Unit: cpus(4), Count: 1}})
			r.settle()
		}
		r.say("small", msg.SetHint{Role: "bob", Hint: &offer.Hint{Shapes: []offer.Shape{{Unit: cpus(1), Count: 1, TimeLimit: time.Minute}}}})
		r.say("small", msg.Revive{})
		o, reserve := r.offer(small), msg.Change{Op: reservation.Reserve{Resources: dynamic("cpus:1", "bob")}}
		require.Equal(t, lent, o.TimeLimit == time.Minute)
		r.say("small", msg.Accept{Offers: []msg.OfferID{o.ID}, Operations: []msg.Operation{{Do: reserve}}})
		books, _ := r.m.Books(o.Agent)
		require.Equal(t, !lent, books.Total.Contains(dynamic("cpus:1", "bob")))
	}
}

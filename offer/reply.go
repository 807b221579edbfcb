package offer

import (
	"time"

	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
)

// NoRefusal is a value of Reply.RefuseFor: the unused resources may be offered again at once.
const NoRefusal time.Duration = -1

// Reply is a framework's answer to offers, for [Allocator.Answer]. The zero value declines them. Schedulers of a master use
// [github.com/proffer-go/proffer/offer/framework.Reply].
type Reply struct {
	Operations []reservation.Op   // applied in order, before Used is taken
	Used       resource.Resources // charged to the framework until Release
	// RefuseFor is how long the framework refuses the unused resources. 0 means 5 seconds; with NoRefusal they may come back at once.
	RefuseFor time.Duration
}

// Answer ends offers. It charges the used resources to the framework and frees the rest. To use several offers at a time, they must be
// of one framework, role and agent, which it returns; declined ones may be of any. After an error nothing has changed. The error wraps
// ErrUnknownOffer, ErrMixedOffers, ErrNotOffered, ErrVolumeInUse, ErrTooMany, or an error of package reservation.
//
// The caller has validated the operations (reservation.Apply); here they only have to fit. Any number of copies of an offered shared
// volume may be used. As a Command, an answer is an Accept or a Decline.
func (a *Allocator) Answer(now Time, r Reply, ids ...OfferID) (Allocation, error) {
	f := DefaultFilter
	if r.RefuseFor != 0 {
		f = Filter{Refuse: max(r.RefuseFor, 0)}
	}
	if len(r.Operations) == 0 && r.Used.IsEmpty() {
		return Allocation{}, a.Decline(now, f, ids...)
	}
	return a.Accept(now, ids, r.Operations, r.Used, f)
}

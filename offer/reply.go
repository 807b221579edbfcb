package offer

import (
	"time"

	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
)

// NoRefusal is a value of [Reply.RefuseFor] that sets no decline filter, so the unused resources may be offered again at once.
//
// Do not use it in a [Filter]. There, every negative duration sets a filter of 5 seconds, and the zero value sets none.
const NoRefusal time.Duration = -1

// Reply is a framework's answer to offers, for [Allocator.Answer]. The zero value declines them. A scheduler that connects to a master uses
// [github.com/proffer-go/proffer/offer/framework.Reply] instead.
type Reply struct {
	Operations []reservation.Op   // reservation and volume operations, applied in order before Used is charged
	Used       resource.Resources // the resources of the launched tasks; charged until [Allocator.ReleaseTask]
	// RefuseFor is the duration of the decline filter on the unused resources, at most 365 days. 0 means 5 seconds, and [NoRefusal] sets no
	// filter.
	RefuseFor time.Duration
}

// Answer accepts or declines outstanding offers. It applies r.Operations, charges r.Used to the framework until [Allocator.ReleaseTask], and
// frees the rest. A decline filter keeps that rest from the framework for r.RefuseFor, 5 seconds by default.
//
// If r has no Used and no Operations, Answer declines the offers, which may be of different agents, and returns the zero Allocation.
// Otherwise the offers must have the same framework, role and agent, and Answer returns these.
//
// Validate operations first, with [reservation.Apply]: Answer checks only that their resources are available. Any number of copies of an
// offered shared volume may be used.
//
// After an error nothing has changed. The error wraps [ErrUnknownOffer], [ErrMixedOffers], [ErrNotOffered], [ErrVolumeInUse], [ErrTooMany],
// an error of package reservation, or [ErrSpec] for an operation of a [Preemptible] framework. As a [Command], an answer is an [Accept] or
// a [Decline].
func (a *Allocator) Answer(now Time, r Reply, ids ...OfferID) (Allocation, error) {
	f := DefaultFilter
	if r.RefuseFor != 0 {
		f = Filter{Refuse: max(r.RefuseFor, 0)}
	}
	if len(r.Operations) == 0 && r.Used.IsEmpty() {
		return Allocation{}, a.decline(now, f, ids...)
	}
	return a.accept(now, ids, r.Operations, r.Used, f)
}

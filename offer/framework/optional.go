package framework

import (
	"time"

	"github.com/proffer-go/proffer/offer/msg"
)

// OperationHandler is an optional interface of a [Scheduler]. Implement it if you give the operations of a [Reply] an id.
// For a Scheduler without it, the driver acknowledges every status.
type OperationHandler interface {
	// OperationUpdate has an operation's status. A status with a uuid is sent again until it is acknowledged, so it may
	// come more than once. Unless ExplicitAck is set, the driver acknowledges it when this method returns.
	OperationUpdate(d Driver, s msg.OperationStatus)
}

// InverseOfferHandler is an optional interface of a [Scheduler] that can leave agents before their maintenance.
// A Scheduler without it does not answer inverse offers. The master never
// enforces them. Each method is also called if the scheduler lacks the other.
//
// A hint does not exclude agents with planned maintenance. If you decline their offers, list them in offer.Shape.Avoid. Otherwise the
// master may keep room for your tasks there, and they wait much longer.
type InverseOfferHandler interface {
	// InverseOffers asks the framework to leave agents. Answer with AcceptInverseOffers or DeclineInverseOffers.
	//
	// Do not call Revive each time: it also clears the filter of that answer, so the same inverse offers can return at once, in a loop.
	InverseOffers(d Driver, offers []msg.InverseOffer)
	// InverseOfferRescinded is called when an inverse offer is no longer valid.
	InverseOfferRescinded(d Driver, id msg.OfferID)
}

// The methods of InverseOfferHandler, one by one.
type (
	inverseOffersMethod interface {
		InverseOffers(Driver, []msg.InverseOffer)
	}
	inverseRescindedMethod interface {
		InverseOfferRescinded(Driver, msg.OfferID)
	}
)

// StandingHandler is an optional interface of a [Scheduler] that wants to know why it gets no offers. Package host then asks the master
// for that. Mesos and earlier releases do not answer.
type StandingHandler interface {
	// StandingChanged is called after each subscription, and within about two seconds of a change.
	StandingChanged(d Driver, s msg.Standing)
}

// EndHandler is an optional interface of a [Scheduler] for which other goroutines wait.
type EndHandler interface {
	// SessionEnded is called once by package host, however the session ends, and also if it cannot begin. cause is nil after a stop.
	// Unlike a callback, it may run on any goroutine.
	SessionEnded(cause error)
}

// GroupHandler is an optional interface of an [Executor] that needs to know which tasks belong together.
// An Executor without it gets one LaunchTask for each task of a group.
type GroupHandler interface {
	// LaunchGroup starts the tasks of a group of two or more. It replaces LaunchTask for them.
	LaunchGroup(d ExecutorDriver, tasks []msg.TaskInfo)
}

// HostDriver is the [Driver] that package host gives to a scheduler. Get it by a type assertion. Any goroutine may call its methods.
type HostDriver interface {
	Driver
	// After calls f after d, in real or virtual time. f runs like a callback: one at a time, and never after Stop or Abort. Use it to
	// repeat Reconcile or Kill.
	After(d time.Duration, f func())
	// Framework returns the description that the program gave last, at the start or to UpdateFramework. A refusal of the master
	// undoes an update. The ID is set only if the scheduler has taken over a framework.
	Framework() msg.FrameworkInfo
}

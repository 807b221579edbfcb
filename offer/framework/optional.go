package framework

import (
	"time"

	"github.com/proffer-go/proffer/offer/msg"
)

// OperationHandler is an optional interface of a [Scheduler] that wants the results of its operations, such as reservations. Only those
// operations of a [Reply] that have an id get status updates. For a Scheduler without it, the driver acknowledges every status.
type OperationHandler interface {
	// OperationUpdate is called with an operation's status. A status with a uuid is sent again until it is acknowledged, so it may come
	// more than once. Unless ExplicitAck is set, the driver acknowledges it when this method returns.
	OperationUpdate(d Driver, s msg.OperationStatus)
}

// InverseOfferHandler is an optional interface of a [Scheduler] that can move its tasks before planned maintenance. An inverse offer asks
// the framework to vacate an agent. The master never enforces it, and a Scheduler without this interface does not answer it. A scheduler
// may implement just one of the two methods.
//
// A hint does not exclude agents with planned maintenance. If you decline their offers, list them in offer.Shape.Avoid. Otherwise the
// master may hold back resources for your tasks there, and the tasks wait much longer.
type InverseOfferHandler interface {
	// InverseOffers is called when the framework is asked to vacate agents. Answer with AcceptInverseOffers or DeclineInverseOffers.
	//
	// Call Revive here at most once for each agent. It also clears the filter of your answer, so the same inverse offers can return at
	// once; under Mesos's rules that is an endless loop.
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

// StandingHandler is an optional interface of a [Scheduler] that wants to know why it gets no offers. The master then reports the
// framework's [msg.Standing]: for example, that a role is at its quota limit, or that no agent fits a hinted task. Mesos reports nothing.
type StandingHandler interface {
	// StandingChanged is called with the current standing after each subscription, and within about two seconds of a change.
	StandingChanged(d Driver, s msg.Standing)
}

// EndHandler is an optional interface of a [Scheduler] that must know when its session is over, for example to release goroutines that wait
// for it.
type EndHandler interface {
	// SessionEnded is called once by package host, however the session ends, and also if it cannot begin. cause is nil after Driver.Stop.
	// Unlike a callback, it may run on any goroutine.
	SessionEnded(cause error)
}

// GroupHandler is an optional interface of an [Executor] that needs to know which tasks belong together.
// An Executor without it gets one LaunchTask for each task of a group.
type GroupHandler interface {
	// LaunchGroup starts the tasks of a group of two or more. It replaces LaunchTask for them.
	LaunchGroup(d ExecutorDriver, tasks []msg.TaskInfo)
}

// HostDriver is the [Driver] that package host gives to a scheduler. It adds timers. Get it by a type assertion, d.(HostDriver). It is safe
// for concurrent use.
type HostDriver interface {
	Driver
	// After calls f after d, in real or virtual time. f runs like a callback: one at a time, and never after Stop or Abort. Use it to
	// repeat Reconcile or Kill.
	After(d time.Duration, f func())
	// Framework returns the FrameworkInfo that the program last gave, at the start or to UpdateFramework. An invalid update never shows,
	// and one that the master rejects is undone when its answer arrives. ID is set only if the scheduler has taken over an existing framework.
	Framework() msg.FrameworkInfo
}

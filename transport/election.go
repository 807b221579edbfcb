package transport

import (
	"context"
	"errors"

	"github.com/proffer-go/proffer/offer/msg"
)

// ErrDeposed means that a master is no longer the leader. Pass it to [Candidate.Lost] if no more specific cause is known.
var ErrDeposed = errors.New("transport: deposed")

// A Contender runs the leader election among masters. It can be built on anything that grants leases: etcd, a lock in a database, or one
// process ([github.com/proffer-go/proffer/transport/inproc.Election]). It is safe for concurrent use.
// [github.com/proffer-go/proffer/transport/transporttest.RunElections] is a conformance test for a Contender and its [Detector].
//
// An election alone cannot stop a former leader that still believes it leads. The registry, the masters' persistent store, does that
// fencing: it rejects the commits of former leaders (package [github.com/proffer-go/proffer/offer/registry]).
type Contender interface {
	// Contend enters self into the election, and returns without waiting for the outcome. If the error is nil, c is told the outcome. ctx
	// limits only this call, not the candidacy.
	//
	// withdraw ends the candidacy, or resigns the leadership. After it, c gets at most one call that was already in progress. withdraw is
	// idempotent, and may be called from a method of c.
	Contend(ctx context.Context, self msg.Node, c Candidate) (withdraw func(), err error)
}

// A Candidate receives the outcome of [Contender.Contend]. Its methods are called one at a time, and must return quickly. They may be
// called before Contend returns, even synchronously from within it.
type Candidate interface {
	// Elected reports that the candidate has become the leader. It is called at most once.
	Elected()
	// Lost reports that the candidate is no longer the leader, or cannot be sure of it, for example because it lost contact with the lease
	// service. If possible, Lost is called before another candidate is elected. Without an earlier Elected, it means that the candidacy has
	// failed. Lost is called at most once, and is the last call.
	Lost(cause error)
}

// A Detector tells nodes which master is the leader. It is safe for concurrent use.
type Detector interface {
	// Detect watches the election on behalf of the node self. It calls found with the leader as soon as that is known, and after each
	// change; "" means that there is no leader, or that it is unknown. ctx limits only this call, not the watch.
	//
	// Calls of found come one at a time, and must return quickly. They may come before Detect returns, even synchronously from within it.
	// After stop, found gets at most one call that was already in progress. stop is idempotent, and may be called from found.
	Detect(ctx context.Context, self msg.Node, found func(leader msg.Node)) (stop func(), err error)
}

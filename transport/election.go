package transport

import (
	"context"
	"errors"

	"github.com/proffer-go/proffer/offer/msg"
)

// ErrDeposed is the cause of a lost lead if no better cause is known.
var ErrDeposed = errors.New("transport: deposed")

// A Contender elects one master among the candidates. It can be built on anything that grants leases: etcd, a lock
// in a database, or one process ([github.com/proffer-go/proffer/transport/inproc.Election]). All methods may be called from any goroutine.
// [github.com/proffer-go/proffer/transport/transporttest.RunElections] checks every promise of this file.
//
// An election alone does not stop a former leader that has not noticed its end. The registry does: it refuses the commits of former leaders
// (package [github.com/proffer-go/proffer/offer/registry]).
type Contender interface {
	// Contend makes self a candidate until it is elected, withdraws or can no longer be elected. ctx limits only the start. After a
	// nil error, c is told the outcome. withdraw ends the candidacy or the lead; after it, c gets at most one call that was already
	// under way. withdraw may be called more than once, and from within a call of c.
	Contend(ctx context.Context, self msg.Node, c Candidate) (withdraw func(), err error)
}

// A Candidate is told the outcome of its candidacy, one call at a time. Calls must return soon. They may come before Contend
// returns, and on its caller's stack.
type Candidate interface {
	// Elected reports that self leads. It is called at most once.
	Elected()
	// Lost reports that self no longer leads, or can no longer be sure of it, for example because it lost contact to the lease
	// service. If possible, Lost is called before another candidate is elected. Without an Elected before it, it means that self
	// will not lead. Lost is called at most once, and is the last call.
	Lost(cause error)
}

// A Detector finds the leader. All methods may be called from any goroutine.
type Detector interface {
	// Detect calls found with the leader as soon as it is known, and after each change; "" means that there is no leader or that it
	// is unknown. self is the node that asks. ctx limits only the start. Calls come one at a time and must return soon. They may
	// come before Detect returns, and on its caller's stack. After stop, found gets at most one call that was already under way.
	// stop may be called more than once, and from within a call of found.
	Detect(ctx context.Context, self msg.Node, found func(leader msg.Node)) (stop func(), err error)
}

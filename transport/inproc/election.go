package inproc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
)

// ErrStands means that this node is a candidate already.
var ErrStands = errors.New("inproc: the node is a candidate already")

// Election elects masters within one process: the candidate that has waited longest leads. It is both a Contender and a Detector.
// It has no goroutine. The goroutine that makes a change reports it: first to the candidates, then to the nodes that ask for the
// leader, in order of their names.
type Election struct {
	mu       sync.Mutex
	standing []*candidacy // the first one leads
	former   []*candidacy // deposed, but not told yet
	asking   []*question  // sorted by name
	tell     []func()     // pending calls, in order; the goroutine that finds telling false makes them
	telling  bool
}

var (
	_ transport.Contender = (*Election)(nil)
	_ transport.Detector  = (*Election)(nil)
)

// candidacy is a candidate or the leader.
type candidacy struct {
	self  msg.Node
	c     transport.Candidate
	leads bool
	over  bool
}

// question is a node that wants to know the leader.
type question struct {
	self  msg.Node
	found func(msg.Node)
	told  msg.Node
	any   bool // told is valid
	blind bool
	over  bool
}

// NewElection returns an election without candidates.
func NewElection() *Election { return &Election{} }

// Contend adds self as the last candidate. The error wraps ErrStands if self is a candidate already; else it is the context's.
func (e *Election) Contend(ctx context.Context, self msg.Node, c transport.Candidate) (withdraw func(), err error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("inproc: contend as %q: %w", self, err)
	}
	e.mu.Lock()
	if slices.ContainsFunc(e.standing, func(o *candidacy) bool { return o.self == self }) {
		e.mu.Unlock()
		return nil, fmt.Errorf("%w: %q; give each master a name of its own", ErrStands, self)
	}
	x := &candidacy{self: self, c: c}
	e.standing = append(e.standing, x)
	e.settle()
	return func() {
		e.mu.Lock()
		x.over = true
		e.drop(x)
		e.settle()
	}, nil
}

// Detect tells self who leads.
func (e *Election) Detect(ctx context.Context, self msg.Node, found func(leader msg.Node)) (stop func(), err error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("inproc: detect as %q: %w", self, err)
	}
	e.mu.Lock()
	q := &question{self: self, found: found}
	at, _ := slices.BinarySearchFunc(e.asking, self+"\x00", func(o *question, n msg.Node) int {
		if o.self < n {
			return -1
		}
		return 1
	})
	e.asking = slices.Insert(e.asking, at, q)
	e.settle()
	return func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		q.over = true
		e.asking = slices.DeleteFunc(e.asking, func(o *question) bool { return o == q })
	}, nil
}

// Leader returns the leader, "" if there is none.
func (e *Election) Leader() msg.Node {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.leader()
}

func (e *Election) leader() msg.Node {
	if len(e.standing) == 0 {
		return ""
	}
	return e.standing[0].self
}

// Depose ends the lead of the current leader, tells it, and elects the next one, as at the end of a lease. It reports whether there
// was a leader.
func (e *Election) Depose() bool { return e.depose(true) }

// DeposeUnnoticed is like Depose, but does not tell the leader, as when it is cut off from the lease service. The former leader
// continues until Notice, or until the registry refuses its commit.
func (e *Election) DeposeUnnoticed() bool { return e.depose(false) }

func (e *Election) depose(noticed bool) bool {
	e.mu.Lock()
	if len(e.standing) == 0 {
		e.mu.Unlock()
		return false
	}
	x := e.standing[0]
	e.drop(x)
	if noticed {
		e.lose(x)
	} else {
		e.former = append(e.former, x)
	}
	e.settle()
	return true
}

// Notice tells all leaders that were deposed unnoticed.
func (e *Election) Notice() {
	e.mu.Lock()
	for _, x := range e.former {
		e.lose(x)
	}
	e.former = nil
	e.settle()
}

// suspend takes a paused candidate out of the election, without telling it. A leader stays if it has no standby, like a master that
// runs without an election. suspend returns the function to call when the node wakes, or nil if it changed nothing. Then a standby is
// a candidate again, and a leader is told of its loss.
func (e *Election) suspend(self msg.Node) (wake func()) {
	e.mu.Lock()
	i := slices.IndexFunc(e.standing, func(o *candidacy) bool { return o.self == self })
	if i < 0 || len(e.standing) == 1 {
		e.mu.Unlock()
		return nil
	}
	x := e.standing[i]
	e.drop(x)
	e.settle()
	return func() {
		e.mu.Lock()
		if x.leads {
			e.lose(x)
		} else if !x.over {
			e.standing = append(e.standing, x)
		}
		e.settle()
	}
}

// Blind injects a fault: the node self is no longer told when the leader changes, as if it had lost its connection to the election
// service. It keeps the leader that it last heard of, until [Election.See]. A candidacy of self is not affected.
// Blind applies only to the running [Election.Detect] calls of self. If there is none, it does nothing, and returns false.
func (e *Election) Blind(self msg.Node) bool { return e.look(self, true) }

// See ends Blind: self is told who leads now.
func (e *Election) See(self msg.Node) bool { return e.look(self, false) }

func (e *Election) look(self msg.Node, blind bool) (asks bool) {
	e.mu.Lock()
	for _, q := range e.asking {
		if q.self == self {
			q.blind, asks = blind, true
		}
	}
	e.settle()
	return asks
}

// lose queues the report that x no longer leads. The caller holds the lock.
func (e *Election) lose(x *candidacy) {
	e.later(func() bool { return !x.over }, func() { x.c.Lost(transport.ErrDeposed) })
}

// drop removes x from the candidates. The caller holds the lock.
func (e *Election) drop(x *candidacy) {
	e.standing = slices.DeleteFunc(e.standing, func(o *candidacy) bool { return o == x })
	e.former = slices.DeleteFunc(e.former, func(o *candidacy) bool { return o == x })
}

// settle elects the first candidate and reports all changes. The caller holds the lock; settle releases it.
func (e *Election) settle() {
	if len(e.standing) > 0 && !e.standing[0].leads {
		x := e.standing[0]
		x.leads = true
		e.later(func() bool { return !x.over }, func() { x.c.Elected() })
	}
	leader := e.leader()
	for _, q := range e.asking {
		if q.blind || q.any && q.told == leader {
			continue
		}
		q.told, q.any = leader, true
		e.later(func() bool { return !q.over }, func() { q.found(leader) })
	}
	if e.telling {
		e.mu.Unlock()
		return
	}
	e.telling = true
	for len(e.tell) > 0 {
		f := e.tell[0]
		e.tell = e.tell[1:]
		e.mu.Unlock()
		f()
		e.mu.Lock()
	}
	e.telling = false
	e.mu.Unlock()
}

// later queues a call. The call is skipped if listens is false when its turn comes. The caller holds the lock.
func (e *Election) later(listens func() bool, call func()) {
	e.tell = append(e.tell, func() {
		e.mu.Lock()
		yes := listens()
		e.mu.Unlock()
		if yes {
			call()
		}
	})
}

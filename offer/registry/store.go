package registry

import (
	"context"
	"errors"
	"fmt"

	"github.com/proffer-go/proffer/offer/msg"
)

// Errors of stores, and of Put and Read.
var (
	// ErrStale means that the store is not at the revision that the commit names, because another master leads. Nothing was written.
	ErrStale = errors.New("registry: another leader has written")
	// ErrCorrupt means that stored data cannot be read.
	ErrCorrupt = errors.New("registry: corrupt")
	// ErrCapability means that the store has data that only a newer master supports.
	ErrCapability = errors.New("registry: unknown capability")
	// ErrOps means that the operations of a commit are invalid. Nothing was written.
	ErrOps = errors.New("registry: invalid operations")
	// ErrBound means that a key, a value or a commit is too large. Nothing was written.
	ErrBound = errors.New("registry: limit exceeded")
	// ErrRecord means that the record is invalid and cannot be stored.
	ErrRecord = errors.New("registry: invalid record")
	// ErrClosed means that the store was closed.
	ErrClosed = errors.New("registry: closed")
)

// Limits for every store.
const (
	MaxKey    = 2 << 10  // bytes of a key
	MaxValue  = 16 << 20 // bytes of a value
	MaxOps    = 10_000   // operations of one commit
	MaxCommit = 64 << 20 // bytes of keys and values of one commit
)

// Revision is the version of a store. A new store is at 0. Every commit increases the revision, also an empty one.
type Revision uint64

// Op stores Value under Key. With Delete it removes Key, which need not exist.
type Op struct {
	Key    string
	Value  []byte // nil with Delete
	Delete bool
}

// String returns the operation without its value.
func (o Op) String() string {
	if o.Delete {
		return "delete " + o.Key
	}
	return fmt.Sprintf("put %s (%d bytes)", o.Key, len(o.Value))
}

// Commit has the operations that a master needs to store before it announces the change. Answer it with a [msg.Committed]
// that has the same Seq.
type Commit struct {
	Seq uint64
	At  Revision
	Ops []Op
}

// Answer returns the master's input for a store's answer to c.
func (c Commit) Answer(at Revision, err error) msg.Committed {
	return msg.Committed{Seq: c.Seq, Revision: uint64(at), Err: err}
}

// Load reads a store and returns the first input of a master. It includes the store's error, if there is one.
func Load(ctx context.Context, s Store) msg.Loaded {
	var in msg.Loaded
	at, err := s.Load(ctx, func(o Op) error {
		in.Entries = append(in.Entries, msg.Entry{Key: o.Key, Value: o.Value})
		return nil
	})
	in.Revision, in.Err = uint64(at), err
	return in
}

// Store is a key-value store with one [Revision]. [Memory] implements it. Only one goroutine uses it at a time.
type Store interface {
	// Load calls each with a put for every key, in the order of the bytes of the keys. It returns the current revision.
	// If each returns an error, Load stops and returns it. Neither the store nor the caller may change these values later.
	Load(ctx context.Context, each func(Op) error) (Revision, error)
	// Commit applies all of ops if the store is at revision at. It returns the new revision when the data are durable.
	// If the error is ErrStale, ErrOps or ErrBound, nothing was written. After any other error the result is unknown. The caller
	// must then stop leading, unless a Load shows its last state, with all of ops or none. So Load must fail if the store
	// cannot go on safely, as after a torn write or a failed fsync.
	//
	// The store may keep the keys and values of ops, but not the slice.
	Commit(ctx context.Context, at Revision, ops []Op) (Revision, error)
}

// Check checks the operations of one commit by the rules for all stores: no empty key, no duplicate key, no value with
// a delete, and the limits. The error wraps ErrOps or ErrBound.
func Check(ops []Op) error {
	if len(ops) > MaxOps {
		return fmt.Errorf("%w: %d operations in one commit; the maximum is %d", ErrBound, len(ops), MaxOps)
	}
	seen, size := make(map[string]bool, len(ops)), 0
	for i, o := range ops {
		switch {
		case o.Key == "":
			return fmt.Errorf("%w: operation %d has no key", ErrOps, i)
		case seen[o.Key]:
			return fmt.Errorf("%w: key %q is there twice; use each key once in a commit", ErrOps, o.Key)
		case o.Delete && o.Value != nil:
			return fmt.Errorf("%w: delete of %q has a value", ErrOps, o.Key)
		case len(o.Key) > MaxKey:
			return fmt.Errorf("%w: a key has %d bytes; the maximum is %d", ErrBound, len(o.Key), MaxKey)
		case len(o.Value) > MaxValue:
			return fmt.Errorf("%w: the value of %q has %d bytes; the maximum is %d", ErrBound, o.Key, len(o.Value), MaxValue)
		}
		seen[o.Key] = true
		size += len(o.Key) + len(o.Value)
	}
	if size > MaxCommit {
		return fmt.Errorf("%w: the commit has %d bytes; the maximum is %d", ErrBound, size, MaxCommit)
	}
	return nil
}

// Stale returns the error for a commit at revision at, if the store is at revision is.
func Stale(at, is Revision) error {
	return fmt.Errorf("%w: the commit is for revision %d, but the store is at %d; stop leading", ErrStale, at, is)
}

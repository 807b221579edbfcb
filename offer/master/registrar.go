package master

import (
	"fmt"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/base/durations"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
)

// registrar writes changes to the registry, and owns them until they are durable. Only one commit is pending at a time. Changes that come
// meanwhile go into the next commit together. Their number is limited, because each link, each agent and the operators have one change at a
// time.
type registrar struct {
	*env
	out    *outbox
	alarms *alarms
	resign func(why error) // Machine.resign

	at         registry.Revision
	seq        uint64
	master     registry.Op // the record of this master; it is part of every commit
	committing []change    // in the pending commit
	waiting    []change
	alarm      alarm          // set while a commit is pending
	began      offer.Time     // the last commit
	took       durations.List // durations of commits
}

// change is a change that the registry has to store before it takes effect.
type change struct {
	ops  []registry.Op
	then func() // called when ops are durable; may be nil

	failed func() // called instead if the store has refused ops, and is intact; nil: the master resigns
}

func (c change) isRequired() bool { return c.failed == nil }

// Bounds of one commit. A single change may be larger.
const (
	maxBatchOps   = 4_000
	maxBatchBytes = 8 << 20
)

// Bounds of one change. They leave room for the master's own record.
const (
	maxChangeOps   = registry.MaxOps - 1
	maxChangeBytes = registry.MaxCommit - 1<<20
)

// checkChange returns an error if a store would refuse a commit of ops, because that would end the master.
func checkChange(ops []registry.Op) error {
	if len(ops) > maxChangeOps {
		return fmt.Errorf("%w: the list needs %d records, and the maximum is %d; change less in one call", registry.ErrBound, len(ops), maxChangeOps)
	}
	if size := bytesOf(ops); size > maxChangeBytes {
		return fmt.Errorf("%w: the list needs %d bytes, and the maximum is %d; change less in one call", registry.ErrBound, size, maxChangeBytes)
	}
	return registry.Check(ops)
}

func bytesOf(ops []registry.Op) (size int) {
	for _, o := range ops {
		size += len(o.Key) + len(o.Value)
	}
	return size
}

// open prepares the first commit. at is the revision that this master has read.
func (r *registrar) open(at registry.Revision) (err error) {
	r.at = at
	r.master, err = registry.Put(registry.Master{Info: r.masterInfo()})
	return err
}

// durably writes ops to the registry and calls then when they are durable. So the registry has a change before the books change and
// before any message reports it (docs/failures.md §7). If this master resigns first, then is not called.
func (r *registrar) durably(ops []registry.Op, then func()) {
	r.submit(change{ops: ops, then: then})
}

func (r *registrar) submit(c change) { r.waiting = append(r.waiting, c) }

// abandon forgets all changes, because this master has resigned.
func (r *registrar) abandon() { r.committing, r.waiting = nil, nil }

// beginCommit starts the next commit if there are changes and no commit is pending.
func (r *registrar) beginCommit() {
	if r.phase == phaseResigned || r.alarm.IsSet() || len(r.waiting) == 0 {
		return
	}
	n, ops, size := 0, 0, 0
	for n < len(r.waiting) {
		ops += len(r.waiting[n].ops)
		size += bytesOf(r.waiting[n].ops)
		if n > 0 && (ops > maxBatchOps || size > maxBatchBytes) {
			break
		}
		n++
	}
	r.committing, r.waiting = r.waiting[:n:n], r.waiting[n:]
	if len(r.waiting) == 0 {
		r.waiting = nil
	}
	r.seq++
	r.out.commit(registry.Commit{Seq: r.seq, At: r.at, Ops: r.batch()})
	r.began = r.now
	r.alarms.ringAfter(&r.alarm, r.cfg.StoreTimeout)
}

// batch returns the operations of the commit: the master's own record, and then all changes. If a key is written twice, the last
// one counts.
func (r *registrar) batch() []registry.Op {
	out, place := []registry.Op{r.master}, map[string]int{}
	for _, c := range r.committing {
		for _, o := range c.ops {
			if i, again := place[o.Key]; again {
				out[i] = o
				continue
			}
			place[o.Key] = len(out)
			out = append(out, o)
		}
	}
	return out
}

// committed handles the answer to a commit. If it succeeded, the changes take effect now. After an error this master resigns,
// unless the store is intact and no change was required.
func (r *registrar) committed(in msg.Committed) error {
	switch {
	case !r.alarm.IsSet() || in.Seq != r.seq:
		return fmt.Errorf("%w: an answer to commit %d, which is not under way", ErrInput, in.Seq)
	case in.Err == nil && registry.Revision(in.Revision) <= r.at:
		in.Intact = false
		in.Err = fmt.Errorf("%w: the store answers revision %d after %d", registry.ErrCorrupt, in.Revision, r.at)
	}
	r.alarms.Stop(&r.alarm)

	mayFail := in.Intact && !slices.ContainsFunc(r.committing, change.isRequired)
	if in.Err != nil && !mayFail {
		r.resign(fmt.Errorf("registry: commit %d: %w", in.Seq, in.Err))
		return nil
	}

	done := r.committing
	r.committing = nil
	if written := registry.Revision(in.Revision) > r.at; !written {
		for _, c := range done {
			c.failed()
		}
		return nil
	}

	r.at = registry.Revision(in.Revision)
	r.took.Add(r.now.Sub(r.began))
	for _, c := range done {
		if c.then != nil && r.phase != phaseResigned {
			c.then()
		}
	}
	return nil
}

// commitTimedOut rings if a commit is not answered in time.
func (r *registrar) commitTimedOut() {
	r.resign(fmt.Errorf("registry: commit %d was not answered in %v", r.seq, r.cfg.StoreTimeout))
}

func (r *registrar) resumeAfter(pause time.Duration) { r.alarms.postpone(&r.alarm, pause) }

func (r *registrar) registryMetrics(out *figures) {
	out.count("registrar/queued_operations", len(r.committing)+len(r.waiting))
	r.took.Measure("registrar/state_store_ms", out.add)
}

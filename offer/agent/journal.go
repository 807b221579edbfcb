package agent

import (
	"errors"
	"fmt"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
)

// journal writes the agent's checkpoint, as a write-ahead log. The records of a step go to the host at once. The journal owns the effects of
// that step, and of all later ones, until the records are stored. So no party is told of a change that a crash could undo, and Step never
// waits for a record (docs/failures.md §3, docs/design.md §9).
type journal struct {
	*env
	out    *outbox
	alarms *alarms
	halt   func(error) // Machine.halt: ends the agent at once, because its checkpoint has failed

	asked   uint64 // number of records so far
	durable uint64
	held    []held
	size    int    // number of effects in held
	late    *alarm // runs while a record is not stored
}

// Errors of an agent with a checkpoint. The agent ends with them.
var (
	// ErrCheckpoint means that the checkpoint could not be read or written. Nothing was announced that is not stored. Executors of
	// checkpointing frameworks keep running: start the agent again when its store works.
	ErrCheckpoint = errors.New("agent: checkpoint failed")
	// ErrIncompatible means that the agent's description no longer fits its reservations or its running tasks. The checkpoint is
	// unchanged, and the text says how to change the description.
	ErrIncompatible = errors.New("agent: incompatible with its checkpoint")
)

func fault(is error, format string, args ...any) error {
	return fmt.Errorf("%w: %s", is, fmt.Sprintf(format, args...))
}

// held are effects that wait for a record.
type held struct {
	after   uint64
	effects Ready
}

// recordKey joins the parts of a key: kinds first, then ids, which contain no slash.
func recordKey(parts ...string) string { return strings.Join(parts, "/") }

// record writes k under key before any effect of this step or a later one goes out. Without a checkpoint it does nothing. If k
// cannot be written, the error wraps ErrMalformed and nothing is recorded.
//
// A new kind of record must be read back in recovery.go. After a crash only the first records of a step may be stored, so these must
// make sense without the others.
func (j *journal) record(key string, k msg.Kept) error {
	if !j.cfg.Checkpoint {
		return nil
	}
	value, err := written(k)
	if err != nil {
		return err
	}
	j.recordValue(key, value)
	return nil
}

// written returns k in the form of the checkpoint.
func written(k msg.Kept) ([]byte, error) {
	b, err := msg.MarshalKept(k)
	if err != nil {
		return nil, fmt.Errorf("%w: it cannot be written down: %w", ErrMalformed, err)
	}
	return b, nil
}

func (j *journal) recordValue(key string, value []byte) {
	if j.cfg.Checkpoint {
		j.append(Record{Key: key, Value: value})
	}
}

// unrecord removes key, in the same order as record.
func (j *journal) unrecord(key string) {
	if j.cfg.Checkpoint {
		j.append(Record{Key: key, Delete: true})
	}
}

func (j *journal) append(r Record) {
	j.asked++
	r.Seq = j.asked
	j.out.record(r)
	if !j.late.IsSet() {
		j.alarms.ringAfter(j.late, j.cfg.Timeouts.Record)
	}
}

// seal ends a step: its effects go out, or wait for the records made so far.
func (j *journal) seal() {
	if j.halted {
		j.durable = j.asked
		j.alarms.Clear()
		j.out.crash()
	}
	if j.durable == j.asked {
		j.out.releaseStep()
		return
	}
	n := j.out.step.size()
	if n == 0 {
		return
	}
	if j.size += n; j.size > j.cfg.Bounds.Held {
		j.halt(fault(ErrCheckpoint, "%v: %d effects wait for it; %d are allowed", ErrBound, j.size, j.cfg.Bounds.Held))
		j.seal()
		return
	}
	if last := len(j.held) - 1; last >= 0 && j.held[last].after == j.asked {
		j.out.moveStep(&j.held[last].effects)
		return
	}
	j.held = append(j.held, held{j.asked, j.out.takeStep()})
}

// recorded releases the effects whose records are stored now.
func (j *journal) recorded(in msg.Recorded) error {
	if in.Seq <= j.durable || in.Seq > j.asked {
		return fault(ErrInput, "an answer to record %d; %d to %d are under way", in.Seq, j.durable+1, j.asked)
	}
	if in.Err != nil {
		j.halt(fmt.Errorf("%w: %w", ErrCheckpoint, in.Err))
		return nil
	}
	j.durable = in.Seq
	for len(j.held) > 0 && j.held[0].after <= j.durable {
		j.size -= j.held[0].effects.size()
		j.out.release(&j.held[0].effects)
		j.held = j.held[1:]
	}
	j.alarms.Stop(j.late)
	j.awaitStore()
	return nil
}

// awaitStore limits the time for the records that are not stored yet.
func (j *journal) awaitStore() {
	if j.durable < j.asked {
		j.alarms.ringAfter(j.late, j.cfg.Timeouts.Record)
	}
}

// abandon drops all effects that wait for records, and those of the current step.
func (j *journal) abandon() {
	j.out.dropStep()
	j.held, j.size, j.durable = nil, 0, j.asked
}

// recording reports whether an agent that has ended still accepts this input: it does until its last records are stored.
func (j *journal) recording(in msg.Input) bool {
	switch in.(type) {
	case msg.Recorded, msg.Tick:
		return j.durable < j.asked
	}
	return false
}

// unanswered ends an agent whose store does not answer.
func (j *journal) unanswered() {
	j.halt(fault(ErrCheckpoint, "record %d is not durable after %v", j.durable+1, j.cfg.Timeouts.Record))
}

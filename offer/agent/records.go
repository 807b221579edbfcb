package agent

import (
	"errors"
	"fmt"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
)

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

// journal writes the agent's checkpoint. The records of a step go to the host at once. The effects of that step, and of all later
// ones, are held back until the records are stored. So no party is told of a change that a crash could undo, and the machine itself
// never waits for its records (docs/failures.md §3, docs/design.md §9).
type journal struct {
	restored bool
	asked    uint64 // number of records so far
	durable  uint64
	held     []held
	size     int    // number of effects in held
	late     *timer // runs while a record is not stored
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
// A new kind of record must be read back in restore.go. After a crash only the first records of a step may be stored, so these must
// make sense without the others.
func (m *Machine) record(key string, k msg.Kept) error {
	if !m.cfg.Checkpoint {
		return nil
	}
	value, err := written(k)
	if err != nil {
		return err
	}
	m.recordValue(key, value)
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

func (m *Machine) recordValue(key string, value []byte) {
	if m.cfg.Checkpoint {
		m.append(Record{Key: key, Value: value})
	}
}

// unrecord removes key, in the same order as record.
func (m *Machine) unrecord(key string) {
	if m.cfg.Checkpoint {
		m.append(Record{Key: key, Delete: true})
	}
}

func (m *Machine) append(r Record) {
	j := &m.journal
	j.asked++
	r.Seq = j.asked
	m.free.Records = append(m.free.Records, r)
	if !j.late.on() {
		m.timers.set(j.late, m.now.Add(m.cfg.Timeouts.Record))
	}
}

// seal ends a step: its effects go out, or wait for the records made so far.
func (m *Machine) seal() {
	j := &m.journal
	if m.halted {
		j.durable = j.asked
		m.timers.clear()
		m.out = Ready{Closes: m.out.Closes, Events: m.out.Events, Exit: true, Err: m.err}
	}
	if j.durable == j.asked {
		m.release(&m.out)
		return
	}
	n := m.out.size()
	if n == 0 {
		return
	}
	if j.size += n; j.size > m.cfg.Bounds.Held {
		m.halt(fault(ErrCheckpoint, "%v: %d effects wait for it; %d are allowed", ErrBound, j.size, m.cfg.Bounds.Held))
		m.seal()
		return
	}
	if last := len(j.held) - 1; last >= 0 && j.held[last].after == j.asked {
		j.held[last].effects.add(&m.out)
		m.out.reset()
		return
	}
	j.held = append(j.held, held{j.asked, m.out})
	m.out = Ready{}
}

// release passes effects to the host, and leaves r empty.
func (m *Machine) release(r *Ready) {
	if !m.free.any() {
		m.free, *r = *r, m.free
		return
	}
	m.free.add(r)
	r.reset()
}

// recorded releases the effects whose records are stored now.
func (m *Machine) recorded(in msg.Recorded) error {
	j := &m.journal
	if in.Seq <= j.durable || in.Seq > j.asked {
		return fault(ErrInput, "an answer to record %d; %d to %d are under way", in.Seq, j.durable+1, j.asked)
	}
	if in.Err != nil {
		m.halt(fmt.Errorf("%w: %w", ErrCheckpoint, in.Err))
		return nil
	}
	j.durable = in.Seq
	for len(j.held) > 0 && j.held[0].after <= j.durable {
		j.size -= j.held[0].effects.size()
		m.release(&j.held[0].effects)
		j.held = j.held[1:]
	}
	m.timers.stop(j.late)
	if j.durable < j.asked {
		m.timers.set(j.late, m.now.Add(m.cfg.Timeouts.Record))
	}
	return nil
}

// recording reports whether an agent that has ended still accepts this input: it does until its last records are stored.
func (m *Machine) recording(in msg.Input) bool {
	switch in.(type) {
	case msg.Recorded, msg.Tick:
		return m.journal.durable < m.journal.asked
	}
	return false
}

// unanswered ends an agent whose store does not answer.
func (m *Machine) unanswered() {
	m.halt(fault(ErrCheckpoint, "record %d is not durable after %v", m.journal.durable+1, m.cfg.Timeouts.Record))
}

// halt ends the agent at once, like a crash: executors are not told, and all effects that wait for records are dropped, as well as
// those of the current step.
func (m *Machine) halt(err error) {
	j := &m.journal
	m.out.reset()
	j.held, j.size, j.durable = nil, 0, j.asked
	m.ending, m.halted, m.err = true, true, err
	m.leave(err.Error())
}

// leave ends the machine. It accepts no more inputs.
func (m *Machine) leave(text string) {
	for _, l := range sortedKeys(m.links) {
		m.closeLink(l)
	}
	m.unlink(text)
	m.master.dialing = false
	m.gone = true
	m.timers.clear()
	if j := &m.journal; j.durable < j.asked {
		m.timers.set(j.late, m.now.Add(m.cfg.Timeouts.Record))
	}
	m.event(Event{Kind: EventStopped, Text: text})
	m.out.Exit, m.out.Err = true, m.err
}

package replay

import (
	"encoding/binary"
	"fmt"
	"io"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// flushAt is how many bytes a Writer collects before it writes them.
const flushAt = 64 << 10

// Writer records the steps of one machine. For every step, call
//
//	w.Step(now, in)
//	err := m.Step(now, in)
//	at, ok := m.NextDeadline()
//	w.Outcome(err, at, ok)
//
// Then call w.Effects(&rd) for every Ready that returned true, and w.Settled() when Ready returns false. After the first error, the Writer
// writes nothing more, and [Writer.Err] returns the error. Recording never changes the behaviour of the machine.
type Writer struct {
	out     io.Writer
	bounds  Bounds
	buf     []byte
	payload []byte
	steps   uint64
	last    offer.Time
	open    bool // the outcome of a step is not written yet
	taken   bool // its effects were taken
	d       digest
	err     error
}

// NewWriter begins a tape. It keeps the header in memory until the next write or Flush. out gets few, large writes, and
// is not closed. The error wraps ErrUnrecordable, ErrUnnamed or ErrBound.
func NewWriter(out io.Writer, h Header, bounds ...Bounds) (*Writer, error) {
	text, err := marshalHeader(h)
	if err != nil {
		return nil, err
	}
	w := &Writer{out: out, bounds: boundsOf(bounds), d: digest{form: digestForm}}
	if len(text)+1 > w.bounds.Record {
		return nil, fmt.Errorf("%w: a header of %d bytes; %d are allowed", ErrBound, len(text)+1, w.bounds.Record)
	}
	w.buf = appendFrame(append(w.buf, magic...), append([]byte{recordHeader}, text...))
	return w, nil
}

// Step records the next input of the machine. If the input cannot be written, for example because a text is not UTF-8,
// the recording ends. The tape gets the reason, and Err wraps ErrUnrecordable.
func (w *Writer) Step(now offer.Time, in msg.Input) {
	if w.err != nil {
		return
	}
	w.finish()
	w.steps++
	text, err := msg.MarshalInput(in, w.bounds.codec())
	if err != nil {
		w.stop(fmt.Errorf("%w: step %d (%s): %w", ErrUnrecordable, w.steps, Kind(in), err))
		return
	}
	w.payload = binary.AppendVarint(append(w.payload[:0], recordStep), int64(now-w.last))
	w.last = now
	w.record(append(w.payload, text...))
}

// Outcome records the error that the step returned, and the machine's next deadline.
func (w *Writer) Outcome(err error, at offer.Time, any bool) {
	if w.err != nil {
		return
	}
	w.open, w.taken = true, false
	w.d.reset()
	w.d.outcome(err, at, any)
}

// Effects records the effects of a Ready. rd is a pointer and is only read.
func (w *Writer) Effects(rd any) {
	if w.err != nil || !w.open {
		return
	}
	w.taken = true
	w.d.effects(rd)
}

// Settled records that Ready has no more effects.
func (w *Writer) Settled() {
	if w.err == nil && w.open {
		w.taken = true
		w.finish()
	}
}

// finish writes the outcome of the latest step.
func (w *Writer) finish() {
	if !w.open {
		return
	}
	w.open = false
	taken := byte(0)
	if w.taken {
		taken = 1
	}
	w.record(binary.LittleEndian.AppendUint64(append(w.payload[:0], recordOutcome, taken), w.d.sum))
}

// stop ends the tape with a reason.
func (w *Writer) stop(err error) {
	reason := err.Error()
	w.record(append(append(w.payload[:0], recordEnd), reason[:min(len(reason), 1000)]...))
	_ = w.Flush()
	if w.err == nil {
		w.err = err
	}
}

func (w *Writer) record(payload []byte) {
	w.payload = payload
	w.buf = appendFrame(w.buf, payload)
	if cap(w.payload) > flushAt {
		w.payload = nil
	}
	if len(w.buf) >= flushAt {
		_ = w.Flush() // w.err keeps the error
	}
}

// Flush writes the collected bytes. The outcome of the latest step is only included after Settled. Flush returns Err.
func (w *Writer) Flush() error {
	if w.err != nil || len(w.buf) == 0 {
		return w.err
	}
	if n, err := w.out.Write(w.buf); err != nil || n < len(w.buf) {
		if err == nil {
			err = io.ErrShortWrite
		}
		w.err = fmt.Errorf("replay: write after step %d: %w", w.steps, err)
	}
	if w.buf = w.buf[:0]; cap(w.buf) > 4*flushAt {
		w.buf = nil
	}
	return w.err
}

// Close finishes the latest step if its effects were taken, and flushes. It returns Err. It does not close the
// underlying writer.
func (w *Writer) Close() error {
	if w.err == nil && w.taken {
		w.finish()
	}
	w.open = false
	return w.Flush()
}

// Err returns the first error, or nil.
func (w *Writer) Err() error { return w.err }

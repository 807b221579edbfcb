package replay

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// Bounds limits the size of a tape's parts, for reading and writing. A field that is 0 or less has its default.
type Bounds struct {
	Record  int // bytes of one record; 256 MiB
	Members int // of all lists and maps of one input; 16,777,216
}

func boundsOf(list []Bounds) Bounds {
	b := Bounds{Record: 256 << 20, Members: 1 << 24}
	for _, x := range list {
		if x.Record > 0 {
			b.Record = x.Record
		}
		if x.Members > 0 {
			b.Members = x.Members
		}
	}
	return b
}

func (b Bounds) codec() msg.CodecBounds {
	return msg.CodecBounds{Bytes: b.Record - 16, Members: b.Members}
}

// Step is one step of a tape.
type Step struct {
	N     uint64 // from 1
	Now   offer.Time
	Input msg.Input
	// Known is true if the tape has the result of the step. Then Digest is the digest of the result. Taken is true if
	// the machine's effects were taken before the next step, which is the normal case.
	Known, Taken bool
	Digest       uint64
}

// Reader reads a tape record by record. It has only one record in memory.
type Reader struct {
	in      io.Reader
	bounds  Bounds
	header  Header
	digest  int    // the form of its digests
	buf     []byte // bytes from in; the first used ones are consumed
	used    int    // consumed bytes of buf
	offset  int64  // position of buf[used] on the tape
	failed  error  // error of in
	records uint64
	last    offer.Time
	steps   uint64
	ahead   []byte // a payload that was read too early, because a step had no outcome; may be nil
	note    string
}

// NewReader reads the header of a tape. The error wraps ErrTape, ErrVersion, ErrCorrupt or ErrBound, or comes from in.
func NewReader(in io.Reader, bounds ...Bounds) (*Reader, error) {
	r := &Reader{in: in, bounds: boundsOf(bounds)}
	if !r.fill(len(magic)) {
		return nil, r.orFailed(fmt.Errorf("%w: it has %d bytes", ErrTape, len(r.rest())))
	}
	head := r.rest()[:len(magic)]
	switch {
	case !bytes.HasPrefix(head, []byte(magicWord)):
		return nil, fmt.Errorf("%w: it begins with %.20q; a tape begins with %q", ErrTape, head, magicWord)
	case string(head) != magic:
		return nil, fmt.Errorf("%w: it begins with %.20q; this version of the program reads version 1", ErrVersion, head)
	}
	r.use(len(magic))
	payload, err := r.record()
	switch {
	case err == io.EOF:
		return nil, r.orFailed(fmt.Errorf("%w: its header is incomplete", ErrTape))
	case err != nil:
		return nil, err
	case payload[0] != recordHeader:
		return nil, r.corrupt("it is of type %q, not a header", payload[0])
	}
	r.header, r.digest, err = unmarshalHeader(payload[1:])
	return r, err
}

// Header returns the header of the tape.
func (r *Reader) Header() Header { return r.header }

// Note says, after io.EOF, why the tape may be shorter than the run. It returns "" if no reason is known.
func (r *Reader) Note() string { return r.note }

// Offset returns the number of consumed bytes.
func (r *Reader) Offset() int64 { return r.offset }

// Next returns the next step, or io.EOF at the end of the tape. Other errors wrap ErrCorrupt or ErrBound, or come from
// the underlying reader. After such an error, Next cannot continue.
func (r *Reader) Next() (Step, error) {
	payload, err := r.next()
	if err != nil {
		return Step{}, err
	}
	switch payload[0] {
	case recordStep:
		return r.step(payload[1:])
	case recordEnd:
		r.note = fmt.Sprintf("the recording ended after step %d: %.1000s", r.steps, payload[1:])
		return Step{}, io.EOF
	}
	return Step{}, r.corrupt("it is of type %q, not a step", payload[0])
}

func (r *Reader) next() ([]byte, error) {
	if p := r.ahead; p != nil {
		r.ahead = nil
		return p, nil
	}
	if r.note != "" {
		return nil, io.EOF
	}
	return r.record()
}

func (r *Reader) step(b []byte) (Step, error) {
	d, n := binary.Varint(b)
	if n <= 0 {
		return Step{}, r.corrupt("its time cannot be read")
	}
	in, err := msg.UnmarshalInput(b[n:], r.bounds.codec())
	if err != nil {
		return Step{}, r.corrupt("%w", err)
	}
	r.steps++
	r.last += offer.Time(d)
	s := Step{N: r.steps, Now: r.last, Input: in}
	payload, err := r.record()
	switch {
	case err == io.EOF:
		if r.note == "" {
			r.note = fmt.Sprintf("the result of step %d is not on the tape", r.steps)
		}
		return s, nil
	case err != nil:
		return Step{}, err
	case payload[0] != recordOutcome:
		r.ahead = bytes.Clone(payload)
		return s, nil
	case len(payload) != 10 || payload[1] > 1:
		return Step{}, r.corrupt("its outcome has the invalid length of %d bytes", len(payload))
	}
	s.Known, s.Taken, s.Digest = true, payload[1] == 1, binary.LittleEndian.Uint64(payload[2:])
	return s, nil
}

// record returns the payload of the next record. It is valid until the next call. At the end it returns io.EOF,
// and sets the note if there is an incomplete record.
func (r *Reader) record() ([]byte, error) {
	r.fill(binary.MaxVarintLen64 + 1)
	b := r.rest()
	if len(b) == 0 {
		return nil, r.orFailed(io.EOF)
	}
	r.records++
	size, n := binary.Uvarint(b)
	switch {
	case n == 0 || n == len(b):
		return nil, r.torn()
	case n < 0 || sum8(b[:n]) != b[n]:
		return nil, r.corrupt("its length is damaged")
	case size > uint64(r.bounds.Record):
		return nil, fmt.Errorf("%w: record %d at byte %d has %d bytes; %d are allowed", ErrBound, r.records, r.offset, size, r.bounds.Record)
	case size == 0:
		return nil, r.corrupt("it is empty")
	}
	whole := n + 1 + int(size) + 4
	if !r.fill(whole) {
		return nil, r.torn()
	}
	b = r.rest()[:whole]
	payload := b[n+1 : whole-4]
	if sum32(payload) != binary.LittleEndian.Uint32(b[whole-4:]) {
		return nil, r.corrupt("its checksum is wrong")
	}
	r.use(whole)
	return payload, nil
}

func (r *Reader) torn() error {
	if r.failed != nil {
		return r.orFailed(nil)
	}
	r.note = fmt.Sprintf("the tape is cut off in record %d, at byte %d: %d bytes are left out", r.records, r.offset, len(r.rest()))
	return io.EOF
}

func (r *Reader) corrupt(format string, args ...any) error {
	return fmt.Errorf("%w: record %d, before or at byte %d: %w", ErrCorrupt, r.records, r.offset, fmt.Errorf(format, args...))
}

// orFailed returns the error of the underlying reader if there is one, and otherwise err.
func (r *Reader) orFailed(err error) error {
	if r.failed != nil {
		return fmt.Errorf("replay: read at byte %d: %w", r.offset, r.failed)
	}
	return err
}

func (r *Reader) rest() []byte { return r.buf[r.used:] }

func (r *Reader) use(n int) {
	r.used += n
	r.offset += int64(n)
}

// fill reads until buf has n unused bytes, and reports whether it does. It never allocates much more memory than the
// bytes it has read.
func (r *Reader) fill(n int) bool {
	for len(r.rest()) < n {
		if r.used > 0 {
			r.buf = r.buf[:copy(r.buf, r.rest())]
			r.used = 0
		}
		if cap(r.buf)-len(r.buf) < 1<<15 {
			r.buf = append(make([]byte, 0, 2*cap(r.buf)+1<<16), r.buf...)
		}
		k, err := r.in.Read(r.buf[len(r.buf):cap(r.buf)])
		r.buf = r.buf[:len(r.buf)+k]
		if err != nil {
			if !errors.Is(err, io.EOF) {
				r.failed = err
			}
			return len(r.rest()) >= n
		}
	}
	return true
}

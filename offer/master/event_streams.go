package master

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/msg"
)

// stream is an operator's subscription to events (docs/http.md §4). All streams share Ready.Events. The machine only counts the
// streams, because of the bound, and sends their heartbeats.
type stream struct {
	n    uint64 // number of the stream: the lowest is the oldest
	beat alarm
}

// openStream answers with a snapshot and the number of the last event in it; the stream continues with the next event. Beyond the
// bound, the oldest stream ends.
func (m *Machine) openStream(seq uint64) (Result, error) {
	if m.streams[seq] != nil {
		return nil, fmt.Errorf("%w: stream %d is open already; number the calls", ErrInvalid, seq)
	}
	if len(m.streams) >= m.cfg.Bounds.Streams {
		m.closeOldestStream()
	}
	m.newStreams++
	s := &stream{n: m.newStreams}
	s.beat.ring = func() {
		m.out.Beats = append(m.out.Beats, seq)
		m.ringAfter(&s.beat, m.cfg.HeartbeatInterval)
	}
	m.streams[seq] = s
	m.ringAfter(&s.beat, m.cfg.HeartbeatInterval)
	r := EventsResult{Stream: seq, After: m.emitted, HeartbeatInterval: m.cfg.HeartbeatInterval}
	b, begun := m.capture(withAll), m.beginSnapshot()
	return &Draft{Partial: r, finish: func() Result {
		r.Snapshot, r.State = b.sorted().fill(begun), b.state()
		return r
	}}, nil
}

func (m *Machine) closeOldestStream() {
	var oldest uint64
	for seq, s := range sortedPairs(m.streams) {
		if oldest == 0 || s.n < m.streams[oldest].n {
			oldest = seq
		}
	}
	m.dropStream(oldest)
	m.out.Ended = append(m.out.Ended, oldest)
}

func (m *Machine) dropStream(seq uint64) {
	m.alarms.stop(&m.streams[seq].beat)
	delete(m.streams, seq)
}

// closeStream ends a stream after its reader has left. The stream may have ended already.
func (m *Machine) closeStream(c msg.UnsubscribeEvents) {
	if m.streams[c.Stream] != nil {
		m.dropStream(c.Stream)
	}
}

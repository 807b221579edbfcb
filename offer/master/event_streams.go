package master

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/msg"
)

// eventStreams owns the operators' subscriptions to events. It limits their number, and sends their heartbeats.
type eventStreams struct {
	*env
	out    *outbox
	alarms *alarms

	bySeq  map[uint64]*stream
	opened uint64 // number of streams so far
}

// stream is an operator's subscription to events (docs/http.md §4). All streams share Ready.Events. eventStreams only counts the
// streams, because of the bound, and sends their heartbeats.
type stream struct {
	n    uint64 // number of the stream: the lowest is the oldest
	beat alarm
}

// open adds a stream. Beyond the bound, the oldest stream ends.
func (ss *eventStreams) open(seq uint64) error {
	if ss.bySeq[seq] != nil {
		return fmt.Errorf("%w: stream %d is open already; number the calls", ErrInvalid, seq)
	}
	if len(ss.bySeq) >= ss.cfg.Bounds.Streams {
		ss.closeOldestStream()
	}

	ss.opened++
	s := &stream{n: ss.opened}
	s.beat.Ring = func() {
		ss.out.beat(seq)
		ss.alarms.ringAfter(&s.beat, ss.cfg.HeartbeatInterval)
	}
	ss.bySeq[seq] = s
	ss.alarms.ringAfter(&s.beat, ss.cfg.HeartbeatInterval)
	return nil
}

func (ss *eventStreams) closeOldestStream() {
	var oldest uint64
	for seq, s := range sortedPairs(ss.bySeq) {
		if oldest == 0 || s.n < ss.bySeq[oldest].n {
			oldest = seq
		}
	}
	ss.dropStream(oldest)
	ss.out.endStream(oldest)
}

func (ss *eventStreams) dropStream(seq uint64) {
	ss.alarms.Stop(&ss.bySeq[seq].beat)
	delete(ss.bySeq, seq)
}

// closeStream ends a stream after its reader has left. The stream may have ended already.
func (ss *eventStreams) closeStream(c msg.UnsubscribeEvents) {
	if ss.bySeq[c.Stream] != nil {
		ss.dropStream(c.Stream)
	}
}

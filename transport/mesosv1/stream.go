package mesosv1

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// Limits of the queue of a subscriber. More events wait in the backlog of the host. The limits allow for bursts: when a rack fails or
// returns, a framework gets an update of each of its tasks there at once.
const (
	maxQueued      = 100_000
	maxQueuedBytes = 64 << 20
)

// stream is a subscription. The handler of its request writes the events of the master.
type stream struct {
	id        string // Mesos-Stream-Id
	link      msg.Link
	principal string
	failover  time.Duration
	framework offer.FrameworkID // under the port's lock
	up        bool              // under the inbox's lock: the master knows the link

	statics statics

	control *http.ResponseController
	wake    chan struct{}
	unsent  atomic.Int64 // events that were queued, and are not written yet

	mu    sync.Mutex // for the following fields
	form  wire.Form
	queue []event
	bytes int
	over  error     // the reason why no more events are queued
	until time.Time // deadline for all events; zero: no deadline
	gone  bool      // the handler has returned, so the connection must not be used
}

// event is a queued event, with the client's format when it was queued.
type event struct {
	body msg.Message
	form wire.Form
}

func newStream(w http.ResponseWriter, principal string, how wire.Form, failover time.Duration) *stream {
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails
	return &stream{id: hex.EncodeToString(id[:]), principal: principal, form: how, failover: failover,
		control: http.NewResponseController(w), wake: make(chan struct{}, 1)}
}

// push queues an event.
func (s *stream) push(m msg.Message) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over != nil {
		return transport.ErrNoLink
	}
	if len(s.queue) >= maxQueued || s.bytes > maxQueuedBytes {
		return transport.ErrFull
	}
	s.queue = append(s.queue, event{m, s.form})
	s.bytes += size(m)
	s.unsent.Add(1)
	s.rouse()
	return nil
}

// size estimates the memory of an event, without the parts that it shares with other events.
func size(m msg.Message) int {
	switch m := m.(type) {
	case msg.Update:
		return len(m.Status.Data) + len(m.Status.Message)
	case msg.FromExecutor:
		return len(m.Data)
	case msg.Heartbeat:
		if m.Standing != nil {
			return 100 * (len(m.Standing.AtLimit) + len(m.Standing.Functions) + len(m.Standing.HadTurn) + len(m.Standing.Obstacles))
		}
	case msg.Offers:
		return 1000 * len(m.Offers)
	case msg.ExecutorMessage:
		return len(m.Data)
	case msg.LaunchOnExecutor:
		sum := 0
		for _, t := range m.Tasks {
			sum += len(t.Data)
		}
		return sum
	}
	return 0
}

func (s *stream) rouse() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// end makes the handler return after it has written all queued events, but after d at the latest. For the master a slow client has
// disconnected.
func (s *stream) end(why error, d time.Duration) {
	s.mu.Lock()
	if s.over == nil {
		s.over = why
	}
	if at := time.Now().Add(d); s.until.IsZero() || at.Before(s.until) {
		s.until = at
	}
	s.rouse()
	s.mu.Unlock()
	s.allow(d) // also for the current write
}

// adopt updates the format and the failover timeout after a change of the framework.
func (s *stream) adopt(f msg.FrameworkInfo) {
	s.mu.Lock()
	defer s.mu.Unlock()
	form := wire.FormOf(f.Capabilities, s.form.Master, s.form.Content)
	form.Extended = s.form.Extended
	form.Shapes = s.form.Shapes
	s.form, s.failover = form, f.FailoverTimeout
}

// noteHint lets later offers have the fields about kept room, if the hint has shapes. Only a client that knows Proffer sends these.
func (s *stream) noteHint(hint *offer.Hint) {
	if hint == nil || len(hint.Shapes)+len(hint.More) == 0 {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.form.Shapes = true
}

// wait returns the time that the master waits for the framework after the end of the stream.
func (s *stream) wait() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failover
}

// allow sets the timeout of the next write.
func (s *stream) allow(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := time.Now().Add(d)
	if !s.until.IsZero() && s.until.Before(at) {
		at = s.until
	}
	if !s.gone {
		_ = s.control.SetWriteDeadline(at) // a ResponseWriter that cannot has no slow client
	}
}

// take returns the queued events. If no more events will follow, the error says why.
func (s *stream) take(old []event) ([]event, error) {
	clear(old)
	if cap(old) > 1000 { // do not keep the memory of a burst
		old = nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	list := s.queue
	s.queue, s.bytes = old[:0], 0
	return list, s.over
}

// leave marks the stream as ended when the handler returns. Then the server ends the answer.
func (s *stream) leave(timeout time.Duration) {
	s.allow(timeout)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.gone = true
}

// serve writes events until the master ends the subscription, or the client has gone or reads too slowly. It returns the reason.
func (s *stream) serve(ctx context.Context, timeout time.Duration, write func(event) error) error {
	defer s.leave(timeout)
	var list []event
	var over error
	for {
		list, over = s.take(list)
		for _, e := range list {
			s.allow(timeout)
			if err := write(e); err != nil {
				return err
			}
			s.unsent.Add(-1)
		}
		if len(list) > 0 {
			if err := s.control.Flush(); err != nil { // see unflushed
				return err
			}
			continue
		}
		if over != nil {
			return over
		}
		select {
		case <-s.wake:
		case <-ctx.Done():
			return errLeft
		}
	}
}

// unflushed is a ResponseWriter whose Flush does nothing. Then only stream.serve flushes, once for all events that it has taken.
type unflushed struct{ http.ResponseWriter }

func (unflushed) Flush() {}

// writeEvent writes an event, encoded with encode.
func writeEvent(w http.ResponseWriter, e event, encode func(wire.Form, msg.Message) ([]byte, error)) error {
	body, bad := encode(e.form, e.body)
	if bad != nil { // for example an offer that the framework's format of resources cannot express: report it instead of skipping it
		var err error
		if body, err = encode(e.form, msg.Error{Message: bad.Error()}); err != nil {
			return err
		}
	}
	return cmp.Or(writeRecord(w, body), bad)
}

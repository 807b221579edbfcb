package host

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// DefaultStreamQueue is the default number of events and heartbeats that a stream keeps for its reader.
const DefaultStreamQueue = 1_000

// Reasons for the end of a stream, in addition to the end of its context. If the node ends, the error wraps ErrEnded and the
// reason, for example master.ErrResigned or master.ErrDeposed. Then subscribe at the new leader, which sends a new snapshot.
var (
	// ErrSlowReader means that the reader's queue was full. Subscribe again, with a longer queue or a faster reader.
	ErrSlowReader = errors.New("host: the reader of the event stream is too slow; subscribe again, and read faster or with a longer queue")
	// ErrStreamReplaced means that there were more than master.Bounds.Streams streams, and this was the oldest. Subscribe again.
	ErrStreamReplaced = errors.New("host: there are too many event streams, so the oldest was closed; subscribe again, or raise master.Bounds.Streams")
	// ErrStreamClosed means that Close was called.
	ErrStreamClosed = errors.New("host: the event stream was closed by its reader")
)

// StreamItem is one item of a stream: an event with its number, or a heartbeat. The Event of a heartbeat is nil and its Number is
// 0.
type StreamItem struct {
	Number uint64
	Event  master.Event // shared by all readers, so it is read-only
}

// EventStream lets an operator follow a master: it has a snapshot, and each later event, without a gap. After its
// end, the queued items can still be read. One goroutine reads; Close may be called from anywhere.
type EventStream struct {
	// EventsResult has the snapshot, the number of the last event in it, and the heartbeat's interval.
	master.EventsResult

	node  *MasterNode
	bound int
	wake  chan struct{} // there is a new item, or the stream has ended

	mu      sync.Mutex
	queue   []StreamItem
	err     error       // reason of the end; nil: open
	unwatch func() bool // stops watching the context; may be nil
}

// Subscribe opens a stream on a live master, and waits for its snapshot. The stream ends with ctx, even if it is opened after
// Subscribe has returned. queue limits the items that wait for the reader; 0 means DefaultStreamQueue. The error is the master's
// (for example master.ErrNotLeading), ErrEnded or the context's.
func (n *MasterNode) Subscribe(ctx context.Context, principal string, queue int) (*EventStream, error) {
	if err := n.awaitLead(ctx); err != nil {
		return nil, err
	}
	type result struct {
		s     *EventStream
		draft *master.Draft
		err   error
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	opened := make(chan result, 1)
	n.submit(msg.Operate{Principal: principal, Call: msg.SubscribeEvents{}, Draft: true}, func(a master.Answer) {
		r := result{err: a.Err}
		if r.draft, _ = a.Result.(*master.Draft); r.draft != nil {
			r.s = n.newStream(r.draft.Partial.(master.EventsResult), queue)
			r.s.watch(ctx)
		}
		opened <- r
	})
	select {
	case r := <-opened:
		if r.err == nil {
			whole := r.draft.Finish().(master.EventsResult)
			r.s.Snapshot, r.s.State = whole.Snapshot, whole.State // the node reads the other fields
		}
		return r.s, r.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// Follow opens a stream like Subscribe and reads it. It calls first with the snapshot, and next with each event, or with nil for a
// heartbeat. It returns the first error of these functions, or the reason why the stream ended.
func (n *MasterNode) Follow(ctx context.Context, principal string, queue int, first func(master.EventsResult) error, next func(master.Event) error) error {
	s, err := n.Subscribe(ctx, principal, queue)
	if err != nil {
		return err
	}
	defer s.Close()
	err = first(s.EventsResult)
	s.Snapshot, s.State = master.Snapshot{}, master.StateResult{} // they are large, and the stream may last long
	for err == nil {
		var x StreamItem
		if x, err = s.Next(ctx); err == nil {
			err = next(x.Event)
		}
	}
	return err
}

// SubmitSubscribe queues the opening of a stream. opened gets the stream or an error, on the node's goroutine. It is for nodes that
// are run by hand, whose reader uses Poll.
func (n *MasterNode) SubmitSubscribe(principal string, queue int, opened func(*EventStream, error)) {
	n.SubmitAsk(principal, msg.SubscribeEvents{}, func(a master.Answer) {
		r, ok := a.Result.(master.EventsResult)
		if a.Err != nil || !ok {
			opened(nil, a.Err)
			return
		}
		opened(n.newStream(r, queue), nil)
	})
}

// newStream returns an open stream that continues r.
func (n *MasterNode) newStream(r master.EventsResult, queue int) *EventStream {
	if queue <= 0 {
		queue = DefaultStreamQueue
	}
	s := &EventStream{EventsResult: r, node: n, bound: queue, wake: make(chan struct{}, 1)}
	n.follows(s)
	return s
}

// Next waits for the next item. The error is the reason why the stream ended, or the context's.
func (s *EventStream) Next(ctx context.Context) (StreamItem, error) {
	for {
		if x, ok, err := s.Poll(); ok || err != nil {
			return x, err
		}
		select {
		case <-s.wake:
		case <-ctx.Done():
			return StreamItem{}, context.Cause(ctx)
		}
	}
}

// Poll returns the next item if there is one, without waiting. After the last item the error says why the stream ended.
func (s *EventStream) Poll() (StreamItem, bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.queue) == 0 {
		return StreamItem{}, false, s.err
	}
	x := s.queue[0]
	s.queue[0] = StreamItem{}
	s.queue = s.queue[1:]
	return x, true, nil
}

// Close ends the stream. The reader calls it, and may repeat it.
func (s *EventStream) Close() { s.leave(ErrStreamClosed) }

// watch ends the stream with ctx.
func (s *EventStream) watch(ctx context.Context) {
	stop := context.AfterFunc(ctx, func() { s.leave(context.Cause(ctx)) })
	s.mu.Lock()
	s.unwatch = stop
	ended := s.err != nil
	s.mu.Unlock()
	if ended {
		stop()
	}
}

// put queues x for the reader, and reports whether there was room.
func (s *EventStream) put(x StreamItem) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return true
	}
	if len(s.queue) >= s.bound {
		return false
	}
	s.queue = append(s.queue, x)
	s.signal()
	return true
}

// end sets the reason for the end of the stream, and reports whether the stream was open.
func (s *EventStream) end(err error) bool {
	s.mu.Lock()
	first, unwatch := s.err == nil, s.unwatch
	if first {
		s.err = err
		s.signal()
	}
	s.mu.Unlock()
	if first && unwatch != nil {
		unwatch()
	}
	return first
}

func (s *EventStream) signal() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// leave ends the stream for the reader, and tells the machine.
func (s *EventStream) leave(err error) {
	if !s.end(err) {
		return
	}
	s.node.forget(s.Stream)
	s.node.SubmitAsk("", msg.UnsubscribeEvents{Stream: s.Stream}, func(master.Answer) {})
}

// follows adds s to the open streams. If the node has ended, it ends s at once.
func (n *MasterNode) follows(s *EventStream) {
	n.mu.Lock()
	late := n.released
	if !late {
		n.streams[s.Stream] = s
	}
	n.mu.Unlock()
	if late {
		s.end(n.streamsEnd())
	}
}

// streamsEnd returns the error for the streams of a node that has ended.
func (n *MasterNode) streamsEnd() error {
	_, why := n.Ended()
	if why == nil {
		return fmt.Errorf("%w; subscribe at the master that leads now", ErrEnded)
	}
	return fmt.Errorf("%w: %w; subscribe at the master that leads now", ErrEnded, why)
}

// forget removes a stream from the open ones and returns it, or nil if it is not there.
func (n *MasterNode) forget(stream uint64) *EventStream {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := n.streams[stream]
	delete(n.streams, stream)
	return s
}

// following lists the open streams, sorted by number.
func (n *MasterNode) following() []*EventStream {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.streams) == 0 {
		return nil
	}
	var list []*EventStream
	for _, k := range slices.Sorted(maps.Keys(n.streams)) {
		list = append(list, n.streams[k])
	}
	return list
}

// stream passes the Ready's events, heartbeats and ends to the readers. Streams that this step opens are already in the list.
func (n *MasterNode) stream() {
	rd := &n.rd
	if len(rd.Events)+len(rd.Beats)+len(rd.Ended) == 0 {
		return
	}
	for _, s := range n.following() {
		if !s.take(rd) {
			s.leave(fmt.Errorf("%w: %d wait", ErrSlowReader, s.bound))
		}
	}
	for _, k := range rd.Ended {
		if s := n.forget(k); s != nil {
			s.end(ErrStreamReplaced)
		}
	}
}

// take queues the items of rd for the reader, and reports whether there was room for all.
func (s *EventStream) take(rd *master.Ready) bool {
	for i, e := range rd.Events {
		if k := rd.FirstEvent + uint64(i); k > s.After && !s.put(StreamItem{Number: k, Event: e}) {
			return false
		}
	}
	return !slices.Contains(rd.Beats, s.Stream) || s.put(StreamItem{})
}

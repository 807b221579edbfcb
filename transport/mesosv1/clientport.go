package mesosv1

import (
	"context"
	"sync"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
)

// clientPort is the port of a scheduler or an executor that uses HTTP. Each link is a subscription with its calls.
type clientPort struct {
	in      *inbox
	connect connector
	ctx     context.Context // ends with the port
	close   context.CancelFunc
	running sync.WaitGroup
	closed  func() // is called at the end of Close; may be nil

	mu    sync.Mutex
	last  msg.Link
	links map[msg.Link]*clientLink // without those that were hung up
}

// maxConnections limits the requests of one link that are under way at once. With 10 ms to the master, it allows 3,200 a second.
const maxConnections = 32

// clientLink has the calls of one link.
type clientLink struct {
	wake chan struct{} // a request may be ready, or the link may end

	mu       sync.Mutex
	calls    *callQueue
	underWay int // requests
	hung     bool
}

func (l *clientLink) rouse() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

type (
	// connector returns the caller of a new link. An error makes the dial fail. After allowBatches, the caller also gets
	// wire.Acknowledgements.
	connector func(ctx context.Context, deliver func(msg.Message), allowBatches func()) (caller, error)
	// caller makes a call; several may run at once. For a subscription it returns a function for the events, for other calls nil. An
	// error ends the link.
	caller func(context.Context, msg.Message) (nextEvent, error)
	// nextEvent waits for the next event. After an error there are no more events.
	nextEvent func() (msg.Message, error)
)

// newClientPort returns a port whose dials always succeed: the first call shows whether the peer is reachable.
func newClientPort(in transport.Inbox, c func(deliver func(msg.Message)) caller) *clientPort {
	return newConnectingPort(in, func(_ context.Context, deliver func(msg.Message), _ func()) (caller, error) { return c(deliver), nil })
}

func newConnectingPort(in transport.Inbox, c connector) *clientPort {
	p := &clientPort{in: newInbox(in), connect: c, links: map[msg.Link]*clientLink{}}
	p.ctx, p.close = context.WithCancel(context.Background())
	return p
}

// Dial makes a link.
func (p *clientPort) Dial(peer msg.Node) (msg.Link, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx.Err() != nil {
		return 0, errClosed
	}
	p.last++
	l, calls := p.last, &clientLink{wake: make(chan struct{}, 1), calls: newCallQueue()}
	p.links[l] = calls
	p.running.Go(func() {
		err := p.serve(l, peer, calls)
		p.Hang(l)
		p.in.Down(l, err)
	})
	return l, nil
}

// Send queues a call.
func (p *clientPort) Send(e msg.Envelope) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.links[e.Link]
	if l == nil {
		return transport.ErrNoLink
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	defer l.rouse()
	return l.calls.add(e.Body)
}

// Hang ends a link after its queued calls.
func (p *clientPort) Hang(l msg.Link) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if calls := p.links[l]; calls != nil {
		delete(p.links, l)
		calls.mu.Lock()
		calls.hung = true
		calls.mu.Unlock()
		calls.rouse()
	}
}

// Close ends all links and waits for them.
func (p *clientPort) Close() error {
	p.mu.Lock()
	p.close()
	p.mu.Unlock()
	p.running.Wait()
	if p.closed != nil {
		p.closed()
	}
	return nil
}

// serve makes the calls of a link, and delivers the events of its subscription. It returns the reason for the end of the link.
func (p *clientPort) serve(l msg.Link, peer msg.Node, calls *clientLink) error {
	ctx, cancel := context.WithCancelCause(p.ctx)
	var working sync.WaitGroup
	defer working.Wait()
	defer cancel(nil)
	deliver := func(m msg.Message) { p.in.Deliver(msg.Envelope{Link: l, Body: m}) }
	call, err := p.connect(ctx, deliver, calls.allowBatches)
	if err != nil {
		return err
	}
	p.in.Up(l, peer, "")
	read := func(next nextEvent) {
		event, err := next()
		for ; err == nil; event, err = next() {
			calls.mu.Lock()
			calls.calls.noteEvent(event)
			calls.mu.Unlock()
			deliver(event)
			p.in.awaitRoom(ctx, l)
		}
		cancel(err)
	}
	// A sender goes on with the next request, because a new goroutine would have to grow its stack again.
	send := func(r queuedRequest) {
		for more := true; more; r, more = calls.next(&r) {
			next, err := call(ctx, r.message())
			if err != nil {
				cancel(err) // r stays in the queue, so the calls that wait for it are never sent
				return
			}
			if next != nil {
				working.Go(func() { read(next) })
			}
		}
	}
	for !calls.isOver() {
		for r, ok := calls.next(nil); ok; r, ok = calls.next(nil) {
			working.Go(func() { send(r) })
		}
		select {
		case <-calls.wake:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return errHung
}

func (l *clientLink) allowBatches() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.calls.batching = true
}

// isOver reports whether the link was hung up, and all its calls are answered.
func (l *clientLink) isOver() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.hung && l.calls.size == 0
}

// next notes that a request was answered, unless it is nil. It returns a request that may be sent now, and false if there is none.
func (l *clientLink) next(answered *queuedRequest) (r queuedRequest, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if answered != nil {
		l.underWay--
		l.calls.done(*answered)
		l.rouse() // more than one request may have waited for it
	}
	if l.underWay < maxConnections {
		if r, ok = l.calls.take(); ok {
			l.underWay++
		}
	}
	return r, ok
}

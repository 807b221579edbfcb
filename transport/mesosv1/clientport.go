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

// maxConnections limits the calls of one link that are under way at once. With 10 ms to the master, it allows 3,200 calls a second.
const maxConnections = 32

// clientLink has the calls of one link.
type clientLink struct {
	wake chan struct{} // a call is ready, or the link may end

	mu      sync.Mutex
	calls   callQueue
	senders int // goroutines that send calls
	hung    bool
}

func (l *clientLink) rouse() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

type (
	// connector returns the caller of a new link. An error makes the dial fail.
	connector func(ctx context.Context, deliver func(msg.Message)) (caller, error)
	// caller makes a call; several may run at once. For a subscription it returns a function for the events, for other calls nil. An
	// error ends the link.
	caller func(context.Context, msg.Message) (nextEvent, error)
	// nextEvent waits for the next event. After an error there are no more events.
	nextEvent func() (msg.Message, error)
)

// newClientPort returns a port whose dials always succeed: the first call shows whether the peer is reachable.
func newClientPort(in transport.Inbox, c func(deliver func(msg.Message)) caller) *clientPort {
	return newConnectingPort(in, func(_ context.Context, deliver func(msg.Message)) (caller, error) { return c(deliver), nil })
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
	l, calls := p.last, &clientLink{wake: make(chan struct{}, 1)}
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
	call, err := p.connect(ctx, deliver)
	if err != nil {
		return err
	}
	p.in.Up(l, peer, "")
	read := func(next nextEvent) {
		event, err := next()
		for ; err == nil; event, err = next() {
			deliver(event)
			p.in.awaitRoom(ctx, l)
		}
		cancel(err)
	}
	send := func() {
		for c := calls.next(nil); c != nil; c = calls.next(c) {
			next, err := call(ctx, c.body)
			if err != nil {
				cancel(err) // c stays in the queue, so the calls that wait for it are never sent
				return
			}
			if next != nil {
				working.Go(func() { read(next) })
			}
		}
	}
	for {
		more, over := calls.plan()
		if over {
			return errHung
		}
		for range more {
			working.Go(send)
		}
		select {
		case <-calls.wake:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// plan returns how many more senders to start. over means that the link was hung up, and all its calls are answered.
func (l *clientLink) plan() (more int, over bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	more = min(len(l.calls.ready), maxConnections-l.senders)
	l.senders += more
	return more, l.hung && l.calls.size == 0
}

// next notes that a sender's last call was answered, and returns its next one. After nil the sender must end.
func (l *clientLink) next(answered *queuedCall) *queuedCall {
	l.mu.Lock()
	defer l.mu.Unlock()
	if answered != nil {
		l.calls.done(answered)
	}
	c := l.calls.take()
	if c == nil {
		l.senders--
	}
	if len(l.calls.ready) > 0 && l.senders < maxConnections || l.hung {
		l.rouse()
	}
	return c
}

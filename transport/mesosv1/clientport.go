package mesosv1

import (
	"cmp"
	"context"
	"sync"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
)

// clientPort is the port of a scheduler or an executor that uses HTTP. Each link is a subscription with its calls.
type clientPort struct {
	in      transport.Inbox
	connect connector
	ctx     context.Context // ends with the port
	close   context.CancelFunc
	running sync.WaitGroup

	mu    sync.Mutex
	last  msg.Link
	calls map[msg.Link]chan msg.Message // queued calls
}

type (
	// connector returns the caller of a new link. An error makes the dial fail.
	connector func(ctx context.Context, deliver func(msg.Message)) (caller, error)
	// caller makes one call after the other. For a subscription it returns a function for the events, for other calls nil. An error ends the
	// link.
	caller func(context.Context, msg.Message) (nextEvent, error)
	// nextEvent waits for the next event. After an error there are no more events.
	nextEvent func() (msg.Message, error)
)

// newClientPort returns a port whose dials always succeed: the first call shows whether the peer is reachable.
func newClientPort(in transport.Inbox, c func(deliver func(msg.Message)) caller) *clientPort {
	return newConnectingPort(in, func(_ context.Context, deliver func(msg.Message)) (caller, error) { return c(deliver), nil })
}

func newConnectingPort(in transport.Inbox, c connector) *clientPort {
	p := &clientPort{in: &inbox{to: in}, connect: c, calls: map[msg.Link]chan msg.Message{}}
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
	l, calls := p.last, make(chan msg.Message, maxQueued)
	p.calls[l] = calls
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
	calls := p.calls[e.Link]
	if calls == nil {
		return transport.ErrNoLink
	}
	select {
	case calls <- e.Body:
		return nil
	default:
		return transport.ErrFull
	}
}

// Hang ends a link after its queued calls.
func (p *clientPort) Hang(l msg.Link) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if calls := p.calls[l]; calls != nil {
		close(calls)
		delete(p.calls, l)
	}
}

// Close ends all links and waits for them.
func (p *clientPort) Close() error {
	p.mu.Lock()
	p.close()
	p.mu.Unlock()
	p.running.Wait()
	return nil
}

// serve makes the calls of a link, and delivers the events of its subscription. It returns the reason for the end of the link.
func (p *clientPort) serve(l msg.Link, peer msg.Node, calls <-chan msg.Message) error {
	ctx, cancel := context.WithCancelCause(p.ctx)
	var reading sync.WaitGroup
	defer reading.Wait()
	defer cancel(nil)
	deliver := func(m msg.Message) { p.in.Deliver(msg.Envelope{Link: l, Body: m}) }
	call, err := p.connect(ctx, deliver)
	if err != nil {
		return err
	}
	p.in.Up(l, peer, "")
	for {
		select {
		case m, more := <-calls:
			if !more {
				return errHung
			}
			next, err := call(ctx, m)
			if err != nil {
				return cmp.Or(context.Cause(ctx), err)
			}
			if next == nil {
				continue
			}
			reading.Go(func() {
				event, err := next()
				for ; err == nil; event, err = next() {
					deliver(event)
				}
				cancel(err)
			})
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

package service_test

import (
	"bytes"
	"context"
	"io"
	"net"
	"slices"
	"sync/atomic"
	"time"
)

// A lineSpec describes each direction of the line between a machine and the master.
type lineSpec struct {
	mbit  int
	delay time.Duration
}

func (l lineSpec) timeFor(bytes int) time.Duration {
	return time.Duration(8*bytes) * time.Microsecond / time.Duration(l.mbit)
}

// A connection imitates TCP between a client and the master.
type connection struct {
	client, server *process
	opened         time.Time
	reset          context.CancelFunc // breaks both ends at once
	silent         atomic.Bool        // it carries nothing any more, not even its end
	hit            atomic.Bool        // by a fault, so it may end
}

// A socket is one end of a connection.
type socket struct {
	*connection
	ctx     context.Context // ends when it is closed
	close   func()
	peer    *socket
	packets chan packet // on their way to it
	unread  []byte
}

type packet struct {
	arrives time.Time
	data    []byte
}

// connect returns both ends of a connection. It calls broke if an end is closed although no fault has hit it.
func connect(client, server *process, broke func()) (near, far *socket) {
	whole, reset := context.WithCancel(context.Background())
	c := &connection{client: client, server: server, opened: time.Now(), reset: reset}
	end := func() *socket {
		ctx, cancel := context.WithCancel(whole)
		return &socket{connection: c, ctx: ctx, packets: make(chan packet, 128), close: func() {
			if !c.hit.Swap(true) {
				broke()
			}
			cancel()
		}}
	}
	near, far = end(), end()
	near.peer, far.peer = far, near
	return near, far
}

func (s *socket) Close() error {
	s.close()
	return nil
}

func (s *socket) Write(data []byte) (int, error) {
	line := s.client.machine.line
	for part := range slices.Chunk(data, 16<<10) {
		if !sleep(s.ctx, line.timeFor(len(part))) {
			return 0, net.ErrClosed
		}
		select {
		case s.peer.packets <- packet{time.Now().Add(line.delay), bytes.Clone(part)}:
		case <-s.ctx.Done():
			return 0, net.ErrClosed
		}
	}
	return len(data), nil
}

func (s *socket) Read(into []byte) (int, error) {
	if len(s.unread) == 0 {
		p := s.nextPacket()
		sleep(s.ctx, time.Until(p.arrives))
		awaitThaw(s.ctx, s.client.machine, s.server.machine)
		if s.silent.Load() {
			<-s.ctx.Done()
		}
		if s.ctx.Err() != nil {
			return 0, net.ErrClosed
		}
		if s.unread = p.data; p.data == nil {
			return 0, io.EOF
		}
	}
	n := copy(into, s.unread)
	s.unread = s.unread[n:]
	return n, nil
}

// nextPacket returns a packet without data at the end of the connection.
func (s *socket) nextPacket() packet {
	select {
	case p := <-s.packets:
		return p
	case <-s.ctx.Done():
	case <-s.peer.ctx.Done():
	}
	if len(s.packets) > 0 {
		return <-s.packets
	}
	return packet{arrives: time.Now().Add(s.client.machine.line.delay)}
}

// awaitThaw waits until the lines of both machines carry data, and reports whether it had to.
func awaitThaw(ctx context.Context, a, b *machine) (waited bool) {
	for {
		rest := time.Until(time.Unix(0, max(a.thaws.Load(), b.thaws.Load())))
		if rest <= 0 || !sleep(ctx, rest) {
			return waited
		}
		waited = true
	}
}

// sleep reports whether d has passed before the end of ctx.
func sleep(ctx context.Context, d time.Duration) bool {
	if d > 0 {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

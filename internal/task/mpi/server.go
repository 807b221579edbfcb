//go:build unix

package mpi

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"time"
)

// maxUnverified limits the connections that have not shown a signature yet. A new one replaces the oldest, so that silent connections
// cannot lock out the caller.
const maxUnverified = 256

// server carries out the orders that come to a member's port.
type server struct {
	secret string
	rank   int
	run    func(ctx context.Context, line string) (status int) // line may have variables. ctx ends when the caller hangs up
	end    func()
	signal func()

	turn       sync.Mutex // one line runs at a time
	mu         sync.Mutex
	unverified []net.Conn // oldest first
}

// serve returns when l is closed.
func (m *server) serve(l net.Listener) {
	for {
		c, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // such as too many open files
			time.Sleep(50 * time.Millisecond)
			continue
		}
		m.mu.Lock()
		if m.unverified = append(m.unverified, c); len(m.unverified) > maxUnverified {
			m.unverified[0].Close()
			m.unverified = slices.Delete(m.unverified, 0, 1)
		}
		m.mu.Unlock()
		go m.handle(&session{Conn: c, secret: m.secret, rank: m.rank})
	}
}

func (m *server) handle(s *session) {
	defer s.Close()
	_ = s.SetDeadline(time.Now().Add(handshakeTime))
	err := s.verify()
	m.mu.Lock()
	m.unverified = slices.DeleteFunc(m.unverified, func(c net.Conn) bool { return c == s.Conn })
	m.mu.Unlock()
	if err != nil || s.SetDeadline(time.Time{}) != nil || s.send(accepted, knowsVariables) != nil {
		return
	}
	switch s.header.Order {
	case end:
		m.end()
		return
	case passSignal:
		m.signal()
		_, _ = io.CopyN(io.Discard, s, 1) // the caller sends nothing more
		return
	}
	line, err := s.readLine()
	if err != nil {
		return
	}
	ctx, hungUp := context.WithCancel(context.Background())
	defer hungUp()
	go func() {
		_, _ = io.CopyN(io.Discard, s, 1) // the caller sends nothing more
		hungUp()
	}()
	m.turn.Lock()
	defer m.turn.Unlock()
	if ctx.Err() == nil {
		_ = s.send(exited, byte(m.run(ctx, line)))
	}
}

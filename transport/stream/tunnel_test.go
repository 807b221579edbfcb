package stream_test

import (
	"context"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/stream"
)

// tunnel is like an SSH channel whose peer falls silent: its Close interrupts nothing.
type tunnel struct {
	dialBlocks  bool // and ignores its context
	closeBlocks bool
	sends       int    // the number of calls of Send that do not block
	early       string // arrives before the silence
	late        string // arrives after it

	resumed <-chan struct{}
	closes  int
}

func (u *tunnel) dial(context.Context, msg.Node) (stream.Stream, error) {
	if u.dialBlocks {
		<-u.resumed
	}
	return u.stream(), nil
}

func (u *tunnel) stream() stream.Stream {
	return stream.Stream{Send: u.send, Recv: u.recv, Close: u.close}
}

func (u *tunnel) send([]byte) error {
	u.sends--
	if u.sends < 0 {
		<-u.resumed
	}
	return nil
}

func (u *tunnel) recv() ([]byte, error) {
	if text := u.early; text != "" {
		u.early = ""
		return []byte(text), nil
	}

	<-u.resumed
	return []byte(u.late), io.EOF
}

func (u *tunnel) close() error {
	u.closes++
	if u.closeBlocks {
		<-u.resumed
	}
	return nil
}

// roomInbox also passes on the calls of Room.
type roomInbox struct{ inbox }

func (r roomInbox) Room(msg.Link) <-chan struct{} {
	r.inbox <- "Room"
	return nil
}

// silence is a moment at which a tunnel falls silent.
type silence struct {
	tunnel tunnel
	served bool   // the peer has dialed
	down   string // in the cause of the Down; "": the node never hears of the link
}

var silences = map[string]silence{
	"dial":            {tunnel: tunnel{dialBlocks: true}, down: "no answer in 10s"},
	"request":         {tunnel: tunnel{late: welcome}, down: "no answer in 10s"},
	"awaited answer":  {tunnel: tunnel{sends: 1, late: welcome + heartbeat}, down: "no answer in 10s"},
	"dialed link":     {tunnel: tunnel{sends: 100, early: welcome, late: heartbeat}, down: "silent for 30s"},
	"full buffer":     {tunnel: tunnel{sends: 1, early: welcome, late: heartbeat}, down: "silent for 30s"},
	"awaited request": {tunnel: tunnel{late: hello}, served: true},
	"answer":          {tunnel: tunnel{early: hello, late: heartbeat}, served: true},
	"served link":     {tunnel: tunnel{sends: 100, early: hello, late: heartbeat}, served: true, down: "silent for 30s"},
}

type silenceCheck func(*testing.T, silence, transport.Port, inbox)

// run calls check during the silence. When the tunnel resumes, the node must hear nothing more, and all goroutines must end.
func (s silence) run(t *testing.T, check silenceCheck) {
	ctx, resume := context.WithCancel(t.Context())
	defer resume()
	line := s.tunnel
	line.resumed = ctx.Done()

	links := stream.New(line.dial)
	in := make(inbox, 10)
	port, err := links.Open(t.Context(), "master", roomInbox{in})
	require.NoError(t, err)
	t.Cleanup(func() { port.Close() })

	if s.served {
		go links.Serve(line.stream(), "")
	} else {
		_, err = port.Dial("x")
		require.NoError(t, err)
	}
	synctest.Wait()
	if len(in) > 0 {
		require.IsType(t, msg.Link(0), <-in)
	}

	check(t, s, port, in)

	resume()
	synctest.Wait()
	require.Empty(t, in)
	require.Equal(t, 1, line.closes)
}

func inEachSilence(t *testing.T, check silenceCheck) {
	for name, s := range silences {
		for _, s.tunnel.closeBlocks = range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/closeBlocks=%t", name, s.tunnel.closeBlocks), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { s.run(t, check) })
			})
		}
	}
}

// Without a Down, a node would never dial again.
func TestSilentTunnelEndsItsLink(t *testing.T) {
	inEachSilence(t, func(t *testing.T, s silence, _ transport.Port, in inbox) {
		time.Sleep(37 * time.Second) // 30 s of silence, and 6 s for the blocked calls
		if s.down != "" {
			require.Len(t, in, 1)
			require.ErrorContains(t, (<-in).(error), s.down)
		}
	})
}

func TestPortClosesBesideASilentTunnel(t *testing.T) {
	inEachSilence(t, func(t *testing.T, _ silence, port transport.Port, _ inbox) {
		closed := make(chan error, 1)
		go func() { closed <- port.Close() }()

		time.Sleep(12 * time.Second) // 5 s for the last messages, and 6 s for the blocked calls
		require.Len(t, closed, 1, "Close has not returned")
	})
}

func TestPortWaitsForARecvThatEndsSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, resume := context.WithTimeout(t.Context(), 10*time.Second)
		defer resume()
		line := tunnel{sends: 100, early: welcome, resumed: ctx.Done()}
		port, _ := dial(t, stream.New(line.dial), "x", "master")

		require.NoError(t, port.Close())
		require.Error(t, ctx.Err(), "Close has returned during a Recv")
	})
}

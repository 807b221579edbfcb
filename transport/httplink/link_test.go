package httplink_test

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/httplink"
)

// linked runs f in virtual time with a node that has a link, and the bare connection of its peer.
func linked(t *testing.T, f func(t *testing.T, p transport.Port, l msg.Link, in inbox, peer net.Conn)) {
	synctest.Test(t, func(t *testing.T) {
		here, peer := net.Pipe()
		dial := func(context.Context, string, string) (net.Conn, error) { return here, nil }
		_, p, in := open(t, httplink.Config{DialContext: dial}, "agent-1")
		l, err := p.Dial("master")
		require.NoError(t, err)
		_, err = http.ReadRequest(bufio.NewReader(peer))
		require.NoError(t, err)
		_, err = io.WriteString(peer, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: proffer-link\r\nProffer-Link-Version: 1\r\n\r\n")
		require.NoError(t, err)
		require.Equal(t, up{l, "master", ""}, in.next(t))
		f(t, p, l, in, peer)
		peer.Close()
	})
}

// frame is a message as it is sent.
func frame(text string) string {
	return string(binary.BigEndian.AppendUint32(nil, uint32(len(text)))) + text
}

// A peer that says nothing for 30 s is gone; pings are enough to stay.
func TestSilenceEndsALink(t *testing.T) {
	linked(t, func(t *testing.T, _ transport.Port, _ msg.Link, in inbox, peer net.Conn) {
		go func() { _, _ = io.Copy(io.Discard, peer) }()
		for range 10 {
			time.Sleep(29 * time.Second)
			_, err := io.WriteString(peer, frame(""))
			require.NoError(t, err)
		}
		require.Empty(t, in)
		last := time.Now()
		require.ErrorIs(t, in.next(t).(error), httplink.ErrSilent)
		require.Equal(t, 30*time.Second, time.Since(last))
	})
}

// An idle node pings every 10 s.
func TestPings(t *testing.T) {
	linked(t, func(t *testing.T, _ transport.Port, _ msg.Link, _ inbox, peer net.Conn) {
		last := time.Now()
		for range 2 {
			got := make([]byte, 4)
			_, err := io.ReadFull(peer, got)
			require.NoError(t, err)
			require.Equal(t, frame(""), string(got))
		}
		require.Equal(t, 20*time.Second, time.Since(last))
	})
}

// What cannot be a message ends the link, and the Down says why. What came before it is delivered.
func TestBrokenFrames(t *testing.T) {
	for sent, want := range map[string]string{
		"\x01\x00\x00\x01":             "announced a message of 16777217 bytes; 16777216 are allowed",
		frame("{}"):                    "cannot be read: unknown version of messages",
		frame(`{"v":1,"type":"Nope"}`): "cannot be read: unknown type of message",
		"\x00\x00\x00\x02{":            "broke within a message",
		"\x00":                         "the connection broke",
		"\xff\xff\xff\xff":             "hung up",
	} {
		linked(t, func(t *testing.T, _ transport.Port, _ msg.Link, in inbox, peer net.Conn) {
			_, err := io.WriteString(peer, frame(`{"v":1,"type":"Heartbeat"}`)+sent)
			require.NoError(t, err)
			peer.Close()
			require.Equal(t, msg.Heartbeat{}, in.next(t))
			require.ErrorContains(t, in.next(t).(error), want)
		})
	}
}

// A peer that does not read gets no more than 100,000 messages or 64 MiB to wait for it, and at the end 5 s.
// docs/design.md §4 queue of one link
func TestQueueIsBounded(t *testing.T) {
	for name, x := range map[string]struct {
		data  int // bytes of each message
		least int // messages that fit
		most  int
	}{
		"messages": {1, 100_000, 100_100}, // some are in the buffer of the connection
		"bytes":    {3 << 20, 15, 17},     // 4 MiB each, in base64
	} {
		t.Run(name, func(t *testing.T) {
			linked(t, func(t *testing.T, p transport.Port, l msg.Link, in inbox, _ net.Conn) {
				m, sent := msg.ExecutorMessage{Data: make([]byte, x.data)}, 0
				var err error
				for ; err == nil; sent++ {
					err = p.Send(msg.Envelope{Link: l, Body: m})
				}
				require.ErrorIs(t, err, transport.ErrFull)
				require.GreaterOrEqual(t, sent-1, x.least)
				require.LessOrEqual(t, sent-1, x.most)
				start := time.Now()
				p.Hang(l)
				require.ErrorIs(t, in.next(t).(error), httplink.ErrHung)
				require.Zero(t, time.Since(start), "the Down does not wait for the peer")
				require.NoError(t, p.Close())
				require.Equal(t, 5*time.Second, time.Since(start))
			})
		})
	}
}

// A message that is too large is refused where it is sent, and its link stands.
func TestTooLargeMessageIsRefused(t *testing.T) {
	linked(t, func(t *testing.T, p transport.Port, l msg.Link, _ inbox, peer net.Conn) {
		require.ErrorIs(t, p.Send(msg.Envelope{Link: l, Body: msg.ExecutorMessage{Data: make([]byte, 16<<20)}}), msg.ErrMessageBound)
		require.NoError(t, p.Send(msg.Envelope{Link: l, Body: msg.Heartbeat{}}))
		got := make([]byte, len(frame(`{"v":1,"type":"Heartbeat"}`)))
		_, err := io.ReadFull(peer, got)
		require.NoError(t, err)
		require.Equal(t, frame(`{"v":1,"type":"Heartbeat"}`), string(got))
	})
}

// Close sends what waits and says goodbye, then waits until the peer has read it.
func TestCloseLosesNothing(t *testing.T) {
	linked(t, func(t *testing.T, p transport.Port, l msg.Link, _ inbox, peer net.Conn) {
		require.NoError(t, p.Send(msg.Envelope{Link: l, Body: msg.Heartbeat{}}))
		closed := make(chan struct{})
		go func() { p.Close(); close(closed) }()
		synctest.Wait() // until Close has stopped the calls of the inbox, which has no room for all that follows

		want := frame(`{"v":1,"type":"Heartbeat"}`) + "\xff\xff\xff\xff"
		got := make([]byte, len(want))
		_, err := io.ReadFull(peer, got)
		require.NoError(t, err)
		require.Equal(t, want, string(got))
		_, err = io.WriteString(peer, strings.Repeat(frame(`{"v":1,"type":"Heartbeat"}`), 1000)) // it reads on
		require.NoError(t, err)
		synctest.Wait()
		select {
		case <-closed:
			t.Fatal("Close did not wait")
		default:
		}
		peer.Close()
		<-closed
	})
}

// A peer that does not answer a dial is given up after 10 s.
func TestDialIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dial := func(context.Context, string, string) (net.Conn, error) {
			here, peer := net.Pipe()
			go func() { _, _ = io.Copy(io.Discard, peer) }()
			return here, nil
		}
		_, p, in := open(t, httplink.Config{DialContext: dial}, "agent-1")
		start := time.Now()
		_, err := p.Dial("master")
		require.NoError(t, err)
		require.ErrorContains(t, in.next(t).(error), "no answer in 10s")
		require.Equal(t, 10*time.Second, time.Since(start))

		_, err = p.Dial("master")
		require.NoError(t, err)
		synctest.Wait()
		require.NoError(t, p.Close())
		require.Equal(t, 10*time.Second, time.Since(start), "Close does not wait for an answer")
	})
}

// tunnel is a connection whose Close interrupts nothing, like an SSH channel to a silent peer.
type tunnel struct{ net.Conn }

func (tunnel) Close() error { return nil }

func TestSilentTunnelEndsItsLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, peer := net.Pipe()
		defer peer.Close()
		dial := func(context.Context, string, string) (net.Conn, error) { return tunnel{here}, nil }
		_, port, in := open(t, httplink.Config{DialContext: dial}, "agent-1")

		_, err := port.Dial("master")
		require.NoError(t, err)
		require.ErrorContains(t, in.next(t).(error), "no answer in 10s")
		require.NoError(t, port.Close())
	})
}

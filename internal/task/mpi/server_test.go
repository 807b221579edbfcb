//go:build unix

package mpi

import (
	"bytes"
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const testSecret = "the secret of this launch"

// testMember is member 1, on loopback. It records lines in place of running them.
type testMember struct {
	launch
	lines chan string
	ends  atomic.Int32
}

func loopback(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	return l
}

func newTestMember(t *testing.T, run func(context.Context, string) int) *testMember {
	l := loopback(t)
	m := &testMember{launch: launch{Secret: testSecret, Peers: []string{"", l.Addr().String()}}, lines: make(chan string, 100)}
	if run == nil {
		run = func(_ context.Context, line string) int { m.lines <- line; return 7 }
	}
	go (&server{secret: testSecret, rank: 1, run: run, end: func() { m.ends.Add(1) }}).serve(l)
	return m
}

func (m *testMember) dial(t *testing.T) net.Conn {
	c, err := net.Dial("tcp", m.Peers[1])
	require.NoError(t, err)
	require.NoError(t, c.SetDeadline(time.Now().Add(time.Minute)))
	t.Cleanup(func() { c.Close() })
	return c
}

// works checks that the member still serves its launch, and that it has done nothing else.
func (m *testMember) works(t *testing.T) {
	status, err := m.run(t.Context(), 1, "proper")
	require.NoError(t, err)
	require.Equal(t, []any{7, "proper", 0, int32(0)}, []any{status, <-m.lines, len(m.lines), m.ends.Load()})
}

// recorder keeps what crosses a connection.
type recorder struct {
	net.Conn
	sent, received bytes.Buffer
}

func (r *recorder) Write(p []byte) (int, error) { return io.MultiWriter(&r.sent, r.Conn).Write(p) }
func (r *recorder) Read(p []byte) (int, error)  { return io.TeeReader(r.Conn, &r.received).Read(p) }

func awaitClose(t *testing.T, c net.Conn) {
	_, err := io.Copy(io.Discard, c)
	if e, ok := err.(net.Error); ok {
		require.False(t, e.Timeout(), "the member keeps the connection")
	}
}

func TestOnlySignedOrdersCount(t *testing.T) {
	m := newTestMember(t, nil)
	for _, o := range []order{runLine, end} {
		for _, s := range []*session{{secret: "another", rank: 1}, {rank: 1}, {secret: testSecret, rank: 2}} {
			s.Conn = m.dial(t)
			require.Error(t, s.ask(o, "wrong"))
			_, _ = io.WriteString(s, "wrong")
			awaitClose(t, s)
		}
	}

	changed := &session{Conn: m.dial(t), secret: testSecret, rank: 1}
	require.NoError(t, changed.ask(runLine, "right"))
	_, _ = io.WriteString(changed, "wrong")
	awaitClose(t, changed)
	m.works(t)
}

func TestARecordedOrderIsUseless(t *testing.T) {
	m := newTestMember(t, nil)
	r := &recorder{Conn: m.dial(t)}
	s := &session{Conn: r, secret: testSecret, rank: 1}
	require.NoError(t, s.ask(runLine, "once"))
	_, _ = io.WriteString(s, "once")
	_, err := s.receive(exited)
	require.NoError(t, err)
	require.Equal(t, "once", <-m.lines)
	require.NotContains(t, r.sent.String()+r.received.String(), testSecret)

	again := m.dial(t)
	_, _ = again.Write(r.sent.Bytes())
	awaitClose(t, again)
	m.works(t)

	// Nor can another program on the port use the recorded answers.
	l := loopback(t)
	go func() {
		if c, err := l.Accept(); err == nil {
			_, _ = c.Write(r.received.Bytes())
			_, _ = io.Copy(io.Discard, c)
			c.Close()
		}
	}()
	m.Peers[1] = l.Addr().String()
	require.ErrorIs(t, (&session{Conn: m.dial(t), secret: testSecret, rank: 1}).ask(runLine, "once"), errSignature)
}

func TestOtherConnectionsDoNotDisturb(t *testing.T) {
	began, finish := make(chan struct{}), make(chan struct{})
	m := newTestMember(t, func(ctx context.Context, line string) int {
		if line == "long" {
			close(began)
			<-finish
		}
		assert.NoError(t, ctx.Err())
		return 0
	})
	var long sync.WaitGroup
	long.Go(func() {
		_, err := m.run(t.Context(), 1, "long")
		assert.NoError(t, err)
	})
	<-began

	oldest := m.dial(t)
	for range maxUnverified + 10 {
		m.dial(t) // silent
	}
	require.NoError(t, oldest.SetDeadline(time.Now().Add(handshakeTime*9/10)))
	awaitClose(t, oldest)
	endless := m.dial(t)
	for text := bytes.Repeat([]byte("GET / HTTP/1.1\r\n"), 100); ; {
		if _, err := endless.Write(text); err != nil {
			break
		}
	}
	awaitClose(t, endless)

	close(finish)
	long.Wait()
	_, err := m.run(t.Context(), 1, "next")
	require.NoError(t, err)
}

func TestOneLineRunsAtATime(t *testing.T) {
	var running atomic.Int32
	m := newTestMember(t, func(_ context.Context, line string) int {
		assert.EqualValues(t, 1, running.Add(1))
		time.Sleep(5 * time.Millisecond)
		running.Add(-1)
		return len(line)
	})
	var all sync.WaitGroup
	for n := range 8 {
		all.Go(func() {
			status, err := m.run(t.Context(), 1, strings.Repeat("x", n))
			assert.NoError(t, err)
			assert.Equal(t, n, status)
		})
	}
	all.Wait()
	_, err := m.run(t.Context(), 1, strings.Repeat("x", maxLine+1))
	require.ErrorContains(t, err, "at most")
}

func TestALineEndsAfterItsCaller(t *testing.T) {
	t.Parallel()
	ctx, hangUp := context.WithCancel(t.Context())
	m := newTestMember(t, func(ctx context.Context, line string) int { hangUp(); return runInShell(ctx, line) })
	_, err := m.run(ctx, 1, "sleep 600; true")
	require.ErrorContains(t, err, "lost member 1")
	status, err := m.run(t.Context(), 1, "exit 3")
	require.NoError(t, err)
	require.Equal(t, 3, status)
}

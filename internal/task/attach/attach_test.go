//go:build unix

package attach

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

var task = Task{"F", "t"}

// rig is an agent whose clients log in by their user name alone.
type rig struct {
	Server
	t   *testing.T
	url string
}

func newRig(t *testing.T) *rig {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP) // under nohup, the commands would else ignore it
	t.Cleanup(func() { signal.Stop(hangups) })
	r := &rig{t: t}
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		user, _, _ := q.BasicAuth()
		r.Serve(w, q, user)
	}))
	t.Cleanup(func() { r.Close(); web.Close() })
	r.url = web.URL
	return r
}

type plainCommand struct{ *exec.Cmd }

func (c plainCommand) HangUp() { _ = c.Process.Signal(syscall.SIGHUP) }
func (plainCommand) EndInput() {}

// launch lets a line of ann wait for a client. The result has how it has ended.
func (r *rig) launch(c *Client, line string) <-chan error {
	ended := make(chan error, 1)
	go func() {
		s, err := r.Await(r.t.Context(), task, c.Digest(), "ann")
		shell := exec.CommandContext(r.t.Context(), "sh", "-c", line)
		if err == nil {
			err = s.Start("", func(files [3]*os.File, _ *os.File) (Command, error) {
				shell.Stdin, shell.Stdout, shell.Stderr = files[0], files[1], files[2]
				return plainCommand{shell}, shell.Start()
			})
		}
		if err == nil {
			err = shell.Wait()
			s.Ended()
		}
		ended <- err
	}()
	return ended
}

func (r *rig) run(ctx context.Context, c *Client, user string, over <-chan struct{}, stdout, stderr io.Writer) error {
	return c.Run(ctx, Agent{r.url, func(q *http.Request) (*http.Response, error) {
		q.SetBasicAuth(user, "")
		return http.DefaultClient.Do(q)
	}}, task, over, [2]io.Writer{stdout, stderr})
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func TestAllBytesArrive(t *testing.T) {
	r := newRig(t)
	for seed := range long.Seeds(t, 12) {
		random := rand.New(rand.NewPCG(seed, 0))
		data := make([]byte, (1<<(2*(seed%12)))-1)
		_, _ = rand.NewChaCha8([32]byte{byte(seed)}).Read(data)
		all := iotest.DataErrReader(bytes.NewReader(data))
		c := NewClient(readerFunc(func(p []byte) (int, error) { return all.Read(p[:1+random.IntN(len(p))]) }))
		ended := r.launch(c, "cat; echo end >&2")
		var out, errs bytes.Buffer
		require.NoError(t, r.run(t.Context(), c, "ann", nil, &out, &errs))
		require.True(t, bytes.Equal(data, out.Bytes()), "seed %d", seed)
		require.Equal(t, "end\n", errs.String())
		require.NoError(t, <-ended)
	}
}

func TestOnlyTheLaunchingClientConnects(t *testing.T) {
	r, c := newRig(t), NewClient(strings.NewReader("mine"))
	ended := r.launch(c, "cat")
	var out bytes.Buffer
	require.ErrorContains(t, r.run(t.Context(), NewClient(nil), "ann", nil, &out, &out), "403")
	require.ErrorContains(t, r.run(t.Context(), &Client{secret: c.Digest()}, "ann", nil, &out, &out), "403")
	require.ErrorContains(t, r.run(t.Context(), c, "bob", nil, &out, &out), "403")
	require.NoError(t, r.run(t.Context(), c, "ann", nil, &out, &out))
	require.NoError(t, <-ended)
	require.Equal(t, "mine", out.String())
	over := make(chan struct{})
	close(over)
	require.ErrorIs(t, r.run(t.Context(), &Client{secret: c.secret}, "ann", over, &out, &out), ErrNotStarted, "a second time")
}

// A command that reads nothing stops the writer, and still learns that its client has vanished.
func TestVanishedClientBehindAFullPipe(t *testing.T) {
	var read atomic.Int64
	r, c := newRig(t), NewClient(readerFunc(func(p []byte) (int, error) { read.Add(1); return len(p), nil }))
	ended := r.launch(c, "exec sleep 300")
	ctx, vanish := context.WithCancel(t.Context())
	go func() { _ = r.run(ctx, c, "ann", nil, io.Discard, io.Discard) }()
	require.Eventually(t, func() bool { return read.Load() >= window }, time.Minute, time.Millisecond)
	vanish()
	require.ErrorContains(t, <-ended, "hangup")
	require.Less(t, read.Load(), int64(2*window))
}

// The command must not take a part of its input for the whole.
func TestBrokenInputHasNoEnd(t *testing.T) {
	cause := errors.New("bad disk")
	r, c := newRig(t), NewClient(io.MultiReader(strings.NewReader("part"), iotest.ErrReader(cause)))
	ended := r.launch(c, "read line")
	require.ErrorIs(t, r.run(t.Context(), c, "ann", nil, io.Discard, io.Discard), cause)
	require.ErrorContains(t, <-ended, "hangup")
}

// playAgent connects c to an agent in memory whose command has started, and returns the kinds of the frames of the next minute.
func playAgent(t *testing.T, c *Client) (kinds []kind) {
	ours, theirs := net.Pipe()
	defer ours.Close()
	upgrade := func(*http.Request) (*http.Response, error) {
		return &http.Response{StatusCode: http.StatusSwitchingProtocols, Body: theirs}, nil
	}
	go func() { _ = c.Run(t.Context(), Agent{Do: upgrade}, task, nil, [2]io.Writer{}) }()
	agent := newConn(ours, ours)
	require.NoError(t, errors.Join(agent.send(started, nil), ours.SetDeadline(time.Now().Add(time.Minute-1))))
	for {
		k, _, err := agent.receive()
		if err != nil {
			return kinds
		}
		kinds = append(kinds, k)
	}
}

func TestSignalSoonAfterTheEndOfTheInput(t *testing.T) {
	for delay, complete := range map[time.Duration]bool{0: false, 50 * time.Millisecond: false, time.Second: true} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), delay)
			defer cancel()
			c := NewClient(strings.NewReader("part"))
			c.Interrupted = ctx.Done()
			require.Equal(t, complete, slices.Contains(playAgent(t, c), endOfInput), delay)
		})
	}
}

// Each side keeps a silent connection busy, because the other side may be of an older release.
func TestHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		require.Contains(t, playAgent(t, NewClient(strings.NewReader(""))), heartbeat)

		ours, theirs := net.Pipe()
		client, s := newConn(ours, ours), newSession(newConn(theirs, theirs), nil)
		defer s.Close()
		defer s.Ended()
		go s.copyOutput("")
		for _, want := range []kind{started, heartbeat, heartbeat} {
			require.NoError(t, ours.SetDeadline(time.Now().Add(30*time.Second)))
			got, _, err := client.receive()
			require.Equal(t, []any{want, nil}, []any{got, err})
		}
	})
}

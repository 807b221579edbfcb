package mesosv1_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/output"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const stdoutPath = "/frameworks/F/executors/E/runs/latest/stdout"

type doerFunc func(*http.Request) (*http.Response, error)

func (f doerFunc) Do(r *http.Request) (*http.Response, error) { return f(r) }

// answerOf serves a request without a network.
func answerOf(h http.Handler, r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Result(), nil
}

// newSandbox returns an agent's API, and the sandbox of stdoutPath.
func newSandbox(t *testing.T) (mesosv1.AgentAPI, *os.Root) {
	work := t.TempDir()
	dir := filepath.Join(work, "frameworks/F/executors/E/runs/C")
	require.NoError(t, os.MkdirAll(dir, 0o700))
	box, err := os.OpenRoot(dir)
	require.NoError(t, err)
	t.Cleanup(func() { box.Close() })
	return mesosv1.AgentAPI{Files: mesosv1.Sandboxes{WorkDir: work}}, box
}

func isSubsequence(part, whole []byte) bool {
	for _, b := range whole {
		if len(part) > 0 && part[0] == b {
			part = part[1:]
		}
	}
	return len(part) == 0
}

// Whatever happens between two reads, each byte that the command wrote is either copied, in order, or counted as missing.
func TestCopyAccountsForEveryByte(t *testing.T) {
	whole, incomplete := 0, 0
	for seed := range long.Seeds(t, long.Or(t, 600, 30)) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			api, box := newSandbox(t)
			file, err := box.OpenFile("stdout", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
			require.NoError(t, err)
			limit, letters := 8+random.IntN(40), []string{"a", "ab\n", "abcdefghijklmnopqrstuvwxyz\n"}[random.IntN(3)]
			w := output.NewWriter(box, file, "stdout", int64(limit), func(f *os.File) {
				if filepath.Base(f.Name()) == "stdout" {
					file = f
				}
			})
			var written, got bytes.Buffer
			ended, steps, faults := make(chan struct{}), random.IntN(12), seed%2 == 0
			step := func() {
				most := limit / 3
				if faults {
					most = 3 * limit
				}
				chunk := make([]byte, random.IntN(most))
				for i := range chunk {
					chunk[i] = letters[random.IntN(len(letters))]
				}
				written.Write(chunk)
				_, _ = w.Write(chunk)
				if faults && random.IntN(20) == 0 {
					file.Close() // all writes fail, as on a full disk
				}
				if faults && random.IntN(20) == 0 {
					_ = box.Remove([]string{"stdout", "stdout.1"}[random.IntN(2)])
				}
			}
			client := mesosv1.AgentClient{URL: "http://agent", HTTP: doerFunc(func(r *http.Request) (*http.Response, error) {
				if random.IntN(4) == 0 {
					return nil, syscall.ECONNREFUSED // the agent restarts
				}
				if steps--; steps >= 0 {
					step()
				} else if steps == -1 {
					w.Close()
					close(ended)
				}
				return answerOf(api, r)
			})}
			err = client.Copy(t.Context(), &got, stdoutPath, ended)
			if written.Len() == 0 && errors.Is(err, mesosv1.ErrNoFile) {
				return
			}
			if missing, ok := errors.AsType[*mesosv1.MissingError](err); ok && faults {
				incomplete++
				require.EqualValues(t, written.Len()-got.Len(), missing.Replaced+missing.Dropped, "seed %d", seed)
				require.True(t, isSubsequence(got.Bytes(), written.Bytes()), "seed %d", seed)
				return
			}
			whole++
			require.NoError(t, err, "seed %d", seed)
			require.Equal(t, written.String(), got.String(), "seed %d", seed)
		})
	}
	require.Positive(t, min(whole, incomplete))
}

// A file without a record is copied, too. What a command writes after it has emptied the file is new.
func TestCopyOfAPlainFile(t *testing.T) {
	for _, older := range []bool{false, true} {
		api, box := newSandbox(t)
		require.NoError(t, box.WriteFile("stdout", []byte("a long line\n"), 0o600))
		var got bytes.Buffer
		ended := make(chan struct{})
		client := mesosv1.AgentClient{URL: "http://agent", HTTP: doerFunc(func(r *http.Request) (*http.Response, error) {
			if older && r.Method == http.MethodGet {
				return answerOf(http.NotFoundHandler(), r)
			}
			if text, _ := box.ReadFile("stdout"); got.Len() > 0 && string(text) != "short\n" {
				require.NoError(t, box.WriteFile("stdout", []byte("short\n"), 0o600))
				close(ended)
			}
			return answerOf(api, r)
		})}
		require.NoError(t, client.Copy(t.Context(), &got, stdoutPath, ended))
		require.Equal(t, "a long line\nshort\n", got.String())
	}
}

func TestCopyGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, box := newSandbox(t)
		ended := make(chan struct{})
		try := func(do doerFunc) (time.Duration, error) {
			start := time.Now()
			err := (&mesosv1.AgentClient{URL: "http://agent", HTTP: do}).Copy(t.Context(), io.Discard, stdoutPath, ended)
			return time.Since(start), err
		}
		serve := func(r *http.Request) (*http.Response, error) { return answerOf(api, r) }

		took, err := try(func(r *http.Request) (*http.Response, error) {
			return answerOf(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "not yours", http.StatusForbidden) }), r)
		})
		require.ErrorContains(t, err, "403 Forbidden: not yours")
		require.ErrorAs(t, err, new(*mesosv1.StatusError))
		require.Zero(t, took, "who may not read hears so at once")

		time.AfterFunc(time.Hour, func() { close(ended) })
		took, err = try(func(r *http.Request) (*http.Response, error) { <-r.Context().Done(); return nil, context.Canceled })
		require.ErrorIs(t, err, mesosv1.ErrSilent)
		require.InDelta(t, time.Hour+time.Minute/2, took, float64(time.Minute/2), "a frozen agent is given up only after the end")

		_, err = try(serve)
		require.ErrorIs(t, err, mesosv1.ErrNoFile)

		require.NoError(t, box.WriteFile("stdout", nil, 0o600))
		require.NoError(t, box.WriteFile(".stdout.parts", nil, 0o600))
		_, err = try(serve)
		require.Equal(t, &mesosv1.MissingError{Dropped: -1}, err, "the disk had no room for the record")
	})
}

//go:build unix

package process_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
)

// checkServer returns the first result of an HTTP health check of a server.
func checkServer(t *testing.T, timeout time.Duration, server http.HandlerFunc) msg.TaskStatus {
	web := httptest.NewServer(server)
	defer web.Close()

	check := msg.CheckInfo{HTTP: &msg.HTTPCheck{Port: web.Listener.Addr().(*net.TCPAddr).Port}, Timeout: timeout}
	return start(t, process.Options{}).health("t", check)
}

// Mesos checks with curl, which accepts any type, asks for no compression, and reads the whole body.
func TestHTTPCheckActsLikeCurl(t *testing.T) {
	written := make(chan error, 1)
	s := checkServer(t, time.Minute, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Accept") != "*/*" || r.Header.Get("Accept-Encoding") != "" {
			w.WriteHeader(http.StatusNotAcceptable)
		}
		_, err := w.Write(make([]byte, 20<<20))
		written <- err
	})
	require.True(t, *s.Healthy, s.Message)
	require.NoError(t, <-written)
}

func TestHTTPCheckOfAServerThatDiesAfterItsHeaders(t *testing.T) {
	s := checkServer(t, time.Minute, func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Length", "100") })
	require.False(t, *s.Healthy)
	require.Contains(t, s.Message, "answers 200 OK, but its body is incomplete")
}

func TestHTTPCheckOfAServerThatHangsAfterItsHeaders(t *testing.T) {
	long.Only(t, "waits for timeouts")
	for _, headers := range []string{"200 OK", "101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: other"} {
		s := checkServer(t, 3*time.Second, func(w http.ResponseWriter, _ *http.Request) {
			conn, _, _ := http.NewResponseController(w).Hijack()
			defer conn.Close()

			fmt.Fprintf(conn, "HTTP/1.1 %s\r\n\r\n", headers)
			_, _ = io.Copy(io.Discard, conn) // until the check leaves
		})
		require.False(t, *s.Healthy)
		require.Regexp(t, "its body took longer than the timeout of 3s; .* endless stream", s.Message)
	}
}

func TestHTTPCheckOfAFastEndlessStream(t *testing.T) {
	long.Only(t, "reads a GiB")
	s := checkServer(t, time.Hour, func(w http.ResponseWriter, _ *http.Request) {
		chunk := make([]byte, 1<<20)
		for err := error(nil); err == nil; {
			_, err = w.Write(chunk)
		}
	})
	require.False(t, *s.Healthy)
	require.Regexp(t, "more than 1 GiB; .* endless stream", s.Message)
}

//go:build unix

package process

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/offer/msg"
)

// slowServer answers all requests of the test in memory, so that the clock of synctest can run. It sends head, and then one byte after
// each pause.
func slowServer(t *testing.T, head string, pause time.Duration) {
	serve := func(conn net.Conn) {
		defer conn.Close()
		_, err := http.ReadRequest(bufio.NewReader(conn))
		for next := head; err == nil; next = "x" {
			_, err = io.WriteString(conn, next)
			select {
			case <-time.After(pause):
			case <-t.Context().Done():
				return
			}
		}
	}
	before := http.DefaultClient.Transport
	t.Cleanup(func() { http.DefaultClient.Transport = before })
	http.DefaultClient.Transport = &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go serve(server)
		return client, nil
	}}
}

// A download fails if its server is silent for a minute, or if it takes an hour.
func TestFetchTimeLimits(t *testing.T) {
	const ok = "HTTP/1.1 200 OK\r\n\r\n"
	for name, c := range map[string]struct {
		head         string
		pause, after time.Duration
		want         string
	}{
		"no answer":        {"", time.Hour, time.Minute, "the server sent nothing for 1m0s"},
		"the body stops":   {ok + "x", time.Hour, time.Minute, "the server sent nothing for 1m0s"},
		"the body is slow": {ok, 59 * time.Second, time.Hour, "not fetched within 1h0m0s"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				slowServer(t, c.head, c.pause)
				start := time.Now()
				err := new(Launcher).fetch(t.Context(), reaper.Command{Dir: t.TempDir()}, []msg.URI{{Value: "http://127.0.0.1/file"}})
				require.ErrorIs(t, err, ErrCommand)
				require.ErrorContains(t, err, c.want)
				require.Equal(t, c.after, time.Since(start))
			})
		})
	}
}

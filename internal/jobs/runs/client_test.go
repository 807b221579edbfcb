package runs

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A standby names the leader, on another host. The password and the body arrive there, always over TLS. A frozen master delays nothing.
func TestTheClientFindsTheLeader(t *testing.T) {
	serve := func(f http.HandlerFunc) *httptest.Server {
		s := httptest.NewTLSServer(f)
		t.Cleanup(s.Close)
		return s
	}
	leader := serve(func(w http.ResponseWriter, r *http.Request) {
		switch _, password, _ := r.BasicAuth(); {
		case password != "secret":
			w.WriteHeader(http.StatusUnauthorized)
		case r.ContentLength > 0:
			_, _ = w.Write(encode(Receipt{ID: "r7"}))
		default:
			_, _ = w.Write(encode(true))
		}
	})
	standby := serve(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, strings.Replace(leader.URL, "https://127.0.0.1", "http://localhost", 1)+r.URL.RequestURI(), http.StatusTemporaryRedirect)
	})
	frozen := serve(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	client := leader.Client()
	client.Transport.(*http.Transport).TLSClientConfig.ServerName = "127.0.0.1" // the certificate does not have localhost
	for _, masters := range [][]string{{standby.URL}, {frozen.URL, standby.URL}, {frozen.URL, leader.URL}} {
		c := &Client{Masters: masters, HTTP: client, User: "ann", Password: "secret", Patience: time.Minute}
		r, err := c.Submit(t.Context(), "ann", new(job("a", 1, 1)), Options{})
		require.NoError(t, err)
		require.Equal(t, "r7", r.ID)
	}
	leader.Close()
	_, err := (&Client{Masters: []string{standby.URL}, HTTP: client}).Submit(t.Context(), "ann", new(job("a", 1, 1)), Options{})
	require.ErrorContains(t, err, "the leader does not answer")
}

// The master stores a kill, and fails before it answers. For the retry, the run has ended.
func TestAKillWhoseAnswerIsLostCounts(t *testing.T) {
	var ended atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !ended.Swap(true) {
			panic(http.ErrAbortHandler)
		}
		_, _ = w.Write(encode(false))
	}))
	defer server.Close()

	c := &Client{Masters: []string{server.URL}, Patience: time.Minute}
	for _, want := range []bool{true, false} {
		killed, err := c.Kill(t.Context(), "r1", nil)
		require.NoError(t, err)
		require.Equal(t, want, killed)
	}
}

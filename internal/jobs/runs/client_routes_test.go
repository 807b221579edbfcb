package runs

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
)

// statusFunc plays masters and proxies, without a network. It returns the status of a request.
type statusFunc func(*http.Request) int

func (f statusFunc) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.WriteHeader(f(r))
	_, _ = w.WriteString("null")

	answer := w.Result()
	answer.Request = r
	return answer, nil
}

func playedClient(play statusFunc, masters ...string) *Client {
	return &Client{Masters: masters, HTTP: &http.Client{Transport: play}, Patience: time.Minute, Routes: new(httpclient.Routes)}
}

func TestA404IsFinalOnlyAtTheFirstContact(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		back := time.Now().Add(time.Hour)
		c := playedClient(func(r *http.Request) int {
			if time.Now().Before(back) || strings.HasSuffix(r.URL.Path, "/kill-now") {
				return http.StatusNotFound
			}
			return http.StatusOK
		}, "http://a")

		began := time.Now()
		_, err := c.Why(t.Context(), "r1")
		require.Equal(t, http.StatusNotFound, codeOf(err))
		require.Zero(t, time.Since(began))

		back = began
		_, err = c.List(t.Context(), "name", true)
		require.NoError(t, err)

		back = time.Now().Add(30 * time.Second)
		_, err = c.Commands(t.Context(), "r1", nil, 0, true)
		require.NoError(t, err)

		back = time.Now().Add(time.Hour)
		_, err = c.Why(t.Context(), "r1")
		require.ErrorContains(t, err, "lost its route to the master: 404")
		require.Zero(t, codeOf(err))
	})
}

// The master dies while it has a submission. Its proxy answers 502, and then drops the route.
func TestASubmissionOutlastsALostRoute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		statuses := []int{http.StatusBadGateway, http.StatusNotFound, http.StatusNotFound, http.StatusOK}
		c := playedClient(func(*http.Request) (status int) {
			status, statuses = statuses[0], statuses[1:]
			return status
		}, "http://a")

		_, err := c.Submit(t.Context(), "ann", new(job("a", 1, 1)), Options{})
		require.NoError(t, err)
	})
}

func TestA404OfOneMasterHidesNoElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		elected := time.Now().Add(10 * time.Second)
		c := playedClient(func(r *http.Request) int {
			switch {
			case r.URL.Host == "a":
				return http.StatusNotFound
			case time.Now().Before(elected):
				return http.StatusServiceUnavailable
			}
			return http.StatusOK
		}, "http://a", "http://b")

		_, err := c.Why(t.Context(), "r1")
		require.NoError(t, err)
	})
}

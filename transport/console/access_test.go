package console

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// startCluster starts a master with its page.
func startCluster(t *testing.T, cfg master.Config) *Console {
	c, _ := startClusterWith(t, cfg, Options{})
	return c
}

// startClusterWith also returns the master's network.
func startClusterWith(t *testing.T, cfg master.Config, o Options) (*Console, *inproc.Network) {
	ctx, cancel := context.WithCancel(context.Background())
	network := inproc.NewLive(inproc.Config{})
	api := mesosv1.Wrap(network, mesosv1.Options{})
	node, err := host.OpenMaster(ctx, api, cfg)
	require.NoError(t, err)
	var running sync.WaitGroup
	running.Go(func() { _ = node.Run(ctx) })
	c := New(node, api, o)
	t.Cleanup(func() {
		require.NoError(t, c.Close())
		cancel()
		running.Wait()
		require.NoError(t, network.Close())
	})
	require.Eventually(t, node.Leading, 20*time.Second, time.Millisecond)
	return c, network
}

func as(principal string, r *http.Request) *http.Request {
	return r.WithContext(mesosv1.WithPrincipal(r.Context(), principal))
}

// Names of users cannot become a part of the page: browsers are told to load and run its own files only.
func TestPolicy(t *testing.T) {
	c := startCluster(t, master.Config{})
	for path, kind := range map[string]string{"/": "text/html", "/console/page.js": "text/javascript", "/console/page.css": "text/css"} {
		w := httptest.NewRecorder()
		c.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		require.Equal(t, http.StatusOK, w.Code, path)
		require.Contains(t, w.Header().Get("Content-Type"), kind)
		require.Contains(t, w.Header().Get("Content-Security-Policy"), "default-src 'none'; script-src 'self'")
		require.Equal(t, "nosniff", w.Header().Get("X-Content-Type-Options"))
	}
}

// look reads what a principal is shown.
func look(t *testing.T, c *Console, principal, view string) string {
	f, err := c.watch(principal)
	require.NoError(t, err)
	defer c.leave(f)
	for deadline := time.Now().Add(20 * time.Second); ; time.Sleep(time.Millisecond) {
		d, _, ready := c.document(t.Context(), f, query{view: view, limit: defaultRows})
		if ready {
			text, err := json.Marshal(d)
			require.NoError(t, err)
			return string(text)
		}
		require.False(t, time.Now().After(deadline))
	}
}

// The first books of a feed can arrive between the two steps of a page: it has found no version to read the roles for, and then finds books.
func TestAPageIsNotReadyWithoutItsRoles(t *testing.T) {
	c := startCluster(t, master.Config{})
	f := &feed{node: c.node, books: new(books)}

	_, _, ready := c.document(t.Context(), f, query{view: "overview", limit: defaultRows})
	require.False(t, ready)
}

// The page shows to each principal what the master's rules let it see. What the allocator says may name anybody, so it is for those who
// may see everybody.
func TestViewersSeeWhatTheyMay(t *testing.T) {
	c := startCluster(t, master.Config{Authorize: func(r master.Request) error {
		hidden := r.Role == "secret" || r.Call == msg.OperatorCall(msg.SubscribeEvents{})
		if r.Action == master.View && r.Principal == "bob" && hidden {
			return errors.New("not for bob")
		}
		return nil
	}})
	require.NoError(t, c.node.Operate(t.Context(), "ann", msg.UpdateWeights{Weights: []role.Weight{{Role: "secret", Weight: 2}, {Role: "open", Weight: 2}}}))
	for principal, whole := range map[string]bool{"ann": true, "bob": false} {
		text := look(t, c, principal, "overview")
		require.Contains(t, text, `"role":"open"`)
		require.Equal(t, whole, strings.Contains(text, "secret"), "%s: %s", principal, text)
		require.Equal(t, whole, !strings.Contains(look(t, c, principal, "offers"), "refused"), principal)
		require.Equal(t, whole, !strings.Contains(look(t, c, principal, "whatif"), "refused"), principal)
		w := httptest.NewRecorder()
		c.ServeHTTP(w, as(principal, httptest.NewRequest(http.MethodGet, "/console/whatif?change=weight&role=open&weight=3", nil)))
		require.Equal(t, whole, w.Code == http.StatusOK, w.Body.String())
	}
}

// A browser sends the credentials of its user also with requests that pages of other sites make. These change nothing.
func TestOtherSitesChangeNothing(t *testing.T) {
	c := startCluster(t, master.Config{})
	for site, want := range map[string]int{"cross-site": http.StatusForbidden, "same-origin": http.StatusNotFound} { // served by the API, which has no such path
		r := as("ann", httptest.NewRequest(http.MethodPost, "/nothing", nil))
		r.Header.Set("Sec-Fetch-Site", site)
		w := httptest.NewRecorder()
		c.ServeHTTP(w, r)
		require.Equal(t, want, w.Code, site)
	}
}

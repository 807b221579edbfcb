package console

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role/quota"
)

const setGoldWeight = `{"type":"UPDATE_WEIGHTS","update_weights":{"weight_infos":[{"role":"gold","weight":2}]}}`

// embedBeside returns an embedded page for the master of another page.
func embedBeside(t *testing.T, other *Console, o Options) *Console {
	c := Embed(other.node, o)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return c
}

func operatorRequest(call string) *http.Request {
	r := httptest.NewRequest(http.MethodPost, "/api/v1", strings.NewReader(call))
	r.Header.Set("Content-Type", "application/json")
	return r
}

func record(h http.Handler, r *http.Request) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func TestEmbedBelowAnyPrefix(t *testing.T) {
	page := embedBeside(t, startCluster(t, master.Config{}), Options{})

	for _, prefix := range []string{"", "/", "/admin", "/a/b/", "/master", "/console"} {
		for path, want := range map[string]string{"/": "<html", "/console/page.js": "import", "/metrics": "proffer_master_tasks_waiting 0"} {
			r := httptest.NewRequest(http.MethodGet, strings.TrimSuffix(prefix, "/")+path, nil)
			require.Contains(t, record(http.StripPrefix(prefix, page), r).Body.String(), want, prefix)
		}
	}

	w := record(http.StripPrefix("/a/b", page), httptest.NewRequest(http.MethodGet, "/a/b", nil))
	require.Equal(t, "./b/", w.Header().Get("Location"))
}

func TestEmbedChangesOnlyForThoseWhoMay(t *testing.T) {
	notEve := func(r master.Request) error {
		if r.Principal == "eve" {
			return errors.New("not allowed")
		}
		return nil
	}
	page := embedBeside(t, startCluster(t, master.Config{Authorize: notEve}), Options{AllowChanges: true})

	for _, header := range [][2]string{{"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Site", "same-site"}, {"Origin", "http://other.example"}} {
		r := operatorRequest(setGoldWeight)
		r.Header.Set(header[0], header[1])
		require.Equal(t, http.StatusForbidden, record(page, r).Code, header)
	}
	require.Equal(t, http.StatusForbidden, record(page, as("eve", operatorRequest(setGoldWeight))).Code)
	require.NotContains(t, record(page, operatorRequest(`{"type":"GET_WEIGHTS"}`)).Body.String(), "gold")

	require.Equal(t, http.StatusOK, record(page, operatorRequest(setGoldWeight)).Code)
}

func TestEmbedAsksTheMasterWhoSeesACommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		onlyOwn := func(r master.Request) error {
			if r.Action == master.AccessSandbox && r.User != r.Principal {
				return errors.New("not allowed")
			}
			return nil
		}
		l := startLab(t, master.Config{Authorize: onlyOwn}, Options{}, "cpus:4;mem:1024")
		page := embedBeside(t, l.Console, Options{})

		look(t, page, "eve", "tasks") // so that the task reaches her feed as an event
		l.submit("first", "cpus:1;mem:32", true, msg.CommandInfo{Value: "secret"})

		require.Contains(t, look(t, page, "ann", "tasks"), "secret")
		require.NotContains(t, look(t, page, "eve", "tasks"), "secret")
	})
}

func TestCloseEndsTheStreamsOfAnEmbeddedPage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		page := embedBeside(t, startCluster(t, master.Config{}), Options{})

		ended := make(chan string, 1)
		go func() { ended <- record(page, operatorRequest(`{"type":"SUBSCRIBE"}`)).Body.String() }()
		synctest.Wait()
		require.Empty(t, ended)

		require.NoError(t, page.Close())
		synctest.Wait()
		require.Len(t, ended, 1)
		require.Contains(t, <-ended, "SUBSCRIBED")
		require.Equal(t, http.StatusServiceUnavailable, record(page, operatorRequest(`{"type":"GET_WEIGHTS"}`)).Code)
	})
}

func TestStreamsLetTheirServerShutDown(t *testing.T) {
	page := embedBeside(t, startCluster(t, master.Config{}), Options{})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	for range 2 { // the page outlives a server
		server := httptest.NewServer(page)
		defer server.Close()

		tab, err := http.Get(server.URL + "/console/live")
		require.NoError(t, err)
		defer tab.Body.Close()
		require.Equal(t, http.StatusOK, tab.StatusCode)

		events, err := http.Post(server.URL+"/api/v1", "application/json", strings.NewReader(`{"type":"SUBSCRIBE"}`))
		require.NoError(t, err)
		defer events.Body.Close()
		require.Equal(t, http.StatusOK, events.StatusCode)

		require.NoError(t, server.Config.Shutdown(ctx))
	}
}

// pipeListener accepts the connections in its channel.
type pipeListener chan net.Conn

func (l pipeListener) Addr() net.Addr { return &net.UnixAddr{} }

func (l pipeListener) Accept() (net.Conn, error) {
	if conn, open := <-l; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (l pipeListener) Close() error {
	close(l)
	return nil
}

func TestTabThatReadsNothingLetsItsServerShutDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &http.Server{Handler: embedBeside(t, startCluster(t, master.Config{}), Options{})}
		listener := make(pipeListener)
		go func() { _ = server.Serve(listener) }()

		tab, served := net.Pipe()
		defer tab.Close()
		listener <- served
		require.NoError(t, httptest.NewRequest(http.MethodGet, "/console/live", nil).Write(tab))
		time.Sleep(5 * time.Second)

		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		require.NoError(t, server.Shutdown(ctx))
	})
}

func TestMetricsWithoutZeros(t *testing.T) {
	page := embedBeside(t, startCluster(t, master.Config{}), Options{})
	limit, err := quota.Parse("idle", "", "cpus:0;mem:0")
	require.NoError(t, err)
	require.NoError(t, page.node.Operate(t.Context(), "", msg.UpdateQuota{Configs: []quota.Config{limit}}))

	scrape := func(query string) string {
		return record(page, httptest.NewRequest(http.MethodGet, "/metrics"+query, nil)).Body.String()
	}
	require.Equal(t, 17, strings.Count(scrape(""), `role="idle"`))
	require.Contains(t, scrape("?zeros=few"), "true or false")

	few := scrape("?zeros=false")
	require.Equal(t, 3, strings.Count(few, `role="idle"`), "the weight, and two limits")
	require.Contains(t, few, `proffer_role_limit{role="idle",resource="cpus"} 0`)
	require.Contains(t, few, "proffer_master_tasks_waiting 0")
}

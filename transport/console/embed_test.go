package console

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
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

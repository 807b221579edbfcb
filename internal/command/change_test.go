package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
)

// A change without an answer says that it may have taken effect. One that was refused, or never sent, does not.
func TestChangeWithoutAnswer(t *testing.T) {
	weigh := func(master string) string {
		var told strings.Builder
		require.Equal(t, cli.ExitFail, run([]string{"weight", "--master", master, "team", "2"}, nil, io.Discard, &told))
		return told.String()
	}
	hangsUp := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	refuses := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "no", http.StatusForbidden) }))
	defer refuses.Close()
	require.Contains(t, weigh(hangsUp.URL), "it is not known whether the change has taken effect; look with proffer roles")
	require.NotContains(t, weigh(refuses.URL), "not known")
	hangsUp.Close()
	require.NotContains(t, weigh(hangsUp.URL), "not known")
}

// Both errors have the status 503, but a busy master has certainly changed nothing.
func TestChangeAtABusyMaster(t *testing.T) {
	long.Only(t, "a command tries for ten seconds")
	t.Parallel()
	for cause, unknown := range map[error]bool{master.ErrBusy: false, master.ErrResigned: true} {
		t.Run(cause.Error(), func(t *testing.T) {
			t.Parallel()
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				http.Error(w, cause.Error(), http.StatusServiceUnavailable)
			}))
			defer server.Close()
			var told strings.Builder
			require.Equal(t, cli.ExitFail, run([]string{"weight", "--master", server.URL, "team", "2"}, nil, io.Discard, &told))
			require.Equal(t, unknown, strings.Contains(told.String(), "not known"), told.String())
		})
	}
}

//go:build unix

package browsertest

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/workerpool"
	"github.com/proffer-go/proffer/transport/console"
)

func TestSilentMasterIsNotLive(t *testing.T) {
	master := startMaster(t)
	ctx := visit(t, master.url+"/#agents")
	showsView(t, ctx, "agents")

	require.NoError(t, master.Process.Signal(syscall.SIGSTOP))
	defer master.Process.Signal(syscall.SIGCONT)

	click(t, ctx, "Tasks")
	shows(t, ctx, "Connection lost")
	require.Less(t, ask[int](t, ctx, "import('./console/live.js').then((live) => live.silence)"), 15_000)
	require.NotContains(t, text(t, ctx), "Filter by host")

	require.NoError(t, master.Process.Signal(syscall.SIGCONT))
	shows(t, ctx, "Live")
	showsView(t, ctx, "tasks")
}

func TestEveryViewWorksWithEmptyLists(t *testing.T) {
	ctx := visit(t, startMaster(t).url)
	for _, view := range append(tabs, "task", "run", "command") {
		goTo(t, ctx, view, "")
		matches(t, ctx, "main", `\w.*\n.*\w`)
	}

	pool := workerpool.Start(t)
	pool.Call("gold", 1)
	do(t, ctx, chromedp.Navigate(pool.Serve(console.Options{})+"/#why"))
	matches(t, ctx, "main", "images in .*No agent has registered yet")

	pool.AddWorker("worker-1")
	goTo(t, ctx, "why", "q=nothing")
	shows(t, ctx, "There is no such agent")

	goTo(t, ctx, "why", "framework=ended")
	matches(t, ctx, "main", "images in .*The framework that you chose has ended")
}

func TestRemovedUserIsAskedToLogIn(t *testing.T) {
	users := filepath.Join(t.TempDir(), "users")
	require.NoError(t, os.WriteFile(users, []byte("ann first-password-of-ann\nbob first-password-of-bob\n"), 0o600))
	master := startMaster(t, "--credentials", users, "--acls", `{"permissive":true}`)

	ctx := visit(t, strings.Replace(master.url, "//", "//ann:first-password-of-ann@", 1))
	shows(t, ctx, "No agent has registered yet")

	require.NoError(t, os.WriteFile(users, []byte("bob first-password-of-bob\n"), 0o600))
	require.NoError(t, master.Process.Signal(syscall.SIGHUP))
	shows(t, ctx, "Log in again")
}

func TestHandlerThatCannotFlush(t *testing.T) {
	pool := workerpool.Start(t)
	page := console.Embed(pool.Master(), console.Options{})

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		page.ServeHTTP(struct{ http.ResponseWriter }{w}, r)
	}))
	t.Cleanup(server.Close)
	t.Cleanup(func() { _ = page.Close() })

	ctx := visit(t, server.URL)
	shows(t, ctx, "No agent has registered yet")

	pool.AddWorker("worker-1")
	shows(t, ctx, "0 of 8 used")
	require.Contains(t, text(t, ctx), "Live")
}

func TestAgesUseTheMastersClock(t *testing.T) {
	url := threeAgents(t)
	finish(t, url, "submit", "true")

	ctx := visit(t, url)
	ask[any](t, ctx, "{ const real = Date.now; Date.now = () => real() + 3 * 3600_000 }")
	goTo(t, ctx, "runs", "")
	rowMatches(t, ctx, "r1", `\d+ (s|min)\s*$`)
}

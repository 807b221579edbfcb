package browsertest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// waitFor bounds the wait for something that the page must show. It shows it within a second; a busy machine may take longer.
const waitFor = long.Slowdown * 20 * time.Second

var tabs = []string{"overview", "agents", "volumes", "frameworks", "runs", "tasks", "offers", "why", "whatif"}

// open starts a browser with a window of that width. It ends with the test.
func open(t *testing.T, width int) context.Context {
	t.Helper()
	path, err := exec.LookPath("chromium")
	if err != nil {
		t.Skip("no program chromium on PATH; on Debian: apt-get install chromium")
	}
	// The driver makes a new profile and removes it. t.TempDir would fail if a child of Chromium still writes there.
	opts := []chromedp.ExecAllocatorOption{
		chromedp.ExecPath(path), chromedp.NoFirstRun, chromedp.Headless, chromedp.DisableGPU, chromedp.WindowSize(width, 1000),
	}
	for _, flag := range []string{"disable-quic", "disable-background-networking", "disable-component-update", "disable-sync"} {
		opts = append(opts, chromedp.Flag(flag, true))
	}
	if os.Geteuid() == 0 { // Chromium does not start as root otherwise
		opts = append(opts, chromedp.NoSandbox)
	}
	ctx, endAll := chromedp.NewExecAllocator(context.Background(), opts...)
	ctx, end := chromedp.NewContext(ctx)
	t.Cleanup(func() {
		_ = chromedp.Cancel(ctx)
		end()
		endAll()
	})
	require.NoError(t, chromedp.Do(ctx))

	const noteErrors = `window.scriptErrors = [];
		addEventListener("error", (e) => scriptErrors.push(e.error?.stack ?? e.message));
		addEventListener("unhandledrejection", (e) => scriptErrors.push(e.reason.stack));`
	_, err = chromedp.Call(ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: noteErrors})
	require.NoError(t, err)

	t.Cleanup(func() { require.Empty(t, ask[[]string](t, ctx, "window.scriptErrors ?? []")) })
	return ctx
}

// visit opens a page in a new browser.
func visit(t *testing.T, url string) context.Context {
	t.Helper()
	ctx := open(t, 1280)
	do(t, ctx, chromedp.Navigate(url))
	return ctx
}

// goTo changes the view within the page.
func goTo(t *testing.T, ctx context.Context, view, query string) {
	t.Helper()
	ask[any](t, ctx, fmt.Sprintf("location.hash = '#%s?%s'", view, query))
	showsView(t, ctx, view)
}

// click waits for a link or a button whose text begins with label, and clicks it.
func click(t *testing.T, ctx context.Context, label string) {
	t.Helper()
	holds(t, ctx, fmt.Sprintf(`(() => {
		const found = [...document.querySelectorAll("a, button")].find((e) => e.checkVisibility() && e.innerText.startsWith(%q));
		found?.click();
		return Boolean(found);
	})()`, label))
}

// enter types a text in place of a field's value.
func enter(t *testing.T, ctx context.Context, selector, text string) {
	t.Helper()
	do(t, ctx, chromedp.Focus(selector))
	ask[any](t, ctx, "document.activeElement.select()")
	do(t, ctx, chromedp.KeyEvent("\b"+text))
}

// hasValue waits until a field has a value.
func hasValue(t *testing.T, ctx context.Context, selector, want string) {
	t.Helper()
	holds(t, ctx, fmt.Sprintf("document.querySelector(%q)?.value === %q", selector, want))
}

func text(t *testing.T, ctx context.Context) string {
	t.Helper()
	return ask[string](t, ctx, "document.body.innerText")
}

// matches waits until the text of an element matches a pattern.
func matches(t *testing.T, ctx context.Context, selector, pattern string) {
	t.Helper()
	holds(t, ctx, fmt.Sprintf(`[...document.querySelectorAll(%q)].some((e) => new RegExp(%q, "s").test(e.innerText))`, selector, pattern))
}

// rowMatches waits until the text of a table's row matches a pattern.
func rowMatches(t *testing.T, ctx context.Context, key, pattern string) {
	t.Helper()
	matches(t, ctx, fmt.Sprintf("tr[data-key=%q]", key), pattern)
}

// do runs steps in the browser.
func do(t *testing.T, ctx context.Context, steps ...chromedp.Action[chromedp.Void]) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, waitFor)
	defer cancel()
	require.NoError(t, chromedp.Do(ctx, steps...))
}

// ask gives the value of an expression of JavaScript.
func ask[T any](t *testing.T, ctx context.Context, expression string) T {
	t.Helper()
	x, err := chromedp.Run(ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	require.NoError(t, err)
	return x
}

// shows waits until the text of the page contains want, and tells how long that took.
func shows(t *testing.T, ctx context.Context, want string) time.Duration {
	t.Helper()
	return holds(t, ctx, fmt.Sprintf("document.body.innerText.includes(%q)", want))
}

// showsView waits until the page shows a view, such as "tasks".
func showsView(t *testing.T, ctx context.Context, view string) time.Duration {
	t.Helper()
	return holds(t, ctx, fmt.Sprintf("document.querySelector('main')?.dataset.view === %q", view))
}

// holds waits until a condition of JavaScript is true.
func holds(t *testing.T, ctx context.Context, condition string) time.Duration {
	t.Helper()
	began := time.Now()
	_, err := chromedp.Run(ctx, chromedp.Poll[bool](condition, chromedp.WithPollingInterval(20*time.Millisecond), chromedp.WithPollingTimeout(waitFor)))
	if err != nil {
		require.NoError(t, err, "%s\nthe page shows:\n%s", condition, ask[string](t, ctx, "document.body.innerText"))
	}
	return time.Since(began)
}

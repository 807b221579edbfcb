package browsertest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/workerpool"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/console"
)

// photograph saves a picture of the window, if PROFFER_SCREENSHOTS names a directory.
func photograph(t *testing.T, ctx context.Context, name string) {
	dir := os.Getenv("PROFFER_SCREENSHOTS")
	if dir == "" {
		return
	}

	picture, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, name+".png"), picture, 0o644))
}

func TestEmbeddedPageOfAWorkerPool(t *testing.T) {
	ctx := open(t, 1200)
	pool := workerpool.Start(t)
	pool.Call("gold", 40)
	pool.Call("basic", 40)
	do(t, ctx, chromedp.EmulateViewport(1280, 674), chromedp.Navigate(pool.Serve(console.Options{})))
	shows(t, ctx, "80 tasks waiting")

	pool.AddWorker("worker-1")
	pool.AddWorker("worker-2")
	rowMatches(t, ctx, "gold", `75 %\s+75 %.*28 tasks.*due cpus:12`)
	rowMatches(t, ctx, "basic", `25 %\s+25 %.*36 tasks.*due cpus:4`)
	require.NotRegexp(t, "unnamed|Runs|ts user|for 0 s", ask[string](t, ctx, "document.body.innerText"))
	photograph(t, ctx, "workers")

	ask[any](t, ctx, "void import('./console/format.js').then((loaded) => { window.format = loaded })")
	holds(t, ctx, "window.format?.amounts({cpus: 0.25}) === '0.25 CPUs'")
	holds(t, ctx, "format.frameworkTag('jobs', 'jobs') === ''")
	holds(t, ctx, "format.withoutOffer(1000, 16000) === ', no offer for 15 s'")

	goTo(t, ctx, "agents", "q=crop")
	shows(t, ctx, "functions: crop, resize")
	require.NotContains(t, ask[string](t, ctx, "document.body.innerText"), "proffer/")
	photograph(t, ctx, "workers-agents")

	goTo(t, ctx, "tasks", "q=resize")
	photograph(t, ctx, "workers-tasks")
	do(t, ctx, chromedp.Click("td.name a"))
	shows(t, ctx, "needs the daemon")
	require.Equal(t, "resize", ask[string](t, ctx, "document.querySelector('h2').innerText"))

	const question = "change=weight&role=basic&weight=3"
	goTo(t, ctx, "whatif", question)
	shows(t, ctx, "AllowChanges")

	do(t, ctx, chromedp.Navigate(pool.Serve(console.Options{AllowChanges: true})+"/#whatif?"+question))
	do(t, ctx, chromedp.Click("button[data-set]"), chromedp.Click("button[value=yes]"))
	rowMatches(t, ctx, "basic", `25 %\s+50 %`)

	pool.Limit("gold", "cpus:10")
	rowMatches(t, ctx, "gold", "above its limit by 2 CPUs")
}

// The test only logs its times, because they depend on the machine.
func TestEmbeddedPageWithManyTenants(t *testing.T) {
	long.Only(t, "has 2,000 tenants")

	ctx := open(t, 1200)
	pool := workerpool.Start(t)
	do(t, ctx, chromedp.EmulateViewport(1200, 800), chromedp.Navigate(pool.Serve(console.Options{})))
	pool.AddWorker("worker-1")
	pool.Call("busy", 8)
	shows(t, ctx, "8 tasks running")

	for i := range 2000 {
		pool.Call(role.Name(fmt.Sprint("tenant-", i)), 1)
	}
	pool.Call("zoe", 30)
	shows(t, ctx, "2,030 tasks waiting")
	shows(t, ctx, "100 of 2,00")
	holds(t, ctx, "document.querySelector('tbody tr').dataset.key === 'zoe'") // the rows can be one update behind the total
	photograph(t, ctx, "tenants")

	for _, view := range []string{"frameworks", "why", "offers", "tasks", "overview"} {
		goTo(t, ctx, view, "")
		photograph(t, ctx, "tenants-"+view)
	}

	do(t, ctx, chromedp.SendKeys("input[type=search]", "tenant-1999"))
	holds(t, ctx, "document.querySelectorAll('tbody tr').length === 1")
	do(t, ctx, chromedp.Click("td.reason a"))
	holds(t, ctx, "document.querySelector('select')?.selectedOptions[0].text === 'images in tenant-1999'")
}

package browsertest

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// busy starts a cluster with a bit of everything.
func busy(t *testing.T) string {
	url := local(t, "--agents", "4", "--hostname", "localhost", "--resources", "cpus:8;mem:16384;disk:200000;cpus(eng/web):2;mem(eng/web):4096", "--attributes", "rack:a1")
	operator := mesosv1.Client{URL: url}
	_, err := operator.Ask(t.Context(), msg.UpdateWeights{Weights: []role.Weight{{Role: "eng", Weight: 2}}})
	require.NoError(t, err)
	eng, err := quota.Parse("eng", "cpus:6;mem:8192", "cpus:24;mem:32768")
	require.NoError(t, err)
	ops, err := quota.Parse("ops", "", "cpus:4")
	require.NoError(t, err)
	_, err = operator.Ask(t.Context(), msg.UpdateQuota{Configs: []quota.Config{eng, ops}})
	require.NoError(t, err)

	sweep := "echo step $PROFFER_INDEX; [ $PROFFER_INDEX != 3 ] || { echo 'no convergence' >&2; exit 1; }"
	finish(t, url, "submit", "--role", "research", "--name", "sweep", "--array", "1-6", "sh", "-c", sweep)

	var servers, reports, training, builds []job
	for i := range 6 {
		servers = append(servers, job{"web-" + strconv.Itoa(i), "shop", "echo listening on port 8080; while sleep 1; do echo GET /products 200; done", "cpus:1.5;mem:2048"})
	}
	for i := range 4 {
		reports = append(reports, job{"report-" + strconv.Itoa(i), "report " + strconv.Itoa(i), "echo reading orders; sleep 1; echo 'orders.csv: no such file' >&2; exit 1", "cpus:1;mem:512"})
	}
	reports[0].command = "echo 1204 orders"
	for i := range 20 {
		training = append(training, job{"train-" + strconv.Itoa(i), "train model", "echo epoch 1; sleep " + strconv.Itoa(40+i*37%90), "cpus:3;mem:6144"})
		builds = append(builds, job{"build-" + strconv.Itoa(i), "build " + strconv.Itoa(i), "echo go build ./...; sleep " + strconv.Itoa(20+i*53%60), "cpus:2;mem:2048"})
	}
	for _, f := range []*framework{
		{info: in("shop", "eng/web"), jobs: servers}, {info: in("reports", "eng/data"), jobs: reports}, {info: in("training", "research"), jobs: training},
		{info: in("ci", "ops"), jobs: builds}, {info: in("notebooks", "research"), hoard: 1},
	} {
		f.subscribe(t, url)
	}

	finish(t, url, "volume create", "S0", "eng/data", "orders", "2048")
	finish(t, url, "submit", "--role", "research", "--name", "large model", "--cpus", "64", "sleep", "600")
	return url
}

func TestPictureForTheReadme(t *testing.T) {
	if os.Getenv("PROFFER_SCREENSHOTS") == "" {
		t.Skip("PROFFER_SCREENSHOTS names no directory")
	}

	url := busy(t)
	ctx := open(t, 1600)
	do(t, ctx, chromedp.EmulateViewport(1600, 1181), chromedp.Navigate(url))
	shows(t, ctx, "4 tasks failed")
	shows(t, ctx, "It cannot start")
	photograph(t, ctx, "cluster")
}

// TestScreenshots takes pictures of every view, for people to look at.
func TestScreenshots(t *testing.T) {
	dir := os.Getenv("PROFFER_SCREENSHOTS")
	if dir == "" {
		t.Skip("PROFFER_SCREENSHOTS names no directory")
	}
	url := busy(t)
	after, err := time.ParseDuration(cmp.Or(os.Getenv("PROFFER_SCREENSHOTS_AFTER"), "15s"))
	require.NoError(t, err)
	time.Sleep(after)
	for _, width := range []int64{1280, 390} {
		ctx := open(t, int(width))
		do(t, ctx, chromedp.EmulateViewport(width, 900), chromedp.Navigate(url))
		shows(t, ctx, "Live")
		for _, scheme := range []string{"light", "dark"} {
			useColours(t, ctx, scheme)
			for name, at := range map[string]string{
				"overview": "#overview", "agents": "#agents", "frameworks": "#frameworks", "tasks": "#tasks", "offers": "#offers", "why": "#why",
				"volumes": "#volumes", "runs": "#runs", "run": "#run?id=r1", "command": "#command?id=r1&index=3",
				"whatif": "#whatif?change=quota&role=eng&guarantee=cpus:16",
				"task":   "#task?" + ask[string](t, ctx, "fetch('state').then(r => r.json()).then(s => { const f = s.frameworks.find(f => f.name === 'shop'), t = f.tasks[0]; return String(new URLSearchParams({framework: f.id, agent: t.slave_id, task: t.id})) })"),
			} {
				ask[any](t, ctx, "location.hash = '"+at+"'")
				showsView(t, ctx, name)
				do(t, ctx, chromedp.Sleep(time.Second)) // a picture for people also shows what is loaded beside
				picture, err := chromedp.Run(ctx, chromedp.FullScreenshot(100))
				require.NoError(t, err)
				file := fmt.Sprintf("%s-%d-%s.png", name, width, scheme)
				require.NoError(t, os.WriteFile(filepath.Join(dir, file), picture, 0o644))
			}
		}
	}
}

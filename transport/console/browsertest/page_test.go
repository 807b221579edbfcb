package browsertest

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// New tasks are shown without a reload, and a click shows their output.
func TestNewTasksAreShown(t *testing.T) {
	url := local(t, "--resources", "cpus:8;mem:1024;disk:100")
	ctx := open(t, 1600)
	do(t, ctx, chromedp.Navigate(url+"/#tasks"))
	shows(t, ctx, "There is no such task.")
	f := (&framework{info: in("shop", "web"), hoard: 100}).subscribe(t, url)
	offer := f.next(t)
	for i := range 5 {
		id := fmt.Sprintf("server-%d", i)
		f.mu.Lock()
		f.jobs = append(f.jobs, job{id, id, "echo hello from " + id + "; sleep 600", "cpus:1;mem:64"})
		f.mu.Unlock()
		f.answer(t.Context(), offer)
		shows(t, ctx, id)
		offer = f.next(t) // of what is left
	}
	shows(t, ctx, "running")

	do(t, ctx, chromedp.Click("td.name a"))
	shows(t, ctx, "hello from server-4")
}

// The list of tasks marks a task while it fails its health check, and says why.
func TestUnhealthyTaskIsMarked(t *testing.T) {
	url := local(t, "--resources", "cpus:1;mem:1024;disk:100")
	ctx := open(t, 1600)
	do(t, ctx, chromedp.Navigate(url+"/#tasks"))

	ready := filepath.Join(t.TempDir(), "ready")
	command := &msg.CommandInfo{Value: "test", Arguments: []string{"test", "-e", ready}}
	check := msg.CheckInfo{Command: command, Delay: time.Millisecond, Interval: 100 * time.Millisecond}
	f := &framework{
		info:   in("shop", "web"),
		jobs:   []job{{"server", "server", "exec sleep 600", "cpus:1;mem:64"}},
		health: &msg.HealthCheckInfo{CheckInfo: check, Failures: msg.NeverKill, Grace: 1},
	}
	f.subscribe(t, url)

	holds(t, ctx, "document.querySelector('td .state')?.textContent === 'unhealthy'")
	shows(t, ctx, "its health check failed: the command exited with status 1")

	require.NoError(t, os.WriteFile(ready, nil, 0o600))
	holds(t, ctx, "document.querySelector('td .state')?.textContent === 'running'")
}

// An agent in a process of its own joins, runs a task whose output the page shows, and is killed.
func TestAgentsComeAndGo(t *testing.T) {
	ctx := open(t, 1600)
	url := local(t, "--resources", "cpus:1;mem:1024;disk:100")
	do(t, ctx, chromedp.Navigate(url))
	shows(t, ctx, "0 of 1 used")

	agent, _ := proffer(t, "agent", "--master", url, "--work-dir", t.TempDir(), "--listen", "127.0.0.1:0", "--resources", "cpus:4;mem:1024;disk:100")
	shows(t, ctx, "0 of 5 used")
	(&framework{info: in("shop", "web"), jobs: []job{{"server", "server", "echo hello; sleep 600", "cpus:2;mem:64"}}}).subscribe(t, url)
	shows(t, ctx, "2 of 5 used")
	do(t, ctx, chromedp.Evaluate[chromedp.Void]("location.hash = '#tasks'"))
	showsView(t, ctx, "tasks")
	do(t, ctx, chromedp.Click("td.name a"))
	holds(t, ctx, "document.getElementById('output')?.textContent.includes('hello')")

	do(t, ctx, chromedp.Evaluate[chromedp.Void]("location.hash = '#agents'"))
	showsView(t, ctx, "agents")
	require.NoError(t, agent.Process.Signal(syscall.SIGKILL))
	shows(t, ctx, "disconnected")
}

// A submitted run is shown with the counts of its commands, and its name stays text.
func TestSubmittedRuns(t *testing.T) {
	url := local(t, "--resources", "cpus:2;mem:1024;disk:100")
	ctx := open(t, 1600)
	do(t, ctx, chromedp.Navigate(url+"/#runs"))
	shows(t, ctx, "There is no submitted run")
	proffer(t, "submit", "--master", url, "--name", "<b>night</b>", "--array", "1-10", "sh", "-c", "case $PROFFER_INDEX in 1) exit 1;; [2-4]) exit;; esac; exec sleep 600")
	shows(t, ctx, "<b>night</b>")
	holds(t, ctx, `[...document.querySelectorAll('td.number')].slice(0, 4).map((c) => c.textContent).join() === '4,2,3,1'`)
	proffer(t, "submit", "--master", url, "--name", "long", "--array", "1-5000", "true")
	do(t, ctx, chromedp.Evaluate[chromedp.Void]("location.hash = '#overview'"))
	rowMatches(t, ctx, "*", "r1 <b>night</b> of .*, 4 commands.*r2 long of .*, 5,000 commands")
}

func TestTimeLimitsAreShown(t *testing.T) {
	url := local(t, "--resources", "cpus:2;mem:1024;disk:100")
	proffer(t, "run", "--master", url, "--time", "2d", "sh", "-c", "echo ready; exec sleep 600")
	proffer(t, "submit", "--master", url, "--time", "3d", "sleep", "600")
	ctx := open(t, 1600)
	do(t, ctx, chromedp.Navigate(url+"/#frameworks"))
	shows(t, ctx, "time limit 2d")
	do(t, ctx, chromedp.Evaluate[chromedp.Void]("location.hash = '#runs'"))
	shows(t, ctx, "time limit 3d")
}

// The page names the rule that keeps an agent from a framework.
func TestWhyNot(t *testing.T) {
	url := local(t, "--resources", "cpus:4;mem:1024;disk:100")
	(&framework{info: in("shop", "web")}).subscribe(t, url).next(t) // it declines
	ctx := open(t, 1600)
	do(t, ctx, chromedp.Navigate(url+"/#why"))
	shows(t, ctx, "refused")
}

// The page says when its connection is lost, and goes on by itself when a master is there again.
func TestLostConnection(t *testing.T) {
	registry := filepath.Join(t.TempDir(), "registry")
	first, line := proffer(t, "master", "--registry", registry, "--listen", "127.0.0.1:0")
	url := line[len("master "):]
	ctx := open(t, 1600)
	do(t, ctx, chromedp.Navigate(url))
	shows(t, ctx, "Live")
	shows(t, ctx, "No agent has registered yet")
	require.NoError(t, first.Process.Signal(syscall.SIGTERM))
	shows(t, ctx, "Connection lost")
	require.NoError(t, first.Wait()) // until then it holds the registry
	proffer(t, "master", "--registry", registry, "--listen", url[len("http://"):])
	shows(t, ctx, "Live")
}

// What users wrote is shown as text, and the page loads nothing from elsewhere.
func TestTextStaysText(t *testing.T) {
	url := local(t, "--resources", "cpus:4;mem:1024;disk:100")
	evil := `<script>window.broken=1</script><img src=x onerror="window.broken=2">`
	f := (&framework{info: in(evil, "web"), jobs: []job{{"t", evil, "echo '" + evil + "'; exit 1", "cpus:1;mem:64"}}}).subscribe(t, url)
	f.next(t)
	ctx := open(t, 1600)
	do(t, ctx, chromedp.Navigate(url))
	for _, view := range []string{"overview", "frameworks", "tasks", "offers", "why"} {
		do(t, ctx, chromedp.Evaluate[chromedp.Void]("location.hash = '#"+view+"'"))
		showsView(t, ctx, view)
		if view != "offers" {
			shows(t, ctx, evil)
		}
	}
	do(t, ctx, chromedp.Evaluate[chromedp.Void]("location.hash = '#tasks'"))
	showsView(t, ctx, "tasks")
	do(t, ctx, chromedp.Click("td.name a"))
	holds(t, ctx, "document.getElementById('output')?.textContent.includes('onerror')")
	require.True(t, ask[bool](t, ctx, "window.broken === undefined && document.querySelectorAll('main script, main img').length === 0"))
	require.Empty(t, ask[[]string](t, ctx, "performance.getEntriesByType('resource').map(r => r.name).filter(n => !n.startsWith(location.origin + '/'))"))
}

// A change of the cluster needs a confirmation. It works with the keyboard alone.
func TestChangeAWeight(t *testing.T) {
	url := local(t, "--resources", "cpus:4;mem:1024;disk:100")
	weights := func() []role.Weight {
		r, err := (&mesosv1.Client{URL: url}).Ask(t.Context(), msg.GetWeights{})
		require.NoError(t, err)
		return weightsOf(r)
	}
	(&framework{info: in("shop", "web"), hoard: 1}).subscribe(t, url)
	ctx := open(t, 400)
	do(t, ctx, chromedp.Navigate(url+"/#whatif"), chromedp.Focus("input[name=role]"), chromedp.KeyEvent("web\t3\r"))
	shows(t, ctx, "Set this weight of web")
	require.Empty(t, weights())

	do(t, ctx, chromedp.Focus("[data-set]"), chromedp.KeyEvent("\r"))
	holds(t, ctx, "document.getElementById('confirm').open")
	do(t, ctx, chromedp.KeyEvent("\r")) // Cancel has the focus
	holds(t, ctx, "!document.getElementById('confirm').open")
	require.Empty(t, weights())

	do(t, ctx, chromedp.Focus("[data-set]"), chromedp.KeyEvent("\r"))
	holds(t, ctx, "document.getElementById('confirm').open")
	ask[bool](t, ctx, `new Promise((resolve) => { // it opens again before the browser has reported its closing
		const dialog = document.getElementById("confirm");
		dialog.close();
		document.querySelector("[data-set]").click();
		dialog.addEventListener("close", () => resolve(true));
	})`)
	do(t, ctx, chromedp.KeyEvent("\t\r"))
	holds(t, ctx, "location.hash === '#overview'")
	require.Equal(t, []role.Weight{{Role: "web", Weight: 3}}, weights())
}

// The plots list their teams in different orders.
func TestTeamHasOneColour(t *testing.T) {
	ctx := open(t, 1600)
	do(t, ctx, chromedp.Navigate(local(t, "--resources", "cpus:1;mem:1024;disk:100")))
	showsView(t, ctx, "overview")
	require.Equal(t, "b line1,c line2,c line2,a line0,b line1", ask[string](t, ctx, `import("/console/overview.js").then(({ overview }) => {
		const page = { head: { resources: [], agents: {}, tasks: {} }, view: { roles: { rows: [] }, failed: {} } };
		const history = { times: [1, 2], use: [], roles: ["b", "c"].map((name) => ({ name, values: [0, 1] })) };
		const day = new Date().toISOString().slice(0, 10);
		const usage = { rows: ["b", "a", "c"].map((role, i) => ({ role, day, cpu_hours: i + 1, gpu_hours: 0 })) };
		return overview.draw(page, { query: {} }, { history: { data: history }, usage: { data: usage } }).filter(Boolean)
			.flatMap((part) => [...part.querySelectorAll(".chart li")]).map((item) => item.dataset.key + " " + item.className).join();
	})`))
}

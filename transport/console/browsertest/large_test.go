package browsertest

import (
	"context"
	"fmt"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent"
	driver "github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/console"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const tasksPerAgent = 10

// filler fills each agent with tasks, and counts the running ones.
type filler struct {
	driver.NopScheduler
	running atomic.Int64
}

func (*filler) ResourceOffers(d driver.Driver, offers []msg.Offer) {
	for _, o := range offers {
		var reply driver.Reply
		for i := range tasksPerAgent {
			reply.Tasks = append(reply.Tasks, msg.TaskInfo{ID: msg.TaskID(fmt.Sprint(o.Hostname, "-task-", i)),
				Resources: resource.MustParse("cpus:1;mem:100"), Executor: &msg.ExecutorInfo{ID: "idle"}})
		}
		_ = driver.Answer(d, reply, o)
	}
}

func (f *filler) StatusUpdate(_ driver.Driver, s msg.TaskStatus) {
	if s.State == msg.TaskRunning {
		f.running.Add(1)
	}
}

// idle is an executor whose tasks run and do nothing.
type idle struct{ driver.NopExecutor }

func (idle) LaunchTask(d driver.ExecutorDriver, t msg.TaskInfo) {
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
}

// longestPause measures how long the browser's main thread is busy at a time.
const longestPause = `(async () => {
	let longest = 0;
	for (const end = performance.now() + 3000; performance.now() < end;) {
		const began = performance.now();
		await new Promise((resolve) => setTimeout(resolve, 10));
		longest = Math.max(longest, performance.now() - began - 10);
	}
	return Math.round(longest);
})()`

// The page follows 5,000 agents and 50,000 tasks. The test only logs its times, because they depend on the machine.
func TestLargeCluster(t *testing.T) {
	browser := open(t, 1600)
	network := inproc.NewLive(inproc.Config{})
	defer network.Close()
	var nodes sync.WaitGroup
	defer nodes.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	api := mesosv1.Wrap(network, mesosv1.Options{})
	node, err := host.OpenMaster(ctx, api, master.Config{})
	require.NoError(t, err)
	nodes.Go(func() { _ = node.Run(ctx) })
	page := console.New(node, api, console.Options{})
	server := httptest.NewServer(page)
	defer server.Close()
	defer page.Close()
	f := &filler{}
	nodes.Go(func() { _ = host.RunScheduler(ctx, network, in("shop", "web"), f) })

	agents := 0
	addAgents := func(count int) {
		for range count {
			agents++
			cfg := agent.Config{Info: msg.AgentInfo{Hostname: fmt.Sprint("host-", agents), Resources: resource.MustParse("cpus:10;mem:1000")},
				Timeouts: agent.Timeouts{RegistrationBackoff: 50 * time.Millisecond, ExecutorShutdownGrace: time.Millisecond}}
			nodes.Go(func() {
				_ = host.RunAgent(ctx, network, cfg, host.Executors{"idle": func(host.StartInfo) driver.Executor { return idle{} }})
			})
		}
		require.Eventually(t, func() bool { return f.running.Load() >= int64(agents*tasksPerAgent) }, long.Slowdown*time.Minute, 5*time.Millisecond)
	}
	for range 20 {
		addAgents(250)
	}

	began := time.Now()
	do(t, browser, chromedp.Navigate(server.URL))
	shows(t, browser, "50,000 of 50,000 used")
	t.Logf("the first view: shown after %v", time.Since(began))
	var views, news []time.Duration
	for _, view := range []string{"agents", "frameworks", "offers", "why", "overview", "tasks"} {
		do(t, browser, chromedp.Evaluate[chromedp.Void]("location.hash = '#"+view+"'"))
		views = append(views, showsView(t, browser, view))
	}
	for range 5 {
		addAgents(1)
		news = append(news, shows(t, browser, fmt.Sprint("host-", agents, "-task")))
	}

	goTo(t, browser, "tasks", "limit=1000")
	holds(t, browser, "document.querySelectorAll('tbody tr').length === 1000")
	t.Logf("1,000 rows: the longest wait for a click in 3 s is %v ms", ask[int](t, browser, longestPause))

	t.Logf("other views: shown after %v; new tasks: after %v", views, news)
}

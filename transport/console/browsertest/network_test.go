package browsertest

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/cdproto/security"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	driver "github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/console"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// proxyTo passes requests to the first of the masters that accepts a connection. Like the manual's proxy, it keeps their Host.
func proxyTo(masters ...string) http.Handler {
	dial := func(ctx context.Context, network, _ string) (conn net.Conn, err error) {
		for _, master := range masters {
			if conn, err = new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(master, "http://")); err == nil {
				break
			}
		}
		return conn, err
	}

	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "masters"})
	proxy.Transport = &http.Transport{DialContext: dial}
	proxy.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	return proxy
}

func closeLater(t *testing.T, server *httptest.Server) *httptest.Server {
	t.Cleanup(server.Close)
	t.Cleanup(server.CloseClientConnections)
	return server
}

func TestHTTPSBehindAProxyWithAPrefix(t *testing.T) {
	users := filepath.Join(t.TempDir(), "users")
	require.NoError(t, os.WriteFile(users, []byte("ann first-password-of-ann\n"), 0o600))
	t.Setenv("PROFFER_CREDENTIALS", users)

	master := threeAgents(t, "--credentials", users)
	finish(t, master, "submit", "--role", "web", "sh", "-c", "echo hello; exit 1")

	mux := http.NewServeMux()
	mux.Handle("/tools/cluster/", http.StripPrefix("/tools/cluster", proxyTo(master)))
	proxy := closeLater(t, httptest.NewUnstartedServer(mux))
	proxy.EnableHTTP2 = true
	proxy.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) // the browser first refuses the certificate
	proxy.StartTLS()

	ctx := open(t, 1280)
	_, err := chromedp.Call(ctx, security.SetIgnoreCertificateErrors, security.SetIgnoreCertificateErrorsParams{Ignore: true})
	require.NoError(t, err)

	do(t, ctx, chromedp.Navigate(strings.Replace(proxy.URL, "//", "//ann:first-password-of-ann@", 1)+"/tools/cluster/"))
	shows(t, ctx, "CPU hours by team")
	for _, view := range tabs {
		goTo(t, ctx, view, "")
	}

	goTo(t, ctx, "run", "id=r1")
	click(t, ctx, "Command")
	matches(t, ctx, "#output", "hello")

	goTo(t, ctx, "whatif", "change=weight&role=web&weight=3")
	confirm(t, ctx)
	rowMatches(t, ctx, "web", `\s3\s`)

	const outside = "performance.getEntriesByType('resource').map((r) => r.name).filter((name) => !name.includes('/tools/cluster/'))"
	require.Empty(t, ask[[]string](t, ctx, outside))
}

func freeURL(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	return "http://" + l.Addr().String()
}

func TestStandbyTakesOver(t *testing.T) {
	leader := startMaster(t)
	standby := freeURL(t)
	launch(t, "master", "--registry", leader.registry, "--listen", strings.TrimPrefix(standby, "http://"))

	masters := leader.url + "," + standby
	startAgent(t, masters, t.TempDir())
	finish(t, masters, "submit", "--array", "1-2", "sh", "-c", "echo before the takeover; exit $PROFFER_INDEX")

	ctx := visit(t, closeLater(t, httptest.NewServer(proxyTo(leader.url, standby))).URL+"/#runs")
	rowMatches(t, ctx, "r1", `0\s+0\s+0\s+2`)

	require.NoError(t, leader.Process.Signal(syscall.SIGKILL))
	shows(t, ctx, "Connection lost")
	shows(t, ctx, "Live")

	finish(t, masters, "submit", "true")
	rowMatches(t, ctx, "r2", "succeeded")

	goTo(t, ctx, "command", "id=r1&index=2")
	matches(t, ctx, "#output", "before the takeover")
}

// shiftedMaster starts a master whose clock is ahead, for its count of use and for its page. It returns the URL of the page.
func shiftedMaster(t *testing.T, network *inproc.Network, ahead time.Duration, nodes *sync.WaitGroup) string {
	quiet := slog.New(slog.DiscardHandler)
	counter := &runs.Host{Config: runs.Config{Log: quiet}, Network: network, Node: "runs", Leader: func() string { return "" },
		OpenStore: func() (registry.Store, error) { return registry.NewMemory(), nil }}

	api := mesosv1.Wrap(network, mesosv1.Options{})
	count := host.OnMasterEvent(func(now offer.Time, e master.Event) { counter.NoteEvent(now.Add(ahead), e) })
	node, err := host.OpenMaster(t.Context(), api, master.Config{}, count, host.WithLogger(quiet))
	require.NoError(t, err)

	counter.Master = node
	nodes.Go(func() { _ = node.Run(t.Context()) })
	require.NoError(t, node.Operate(t.Context(), "", msg.GetMaster{})) // it waits for the lead
	nodes.Go(func() { counter.Run(t.Context()) })

	page := console.New(node, api, console.Options{})
	t.Cleanup(func() { _ = page.Close() })

	proxy := proxyTo(closeLater(t, httptest.NewServer(counter.Handler(counter.UsageHandler(page)))).URL).(*httputil.ReverseProxy)
	proxy.ModifyResponse = func(r *http.Response) error {
		r.Header.Set("Proffer-Now", fmt.Sprint(time.Now().Add(ahead).UnixMilli()))
		return nil
	}
	return closeLater(t, httptest.NewServer(proxy)).URL
}

func TestUsageAcrossMidnight(t *testing.T) {
	ctx := open(t, 1280)

	network := inproc.NewLive(inproc.Config{})
	var nodes sync.WaitGroup
	t.Cleanup(func() { nodes.Wait(); _ = network.Close() })

	midnight := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, 3)
	page := shiftedMaster(t, network, time.Until(midnight)-long.Slowdown*8*time.Second, &nodes)

	// Each team has an agent of its own. Its tasks use 1 CPU hour in a second.
	const teams = 8
	for i := range teams {
		team := role.Name(fmt.Sprint("team", i))
		reserved := resource.MustParse(fmt.Sprintf("cpus(%s):3600;mem(%[1]s):100", team))
		executors := host.Executors{"idle": func(host.StartInfo) driver.Executor { return idle{} }}

		cfg := agent.Config{Info: msg.AgentInfo{Hostname: string(team), Resources: reserved}}
		nodes.Go(func() { _ = host.RunAgent(t.Context(), network, cfg, executors) })
		nodes.Go(func() { _ = host.RunScheduler(t.Context(), network, in("shop", team), taker{}) })
	}

	before, after := midnight.AddDate(0, 0, -1).Format(time.DateOnly), midnight.Format(time.DateOnly)
	do(t, ctx, chromedp.Navigate(page))
	holds(t, ctx, fmt.Sprintf("document.querySelector('.figures option:nth-child(2)')?.text === %q", after))
	holds(t, ctx, fmt.Sprintf("['%s', '%s'].every((day) => document.querySelector('[data-key=usage] svg').textContent.includes(day))", before, after))

	do(t, ctx, chromedp.Focus(".figures summary"), chromedp.KeyEvent("\r\t"+before))
	holds(t, ctx, fmt.Sprintf("location.hash.includes(%q)", before))
	holds(t, ctx, fmt.Sprintf("document.querySelectorAll('.figures tbody tr').length === %d", teams))

	for _, hours := range ask[[]float64](t, ctx, "[...document.querySelectorAll('.figures td.number')].map((cell) => Number(cell.innerText))") {
		require.Greater(t, hours, 0.0)
		require.LessOrEqual(t, hours, float64(long.Slowdown*8))
	}
}

// taker launches one task with all that it is offered.
type taker struct{ driver.NopScheduler }

func (taker) ResourceOffers(d driver.Driver, offers []msg.Offer) {
	for _, o := range offers {
		task := msg.TaskInfo{ID: msg.TaskID(o.Hostname), Resources: o.Resources, Executor: &msg.ExecutorInfo{ID: "idle"}}
		_ = driver.Answer(d, driver.Reply{Tasks: []msg.TaskInfo{task}}, o)
	}
}

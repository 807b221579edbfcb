package addresses_test

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/internal/command/remote"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/host"
)

var quiet = slog.New(slog.DiscardHandler)

// silence makes a port of silentIP drop all attempts to connect. Linux does so while a listener's backlog is full.
func silence(t *testing.T, port string) {
	address := netip.MustParseAddrPort(netip.AddrFrom4(silentIP).String() + ":" + port)

	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	require.NoError(t, err)
	t.Cleanup(func() { _ = syscall.Close(socket) })

	require.NoError(t, syscall.Bind(socket, &syscall.SockaddrInet4{Addr: silentIP, Port: int(address.Port())}))
	require.NoError(t, syscall.Listen(socket, 0))

	for range 10 {
		conn, err := net.DialTimeout("tcp", address.String(), time.Second)
		if os.IsTimeout(err) {
			return
		}

		require.NoError(t, err)
		t.Cleanup(func() { conn.Close() })
	}
	t.Skip("this kernel accepts connections beyond the backlog")
}

func startMaster(t *testing.T) (port string) {
	cfg := daemon.MasterConfig{Server: daemon.Server{Listen: "127.0.0.1:0", Log: quiet}, RegistryDir: t.TempDir()}
	cfg.Access.Insecure = true // it is called by a name

	master, err := daemon.StartMaster(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = master.Stop(context.Background()) })
	await(t, master, daemon.Leading)

	address, err := url.Parse(master.Status().URL)
	require.NoError(t, err)
	return address.Port()
}

// startAgent starts an agent that listens on loopback.
func startAgent(t *testing.T, master string, log *slog.Logger) *daemon.Daemon {
	agent, err := daemon.StartAgent(t.Context(), daemon.AgentConfig{
		Server:   daemon.Server{Listen: "127.0.0.1:0", Log: log},
		Worker:   daemon.Worker{WorkDir: t.TempDir(), Resources: "cpus:1;mem:64;disk:100"},
		Masters:  []string{master},
		NoLimits: true,
	})
	require.NoError(t, err)
	t.Cleanup(func() { _ = agent.Stop(context.Background()) })
	return agent
}

func await(t *testing.T, d *daemon.Daemon, state daemon.State) {
	t.Helper()
	require.Eventually(t, func() bool { return d.Status().State == state }, time.Minute, time.Millisecond)
}

func TestAnAgentOnLoopbackWarnsIfItsMasterIsElsewhere(t *testing.T) {
	port := startMaster(t)

	for master, warns := range map[string]bool{masterName: true, "localhost": false, "127.0.0.1": false} {
		file, err := os.Create(filepath.Join(t.TempDir(), "log"))
		require.NoError(t, err)
		t.Cleanup(func() { file.Close() })

		startAgent(t, net.JoinHostPort(master, port), slog.New(slog.NewTextHandler(file, nil)))

		log, err := os.ReadFile(file.Name())
		require.NoError(t, err)
		require.Equal(t, warns, strings.Contains(string(log), "reports a loopback address"), "%s: %s", master, log)
	}
}

func TestAnAgentSkipsASilentAddress(t *testing.T) {
	long.Only(t, "waits for a real timeout")
	t.Parallel()

	port := startMaster(t)
	silence(t, port)

	await(t, startAgent(t, net.JoinHostPort(doubleName, port), quiet), daemon.Joined)
}

func TestAWorkerSkipsASilentAddress(t *testing.T) {
	long.Only(t, "waits for a real timeout")
	t.Parallel()

	secure, err := proffer.SecretTLS("3f9a1c7e5b2d48f6a0c4e8b1d7935a62")
	require.NoError(t, err)
	server, err := proffer.Start(proffer.Config{Listen: "127.0.0.1:0", TLS: secure}, host.WithLogger(quiet))
	require.NoError(t, err)
	defer server.Close()

	_, port, err := net.SplitHostPort(server.Addr())
	require.NoError(t, err)
	silence(t, port)

	worker, err := proffer.Join(net.JoinHostPort(doubleName, port), secure, host.WithLogger(quiet))
	require.NoError(t, err)
	defer worker.Close()

	const echo proffer.Func[string, string] = "echo"
	executor := echo.Executor(func(_ context.Context, text string) (string, error) { return text, nil })
	_, err = worker.AddAgent(proffer.Agent{Name: "worker", Resources: "cpus:1"}, executor)
	require.NoError(t, err)

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err = echo.Do(ctx, server.Jobs(), queue.Job{Role: "ann"}, "hello")
	require.NoError(t, err)
}

func TestAClientSkipsASilentAddressOfAnAgent(t *testing.T) {
	long.Only(t, "waits for a real timeout")
	t.Parallel()

	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()

	port := server.Listener.Addr().(*net.TCPAddr).Port
	silence(t, strconv.Itoa(port))

	agent, err := new(remote.Cluster).AgentClient(doubleName, "", port, false)
	require.NoError(t, err)
	agent.HTTP.(*http.Client).Transport.(*http.Transport).Proxy = nil // this machine may have one

	ctx, cancel := context.WithTimeout(t.Context(), agent.Timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, agent.URL, nil)
	require.NoError(t, err)

	response, err := agent.HTTP.Do(request)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
}

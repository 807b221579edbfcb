package browsertest

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// build makes the program once for all tests.
var build = sync.OnceValues(func() (string, error) {
	dir, err := os.MkdirTemp("", "proffer-browsertest-")
	if err != nil {
		return "", err
	}
	built = dir
	c := exec.Command("go", "build", "-o", dir, "./cmd/proffer")
	c.Dir = filepath.Join("..", "..", "..")
	out, err := c.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("go build: %w: %s", err, out)
	}
	return filepath.Join(dir, "proffer"), err
})

var built string // the directory of the program; "" it was not built

func TestMain(m *testing.M) {
	code := m.Run()
	if built != "" {
		_ = os.RemoveAll(built)
	}
	os.Exit(code)
}

// launch starts a command, and returns its output. The command ends with the test.
func launch(t *testing.T, args ...string) (*exec.Cmd, io.Reader) {
	t.Helper()
	program, err := build()
	require.NoError(t, err)
	c := exec.Command(program, args...)
	out, err := c.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, c.Start())
	t.Cleanup(func() {
		_ = c.Process.Signal(syscall.SIGTERM)
		_ = c.Wait()
	})
	return c, out
}

// proffer is like launch, but returns the command's first line, when it is ready.
func proffer(t *testing.T, args ...string) (*exec.Cmd, string) {
	t.Helper()
	c, out := launch(t, args...)
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err, args)
	return c, strings.TrimSpace(line)
}

// local starts a cluster in one process and returns its address.
func local(t *testing.T, args ...string) string {
	_, line := proffer(t, append([]string{"local", "--listen", "127.0.0.1:0"}, args...)...)
	return strings.TrimPrefix(line, "master ")
}

// finish runs a command of a user to its end, and returns its output.
func finish(t *testing.T, url, command string, args ...string) string {
	t.Helper()
	program, err := build()
	require.NoError(t, err)

	out, err := exec.CommandContext(t.Context(), program, slices.Concat(strings.Fields(command), []string{"--master", url}, args)...).CombinedOutput()
	require.NoError(t, err, "%s %v: %s", command, args, out)
	return string(out)
}

// threeAgents starts a cluster of 12 cpus.
func threeAgents(t *testing.T, args ...string) string {
	return local(t, append([]string{"--agents", "3", "--resources", "cpus:4;mem:8192;disk:1000"}, args...)...)
}

// backlog submits more commands than the cluster can hold. They run until the test ends.
func backlog(t *testing.T, url, role string, args ...string) {
	finish(t, url, "submit", slices.Concat([]string{"--role", role, "--array", "1-40"}, args, []string{"sleep", "600"})...)
}

// daemon is a master in a process of its own.
type daemon struct {
	*exec.Cmd
	url, registry string
}

func startMaster(t *testing.T, args ...string) daemon {
	return daemon{url: "http://127.0.0.1:0", registry: filepath.Join(t.TempDir(), "registry")}.start(t, args...)
}

// start starts a master with the address and the registry of d.
func (d daemon) start(t *testing.T, args ...string) daemon {
	process, line := proffer(t, append([]string{"master", "--registry", d.registry, "--listen", strings.TrimPrefix(d.url, "http://")}, args...)...)
	return daemon{process, strings.TrimPrefix(line, "master "), d.registry}
}

func (d daemon) stop(t *testing.T) {
	require.NoError(t, d.Process.Signal(syscall.SIGTERM))
	require.NoError(t, d.Wait()) // until then it holds the registry
}

func startAgent(t *testing.T, masters, workDir string) *exec.Cmd {
	agent, _ := proffer(t, "agent", "--master", masters, "--work-dir", workDir, "--listen", "127.0.0.1:0", "--resources", "cpus:4;mem:1024;disk:100")
	return agent
}

// job is a task that a framework launches.
type job struct{ id, name, command, needs string }

// framework launches jobs on what it is offered, in their order, and declines the rest.
type framework struct {
	mu    sync.Mutex
	info  msg.FrameworkInfo
	jobs  []job
	hoard int // so many offers that it has no job for get no answer

	health *msg.HealthCheckInfo // of all tasks

	stream *mesosv1.Stream
	offers chan msg.Offer // every offer, before it is answered
}

// subscribe runs f until the test ends.
func (f *framework) subscribe(t *testing.T, url string) *framework {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	client := mesosv1.Client{URL: url}
	s, err := client.Subscribe(ctx, msg.Subscribe{Framework: f.info})
	require.NoError(t, err)
	f.stream, f.offers = s, make(chan msg.Offer, 1000)
	var running sync.WaitGroup
	running.Go(func() {
		for {
			event, err := s.Next()
			if err != nil {
				return
			}
			f.handle(ctx, event)
		}
	})
	t.Cleanup(func() { cancel(); _ = s.Close(); running.Wait() })
	return f
}

func (f *framework) handle(ctx context.Context, event msg.Message) {
	switch e := event.(type) {
	case msg.Offers:
		for _, o := range e.Offers {
			f.answer(ctx, o)
			select {
			case f.offers <- o:
			default: // nobody counts them
			}
		}
	case msg.Update:
		if !e.Status.UUID.IsZero() {
			_ = f.stream.Call(ctx, msg.Acknowledge{Agent: e.Status.Agent, Task: e.Status.Task, UUID: e.Status.UUID})
		}
	}
}

func (f *framework) answer(ctx context.Context, o msg.Offer) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var tasks []msg.TaskInfo
	left := o.Resources
	for len(f.jobs) > 0 {
		j := f.jobs[0]
		needs := resource.MustParse(j.needs)
		rest, err := left.Sub(needs)
		if err != nil {
			break
		}
		left, f.jobs = rest, f.jobs[1:]
		tasks = append(tasks, msg.TaskInfo{ID: msg.TaskID(j.id), Name: j.name, Agent: o.Agent, Resources: needs, Command: &msg.CommandInfo{Value: j.command, Shell: true},
			HealthCheck: f.health})
	}
	switch {
	case len(tasks) > 0:
		_ = f.stream.Call(ctx, msg.Accept{Offers: []msg.OfferID{o.ID}, Operations: []msg.Operation{msg.Launch(tasks...)}, Filters: msg.Filters{Refuse: time.Second}})
	case f.hoard > 0:
		f.hoard--
	default:
		refuse := time.Hour
		if len(f.jobs) > 0 {
			refuse = 5 * time.Second
		}
		_ = f.stream.Call(ctx, msg.Decline{Offers: []msg.OfferID{o.ID}, Filters: msg.Filters{Refuse: refuse}})
	}
}

// next waits for an offer.
func (f *framework) next(t *testing.T) msg.Offer {
	t.Helper()
	select {
	case o := <-f.offers:
		return o
	case <-time.After(waitFor):
		require.Fail(t, "no offer came")
		return msg.Offer{}
	}
}

func in(name string, roles ...role.Name) msg.FrameworkInfo {
	return msg.FrameworkInfo{Name: name, User: currentUser(), Roles: roles}
}

func currentUser() string {
	if os.Geteuid() == 0 {
		return "root"
	}
	return os.Getenv("USER")
}

func weightsOf(r master.Result) []role.Weight { return r.(master.WeightsResult).Weights }

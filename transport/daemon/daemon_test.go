package daemon_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const small = "cpus:4;mem:1024;disk:100"

// started stops a daemon at the end of the test.
func started(t *testing.T) func(*daemon.Daemon, error) *daemon.Daemon {
	t.TempDir() // its first call registers the removal of all folders, which must follow the daemon's end

	return func(d *daemon.Daemon, err error) *daemon.Daemon {
		t.Helper()
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, d.Stop(t.Context())) })
		return d
	}
}

func await(t *testing.T, d *daemon.Daemon, state daemon.State) daemon.Status {
	t.Helper()
	require.Eventually(t, func() bool { return d.Status().State == state }, time.Minute, time.Millisecond)
	return d.Status()
}

func address(url string) string { return url[strings.Index(url, "//")+2:] }

// subscribe returns a framework's stream, and its first offer.
func subscribe(t *testing.T, c *mesosv1.Client, user string) (*mesosv1.Stream, msg.Offer) {
	t.Helper()
	s, err := c.Subscribe(t.Context(), msg.Subscribe{Framework: msg.FrameworkInfo{Name: "test", User: user, Roles: []role.Name{"*"}}})
	require.NoError(t, err)
	t.Cleanup(func() { _ = s.Close() })
	for {
		m, err := s.Next()
		require.NoError(t, err)
		if o, ok := m.(msg.Offers); ok {
			return s, o.Offers[0]
		}
	}
}

// runTask runs a shell command as a framework's only task, and returns its last status.
func runTask(t *testing.T, c *mesosv1.Client, user, line string) msg.TaskStatus {
	t.Helper()
	s, o := subscribe(t, c, user)
	defer s.Close()
	task := msg.TaskInfo{ID: "t", Name: "t", Agent: o.Agent, Resources: resource.MustParse("cpus:1;mem:64"), Command: &msg.CommandInfo{Value: line, Shell: true}}
	require.NoError(t, s.Call(t.Context(), msg.Accept{Offers: []msg.OfferID{o.ID}, Operations: []msg.Operation{msg.Launch(task)}}))
	for {
		m, err := s.Next()
		require.NoError(t, err)
		if u, ok := m.(msg.Update); ok {
			if u.Status.State.Terminal() {
				return u.Status
			}
			require.NoError(t, s.Call(t.Context(), msg.Acknowledge{Agent: o.Agent, Task: task.ID, UUID: u.Status.UUID}))
		}
	}
}

// refusing is a launcher that starts nothing, and counts how it is ended.
type refusing struct {
	host.Launcher
	ends *[]string
}

func (refusing) Start(agent.Start, func(host.Exit)) error { return errors.New("not today") }
func (r refusing) Leave()                                 { *r.ends = append(*r.ends, "leave") }
func (r refusing) Shutdown(context.Context)               { *r.ends = append(*r.ends, "shutdown") }

// An agent uses the launcher that it is given, and tells it whether tasks may stay.
func TestOwnLauncher(t *testing.T) {
	for want, end := range map[string]func(*daemon.Daemon, context.Context) error{"shutdown": (*daemon.Daemon).Stop, "leave shutdown": (*daemon.Daemon).Leave} {
		var ends []string
		d := started(t)(daemon.StartLocal(t.Context(), daemon.LocalConfig{Worker: daemon.Worker{Resources: small,
			NewLauncher: func(links transport.Transport, o process.Options) (host.Launcher, error) {
				return refusing{process.New(links, o), &ends}, nil
			}}}))
		require.Contains(t, runTask(t, &mesosv1.Client{URL: d.Status().URL}, "nobody", "true").Message, "not today")
		require.NoError(t, end(d, t.Context()))
		require.NoError(t, d.Wait())
		require.Equal(t, want, strings.Join(ends, " "))
	}
}

// ownRegistry is a shared registry that a user might bring. Its disk can be made to fail.
type ownRegistry struct {
	*registry.Memory
	*inproc.Election
	fault atomic.Pointer[error]
}

func (r *ownRegistry) Health(context.Context) error {
	if err := r.fault.Load(); err != nil {
		return *err
	}
	return nil
}

// Masters on a user's registry are stopped in a random order. Each successor has the last weight, and the agent follows with its id.
func TestFailoverOnOwnRegistry(t *testing.T) {
	random := long.Rand(t)
	shared := &ownRegistry{Memory: registry.NewMemory(), Election: inproc.NewElection()}
	var masters []*daemon.Daemon
	var addresses []string
	for range long.Or(t, 5, 2) {
		m := started(t)(daemon.StartMaster(t.Context(), daemon.MasterConfig{Registry: shared}))
		masters, addresses = append(masters, m), append(addresses, address(m.Status().URL))
	}
	joins := make(chan daemon.AgentStatus, 100)
	started(t)(daemon.StartAgent(t.Context(), daemon.AgentConfig{Masters: addresses, NoLimits: true, Worker: daemon.Worker{WorkDir: t.TempDir(), Resources: small},
		Server: daemon.Server{Notify: func(s daemon.Status) {
			if s.State == daemon.Joined {
				joins <- s.Agents[0]
			}
		}}}))
	first := <-joins
	require.NotEmpty(t, first.ID)
	client := &mesosv1.Client{URL: "http://" + strings.Join(addresses, ",http://")}
	for len(masters) > 1 {
		weights := []role.Weight{{Role: "dev", Weight: float64(len(masters))}}
		_, err := client.Ask(t.Context(), msg.UpdateWeights{Weights: weights})
		require.NoError(t, err)
		i := random.IntN(len(masters)) * long.Or(t, 1, 0)
		led := masters[i].Status().State == daemon.Leading
		require.NoError(t, masters[i].Stop(t.Context()))
		if masters = slices.Delete(masters, i, i+1); led {
			require.Equal(t, first, <-joins)
		}
		got, err := client.Ask(t.Context(), msg.GetWeights{})
		require.NoError(t, err)
		require.Equal(t, master.WeightsResult{Weights: weights}, got)
	}
	await(t, masters[0], daemon.Leading)
}

// A configuration that cannot work is refused with the name of its field, and leaves a running daemon alone.
func TestErrorsNameFields(t *testing.T) {
	ctx, dir := t.Context(), t.TempDir()
	agentIn := func(dir string, w daemon.Worker) (*daemon.Daemon, error) {
		w.WorkDir = dir
		return daemon.StartAgent(ctx, daemon.AgentConfig{Masters: []string{"127.0.0.1:1"}, NoLimits: true, Worker: w})
	}
	started(t)(agentIn(dir, daemon.Worker{Resources: small}))
	endpoint, err := os.ReadFile(filepath.Join(dir, "endpoint"))
	require.NoError(t, err)
	taken := address(started(t)(daemon.StartMaster(ctx, daemon.MasterConfig{Registry: registry.NewMemory()})).Status().URL)
	names := func(field string) func(*daemon.Daemon, error) {
		return func(d *daemon.Daemon, err error) {
			t.Helper()
			e, ok := errors.AsType[*daemon.ConfigError](err)
			require.True(t, ok, "%v", err)
			require.Equal(t, field, e.Field, "%v", err)
			require.NotContains(t, err.Error(), "--")
			require.Nil(t, d)
		}
	}
	local := func(s daemon.Server) (*daemon.Daemon, error) {
		return daemon.StartLocal(ctx, daemon.LocalConfig{Server: s})
	}
	names("RegistryDir")(daemon.StartMaster(ctx, daemon.MasterConfig{}))
	names("RegistryDir")(daemon.StartMaster(ctx, daemon.MasterConfig{RegistryDir: filepath.Join(dir, "endpoint")}))
	names("Masters")(daemon.StartAgent(ctx, daemon.AgentConfig{}))
	names("WorkDir")(agentIn("", daemon.Worker{}))
	names("WorkDir")(agentIn(dir, daemon.Worker{Resources: small}))
	names("Resources")(agentIn(t.TempDir(), daemon.Worker{Resources: "cpus"}))
	names("Attributes")(agentIn(t.TempDir(), daemon.Worker{Attributes: "rack"}))
	names("Agents")(daemon.StartLocal(ctx, daemon.LocalConfig{Agents: -1}))
	names("Listen")(local(daemon.Server{Listen: taken}))
	names("Listen")(local(daemon.Server{Listen: ":0"}))
	names("Advertise")(local(daemon.Server{Advertise: "a"}))
	names("CertFile")(local(daemon.Server{KeyFile: "a"}))
	names("Authorize")(local(daemon.Server{Authorize: func(master.Request) error { return nil }}))
	now, err := os.ReadFile(filepath.Join(dir, "endpoint"))
	require.NoError(t, err)
	require.Equal(t, endpoint, now)
}

// A start that is cancelled leaves no files, whenever that happens.
func TestCancelledStart(t *testing.T) {
	random := long.Rand(t)
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	for range long.Or(t, 100, 10) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(random.IntN(20_000))*time.Microsecond)
		d, err := daemon.StartLocal(ctx, daemon.LocalConfig{Agents: 3, Worker: daemon.Worker{Resources: small}})
		if cancel(); err == nil {
			require.NoError(t, d.Stop(ctx))
		} else {
			require.ErrorIs(t, err, context.DeadlineExceeded)
		}
		left, err := os.ReadDir(dir)
		require.NoError(t, err)
		require.Empty(t, left)
	}
}

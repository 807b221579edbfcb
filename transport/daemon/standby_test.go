package daemon_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// fullRegistry refuses commits while it has a fault.
type fullRegistry struct{ *ownRegistry }

func (r fullRegistry) Commit(ctx context.Context, at registry.Revision, ops []registry.Op) (registry.Revision, error) {
	if err := r.Health(ctx); err != nil {
		return 0, err
	}
	return r.Memory.Commit(ctx, at, ops)
}

// While no master can lead, the port stays open, and probes and operators learn the cause.
func TestPortStaysOpenWithoutALeader(t *testing.T) {
	t.Parallel()
	shared := fullRegistry{&ownRegistry{Memory: registry.NewMemory(), Election: inproc.NewElection()}}
	d := started(t)(daemon.StartMaster(t.Context(), daemon.MasterConfig{Registry: shared}))
	url := d.Status().URL
	client := &mesosv1.Client{URL: url}
	shared.fault.Store(new(errors.New("out of space")))
	_, err := client.Ask(t.Context(), msg.UpdateWeights{Weights: []role.Weight{{Role: "a", Weight: 2}}})
	require.Error(t, err)
	for late, probe, call := time.Now().Add(time.Minute), "", ""; !strings.Contains(probe, "out of space") || !strings.Contains(call, "out of space"); {
		require.True(t, time.Now().Before(late), "%s; %s", probe, call)
		conn, err := net.Dial("tcp", address(url))
		require.NoError(t, err)
		require.NoError(t, conn.Close())
		if answer, err := http.Get(url + "/health"); err == nil && answer.StatusCode == http.StatusServiceUnavailable {
			text, _ := io.ReadAll(answer.Body)
			probe = string(text)
			require.NoError(t, answer.Body.Close())
		}
		if _, err := client.Ask(t.Context(), msg.GetWeights{}); err != nil {
			call = err.Error()
		}
		time.Sleep(10 * time.Millisecond)
	}
	shared.fault.Store(nil)
	require.Equal(t, url, await(t, d, daemon.Leading).URL)
}

// attendedRegistry always has a standby.
type attendedRegistry struct{ *ownRegistry }

func (attendedRegistry) Attend(_ context.Context, others func(int)) { others(1) }

// lingeringRegistry keeps a master that has lost the lead from closing, until its daemon is stopped.
type lingeringRegistry struct {
	*ownRegistry
	closing, stopped chan struct{}
}

func (r lingeringRegistry) Attend(ctx context.Context, _ func(int)) {
	<-ctx.Done()
	close(r.stopped)
}

func (r lingeringRegistry) Detect(ctx context.Context, self msg.Node, found func(msg.Node)) (func(), error) {
	stop, err := r.Election.Detect(ctx, self, found)
	return func() {
		close(r.closing)
		<-r.stopped
		stop()
	}, err
}

func TestStopRightAfterALostLeadIsClean(t *testing.T) {
	t.Parallel()
	shared := lingeringRegistry{
		ownRegistry: &ownRegistry{Memory: registry.NewMemory(), Election: inproc.NewElection()},
		closing:     make(chan struct{}),
		stopped:     make(chan struct{}),
	}
	d := started(t)(daemon.StartMaster(t.Context(), daemon.MasterConfig{Registry: shared}))
	await(t, d, daemon.Leading)

	require.True(t, shared.Depose())
	select {
	case <-shared.closing:
	case <-time.After(time.Minute):
		t.Fatal("the deposed master does not close")
	}

	require.NoError(t, d.Stop(t.Context()))
}

// gate forwards connections. When it is shut, it silently drops all that they carry.
type gate struct {
	net.Listener
	shut atomic.Bool
}

func (g *gate) forward(to string) {
	pass := func(to, from net.Conn) {
		defer from.Close()
		for b := make([]byte, 4096); ; {
			n, err := from.Read(b)
			if err != nil {
				return
			}
			if !g.shut.Load() {
				_, _ = to.Write(b[:n])
			}
		}
	}
	for {
		near, err := g.Accept()
		if err != nil {
			return
		}
		if far, err := net.Dial("tcp", to); err == nil {
			go pass(near, far)
			go pass(far, near)
		}
	}
}

// docs/failures.md §7: a leader that its agent cannot reach steps down, and the agent joins the standby.
func TestIsolatedLeaderStepsDown(t *testing.T) {
	long.Only(t, "waits for a real ping")
	t.Parallel()
	shared := attendedRegistry{&ownRegistry{Memory: registry.NewMemory(), Election: inproc.NewElection()}}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	g, listen := &gate{Listener: l}, unusedAddress(t)
	go g.forward(listen)
	first := started(t)(daemon.StartMaster(t.Context(), daemon.MasterConfig{Registry: shared, Server: daemon.Server{Listen: listen, Advertise: l.Addr().String()}}))
	second := started(t)(daemon.StartMaster(t.Context(), daemon.MasterConfig{Registry: shared}))
	a := started(t)(daemon.StartAgent(t.Context(), daemon.AgentConfig{Masters: []string{l.Addr().String(), address(second.Status().URL)}, NoLimits: true,
		Worker: daemon.Worker{WorkDir: t.TempDir(), Resources: small}}))
	id := await(t, a, daemon.Joined).Agents[0].ID
	require.Never(t, func() bool { return first.Status().State != daemon.Leading }, 20*time.Second, 100*time.Millisecond, "an idle agent answers pings")

	g.shut.Store(true)
	client := &mesosv1.Client{URL: await(t, second, daemon.Leading).URL}
	await(t, first, daemon.Standby)
	require.Eventually(t, func() bool {
		r, _ := client.Ask(t.Context(), msg.GetAgents{})
		all, _ := r.(master.AgentsResult)
		return len(all.Agents) == 1 && all.Agents[0].Info.ID == id
	}, time.Minute, 20*time.Millisecond)
}

// unusedAddress returns a port below those that the system hands out.
func unusedAddress(t *testing.T) string {
	for range 100 {
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", 10_000+rand.IntN(20_000))); err == nil {
			defer l.Close()
			return l.Addr().String()
		}
	}
	t.Fatal("no port is free")
	return ""
}

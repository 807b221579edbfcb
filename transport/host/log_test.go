package host_test

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

func TestMasterLogsWhomItLosesAndWhy(t *testing.T) {
	type nodes struct {
		agent     *host.AgentNode
		scheduler *host.SchedulerNode
		restart   func()
	}
	for name, c := range map[string]struct {
		event func(nodes)
		lines []string
	}{
		"both leave in order": {func(n nodes) { n.agent.Stop(); n.scheduler.Driver().Stop(false) }, nil},
		"the agent crashes":   {func(n nodes) { n.agent.Close() }, []string{"agent disconnected.*host=w1 link=.*closed", "agent removed.*host=w1 cause=.unreachable"}},
		"the scheduler crashes": {func(n nodes) { n.scheduler.Close() },
			[]string{"framework disconnected.*name=web link=.*closed", "framework removed.*name=web.*did not come back"}},
		"the scheduler hangs up, and stays away": {func(n nodes) { n.scheduler.Driver().Stop(true) }, []string{"framework removed.*did not come back"}},
		"the agent misses a new master":          {func(n nodes) { n.restart(); n.agent.Close() }, []string{"agent removed.*host=w1.*after the start"}},
	} {
		var logged bytes.Buffer
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 12*time.Minute)
			defer cancel()
			net, store, quiet := inproc.NewLive(inproc.Config{}), registry.NewMemory(), host.WithLogger(slog.New(slog.DiscardHandler))
			var all sync.WaitGroup
			start := func() *host.MasterNode {
				m, err := host.OpenMaster(ctx, net, master.Config{}, host.WithStore(store), host.WithLogger(slog.New(slog.NewTextHandler(&logged, nil))))
				require.NoError(t, err)
				all.Go(func() { _ = m.Run(ctx) })
				return m
			}
			m := start()
			a, err := host.OpenAgent(ctx, net, agent.Config{Info: msg.AgentInfo{Hostname: "w1"}}, nil, quiet)
			require.NoError(t, err)
			s, err := host.OpenScheduler(ctx, net, framework.SchedulerConfig{Framework: msg.FrameworkInfo{Name: "web", FailoverTimeout: time.Minute}}, declinesAll{}, quiet)
			require.NoError(t, err)
			all.Go(func() { _ = a.Run(ctx) })
			all.Go(func() { _ = s.Run(ctx) })
			time.Sleep(20 * time.Second)
			c.event(nodes{a, s, func() { m.Close(); start() }})
			all.Wait()
		})
		require.Equal(t, len(c.lines), strings.Count(logged.String(), "\n"), "%s: %s", name, &logged)
		for _, line := range c.lines {
			require.Regexp(t, line, logged.String(), name)
		}
	}
}

func TestVirtualClusterLogsNothing(t *testing.T) {
	var logged bytes.Buffer
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&logged, nil)))
	c := inproc.NewCluster(1)
	defer c.Close()
	m := c.AddMaster(master.Config{})
	a := c.AddAgent("w1", msg.AgentInfo{Hostname: "w1"}, nil)
	c.Advance(time.Minute)
	require.Len(t, m.Machine().Snapshot().Agents, 1)
	a.Close()
	c.Advance(11 * time.Minute)
	require.Empty(t, m.Machine().Snapshot().Agents)
	require.Empty(t, logged.String())
}

func TestBadConfigOpensNoMaster(t *testing.T) {
	for _, cfg := range []master.Config{
		{Weights: []role.Weight{{Role: "a", Weight: 0}}},
		{Weights: []role.Weight{{Role: "a b", Weight: 1}}},
		{Weights: []role.Weight{{Role: "a/b", Weight: 2}}, Bounds: master.Bounds{Names: role.Bounds{Depth: 1}}},
		{Version: "\xff"},
	} {
		_, err := host.OpenMaster(t.Context(), inproc.NewLive(inproc.Config{}), cfg)
		require.ErrorIs(t, err, master.ErrConfig, "%v", cfg.Weights)
	}
}

func TestOperateAtOnceAndByHostName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, net := t.Context(), inproc.NewLive(inproc.Config{})
		var asked master.Request
		m, err := host.OpenMaster(ctx, net, master.Config{Authorize: func(r master.Request) error { asked = r; return nil }},
			host.WithStoreFaults(func(int) host.StoreFault { return host.StoreFault{Delay: time.Second} }))
		require.NoError(t, err)
		go m.Run(ctx)
		require.NoError(t, m.Operate(ctx, "", weigh(2)))
		for node, name := range map[msg.Node]string{"1": "single", "2": "twin", "3": "twin"} {
			go host.RunAgent(ctx, net, agent.Config{Node: node, Info: msg.AgentInfo{Hostname: name, Resources: resource.MustParse("cpus:2")}}, nil)
		}
		time.Sleep(time.Minute)
		one, err := resource.MustParse("cpus:1").PushReservation(resource.Reservation{Type: resource.Dynamic, Role: "web"})
		require.NoError(t, err)
		reserve := reservation.Reserve{Resources: one}
		require.NoError(t, m.Operate(ctx, "", msg.ChangeAgent{Agent: "single", Op: reserve, Wait: true}))
		require.Regexp(t, `-S\d$`, asked.Agent)
		err = m.Operate(ctx, "", msg.ChangeAgent{Agent: "twin", Op: reserve})
		require.ErrorIs(t, err, master.ErrNoAgent)
		require.Regexp(t, `-S\d.*-S\d`, err.Error())
	})
}

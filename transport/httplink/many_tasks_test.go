package httplink_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/httplink"
)

// An agent whose report is longer than a message comes back to a new master, with all of its tasks.
// docs/failures.md §5
func TestAgentWithMuchToReportComesBack(t *testing.T) {
	long.Only(t, "sends reports of many MiB")
	t.Run("data", func(t *testing.T) { comesBack(t, 13, msg.TaskInfo{Data: make([]byte, 1<<20)}) })
	t.Run("labels", func(t *testing.T) {
		value := strings.Repeat("v", 4<<10)
		labels := make([]resource.Label, 256)
		for i := range labels {
			labels[i] = resource.Label{Key: fmt.Sprint(i), Value: &value}
		}
		comesBack(t, 20, msg.TaskInfo{Labels: labels})
	})
	t.Run("tasks", func(t *testing.T) { comesBack(t, long.Or(t, 100_000, 10_000), msg.TaskInfo{}) })
}

// comesBack has an agent run so many tasks like the one given, and then turn to a master that knows nothing of them.
func comesBack(t *testing.T, tasks int, like msg.TaskInfo) {
	next := startMaster(t, registry.NewMemory())
	defer next.die(t)
	links := httplink.New(httplink.Config{DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, next.Addr().String())
	}})
	heard := make(inbox, 100)
	former, err := links.Open(t.Context(), "former", heard)
	require.NoError(t, err)
	defer former.Close()

	ctx, cancel := context.WithCancel(t.Context())
	node, err := host.OpenAgent(ctx, links, agent.Config{Info: msg.AgentInfo{Hostname: "agent", Resources: resource.MustParse("mem:100000")}},
		host.Executors{"server": func(host.StartInfo) framework.Executor { return framework.NopExecutor{} }}, host.Leader("former"))
	require.NoError(t, err)
	ended := make(chan error, 1)
	go func() { ended <- node.Run(ctx) }()
	defer func() { cancel(); require.NoError(t, <-ended) }()

	link := heard.next(t).(up).link
	require.IsType(t, msg.RegisterAgent{}, heard.next(t))
	say := func(m msg.Message) { require.NoError(t, former.Send(msg.Envelope{Link: link, Body: m})) }
	say(msg.AgentRegistered{Agent: "former-S0", PingTimeout: time.Hour})
	info := msg.FrameworkInfo{ID: "former-0000", Roles: []role.Name{"web"}}
	like.Resources, like.Executor = resource.MustParse("mem:0.1"), &msg.ExecutorInfo{ID: "server", Framework: info.ID}
	group := min(tasks, 10_000)
	if len(like.Data)+len(like.Labels) > 0 {
		group = 1
	}
	for i := 0; i < tasks; i += group {
		run := msg.RunTasks{Framework: info, Role: "web", Executor: *like.Executor, Group: true, LaunchExecutor: i == 0}
		for k := range group {
			like.ID = msg.TaskID(fmt.Sprint(i + k))
			run.Tasks = append(run.Tasks, like)
		}
		say(run)
	}
	require.Eventually(t, func() (all bool) {
		require.NoError(t, node.Do(ctx, func(m *agent.Machine) { all = len(m.Tasks()) == tasks }))
		return all
	}, 5*time.Minute, 10*time.Millisecond)

	node.SetLeader("master")
	require.Eventually(t, func() (all bool) {
		require.NoError(t, next.node.Do(ctx, func(m *master.Machine) { all = len(m.Tasks()) == tasks }))
		return all
	}, 5*time.Minute, 10*time.Millisecond)
}

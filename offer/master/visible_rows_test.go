package master_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// A task with its own executor has no command, but it has other private parts.
func TestOthersSeeOnlyThePublicPartOfATask(t *testing.T) {
	var g guard
	r, a, f, o := cluster(t, "cpus:4;mem:1024", info("web"), g.config)

	launched := custom("t", a, "cpus:1;mem:32", "e", "cpus:1;mem:32")
	launched.Container = `{"type":"MESOS","hostname":"secret"}`
	launched.Discovery = `{"visibility":"CLUSTER"}`
	launched.HealthCheck = &msg.HealthCheckInfo{CheckInfo: msg.CheckInfo{HTTP: &msg.HTTPCheck{Port: 80, Path: "/?secret"}}}
	r.launch("s", o, launched)

	running := status(f, "t", msg.TaskRunning, 1)
	running.Status.Message, running.Status.Healthy = "secret", new(true)
	r.say("a", running)

	g.deny = func(q master.Request) bool { return q.Action == master.AccessSandbox }
	public := read[master.TasksResult](r, msg.GetTasks{}).Tasks[0]
	require.Equal(t, &master.TaskDetails{Discovery: launched.Discovery}, public.Details)
	require.Empty(t, public.Forwarded.Message)
	require.Equal(t, new(true), public.Forwarded.Healthy)

	g.deny = nil // the first read must not have changed the books
	whole := read[master.TasksResult](r, msg.GetTasks{}).Tasks[0]
	require.Equal(t, &master.TaskDetails{Container: launched.Container, Discovery: launched.Discovery, HealthCheck: launched.HealthCheck}, whole.Details)
	require.Equal(t, "secret", whole.Forwarded.Message)
	require.Equal(t, public, whole.Public())
}

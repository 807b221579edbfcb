package runner_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// A command with a time limit does not run into planned maintenance, and says so. A shorter one starts.
func TestTimeAvoidsMaintenance(t *testing.T) {
	c := offertest.New(t, offertest.WithAgents(1, "cpus:2;mem:128"), offertest.WithTasks(offertest.RunFor(time.Minute)))
	window := offer.Window{Start: c.Now().Add(10 * time.Minute), Duration: 10 * time.Minute}
	require.NoError(t, c.Operate(msg.UpdateMaintenance{Windows: []msg.MaintenanceWindow{{Machines: []msg.MachineID{{Hostname: "agent-1"}}, Window: window}}}))
	long := start(t, c, 1, "cpus:1;mem:64", func(s *runner.Spec) { s.Time = 2 * time.Hour })
	short := start(t, c, 1, "cpus:1;mem:64", func(s *runner.Spec) { s.Name, s.Time = "short", 5*time.Minute })
	c.Advance(15 * time.Minute)
	require.Equal(t, []bool{false, true}, []bool{long.Done(), short.Done()})
	require.Equal(t, "with --time 2h0m0s it would run into planned maintenance", long.Why())
	c.Advance(10 * time.Minute)
	require.Equal(t, 1, long.count(msg.TaskFinished))
}

func TestUnreachableAgentsAreNamed(t *testing.T) {
	c := offertest.New(t, offertest.WithAgents(1, "cpus:2;mem:128"))
	o := start(t, c, 2, "cpus:1;mem:64")
	c.Advance(5 * time.Second)
	heal := c.Partition("agent-1", "master")
	c.Advance(2 * time.Minute)
	require.Equal(t, []string{"agent-1"}, o.Unreachable())
	heal()
	c.Advance(2 * time.Minute)
	require.Empty(t, o.Unreachable())
}

func TestLostOutputIsAFailure(t *testing.T) {
	last := msg.TaskStatus{State: msg.TaskFinished, Labels: []resource.Label{{Key: taskmeta.LostOutputLabel}}}
	c := offertest.New(t, offertest.WithAgents(1, "cpus:1;mem:128"), offertest.WithTasks(func(task *offertest.Task) { task.Send(last) }))
	o := start(t, c, 5, "cpus:1;mem:64", func(s *runner.Spec) { s.MaxFails = 2 })
	c.Advance(time.Minute)
	require.Len(t, o.ends, 2)
	text, status := o.Outcome(&runner.Command{Status: last})
	require.Contains(t, text, "output is missing")
	require.Equal(t, 1, status)
}

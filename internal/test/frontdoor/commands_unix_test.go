//go:build unix

package frontdoor_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
)

func runShell(t *testing.T, c *proffer.Cluster, needs resource.Resources, line string) error {
	job := queue.Job{Role: "ci", Needs: resource.MustParse("cpus:1").Add(needs)}
	_, err := c.Jobs().Do(t.Context(), job, msg.TaskInfo{Command: &msg.CommandInfo{Value: line, Shell: true}})
	return err
}

func TestCommandsAndCallsEachFindTheirAgents(t *testing.T) {
	c := start(t, proffer.Config{})
	addSmallAgents(t, c, shout.Executor(upper), "functions-1", "functions-2", "functions-3")
	require.ErrorContains(t, runShell(t, c, resource.Resources{}, "true"), "proffer.Agent.Commands")

	_, err := c.AddAgent(proffer.Agent{Name: "commands", Commands: process.Commands{}})
	require.ErrorContains(t, err, "Dir")
	_, err = c.AddAgent(proffer.Agent{Name: "commands", Resources: "cpus:2;mem:64;disk:100", Commands: process.Commands{}, Dir: t.TempDir()})
	require.NoError(t, err)

	for range 5 {
		require.NoError(t, runShell(t, c, resource.Resources{}, "true"))

		_, err := shout.Do(t.Context(), c.Jobs(), queue.Job{}, "hello")
		require.NoError(t, err)
	}
}

func TestAVolumeOutlivesItsProgram(t *testing.T) {
	dir := t.TempDir()
	for _, line := range []string{"echo 42 >cache/answer", "grep -q 42 cache/answer"} {
		c := start(t, proffer.Config{})
		_, err := c.AddAgent(proffer.Agent{Resources: "cpus:2;mem:64;disk:100", Commands: process.Commands{}, Dir: dir})
		require.NoError(t, err)

		require.NoError(t, c.CreateVolume(t.Context(), "", "ci", "cache", 10))
		require.NoError(t, runShell(t, c, batch.Volume("cache"), line))
		require.NoError(t, c.Close())
	}
}

package runner_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role/quota"
)

const strandedGuarantee = `The guarantee of role "dev" is not met: the free resources that are held back for it lie on agents where this ` +
	`task cannot run. To keep them on a suitable agent, reserve them there (proffer reserve)`

// fullBeside lets tasks that never end take all that the guarantees leave. They fit only on node-1, in rack a.
func fullBeside(t *testing.T, spare string, guarantees ...string) *offertest.Cluster {
	c := offertest.New(t, agentInRack(t, "node-1", "a"), offertest.WithAgent("spare", msg.AgentInfo{Resources: resource.MustParse(spare)}))

	for i := 0; i < len(guarantees); i += 2 {
		q, err := quota.Parse(guarantees[i], guarantees[i+1], "")
		require.NoError(t, err)
		require.NoError(t, c.Operate(msg.UpdateQuota{Configs: []quota.Config{q}, Force: true}))
	}

	start(t, c, 10, "cpus:1;mem:256", onRackA, func(s *runner.Spec) { s.Name, s.Role = "other", "other" })
	c.Advance(time.Minute)
	return c
}

func whyOfDev(t *testing.T, c *offertest.Cluster, changes ...func(*runner.Spec)) string {
	run := start(t, c, 1, "cpus:1;mem:128", changes...)
	c.Advance(time.Minute)

	reason, _ := runner.WhyWaiting(c.Ask, waitingRow(t, c).Framework, run.Spec, "")
	return reason
}

func TestWhyNamesAGuaranteeOnTheWrongAgents(t *testing.T) {
	t.Run("without memory", func(t *testing.T) {
		require.Contains(t, whyOfDev(t, fullBeside(t, "cpus:2;mem:64", "dev", "cpus:2")), strandedGuarantee)
	})
	t.Run("in another rack", func(t *testing.T) {
		require.Contains(t, whyOfDev(t, fullBeside(t, "cpus:2;mem:1024", "dev", "cpus:2"), onRackA), strandedGuarantee)
	})
	t.Run("not of another role", func(t *testing.T) {
		require.NotContains(t, whyOfDev(t, fullBeside(t, "cpus:2;mem:64", "ops", "cpus:2")), "is not met")
	})
	t.Run("not of a sub-role", func(t *testing.T) {
		require.NotContains(t, whyOfDev(t, fullBeside(t, "cpus:2;mem:64", "dev", "cpus:2", "dev/db", "cpus:2")), "is not met")
	})
}

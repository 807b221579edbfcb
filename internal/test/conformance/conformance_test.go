// These tests keep offertest.WithDeployment true. Each scene of scenes_test.go is played in the harness, and then in production, which must
// give its scheduler the same callbacks after each step. Over HTTP, the harness must also set all fields that the daemons set.
package conformance_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/system"
	"github.com/proffer-go/proffer/offer/offertest"
)

const (
	launchFailed = "TASK_FAILED CONTAINER_LAUNCH_FAILED"
	starting     = "TASK_STARTING by the executor"
)

// knownDifferences has the scenes whose task runs in the harness, and what production reports instead. The comment of WithDeployment names
// them all. Their messages depend on the machine, so they are not compared.
var knownDifferences = map[offertest.Deployment]map[string]transcript{
	offertest.DeployEmbedded: {
		"a missing executor": {"task a": {launchFailed + " by the agent"}, "executor missing": {"lost with status -1"}},
	},
	offertest.DeployDaemons: {
		"a missing executor": {"task a": {launchFailed + " by the agent"}, "executor missing": {"lost with status -1"}},
		"a missing program":  {"task a": {starting, launchFailed + " by the executor"}},
		"a missing user":     {"task a": {starting, launchFailed + " by the executor"}},
		"a missing file":     {"task a": {starting, launchFailed + " by the executor"}},
		"a missing image":    {"task a": {starting, launchFailed + " by the executor"}},
	},
}

func TestStartActsLikeTheHarness(t *testing.T) {
	for _, s := range scenes {
		if s.needsDaemons {
			continue
		}

		t.Run(s.name, func(t *testing.T) {
			if strings.Contains(s.name, "volume") {
				system.NeedLinks(t)
			}

			steps := record(t, s, offertest.DeployEmbedded)
			synctest.Test(t, func(t *testing.T) { compare(t, s, offertest.DeployEmbedded, newEmbedded(t), steps) })
		})
	}
}

func TestLiveActsLikeNew(t *testing.T) {
	long.OrRace(t)

	for name, d := range map[string]offertest.Deployment{"embedded": offertest.DeployEmbedded, "daemons": offertest.DeployDaemons} {
		for _, s := range scenes {
			t.Run(name+"/"+s.name, func(t *testing.T) {
				want := record(t, s, d)
				synctest.Test(t, func(t *testing.T) { require.Equal(t, want, recordIn(t, s, d, newHarness(t, offertest.Live, d))) })
			})
		}
	}
}

// record plays a scene in the harness, and returns the transcript after each step.
func record(t *testing.T, s scene, d offertest.Deployment) []transcript {
	steps := recordIn(t, s, d, newHarness(t, offertest.New, d))

	point := s.withCommands
	if d == offertest.DeployEmbedded && s.withFunctions != "" {
		point = s.withFunctions
	}
	require.Contains(t, steps[len(steps)-1].String(), point, "the scene misses its point")
	return steps
}

func recordIn(t *testing.T, s scene, d offertest.Deployment, c cluster) (steps []transcript) {
	p := newPlay(t, c, d)
	p.syncAfter = func(wait time.Duration) {
		c.wait(wait, nil)
		steps = append(steps, p.transcript())
		endStep(c)
	}

	p.perform(s)
	return steps
}

// compare plays a scene in production.
func compare(t *testing.T, s scene, d offertest.Deployment, c cluster, steps []transcript) {
	known := knownDifferences[d][s.name]

	p := newPlay(t, c, d)
	p.omitsMessages = known != nil
	p.syncAfter = func(wait time.Duration) {
		want := steps[0].with(known)
		steps = steps[1:]

		c.wait(wait, func() bool { return p.transcript().hasReached(want) })
		require.Equal(t, want.String(), p.transcript().String(), "the harness is expected, and production is actual")
		endStep(c)
	}

	if known != nil {
		require.Contains(t, steps[0].String(), "TASK_RUNNING", "the scene no longer differs")
	}
	p.perform(s)
}

package master_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// These agents have no capabilities, like those of the oldest release.
func TestTeardownAfterAFailover(t *testing.T) {
	r, i := afterFailover(t)
	require.NoError(t, r.operate(msg.TeardownFramework{Framework: i.ID}))
	require.Equal(t, []string{"description", "executor", "operation", "task"}, receivers[msg.ShutdownFramework](r))

	r.arrive("late", msg.ReregisterAgent{Frameworks: []msg.FrameworkInfo{i}})
	require.Equal(t, []string{"late"}, receivers[msg.ShutdownFramework](r))
}

// An agent does not list a framework of which it has only the answer about a lost launch.
func TestTeardownReachesAgentsThatKnowOnlyTheID(t *testing.T) {
	r := newRig(t)
	r.arrive("early", msg.ReregisterAgent{})
	r.arrive("late", msg.ReregisterAgent{})

	i := info("web")
	i.ID = "f"
	answer := status(i.ID, "lost", msg.TaskDropped, 1)
	answer.Status.Source = msg.SourceAgent

	require.ErrorIs(t, r.try("late", answer), master.ErrNoFramework)
	require.Empty(t, receivers[msg.ShutdownFramework](r), "its scheduler may still return")

	r.scheduler("s", i)
	r.say("early", answer)
	r.say("s", msg.Teardown{})
	require.Equal(t, []string{"early"}, receivers[msg.ShutdownFramework](r))

	require.ErrorIs(t, r.try("late", answer), master.ErrNoFramework)
	require.Equal(t, []string{"late"}, receivers[msg.ShutdownFramework](r))
}

// Agents come and go at random, so they reuse each other's bits. At the teardown, the books have no task.
func TestTeardownGoesExactlyToInformedAgents(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 300, 20)) {
		random := rand.New(rand.NewPCG(seed, 0))
		r, i := newRig(t), info("web")
		i.ID = r.scheduler("s", i)
		informed := map[string]bool{}

		arrive := func(name string) {
			var report msg.ReregisterAgent
			if random.IntN(4) == 0 {
				report.Frameworks = []msg.FrameworkInfo{i}
				informed[name] = true
			}
			r.arrive(name, report)
		}

		for range 20 {
			name := string('a' + random.Int32N(5))
			switch action := random.IntN(3); {
			case r.links[name] == 0:
				arrive(name)
			case action == 0:
				r.down(name)
				arrive(name)
			case action == 1:
				r.say(name, msg.UnregisterAgent{Agent: agentID(name)})
				delete(informed, name)
			default:
				r.runToEnd(i.ID, name)
				informed[name] = true
			}
		}

		r.say("s", msg.Teardown{})
		require.Equal(t, slices.Sorted(maps.Keys(informed)), receivers[msg.ShutdownFramework](r), "seed %d", seed)
	}
}

package simulate_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/inproc/simulate"
)

// A scheduler's acknowledgements are held up while its tasks start and end. Then their agent leaves. Drawn plans seldom get there.
//
// docs/failures.md §3
func TestEndsBehindUnacknowledgedUpdatesAreHeard(t *testing.T) {
	const leavesAt = 35 * time.Second
	stop := simulate.Work{At: leavesAt, Do: simulate.StopAgent, Who: "agent-1", For: time.Minute}
	gone := simulate.Work{At: leavesAt, Do: simulate.Gone, Who: "agent-1", For: time.Minute}
	goneLater := simulate.Work{At: 3 * time.Minute, Do: simulate.Gone, Who: "agent-1", For: time.Minute}
	crash := inproc.Fault{At: leavesAt, Kind: inproc.Kill, A: "agent-1", For: 4 * time.Minute}

	for name, departure := range map[string]struct {
		work   []simulate.Work
		faults inproc.Schedule
	}{
		"stopped":               {work: []simulate.Work{stop}},
		"gone":                  {work: []simulate.Work{gone}},
		"unreachable":           {faults: inproc.Schedule{crash}},
		"unreachable, and gone": {work: []simulate.Work{goneLater}, faults: inproc.Schedule{crash}},
	} {
		for _, isAware := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " ", isAware), func(t *testing.T) {
				launch := simulate.Work{At: 5 * time.Second, Do: simulate.Launch, Who: "f", Number: 8, Size: "cpus:1;mem:32", For: 2 * time.Second}
				mute := inproc.Fault{At: 7 * time.Second, Kind: inproc.Mute, A: "f", B: "master-1", For: time.Minute}

				plan := simulate.Plan{
					Seed:   1,
					Agents: []simulate.Agent{{Node: "agent-1", Resources: "cpus:8;mem:1024"}},
					Frameworks: []simulate.Framework{{
						Name: "f", Roles: []role.Name{"web"}, Failover: time.Hour, Checkpoint: true, Explicit: true, PartitionAware: isAware,
					}},
					Work:     append([]simulate.Work{launch}, departure.work...),
					Faults:   append(inproc.Schedule{mute}, departure.faults...),
					Duration: 5 * time.Minute,
					Quiet:    4 * time.Minute,
				}

				report := plan.Run(t.Context(), simulate.Options{})
				require.Nil(t, report.Violation)
				require.Equal(t, 8, report.Launched)
			})
		}
	}
}

// Drawn plans get an agent's departure each minute, after short tasks whose acknowledgements are held up.
//
// docs/failures.md §3
func TestEndsAreHeardInDrawnPlans(t *testing.T) {
	for seed := range long.Seeds(t, long.OrMore(t, 60, long.Or(t, 6, 1))) {
		plan := simulate.NewPlan(simulate.Config{Seed: 1 + seed, Masters: 1, Duration: 5 * time.Minute, Work: 20})
		for i := range plan.Frameworks {
			plan.Frameworks[i].Explicit = true
		}

		random := rand.New(rand.NewPCG(seed, 0))
		for at := time.Minute; at < plan.Duration; at += time.Minute {
			addUnheardEnds(&plan, at, random)
		}
		slices.SortStableFunc(plan.Work, func(a, b simulate.Work) int { return cmp.Compare(a.At, b.At) })
		slices.SortStableFunc(plan.Faults, func(a, b inproc.Fault) int { return cmp.Compare(a.At, b.At) })

		require.Nil(t, plan.Run(t.Context(), simulate.Options{CheckEvery: 10}).Violation, "seed %d", plan.Seed)
	}
}

func addUnheardEnds(plan *simulate.Plan, leavesAt time.Duration, random *rand.Rand) {
	for _, f := range plan.Frameworks {
		launch := simulate.Work{At: leavesAt - 25*time.Second, Do: simulate.Launch, Who: f.Name, Number: 6, Size: "cpus:0.1;mem:32", For: time.Second}
		mute := inproc.Fault{At: launch.At + 2*time.Second, Kind: inproc.Mute, A: msg.Node(f.Name), B: "master-1", For: 25 * time.Second}
		plan.Work = append(plan.Work, launch)
		plan.Faults = append(plan.Faults, mute)
	}

	agent := plan.Agents[random.IntN(len(plan.Agents))].Node
	ways := []simulate.Task{simulate.StopAgent, simulate.Gone, simulate.DrainGone}
	plan.Work = append(plan.Work, simulate.Work{At: leavesAt, Do: ways[random.IntN(len(ways))], Who: string(agent), Number: 1, For: 20 * time.Second})
}

// An unreachable agent returns without a task, which its scheduler learns only by asking. So it is owed nothing when the agent is then
// marked gone.
//
// docs/failures.md §5
func TestTaskThatAReturningAgentLacksIsOwedNoUpdate(t *testing.T) {
	// The drain crashes the agent. Right after its own pause, the master keeps tasks without checkpoints in the books.
	faults, err := inproc.ParseSchedule("1m52s clock master-1 by 1m5s\n1m54s record-unsure agent-1 for 20s")
	require.NoError(t, err)

	plan := simulate.Plan{
		Seed:   1,
		Agents: []simulate.Agent{{Node: "agent-1", Resources: "cpus:8;mem:1024"}},
		Frameworks: []simulate.Framework{{
			Name: "f", Roles: []role.Name{"web"}, Failover: time.Hour, PartitionAware: true,
		}},
		Work: []simulate.Work{
			{At: 5 * time.Second, Do: simulate.Launch, Who: "f", Number: 1, Size: "cpus:1;mem:32"},
			{At: 2 * time.Minute, Do: simulate.DrainGone, Who: "agent-1", Number: 2, For: 91 * time.Second},
		},
		Faults:   faults,
		Duration: 6 * time.Minute,
		Quiet:    4 * time.Minute,
	}

	report := plan.Run(t.Context(), simulate.Options{})
	require.Nil(t, report.Violation)
	require.Equal(t, 1, report.Launched)
}

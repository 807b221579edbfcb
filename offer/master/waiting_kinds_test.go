package master_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// waitingOnFullAgent returns the row of a framework with a hint, beside a task that fills the only agent.
func waitingOnFullAgent(t *testing.T, hint offer.Hint) master.WaitingRow {
	r, a, _, o := cluster(t, "cpus:4;mem:1024", info("ann"))
	r.launch("s", o, task("t", a, "cpus:4;mem:1024"))
	r.say("s", msg.SetHint{Role: "ann", Hint: &hint})

	return read[master.WaitingResult](r, msg.GetWaiting{}).Frameworks[0]
}

func TestEachKindOfTaskHasItsOwnReason(t *testing.T) {
	shapes := []offer.Shape{{Unit: cpus(1), Count: 45}, {Unit: cpus(64), Count: 1}}

	for range 2 {
		kinds := waitingOnFullAgent(t, offer.Hint{Shapes: shapes, Unlisted: 7}).Kinds
		require.Len(t, kinds, 3)

		for i, shape := range shapes {
			require.Equal(t, shape.Count, kinds[i].Count)
			require.Equal(t, shape.Count == 1, kinds[i].Never, kinds[i].Reason)
			require.Contains(t, kinds[i].Reason, map[int]string{45: "busy", 1: "large enough"}[shape.Count])
		}

		require.Equal(t, 7, kinds[2].Count)
		require.Contains(t, kinds[2].Reason, "holds these tasks back")
		slices.Reverse(shapes)
	}

	require.Empty(t, waitingOnFullAgent(t, offer.Hint{Shapes: shapes[:1]}).Kinds)
}

func TestGangThatNeedsMoreAgentsCannotStart(t *testing.T) {
	row := waitingOnFullAgent(t, offer.Hint{Shapes: []offer.Shape{{Unit: cpus(1), Count: 5, Members: 5, Apart: true}}})

	require.True(t, row.Never)
	require.Equal(t, "it needs 5 agents with cpus:1, but can use only 1", row.Reason)
}

package master_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
)

// standingsIn returns the standings among messages, in order.
func standingsIn(messages []msg.Message) (list []msg.Standing) {
	for _, m := range messages {
		if beat, _ := m.(msg.Heartbeat); beat.Standing != nil {
			list = append(list, *beat.Standing)
		}
	}
	return list
}

func TestStandingCountsTheAgentsThatANewMasterAwaits(t *testing.T) {
	first := newRig(t)
	early := first.agent("early", "cpus:4;mem:1024")
	late := first.agent("late", "cpus:4;mem:1024")
	gone := first.agent("gone", "cpus:4;mem:1024")
	first.agent("dead", "cpus:4;mem:1024")

	r := first.next()
	r.up("early")
	r.say("early", first.report(early))

	requireTold := func(workers, awaited int) {
		t.Helper()
		told := standingsIn(r.took("s"))
		require.NotEmpty(t, told)

		latest := told[len(told)-1]
		require.Equal(t, workers, latest.Workers)
		require.Equal(t, awaited, latest.AwaitedAgents)
		require.Empty(t, latest.Obstacles)
	}

	// The first standing precedes all offers.
	r.up("s")
	r.say("s", msg.Subscribe{Framework: info("*"), WantsStanding: true})
	r.settle()
	messages := r.took("s")
	require.Equal(t, []string{"Subscribed", "Heartbeat", "Heartbeat", "Offers"}, kinds(messages)[:4])
	require.Equal(t, 3, standingsIn(messages[:3])[0].AwaitedAgents)

	r.up("late")
	r.say("late", first.report(late))
	r.advance(100 * time.Millisecond)
	requireTold(2, 2)

	require.NoError(t, r.operate(msg.MarkAgentGone{Agent: gone}))
	r.advance(100 * time.Millisecond)
	requireTold(2, 1)

	r.alive(11*time.Minute, "early", "late")
	requireTold(2, 0)
}

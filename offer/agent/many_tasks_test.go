package agent_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// sentAt lets time pass, and returns how many messages of a type the agent sends, by the time since now.
func sentAt[M msg.Message](r *rig, d time.Duration) map[time.Duration]int {
	r.t.Helper()
	count, start := map[time.Duration]int{}, r.now
	for end := r.now.Add(d); ; r.step(msg.Tick{}) {
		for _, e := range r.last.Sends {
			if _, ok := e.Body.(M); ok {
				count[r.now.Sub(start)]++
			}
		}
		at, on := r.m.NextDeadline()
		if !on || at > end {
			r.now = end
			return count
		}
		r.now = max(r.now, at)
	}
}

// docs/failures.md §5: a report that no message can hold goes in parts, one after the other. The master has time to read it before it
// is asked again, and then is asked from the beginning.
func TestLongReportGoesInParts(t *testing.T) {
	r := registered(t)
	label := strings.Repeat("v", 4<<20)
	tasks := run(true, "t1", "t2", "t3", "t4", "t5")
	for i := range tasks.Tasks {
		tasks.Tasks[i].Labels = []resource.Label{{Key: "k", Value: &label}}
	}
	r.master(tasks)
	back := func() {
		r.step(msg.LinkDown{Link: r.link, Peer: "m1"})
		r.now, _ = r.m.NextDeadline()
		r.step(msg.Tick{})
		require.True(t, r.request().More)
	}
	back()
	const part = 250 * time.Millisecond
	again := 5*part + 15*time.Second
	require.Equal(t, map[time.Duration]int{0: 1, part: 1, 2 * part: 1, 3 * part: 1, 4 * part: 1, 5 * part: 1, again: 1, again + part: 1},
		sentAt[msg.ReregisterAgent](r, again+part))

	r.master(msg.AgentReregistered{Agent: "S1"}) // the answer to the first report
	require.Empty(t, sentAt[msg.ReregisterAgent](r, time.Hour))

	back() // the new master gets all of it
	require.Len(t, sentAt[msg.ReregisterAgent](r, 10*time.Second), 6)
}

// docs/failures.md §3: an agent with many updates sends 5,000 a second, which fit into its link.
func TestManyUpdatesGoOneAfterTheOther(t *testing.T) {
	r := registered(t)
	r.step(msg.LinkDown{Link: r.link, Peer: "m1"})
	r.now, _ = r.m.NextDeadline()
	r.step(msg.Tick{})
	r.request()
	answer := msg.AgentReregistered{Agent: offer.AgentID("S1"), PingTimeout: time.Hour}
	for i := range 12_000 {
		answer.Reconcile = append(answer.Reconcile, msg.RunningTask{Framework: "F1", Task: msg.TaskID(fmt.Sprint(i))})
	}
	r.master(answer)
	require.Equal(t, map[time.Duration]int{0: 5_000, time.Second: 5_000, 2 * time.Second: 2_000}, sentAt[msg.StatusUpdate](r, 9*time.Second))
}

func TestAcknowledgedUpdatesAreNotLimited(t *testing.T) {
	r := running(t)
	r.master(run(false, "busy"))

	var ready agent.Ready
	for i := range 5_100 { // without the rig, which checks all books at each step
		status := msg.TaskStatus{Task: "busy", State: msg.TaskRunning, Source: msg.SourceExecutor, UUID: msg.UUID{9, byte(i), byte(i >> 8)}}
		require.NoError(t, r.m.Step(r.now, msg.Envelope{Link: execLink, Body: msg.ExecutorUpdate{Status: status}}))

		r.m.Ready(&ready)
		require.True(t, slices.ContainsFunc(ready.Sends, func(e msg.Envelope) bool { return e.Link == r.link }), "update %d waits", i)

		ack := msg.StatusAck{Framework: "F1", Task: "busy", UUID: status.UUID}
		require.NoError(t, r.m.Step(r.now, msg.Envelope{Link: r.link, Body: ack}))
	}
}

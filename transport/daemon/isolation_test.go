package daemon

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// docs/failures.md §7
func TestWhenALeaderStepsDown(t *testing.T) {
	const never = time.Hour
	var steppedDown atomic.Bool
	lead := func(agents ...msg.Node) *agentWatch {
		w := newAgentWatch(&steppedDown)
		for _, a := range agents {
			var row master.AgentReport
			row.Info.ID, row.Node = offer.AgentID(a), a
			w.observe(host.Observation{What: host.MasterEvent{Event: master.AgentAdded{Agent: row}}})
		}
		return w
	}
	// leadsFor returns when w steps down. The speaker sends a message at every ping.
	leadsFor := func(w *agentWatch, hasStandby, awaitsAgents bool, speaker msg.Node) time.Duration {
		for now := silenceTick; now < never; now += silenceTick {
			if w.tick(hasStandby, func() bool { return awaitsAgents }) {
				return now
			}
			if now%(15*time.Second) == 0 {
				w.observe(host.Observation{What: host.Delivered{From: speaker, Body: msg.Pong{}}})
			}
		}
		return never
	}
	require.Equal(t, never, leadsFor(lead("a", "b"), true, true, "b"), "one agent answers")
	require.Equal(t, never, leadsFor(lead("a", "b"), false, true, "scheduler"), "there is no standby")
	require.Equal(t, never, leadsFor(lead(), true, false, "scheduler"), "the cluster has no agents")
	left := lead("a")
	left.observe(host.Observation{What: host.MasterEvent{Event: master.AgentRemoved{Agent: "a"}}})
	require.Equal(t, never, leadsFor(left, true, false, "scheduler"), "its only agent was removed")

	require.Equal(t, inheritedSilence, leadsFor(lead(), true, true, "scheduler"), "no agent finds a new leader")
	require.Equal(t, never, leadsFor(lead(), true, true, "scheduler"), "the lead has returned, so the agents are really gone")
	require.Equal(t, agentSilence, leadsFor(lead("a", "b"), true, true, "scheduler"), "they came back, and are lost again")
}

// electedAgain reports whether a daemon that has stepped down does so again at its next election, after it has seen other masters lead
// for these durations. No agent reaches it.
func electedAgain(tenures ...time.Duration) (stepsDown bool) {
	var steppedDown atomic.Bool
	steppedDown.Store(true)

	others := &tenureWatch{self: "self", steppedDown: &steppedDown}
	for i, tenure := range tenures {
		others.observe(msg.Node(fmt.Sprint("master-", i)))
		time.Sleep(tenure)
	}

	others.observe("")
	time.Sleep(time.Hour) // a vacancy is no tenure
	others.observe("self")

	agents := newAgentWatch(&steppedDown)
	for range time.Hour / silenceTick {
		if agents.tick(true, func() bool { return true }) {
			return true
		}
	}
	return false
}

func TestWhenAMasterStepsDownAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		require.True(t, electedAgain(3*time.Minute), "its successor kept the lead")
		require.True(t, electedAgain(time.Hour, time.Second), "a short tenure came in between")

		require.False(t, electedAgain(), "no other master has led")
		require.False(t, electedAgain(inheritedSilence, inheritedSilence+30*time.Second), "no agent reached the others, either")
	})
}

// Its own tenure does not count: the last leader of a cluster without agents stays for long.
func TestOwnTenureAllowsNoFurtherStepDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var steppedDown atomic.Bool
		steppedDown.Store(true)
		tenures := &tenureWatch{self: "self", steppedDown: &steppedDown}

		tenures.observe("self")
		time.Sleep(time.Hour)
		tenures.observe("")
		require.True(t, steppedDown.Load())
	})
}

package inproc_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// A paused node does nothing until its last pause has ended. Its links end after 30 seconds.
//
// docs/failures.md §7
func TestAPausedNodeStandsStill(t *testing.T) {
	c, _, _, _ := played(t, "1s pause master for 20s", "10s pause master for 30s")
	c.Advance(2 * time.Second)
	events := 0
	c.Observe(func(o host.Observation) {
		if o.Node == "master" {
			events++
		}
	})
	c.Advance(28 * time.Second)
	require.True(t, c.Network().Linked("agent-1", "master"))
	c.Advance(time.Second)
	require.False(t, c.Network().Linked("agent-1", "master"))
	c.Advance(8 * time.Second)
	require.Zero(t, events)
	c.Advance(2 * time.Minute)
	require.NotZero(t, events)
	require.True(t, c.Network().Linked("agent-1", "master"))
	require.Len(t, c.Master().Tasks(), 1)
	require.NoError(t, c.Check())
}

// A leader keeps its lease in a short pause. In a long one a standby takes over, and the old leader ends after it wakes.
//
// docs/failures.md §7
func TestAPausedLeaderLosesItsLease(t *testing.T) {
	c := inproc.NewCluster(1)
	defer c.Close()
	e := c.HoldElections()
	c.AddMaster(master.Config{Node: "first"})
	c.AddMaster(master.Config{Node: "second"})
	s, err := inproc.ParseSchedule("1s pause first for 9s\n20s pause first for 15s")
	require.NoError(t, err)
	c.Play(s, nil, nil)
	c.Advance(29 * time.Second)
	require.Equal(t, msg.Node("first"), e.Leader())
	c.Advance(6 * time.Second)
	require.Equal(t, msg.Node("second"), e.Leader())
	require.Contains(t, c.Nodes(), msg.Node("first"))
	c.Advance(time.Second)
	require.NotContains(t, c.Nodes(), msg.Node("first"))
}

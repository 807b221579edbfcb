package next_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/next"
)

// newBusy returns a cluster in which F has an offer of 10 cpus, and G and H use 20 and 40.
func newBusy() *cluster {
	c := newCluster(next.Rules{})
	c.offer("F@r", 10)
	c.serve("G@r", 20)
	c.serve("H@s", 40)
	return c
}

// checkBusy holds c against what newBusy says.
func (c *cluster) checkBusy() error {
	again := c.Blank()
	for i, n := range []int64{10, 20, 40} {
		again.Hold(int32(i), cpus(n), cpus(n), 1)
	}
	again.Offer(0, cpus(10), 1)
	charged := []amount.Vec{{}, *cpus(30), *cpus(40)}
	return c.Check(&again, []int32{1, 2}, []int32{0, 1, 2}, charged, func(int32) bool { return true })
}

// Check names what does not agree with the books.
func TestCheckNamesWhatIsWrong(t *testing.T) {
	require.NoError(t, newBusy().checkBusy())
	for named, corrupt := range map[string]func(c *cluster, f int32){
		`framework "F" in role "r" holds`:            func(c *cluster, f int32) { c.Hold(f, cpus(1), cpus(0), 1) },
		`role "r" holds`:                             func(c *cluster, f int32) { c.Hold(f, cpus(0), cpus(1), 1) },
		"in 2 offers":                                func(c *cluster, f int32) { c.Offer(f, cpus(0), 1) },
		`order of role "r"`:                          func(c *cluster, f int32) { c.Grant(f, cpus(1), cpus(0)) },
		"order of roles":                             func(c *cluster, f int32) { c.Grant(f, cpus(0), cpus(1)) },
		`framework "F" in role "r": the flag listed`: func(c *cluster, f int32) { c.List(f, false) },
		"0 sated":                                    func(c *cluster, _ int32) { c.Sated++ },
	} {
		c := newBusy()
		corrupt(c, c.client("F@r"))
		require.ErrorContains(t, c.checkBusy(), named)
	}
}

// A clone goes on by itself.
func TestCloneIsIndependent(t *testing.T) {
	c := newBusy()
	clone := cluster{c.Clone(drf.NewPool(&amount.Vec{})), slices.Clone(c.roles), slices.Clone(c.clients)}
	c.offer("F@r", 50)
	c.SetTotals(cpus(1000))
	c.list("G@r", false)
	c.client("I@s")
	require.Equal(t, "I@s H@s F@r", c.order())
	require.Equal(t, "F@r G@r H@s", clone.order())
	require.InDelta(t, 0.1, clone.Share(clone.client("F@r")), 0)
	require.NoError(t, clone.checkBusy())
}

package host_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
)

// The second scheduler waits for the resources of the first one's task. With a volume among them, an overlap would mean two writers.
func TestATornDownTaskKeepsItsResourcesUntilItHasEnded(t *testing.T) {
	for name, x := range map[string]struct {
		cfg      master.Config
		overlaps int
	}{
		"by default":         {master.Config{}, 0},
		"not in Mesos":       {master.Config{Allocator: offer.Config{Rules: offer.StrictDRF()}}, 1},
		"in Mesos, if asked": {master.Config{Allocator: offer.Config{Rules: offer.StrictDRF()}, AwaitProcesses: true}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := startPlainCluster(t, x.cfg)
				first, _ := c.schedule("first")
				c.schedule("second")

				(*first.driver.Load()).Stop(false)
				time.Sleep(time.Minute)
				require.EqualValues(t, 2, c.starts.Load())
				require.EqualValues(t, x.overlaps, c.overlaps.Load())
			})
		})
	}
}

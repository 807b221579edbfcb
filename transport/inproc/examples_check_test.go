package inproc_test

import (
	"testing"

	"github.com/proffer-go/proffer/internal/test/exampletest"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/inproc"
)

// The scheduler of the example declines every offer, whatever fails.
func TestExampleSchedulerUnderFaults(t *testing.T) {
	exampletest.Check(t, func(c *offertest.Cluster) func() error {
		c.Scheduler(exampletest.Info, watcher{c: inproc.NewCluster(1)})
		return exampletest.HoldsNothing(c)
	}, exampletest.FewRuns(t))
}

package mesosv1test_test

import (
	"testing"

	"github.com/proffer-go/proffer/internal/test/exampletest"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/offertest"
)

func TestRestarterUnderFaults(t *testing.T) {
	exampletest.Check(t, func(c *offertest.Cluster) func() error {
		c.Scheduler(exampletest.Info, &restarter{})
		return exampletest.Running(c, 1)
	})
}

func TestLiveSearchOfTheExample(t *testing.T) {
	long.Only(t, "makes a hundred runs over HTTP")
	yourTest = t
	ExampleCheckSchedulerLive()
}

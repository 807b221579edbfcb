package batch_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
)

func withSlots(limit int) func(*order) {
	return func(o *order) { o.Semaphore, o.SemaphoreLimit = "vendor", limit }
}

// All of a large worker comes free at once, long after the turns of ann have lapsed.
func TestSemaphoreThatIsNeverFullCostsNoShare(t *testing.T) {
	c := newContest(t, 3, offertest.WithAgents(1, "cpus:64;mem:65536"))
	jobs := c.scheduler(queue.Config{}, "ann", "bob", "cy")
	c.submit(jobs, "cy", func(o *order) { o.add("cpus:63") })
	c.play(time.Second)

	c.backlog(jobs, "ann", 70, endless, withSlots(100))
	c.backlog(jobs, "bob", 70, endless)
	c.play(20 * time.Second)
	require.InDelta(t, 48, c.meanCPUs(time.Second)["ann"], 1)
}

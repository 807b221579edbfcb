package batch_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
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

func (v *vendor) setLimit(tenant role.Name, limit string) {
	cfg, err := quota.Parse(string(tenant), "", limit)
	require.NoError(v, err)
	require.NoError(v, v.master.Operate(v.Context(), "", msg.UpdateQuota{Configs: []quota.Config{cfg}}))
}

func TestTenantsAtTheirLimitLeaveSlotsToOthers(t *testing.T) {
	atVendor(t, master.Config{}, func(v *vendor) {
		const slots, call = 12, 20 * time.Millisecond
		v.addWorker()
		time.Sleep(5 * time.Second)

		for _, tenant := range []role.Name{"ann", "bob", "cy"} {
			v.setLimit(tenant, "cpus:1")
			v.flood(6, vendorCall(tenant, slots), call)
		}
		v.flood(15, vendorCall("paying", slots), call)
		time.Sleep(25 * call)

		held := v.measure(25 * call)
		require.Greater(v, held["paying"], 5.5)
		require.Greater(v, held["ann"]+held["bob"]+held["cy"], 2.0)
	})
}

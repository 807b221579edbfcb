package batch_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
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
	long.OnlyOrRace(t, "plays a long backlog")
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

		// A slot also waits about 3 ms for each start, and these figures count only the time inside the calls.
		held := v.measure(25 * call)
		require.Greater(v, held["paying"], 4.5)
		require.Greater(v, held["ann"]+held["bob"]+held["cy"], 2.0)
	})
}

// The jobs of ann need most of a worker's memory. cy needs no slot, and keeps all workers busy with short or long jobs.
func TestLargeJobsGetTheirShareOfSlots(t *testing.T) {
	long.OnlyOrRace(t, "plays a long backlog")
	short := long.Tolerate(t, 0, 7) // see Job.Semaphore: 10 of 100 seeds, all with the short jobs
	for seed := range long.Seeds(t, long.Or(t, 20, 1)) {
		rng := rand.New(rand.NewPCG(seed, 0))
		drain := []time.Duration{20 * time.Second, 3 * time.Minute}[seed%2]
		takes := func(mean time.Duration, more string) func(*order) {
			return func(o *order) {
				o.runs = mean/2 + time.Duration(rng.Int64N(int64(mean)))
				o.add(more)
			}
		}

		c := newContest(t, 3, offertest.WithAgents(4, "cpus:8;mem:8192"))
		jobs := c.scheduler(queue.Config{}, "ann", "bob", "cy")
		c.backlog(jobs, "cy", 40, takes(drain, "mem:900"))
		c.backlog(jobs, "bob", 8, takes(drain/4, ""), withSlots(4))
		c.Advance(drain)
		c.backlog(jobs, "ann", 8, takes(drain/4, "mem:7000"), withSlots(4))
		c.Advance(10 * drain)

		held := c.meanCPUs(3 * drain)
		assert.InDeltaSlice(short, []float64{3, 1}, []float64{held["ann"], held["bob"]}, .3, "seed %d", seed)
	}
}

func TestNoSlotIsKeptForAClosedWorker(t *testing.T) {
	c := newContest(t, 1, offertest.WithAgents(2, "cpus:1;mem:8192"))
	jobs := c.scheduler(queue.Config{}, "ann", "bob", "cy")
	c.submit(jobs, "cy", tiedTo(0))
	c.play(time.Second)

	// The worker of ann comes free while bob has the slot, and then it is taken again.
	c.submit(jobs, "ann", tiedTo(0), withSlots(1), func(o *order) { o.useExecutor("resident", "") })
	c.submit(jobs, "bob", tiedTo(1), withSlots(1), func(o *order) { o.runs = time.Minute })
	c.play(30 * time.Second)
	c.submit(jobs, "cy", tiedTo(0), endless)

	next := c.submit(jobs, "bob", tiedTo(1), withSlots(1))
	c.play(2 * time.Minute)
	require.Empty(t, next.starts)

	require.NoError(t, c.Operate(msg.DeactivateAgent{Agent: c.workers[0]}))
	c.play(10 * time.Second)
	require.NotEmpty(t, next.starts, jobs.Explain(next.ID))
}

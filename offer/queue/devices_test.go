package queue_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role/quota"
)

func share(part float64) func(*queue.Job) { return func(j *queue.Job) { j.GPUShare = part } }

// Shares fill the fullest device, never reach across two, and count as gpus for quota (docs/queue/preemption.md §3).
func TestSharesOfDevices(t *testing.T) {
	r := newRig(t, queue.Config{Quota: []quota.Config{quotaOf("b", "", "gpus:1")}}, "gpus:4")
	r.submit("pair", "a", "", share(0.6), count(2))
	r.submit("whole", "a", "gpus:2")
	r.submit("half", "a", "", share(0.5))
	r.submit("rest", "a", "", share(0.4))
	require.Equal(t, []queue.JobID{"pair", "whole", "rest"}, r.poll())
	require.Equal(t, "[[0] [1]] [[2 3]] [[0]]", fmt.Sprint(r.out.Start[0].Devices, r.out.Start[1].Devices, r.out.Start[2].Devices))
	require.Equal(t, "gpus:3.6", r.Held("a").String())
	require.Equal(t, queue.Reason{Cause: queue.TooFull, Resource: "gpus"}, r.Why("half"))
	r.submit("over", "b", "", share(0.6), count(2))
	require.Equal(t, queue.Reason{Cause: queue.Limit, Never: true, Resource: "gpus", Role: "b"}, r.Why("over"))
}

func TestBadDevices(t *testing.T) {
	r := newRig(t, queue.Config{}, "gpus:2")
	for _, part := range []float64{-0.5, 0.0004, 0.2505, 1.001, math.NaN(), math.Inf(1)} {
		require.ErrorContains(t, r.Submit(0, queue.Job{ID: "x", Role: "a", GPUShare: part}), "from 0.001 to 1")
	}
	two := queue.Job{ID: "x", Role: "a", Needs: resource.MustParse("gpus:2"), GPUShare: 0.5}
	require.ErrorContains(t, r.Submit(0, two), "only one of them")
	two.GPUShare = 0
	for _, devices := range [][][]int{{{}}, {{0}}, {{0, 0}}, {{0, -1}}, {{0, 1 << 30}}, {{0, 1}, {0, 1}}} {
		require.ErrorIs(t, r.RestoreStatus(0, queue.Status{Job: two, State: queue.Running, On: []offer.AgentID{"n1"}, Devices: devices}), queue.ErrJob)
	}
	require.Empty(t, r.Jobs())
}

// handedOut offers random jobs for 130 % of the gpus, and returns the percentage of the gpus that they get.
func handedOut(t *testing.T, fill queue.Fill, seed uint64) float64 {
	r, rig := rand.New(rand.NewPCG(seed, 9)), newRig(t, queue.Config{Fill: fill})
	total := 0.0
	for i := range 60 {
		gpus := []int{2, 2, 8, 8, 4}[i%5]
		model, _ := resource.ParseAttributes(fmt.Sprint("model:g", gpus))
		require.NoError(t, rig.AddAgent(0, offer.AgentSpec{ID: agentID(i), Total: scalars(48+6*gpus, 400, gpus), Attributes: model}))
		total += float64(gpus)
	}
	for i, asked := 0, 0.0; asked < 1.3*total; i++ {
		gpus := []float64{0, 0.23, 0.32, 0.47, 0.65, 0.81, 1, 1, 1, 1, 1, 2}[r.IntN(12)]
		j := queue.Job{ID: queue.JobID(fmt.Sprint(i)), Role: "a", Needs: scalars(2+r.IntN(16), 1+r.IntN(50), int(gpus))}
		if asked += gpus; gpus < 1 {
			j.GPUShare = gpus
		}
		if gpus > 0 && r.IntN(4) == 0 {
			j.Constraints = []offer.ConstraintGroup{{Attributes: []offer.Constraint{{Name: "model", Is: offer.Equals, Value: "g2"}}}}
		}
		require.NoError(t, rig.Submit(0, j))
		if rig.Poll(0, &rig.out); len(rig.out.Start) == 0 {
			require.NoError(t, rig.Cancel(0, j.ID))
		}
	}
	require.NoError(t, rig.Check())
	return 100 * rig.Held("a").Get("gpus").Float() / total
}

func TestLeastWasteHandsOutMoreGPUs(t *testing.T) {
	var gains []float64
	eachSeed(t, 40, 3, func(seed uint64) {
		gains = append(gains, handedOut(t, queue.LeastWaste, seed)-handedOut(t, queue.Pack, seed))
	})
	slices.Sort(gains)
	t.Logf("percentage points more than Pack: %.1f", gains)

	// In 2,000 cases, the median gain is 1.0. That of 40 fresh cases may miss 0.8 by luck, but it was at least 0.6 in 20,000 samples.
	median := gains[len(gains)/2]
	assert.Greater(long.Tolerate(t, 0, 1), median, 0.8)
	require.Greater(t, median, 0.4)
}

// LeastWaste remembers losses for each shape of job and each agent. A copy remembers none, and picks the same agents, while
// agents come and go, and jobs have more shapes than the queue keeps.
func TestPropertyLeastWasteDecidesAsWithoutMemory(t *testing.T) {
	eachSeed(t, 8, 2, func(seed uint64) {
		r, f := rand.New(rand.NewPCG(seed, 11)), newFloor(t, queue.Config{Fill: queue.LeastWaste})
		shares := []int{4, 1000}[seed%2]
		for step := range long.Or(t, 2000, 120) {
			if step%5 == 0 {
				f.must(f.AddAgent(f.now, offer.AgentSpec{ID: agentID(step), Total: scalars(32, 0, 2<<r.IntN(3))}))
			}
			if old := step - 60; old >= 0 && old%5 == 0 {
				f.must(f.SetAgentActive(f.now, agentID(old), false))
			}
			if old := step - 100; old >= 0 && old%5 == 0 {
				f.must(f.RemoveAgent(f.now, agentID(old)))
			}
			f.add(1, "a", 1+r.IntN(2), minutes(1+r.IntN(30)), share(float64(1+r.IntN(shares))/float64(shares)))
			var want queue.Batch
			f.Fork().Poll(f.now, &want)
			f.settle()
			require.Equal(t, fmt.Sprint(want.Start), fmt.Sprint(f.out.Start), "seed %d, step %d", seed, step)
			f.pass(minutes(1))
		}
	})
}

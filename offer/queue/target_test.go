package queue_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// keepBusy lets n jobs of 30 to 90 minutes wait for a role.
func (f *floor) keepBusy(r *rand.Rand, n int, name role.Name, cpus int, change ...func(*queue.Job)) {
	for f.waiting[name] < n {
		f.add(1, name, cpus, minutes(30+r.IntN(61)), change...)
	}
}

// A newcomer with jobs of a whole agent soon has its half of many agents. At most a fifth of them is kept for it.
func TestLargeJobsReachTheirShareSoon(t *testing.T) {
	for _, estimate := range []time.Duration{0, minutes(90)} {
		f, r := newFloor(t, queue.Config{}, slices.Repeat([]string{"cpus:8"}, 50)...), rand.New(rand.NewPCG(1, 2))
		for minute := range 300 {
			f.keepBusy(r, 400, "small", 1, takes(estimate))
			f.keepBusy(r, min(minute, 1)*50, "large", 8, takes(estimate))
			f.pass(time.Minute)
			require.GreaterOrEqual(t, f.cpus("small")+f.cpus("large"), 400-400/5-8)
		}
		require.GreaterOrEqual(t, f.cpus("large"), 200-2*8, "with the estimate %v", estimate)
	}
}

// Two sub-roles share the limit or the guarantee of their parent, although the small jobs of one fit into every gap.
func TestLargeJobsGetTheirPartOfAQuota(t *testing.T) {
	for _, c := range []struct {
		quota   quota.Config
		weights []role.Weight
	}{{quotaOf("a", "", "cpus:16"), nil}, {quotaOf("a", "cpus:16", ""), []role.Weight{{Role: "b", Weight: 1000}}}} {
		f := newFloor(t, queue.Config{Quota: []quota.Config{c.quota}, Weights: c.weights}, slices.Repeat([]string{"cpus:8"}, 6)...)
		r, sum := rand.New(rand.NewPCG(1, 2)), 0
		for minute := range 2000 {
			f.keepBusy(r, 50, "b", 1)
			f.keepBusy(r, 20, "a/small", 1)
			f.keepBusy(r, min(minute, 1)*5, "a/large", 4)
			f.pass(time.Minute)
			sum += minute / 1000 * f.cpus("a/large")
		}
		require.GreaterOrEqual(t, sum/1000, 7, "%+v", c.quota)
	}
}

// Three equal teams share 64 cpus. One can use only half of the agents. It gets its third, whichever half that is.
func TestATeamOfOneRackGetsItsShare(t *testing.T) {
	for _, rack := range [][]offer.AgentID{{"n1", "n2", "n3", "n4"}, {"n5", "n6", "n7", "n8"}} {
		f := newFloor(t, queue.Config{}, slices.Repeat([]string{"cpus:8"}, 8)...)
		r, sum := rand.New(rand.NewPCG(1, 2)), 0
		for minute := range 2000 {
			f.keepBusy(r, 30, "bound", 1, func(j *queue.Job) { j.Hosts = rack })
			f.keepBusy(r, 30, "free1", 2)
			f.keepBusy(r, 30, "free2", 2)
			f.pass(time.Minute)
			sum += minute / 1000 * f.cpus("bound")
		}

		require.InDelta(t, 64./3, float64(sum)/1000, 2, "on %v", rack)
	}
}

func TestExplainSaysWhatARoleIsDue(t *testing.T) {
	f := newFloor(t, queue.Config{}, slices.Repeat([]string{"cpus:2"}, 10)...)
	f.add(1, "small", 1, time.Minute)
	f.add(60, "small", 1, time.Hour)
	f.settle()
	first := f.add(1, "large", 2, time.Hour)
	f.add(9, "large", 2, time.Hour)
	require.Equal(t, "waits: of 10 agents 10 are too full (not enough cpus); role large is due cpus:10, and holds nothing", f.Explain(first))

	f = newFloor(t, queue.Config{}, slices.Repeat([]string{"cpus:2"}, 10)...)
	r := rand.New(rand.NewPCG(1, 2))
	f.keepBusy(r, 60, "small", 1)
	f.settle()
	first = f.add(1, "large", 2, time.Hour)
	f.add(9, "large", 2, time.Hour)
	for f.cpus("small") == 20 {
		f.pass(time.Minute)
	}
	require.Regexp(t, `; role large is due cpus:10, and holds nothing; room is kept for role large on n\d+, n\d+, n\d+$`, f.Explain(first))
}

// A guarantee of cpus takes all gpus. Explain names it, because more gpus would go to that role, too.
func TestExplainNamesAGuaranteeThatComesFirst(t *testing.T) {
	r := newRig(t, queue.Config{Quota: []quota.Config{quotaOf("a", "cpus:40", "")}}, "cpus:64;gpus:2")
	for _, id := range []queue.JobID{"a1", "a2", "a3"} {
		r.submit(id, "a", "cpus:1;gpus:1")
	}
	r.submit("b1", "b", "cpus:4;gpus:1")
	r.poll()
	require.Equal(t, "waits: the only agent is too full (not enough gpus); role a comes first until it has its guarantee of cpus:40",
		r.Explain("b1"))
	require.NoError(t, r.Cancel(0, "a3"))
	require.Equal(t, "waits: the only agent is too full (not enough gpus)", r.Explain("b1"))
}

// A gang cannot start while another role uses its guarantee. Its room does not stay idle, and it starts when that role is done.
func TestNoRoomIsKeptForEverBesideAGuarantee(t *testing.T) {
	for _, reclaim := range []queue.Reclaim{0, queue.ForGuarantees} {
		cfg := queue.Config{Reclaim: reclaim, Quota: []quota.Config{quotaOf("sure", "cpus:4", "cpus:4")}}
		f, r := newFloor(t, cfg, "cpus:32;gpus:8", "cpus:32;gpus:8"), rand.New(rand.NewPCG(1, 2))
		gpus := func(n int) func(*queue.Job) { return func(j *queue.Job) { j.Needs = scalars(2, 0, n) } }
		f.keepBusy(r, 4, "sure", 2, gpus(1))
		f.settle()
		gang, used := f.add(1, "gang", 2, time.Minute, count(2), gpus(8)), 0
		for range 2000 {
			f.keepBusy(r, 4, "sure", 2, gpus(1))
			f.keepBusy(r, 20, "other", 2, gpus(1))
			f.pass(minutes(10))
			used += f.cpus("other") / 2
		}
		require.GreaterOrEqual(t, used/2000, 11, "of 14 gpus")
		for step := 0; f.began[gang] == 0; step++ {
			require.Less(t, step, 2000, f.Explain(gang))
			f.keepBusy(r, 20, "other", 2, gpus(1))
			f.pass(minutes(10))
		}
	}
}

// A role is at its limit, and may stop others for its share. Its small jobs do not fill that limit for ever before a larger one.
func TestStopsDoNotPassAJobUnderALimit(t *testing.T) {
	cfg := queue.Config{Reclaim: queue.ForShares, Quota: []quota.Config{quotaOf("a", "", "cpus:40")}}
	f, r := newFloor(t, cfg, slices.Repeat([]string{"cpus:32"}, 4)...), rand.New(rand.NewPCG(1, 2))
	var large queue.JobID
	for minute := 0; f.began[large] == 0; minute++ {
		require.Less(t, minute, 2000, "the large job does not start")
		f.keepBusy(r, 100, "b", 1)
		f.keepBusy(r, 10, "a", 4)
		if minute == 60 {
			large = f.add(1, "a", 12, time.Hour)
		}
		f.pass(time.Minute)
	}
}

// A job insists on its room. A guarantee that can use no other agent still takes that room at once.
func TestAGuaranteeWithoutOtherRoomDoesNotWait(t *testing.T) {
	for _, reclaim := range []queue.Reclaim{0, queue.ForGuarantees} {
		f := newFloor(t, queue.Config{Reclaim: reclaim, Quota: []quota.Config{quotaOf("sure", "cpus:1", "")}}, "cpus:4", "cpus:1")
		onLarge := func(j *queue.Job) { j.Hosts = []offer.AgentID{"n1"} }
		f.add(1, "a", 2, time.Hour, takes(time.Hour))
		f.settle()
		f.add(1, "a", 4, time.Hour, takes(time.Hour))
		f.add(1, "a", 1, time.Minute, takes(time.Minute), onLarge)
		f.settle()
		for range 12 {
			f.pass(minutes(2))
			id := f.add(1, "sure", 1, time.Minute, onLarge)
			f.settle()
			require.Contains(t, f.running, id, f.Explain(id))
		}
	}
}

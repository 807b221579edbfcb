package queue_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
)

// crowd is a cluster of 32 cpus. Some roles always have jobs of one cpu waiting, of which a few are long.
type crowd struct {
	*floor
	rand  *rand.Rand
	roles []role.Name
}

func newCrowd(t *testing.T, cfg queue.Config, r *rand.Rand, roles int) *crowd {
	agents := 1 << r.IntN(3)
	c := &crowd{floor: newFloor(t, cfg, slices.Repeat([]string{fmt.Sprint("cpus:", 32/agents)}, agents)...), rand: r}
	for i := range roles {
		c.roles = append(c.roles, role.Name(fmt.Sprint("small", i)))
	}
	c.step()
	return c
}

// step lets a minute pass, and returns the idle cpus.
func (c *crowd) step() (idle int) {
	for _, name := range c.roles {
		for c.waiting[name] <= 32/len(c.roles) {
			c.add(1, name, 1, minutes(1+c.rand.IntN(8)+c.rand.IntN(8)/7*20))
		}
	}
	c.pass(time.Minute)
	idle = 32 - c.cpus("wide")
	for _, name := range c.roles {
		idle -= c.cpus(name)
	}
	return idle
}

// waitFor returns the minutes until a job has started.
func (c *crowd) waitFor(id queue.JobID) (waited int) {
	for ; c.began[id] == 0; waited++ {
		require.Less(c.t, waited, 20_000, "%s does not start", id)
		c.step()
	}
	return waited
}

// One of many roles submits job after job for most of the cluster. Little idles for them, and yet they go on starting.
func TestPropertyOversizedJobsIdleLittle(t *testing.T) {
	long.Only(t, "plays thousands of steps")

	// In 230 cases, 1.2 % idled, with a standard deviation of 0.16 %. None had fewer than two starts, but many had just two.
	fewStarts := long.Tolerate(t, 0, 2)
	eachSeed(t, 30, 1, func(seed uint64) {
		const steps = 3000
		r := rand.New(rand.NewPCG(seed, 80))
		c, idle, jobs := newCrowd(t, queue.Config{Fill: queue.Fill(r.IntN(2))}, r, 9+r.IntN(4)), 0, 0 // among fewer, 24 cpus are due
		for step := range steps {
			if c.waiting["wide"]+c.cpus("wide") == 0 {
				c.add(1, "wide", 8, time.Minute, count(3+r.IntN(2)), takes(minutes(r.IntN(2))))
				jobs++
			}
			if step%100 == 0 {
				c.Queue = c.Fork()
			}
			idle += c.step()
		}
		require.Less(t, float64(idle)/32/steps, 0.03, "seed %d", seed)
		assert.GreaterOrEqual(fewStarts, jobs-c.waiting["wide"], 2, "seed %d", seed)
	})
}

func TestOnlyOversizedJobsAreDeferred(t *testing.T) {
	const deferred = "no room is kept for it yet"
	c := newCrowd(t, queue.Config{Weights: []role.Weight{{Role: "heavy", Weight: 20}}}, rand.New(rand.NewPCG(1, 2)), 10)
	require.Less(t, c.waitFor(c.add(1, "wide", 8, time.Minute, count(4))), 60, "the first one")
	c.step()
	second, modest := c.add(1, "wide", 8, time.Minute, count(4)), c.add(1, "heavy", 8, time.Minute, count(2))
	require.NotContains(t, c.Explain(modest), deferred)
	require.Less(t, c.waitFor(modest), 60)
	require.Contains(t, c.Explain(second), deferred)
}

func TestLargeJobsFollowEachOtherSoonAmongFewRoles(t *testing.T) {
	c := newCrowd(t, queue.Config{}, rand.New(rand.NewPCG(1, 2)), 1)
	for range 4 {
		require.Less(t, c.waitFor(c.add(1, "wide", 8, time.Minute, count(4))), 120)
		c.step()
	}
}

// The cluster has idled for so long that the debt would last for years. That does not defer a job for ever.
func TestADeferredJobStartsAtLast(t *testing.T) {
	long.Only(t, "plays 1,000 hours")
	f := newFloor(t, queue.Config{Weights: []role.Weight{{Role: "wide", Weight: 0.01}}}, "cpus:2")
	f.add(1, "small", 1, 1000*time.Hour, takes(1000*time.Hour))
	f.settle()
	f.add(1, "wide", 2, time.Minute)
	f.add(1, "small", 1, minutes(2))
	f.settle()
	f.pass(1000 * time.Hour)
	f.pass(time.Minute)
	second, waited := f.add(1, "wide", 2, time.Minute), 0
	for ; f.began[second] == 0; waited++ {
		require.Less(t, waited, 20_000)
		f.add(1-f.waiting["small"], "small", 1, minutes(2))
		f.pass(time.Minute)
	}
	require.Greater(t, waited, 1000, "it was deferred")
}

// Each job for all cpus waits for a slow job of the other role, while the rest of the agent idles.
func TestPropertyTurnsOfWideJobsObeyTheBudget(t *testing.T) {
	eachSeed(t, 20, 2, func(seed uint64) {
		const steps = 1500
		r := rand.New(rand.NewPCG(seed, 81))
		cpus := 6 + r.IntN(5)
		f := newFloor(t, queue.Config{}, fmt.Sprint("cpus:", cpus))

		var slow queue.JobID
		busy, wideJobs := 0, 0
		for range steps {
			for f.waiting["small"] < cpus {
				f.add(1, "small", 1, time.Duration(1+r.IntN(3))*time.Second)
			}
			if _, exists := f.Status(slow); !exists {
				slow = f.add(1, "small", 1, time.Duration(20+r.IntN(40))*time.Second)
			}
			if f.waiting["wide"]+f.cpus("wide") == 0 {
				f.add(1, "wide", cpus, time.Second)
				wideJobs++
			}

			f.pass(time.Second)
			busy += f.cpus("small") + f.cpus("wide")
		}

		require.Greater(t, float64(busy)/float64(cpus*steps), .7, "seed %d", seed)
		require.Greater(t, wideJobs, 8, "seed %d", seed)
	})
}

// A caller submits its next job as soon as the last one has ended.
type caller struct {
	role role.Name
	cpus int
	runs time.Duration // the mean
	job  queue.JobID
}

// serve plays callers for so long, with a Poll after each end, and returns the mean cpus of each role.
func (f *floor) serve(r *rand.Rand, span time.Duration, callers []caller) map[role.Name]float64 {
	call := func(c *caller) {
		c.job = f.add(1, c.role, c.cpus, c.runs/2+time.Duration(r.Int64N(int64(c.runs))))
	}
	for i := range callers {
		call(&callers[i])
	}

	end := func(id queue.JobID) offer.Time { return f.began[id].Add(f.runs[id]) }
	cpus := map[role.Name]float64{}
	for until := f.now.Add(span); f.now < until; {
		f.settle()
		next := slices.MinFunc(f.running, func(a, b queue.JobID) int { return cmp.Compare(end(a), end(b)) })
		f.now = end(next)
		f.must(f.Finish(f.now, next))
		f.running = slices.DeleteFunc(f.running, func(id queue.JobID) bool { return id == next })

		c := &callers[slices.IndexFunc(callers, func(c caller) bool { return c.job == next })]
		cpus[c.role] += float64(c.cpus) * float64(f.runs[next]) / float64(span)
		call(c)
	}
	return cpus
}

// A role with a backlog of wide jobs can keep its target from one job to the next. Its claims must still wait for the debt.
func TestPropertyABacklogOfWideJobsObeysTheBudget(t *testing.T) {
	eachSeed(t, 20, 4, func(seed uint64) {
		f := newFloor(t, queue.Config{}, "cpus:8")
		cpus := f.serve(rand.New(rand.NewPCG(seed, 83)), 20*time.Minute, slices.Concat(
			slices.Repeat([]caller{{role: "small", cpus: 1, runs: 3 * time.Second}}, 12),
			[]caller{{role: "small", cpus: 1, runs: 30 * time.Second}},
			slices.Repeat([]caller{{role: "wide", cpus: 8, runs: time.Second}}, 4),
		))

		require.Greater(t, cpus["small"]+cpus["wide"], 5.5, "seed %d", seed)
		require.Greater(t, cpus["wide"], .5, "seed %d", seed)
	})
}

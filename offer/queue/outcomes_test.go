package queue_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// floor runs jobs in virtual time. It stops the named jobs at once.
type floor struct {
	*rig
	jobs    int
	runs    map[queue.JobID]time.Duration // 0: for ever
	roleOf  map[queue.JobID]role.Name
	began   map[queue.JobID]offer.Time
	running []queue.JobID
	waiting map[role.Name]int
	stops   int
}

func newFloor(t *testing.T, cfg queue.Config, agents ...string) *floor {
	return &floor{
		rig: newRig(t, cfg, agents...), runs: map[queue.JobID]time.Duration{}, roleOf: map[queue.JobID]role.Name{},
		began: map[queue.JobID]offer.Time{}, waiting: map[role.Name]int{},
	}
}

// add submits n jobs that run for this long, and returns the last.
func (f *floor) add(n int, name role.Name, cpus int, runs time.Duration, change ...func(*queue.Job)) (id queue.JobID) {
	for range n {
		f.jobs++
		id = queue.JobID(fmt.Sprint(name, "-", f.jobs))
		j := queue.Job{ID: id, Role: name, Needs: scalars(cpus, 0, 0)}
		for _, do := range change {
			do(&j)
		}
		f.must(f.Submit(f.now, j))
		f.runs[id], f.roleOf[id] = runs, name
		f.waiting[name]++
	}
	return id
}

func (f *floor) must(err error) {
	if err != nil {
		f.t.Fatal(err)
	}
}

// settle polls until no more jobs are stopped.
func (f *floor) settle() {
	for {
		f.Poll(f.now, &f.out)
		for _, s := range f.out.Start {
			f.began[s.Job], f.running = f.now, append(f.running, s.Job)
			f.waiting[f.roleOf[s.Job]]--
		}
		if len(f.out.Stop) == 0 {
			return
		}
		for _, s := range f.out.Stop {
			f.must(f.Requeue(f.now, s.Job))
			f.running = slices.DeleteFunc(f.running, func(id queue.JobID) bool { return id == s.Job })
			f.waiting[f.roleOf[s.Job]]++
			f.stops++
		}
	}
}

// pass lets time pass, ends the jobs that are due, and polls.
func (f *floor) pass(d time.Duration) {
	f.now = f.now.Add(d)
	f.running = slices.DeleteFunc(f.running, func(id queue.JobID) bool {
		due := f.runs[id] > 0 && f.began[id].Add(f.runs[id]) <= f.now
		if due {
			f.must(f.Finish(f.now, id))
		}
		return due
	})
	f.settle()
}

func (f *floor) cpus(name role.Name) int { return int(f.Held(name).Get("cpus").Float()) }

func quotaOf(name, guarantee, limit string) quota.Config {
	c, err := quota.Parse(name, guarantee, limit)
	if err != nil {
		panic(err)
	}
	return c
}

func protected(j *queue.Job) { j.Protected = true }
func apart(j *queue.Job)     { j.Apart = true }

// A job that fits beside the services starts at last, however many smaller jobs come. That holds with true, wrong and
// missing estimates, under limits, if its role has more than its share, and behind a job that services block for ever.
func TestPropertyEveryJobStartsAtLast(t *testing.T) {
	eachSeed(t, 1200, 36, func(seed uint64) {
		r := rand.New(rand.NewPCG(seed, 5))
		cfg := queue.Config{Behind: queue.Behind(seed % 2), Fill: queue.Fill(r.IntN(2)), Weights: []role.Weight{{Role: "b", Weight: float64(1 + 4*r.IntN(2))}}}
		if seed%3 == 2 {
			cfg.Reclaim, cfg.HalfLife = queue.Reclaim(r.IntN(8)), time.Duration(r.IntN(2))*time.Hour
		}
		size, agents := 4+r.IntN(5), 1+r.IntN(3)
		f := newFloor(t, cfg, slices.Repeat([]string{fmt.Sprint("cpus:", size)}, agents)...)
		names := []role.Name{"a", "b", "a/x"}[:1+r.IntN(3)]
		anyRole := func() role.Name { return names[r.IntN(len(names))] }
		lies := r.IntN(4)
		estimate := func(runs time.Duration) func(*queue.Job) {
			return takes([]time.Duration{0, runs, time.Minute, time.Duration(r.IntN(2)) * runs}[lies])
		}
		stream := func() {
			for _, name := range names {
				for f.waiting[name] < 4 {
					runs := minutes(5 * (1 + r.IntN(4)))
					f.add(1, name, 1+r.IntN(2), runs, estimate(runs))
				}
			}
		}

		free, inA := slices.Repeat([]int{size}, agents), 0
		for range r.IntN(3) {
			name, cpus, on := anyRole(), 1+r.IntN(2), r.IntN(agents)
			if free[on] -= cpus; name != "b" {
				inA += cpus
			}
			service := queue.Job{ID: queue.JobID(fmt.Sprint("service", r.Int())), Role: name, Needs: scalars(cpus, 0, 0), Protected: true}
			estimate(0)(&service)
			f.must(f.Restore(0, 0, service, agentID(on+1)))
		}
		member, members := max(1+r.IntN(max(slices.Max(free), 1)), 1), 0
		for _, n := range free {
			members += n / member
		}
		if members == 0 {
			return
		}
		members = 1 + r.IntN(members)
		if r.IntN(3) == 0 {
			f.must(f.SetQuota(0, quotaOf("a", "", fmt.Sprint("cpus:", inA+member*members+r.IntN(2)))))
		}
		stream()
		f.settle()
		if r.IntN(3) == 0 {
			f.add(1, anyRole(), size, time.Minute, count(agents)) // needs everything
		}
		large := f.add(1, anyRole(), member, time.Minute, count(members), estimate(time.Minute))
		for step := 0; f.began[large] == 0 && !slices.Contains(f.running, large); step++ {
			if step > 6000 {
				t.Fatalf("seed %d: after %v, %s %s", seed, time.Duration(f.now), large, f.Explain(large))
			}
			stream()
			f.pass(minutes(5))
		}
	})
}

// With jobs of one size, each role holds its weighted share to within one job, on every level of the tree. These roles
// are mostly a crowd, so that is a mean over time.
func TestPropertyRolesHoldTheirShares(t *testing.T) {
	eachSeed(t, 400, 12, func(seed uint64) {
		r := rand.New(rand.NewPCG(seed, 6))
		weight := map[role.Name]float64{}
		cfg := queue.Config{Behind: queue.Behind(seed % 3), Fill: queue.Fill(r.IntN(3))}
		for _, name := range []role.Name{"a", "b", "b/x", "b/y", "b/z"} {
			weight[name] = float64(1 + r.IntN(4))
			cfg.Weights = append(cfg.Weights, role.Weight{Role: name, Weight: weight[name]})
		}
		agents, slots := 1+r.IntN(4), 2+r.IntN(8)
		f := newFloor(t, cfg, slices.Repeat([]string{fmt.Sprint("cpus:", 2*slots)}, agents)...)
		leaves, lengths := []role.Name{"a", "b/x", "b/y", "b/z"}, []int{1 + r.IntN(20), 1 + r.IntN(20), 1, 3}
		estimated := time.Duration(r.IntN(2))
		jobs := map[role.Name]float64{} // the mean of the last 40 minutes
		for minute := range 100 {
			for i, name := range leaves[:min(1+minute/3, 4)] { // the others come late
				runs := minutes(1 + r.IntN(lengths[i]))
				f.add(agents*slots+1-f.waiting[name], name, 2, runs, takes(estimated*runs))
			}
			if f.pass(time.Minute); minute < 60 {
				continue
			}
			for name := range weight {
				jobs[name] += float64(f.cpus(name)/2) / 40
			}
		}

		require.InDelta(t, float64(agents*slots)*weight["a"]/(weight["a"]+weight["b"]), jobs["a"], 1, "seed %d", seed)
		for _, name := range leaves[1:] {
			share := weight[name] / (weight["b/x"] + weight["b/y"] + weight["b/z"])
			require.InDelta(t, share*jobs["b"], jobs[name], 1, "seed %d: %s", seed, name)
		}
	})
}

// A sub-role gets its part of the gpus although its sibling holds all cpus. A sibling that cannot start gives no
// advantage.
func TestASubRoleIsJudgedByWhatItWaitsFor(t *testing.T) {
	gpus := func(n int) func(*queue.Job) { return func(j *queue.Job) { j.Needs = scalars(0, 0, n) } }
	f := newFloor(t, queue.Config{}, "cpus:8", "gpus:4")
	f.add(1, "eng/web", 8, 0)
	f.settle()
	f.add(9, "eng/ml", 0, 0, gpus(1))
	f.add(9, "ops", 0, 0, gpus(1))
	f.settle()
	require.Equal(t, "gpus:2", f.Held("eng/ml").String())

	f = newFloor(t, queue.Config{}, "cpus:8", "gpus:4")
	f.add(1, "eng/ml", 0, 0, gpus(5))
	f.add(9, "eng/web", 1, 0)
	f.add(9, "ops", 1, 0)
	f.settle()
	require.Equal(t, 4, f.cpus("ops"))
}

// With true upper bounds as estimates, Backfill starts each job exactly when plain EASY backfilling does: a job that
// fits waits only if it would delay the first one. The number of agents makes no difference.
func TestPropertyBackfillIsEASY(t *testing.T) {
	type job struct {
		id                      queue.JobID
		cpus, asks, runs, began int
	}
	eachSeed(t, 600, 20, func(seed uint64) {
		r := rand.New(rand.NewPCG(seed, 8))
		size := []int{1, 3, 4, 12}[seed%4]
		f := newFloor(t, queue.Config{Fill: queue.Fill(r.IntN(2))}, slices.Repeat([]string{fmt.Sprint("cpus:", size)}, 12/size)...)
		var waiting, running []job
		for now := 1; now < 150; now++ {
			if r.IntN(3) == 0 {
				j := job{cpus: 1 + r.IntN(1+r.IntN(12)), asks: 1 + r.IntN(20)}
				j.runs = 1 + r.IntN(j.asks)
				j.id = f.add(1, "a", 1, minutes(j.runs), count(j.cpus), takes(minutes(j.asks)))
				waiting = append(waiting, j)
			}
			f.pass(time.Minute)

			running = slices.DeleteFunc(running, func(j job) bool { return j.began+j.runs <= now })
			free, shadow, extra := 12, 0, 0
			for _, j := range running {
				free -= j.cpus
			}
			var want []queue.JobID
			waiting = slices.DeleteFunc(waiting, func(j job) bool {
				if shadow == 0 && j.cpus > free {
					slices.SortFunc(running, func(a, b job) int { return cmp.Compare(a.began+a.asks, b.began+b.asks) })
					extra = free - j.cpus
					for _, k := range running {
						if extra < 0 || k.began+k.asks == shadow {
							shadow, extra = k.began+k.asks, extra+k.cpus
						}
					}
				}
				delays := shadow > 0 && now+j.asks > shadow
				if j.cpus > free || delays && j.cpus > extra {
					return false
				}
				if delays {
					extra -= j.cpus
				}
				j.began, free = now, free-j.cpus
				running, want = append(running, j), append(want, j.id)
				return true
			})
			var got []queue.JobID
			for _, s := range f.out.Start {
				got = append(got, s.Job)
			}
			require.Equal(t, want, got, "seed %d, minute %d", seed, now)
		}
	})
}

// Jobs that wait for different agents have kept room at the same time, and each keeps only what it needs.
func TestRoomIsKeptOnDifferentAgents(t *testing.T) {
	f := newFloor(t, queue.Config{}, "cpus:4", "cpus:16;gpus:1")
	train := func(j *queue.Job) { j.Needs, j.Takes = resource.MustParse("cpus:12;gpus:1"), 100*time.Hour }
	f.add(2, "a", 0, 0, train)
	f.add(1, "a", 1, time.Minute, takes(time.Minute))
	f.settle()
	large := f.add(1, "a", 4, time.Hour, count(2), takes(time.Hour))
	wide := f.add(1, "a", 4, time.Hour, takes(time.Hour))
	require.NoError(t, f.Cancel(0, large))
	f.add(4, "a", 4, time.Hour, takes(time.Hour))
	f.add(50, "a", 1, minutes(2), takes(minutes(2)))
	f.settle()
	require.Contains(t, f.running, wide, "the job that waits for the gpu needs no more cpus than it gets")
	require.Equal(t, 12+1+4, f.cpus("a"), "the small jobs would delay the next job of 4 cpus")
	f.pass(time.Minute)
	require.Equal(t, 12+4+4, f.cpus("a"))
}

// A job with a higher priority may use the room that is kept for its own role, and a guarantee may use any.
func TestWhoMayUseKeptRoom(t *testing.T) {
	for _, c := range []struct {
		name     role.Name
		priority int
		starts   bool
	}{{"a", 0, false}, {"a", 1, true}, {"b", 1, false}, {"sure", 0, true}} {
		f := newFloor(t, queue.Config{Quota: []quota.Config{quotaOf("sure", "cpus:1", "")}}, "cpus:4", "cpus:1")
		f.add(1, "a", 2, time.Hour, takes(time.Hour))
		f.settle()
		whole := f.add(1, "a", 4, time.Hour, takes(time.Hour))
		f.add(1, "a", 1, time.Minute, takes(time.Minute))
		f.settle()
		f.pass(time.Minute)
		require.NoError(t, f.UpdateAgent(f.now, "n2", resource.MustParse("cpus:0.5")))
		require.NoError(t, f.AddAgent(f.now, offer.AgentSpec{ID: "n3", Total: resource.MustParse("cpus:0.5")}))
		id := f.add(1, c.name, 1, 0, priority(c.priority))
		f.settle()
		if require.Equal(t, c.starts, slices.Contains(f.running, id), "%v: %s", c, f.Explain(id)); !c.starts {
			require.Equal(t, queue.Reason{Cause: queue.KeptRoom, Job: whole}, f.Why(id))
		}
	}
}

func TestALateReportOfAnOldAttemptIsRefused(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:1", "cpus:1")
	r.submit("x", "a", "cpus:1")
	r.poll()
	require.NoError(t, r.RemoveAgent(0, "n1"))
	require.ErrorIs(t, r.FinishAttempt(0, "x", 1), queue.ErrOldAttempt)
	r.poll()
	require.Equal(t, []queue.Start{{Job: "x", On: []offer.AgentID{"n2"}, Attempt: 2}}, r.out.Start)
	require.ErrorIs(t, r.FinishAttempt(0, "x", 1), queue.ErrOldAttempt)
	require.ErrorIs(t, r.RequeueAttempt(0, "x", 1), queue.ErrOldAttempt)
	require.Equal(t, "cpus:1", r.Held("a").String())
	require.NoError(t, r.FinishAttempt(0, "x", 2))
	require.ErrorIs(t, r.FinishAttempt(0, "x", 2), queue.ErrUnknownJob)
}

// Reserved resources serve their role first, and count for its guarantee. They serve no other role.
func TestReservationsAndGuarantees(t *testing.T) {
	cfg := queue.Config{Quota: []quota.Config{quotaOf("a", "cpus:3", ""), quotaOf("b", "cpus:2", "")}}
	f := newFloor(t, cfg, "cpus:4", "cpus(a):2")
	f.add(9, "c", 1, 0)
	f.settle()
	require.Equal(t, 1, f.cpus("c"), "1 cpu is kept for a, and 2 for b")
	last := f.add(4, "a/x", 1, 0)
	f.settle()
	require.Equal(t, []offer.AgentID{"n2"}, f.out.Start[0].On)
	require.Equal(t, 3, f.cpus("a"))
	require.Equal(t, queue.Reason{Cause: queue.Guarantee, Resource: "cpus", Role: "b"}, f.Why(last))
	require.NoError(t, f.Check())
}

func TestAJobWaitsForTheEndOfMaintenance(t *testing.T) {
	f := newFloor(t, queue.Config{}, "cpus:2")
	require.NoError(t, f.SetWindow(0, "n1", offer.Window{Start: offer.Time(time.Hour), Duration: time.Hour}))
	long, short := f.add(1, "a", 2, 0, takes(time.Hour+1)), f.add(1, "a", 1, time.Hour, takes(time.Hour))
	f.settle()
	require.Equal(t, []queue.JobID{short}, f.running)
	f.pass(time.Hour)
	require.Equal(t, queue.Maintenance, f.Why(long).Cause)
	at, _ := f.NextDeadline()
	require.Equal(t, offer.Time(2*time.Hour), at)
	f.pass(time.Hour)
	require.Equal(t, []queue.JobID{long}, f.running)
}

func TestShareReplacesTheDominantShare(t *testing.T) {
	f := newFloor(t, queue.Config{Share: cpuShare}, "cpus:10;mem:100")
	f.add(9, "a", 0, 0, func(j *queue.Job) { j.Needs = scalars(1, 19, 0) })
	f.add(9, "b", 1, 0)
	f.settle()
	require.Equal(t, 5, f.cpus("a"), "its memory does not count")
}

// Amounts and times at the ends of their ranges cause no overflow.
func TestExtremeValues(t *testing.T) {
	const end = 1<<63 - 1
	all := queue.ForGuarantees | queue.ForShares | queue.ForPriority
	r := newRig(t, queue.Config{Reclaim: all, MinRun: end, HalfLife: end, Fill: queue.LeastWaste}, "cpus:4000000000000;gpus:4000000000000")
	r.submit("runs", "a", "cpus:4000000000000;gpus:1", takes(end), priority(math.MinInt))
	r.submit("huge", "a", "cpus:4000000000000", count(1_000_000), priority(math.MaxInt))
	r.submit("waits", "b", "cpus:4000000000000", takes(1))
	r.submit("gpus", "b", "gpus:3000000000000", takes(end))
	require.Len(t, r.poll(), 2)
	require.True(t, r.Why("huge").Never)
	r.now = end
	r.poll()
	_, due := r.NextDeadline()
	require.False(t, due)

	odd := resource.MustParse("gpus:0.5;ports:2", resource.ForeignNames())
	require.NoError(t, r.Submit(0, queue.Job{ID: "odd", Role: "a", Needs: odd}))
	s, _ := r.Status("odd")
	require.True(t, s.Job.Needs.Equal(odd))
}

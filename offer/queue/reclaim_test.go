package queue_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// The roles come one after the other, each with more jobs than it can run (docs/queue/preemption.md §1).
func TestWhatRolesHoldAfterStops(t *testing.T) {
	each := func(guarantee, limit string, names ...string) (list []quota.Config) {
		for _, name := range names {
			list = append(list, quotaOf(name, guarantee, limit))
		}
		return list
	}
	for _, c := range []struct {
		name    string
		cpus    int
		reclaim queue.Reclaim
		quota   []quota.Config
		roles   []role.Name
		sizes   []int // of the jobs; the default is 1
		jobs    []int
		protect role.Name
		want    []int
		stops   int
	}{
		{name: "guarantees", cpus: 12, reclaim: queue.ForGuarantees, quota: each("cpus:5", "cpus:10", "a", "b"), want: []int{7, 5}, stops: 3},
		{name: "shares", cpus: 12, reclaim: queue.ForShares, quota: each("", "cpus:10", "a", "b"), want: []int{6, 6}, stops: 4},
		{name: "protected", cpus: 16, reclaim: queue.ForGuarantees, quota: each("cpus:3", "cpus:8", "a", "b", "c"), protect: "b", want: []int{5, 8, 3}, stops: 3},
		{
			name: "across a guarantee", cpus: 1000, reclaim: queue.ForGuarantees, sizes: []int{999, 500}, jobs: []int{1, 1}, want: []int{0, 500}, stops: 1,
			quota: []quota.Config{quotaOf("a", "cpus:5", ""), quotaOf("b", "cpus:995", "")},
		},
		{name: "an odd number", cpus: 11, reclaim: queue.ForShares, want: []int{6, 5}, stops: 5},
		{name: "off", cpus: 11, want: []int{11, 0}},
		{name: "a guarantee stays met", cpus: 12, reclaim: queue.ForShares, quota: each("cpus:9", "", "a"), want: []int{9, 3}, stops: 3},
		{name: "protected jobs borrow nothing", cpus: 12, reclaim: queue.ForGuarantees, quota: each("cpus:5", "", "b"), protect: "a", want: []int{7, 5}},
		{name: "a tree", cpus: 12, reclaim: queue.ForShares, roles: []role.Name{"a", "b/x", "b/y"}, want: []int{6, 3, 3}, stops: 9},
		{name: "one stop for four jobs", cpus: 8, reclaim: queue.ForShares, sizes: []int{4, 1}, jobs: []int{3, 9}, want: []int{4, 4}, stops: 1},
		{name: "a large queue", cpus: 1500, reclaim: queue.ForShares, want: []int{750, 750}, stops: 750},
	} {
		for behind := range queue.Pass + 1 {
			if c.cpus > 1000 && behind != queue.Backfill {
				continue
			}
			f := newFloor(t, queue.Config{Reclaim: c.reclaim, Quota: c.quota, Behind: behind}, fmt.Sprint("cpus:", c.cpus))
			if c.roles == nil {
				c.roles = []role.Name{"a", "b", "c"}[:len(c.want)]
			}
			for i, name := range c.roles {
				size, jobs := 1, c.cpus+1
				if c.sizes != nil {
					size, jobs = c.sizes[i], c.jobs[i]
				}
				f.add(jobs, name, size, 0, func(j *queue.Job) { j.Protected = name == c.protect })
				f.pass(time.Minute)
			}
			f.add(1, "a", 1_000_000, 0)
			f.pass(time.Minute)
			var got []int
			for _, name := range c.roles {
				got = append(got, f.cpus(name))
			}
			require.Equal(t, c.want, got, "%s, Behind %d", c.name, behind)
			require.Equal(t, c.stops, f.stops, "%s, Behind %d", c.name, behind)
		}
	}
}

func TestWhichJobIsStopped(t *testing.T) {
	r := newRig(t, queue.Config{Reclaim: queue.ForPriority}, "cpus:5")
	for _, j := range []struct {
		id       queue.JobID
		priority int
		count    int
	}{{"gang", 1, 2}, {"old", 0, 1}, {"new", 0, 1}, {"high", 2, 1}} {
		r.submit(j.id, "a", "cpus:1", priority(j.priority), count(j.count))
		r.now++
		r.poll()
	}
	for i, want := range [][]queue.Stop{{{"new", "0", 1}}, {{"old", "1", 1}}, {{"gang", "2", 1}}, {}, {}} {
		r.submit(queue.JobID(fmt.Sprint(i)), "a", "cpus:1", priority(2))
		require.Empty(t, r.poll())
		require.ElementsMatch(t, want, r.out.Stop, "no job has stopped yet, and the gang has room for two")
	}
	require.Equal(t, "runs on n1, and is being stopped for job 2", r.Explain("gang"))
	require.Equal(t, queue.Reason{Cause: queue.AwaitsStop, Job: "gang"}, r.Why("2"))
	require.NoError(t, r.Requeue(r.now, "gang"))
	require.Equal(t, []queue.JobID{"2", "0"}, r.poll(), "a job with a promise need not wait if there is other room")
	r.finish("old")
	require.Equal(t, []queue.JobID{"1"}, r.poll())
}

// A role that keeps its guarantee loses a job before one that would fall below it, even if that job is younger.
func TestStopsSpareGuarantees(t *testing.T) {
	cfg := queue.Config{Reclaim: queue.ForGuarantees, Quota: []quota.Config{quotaOf("b", "cpus:1", ""), quotaOf("c", "cpus:2", "")}}
	r := newRig(t, cfg, "cpus:4")
	for _, name := range []role.Name{"a", "b", "c"} {
		r.submit(queue.JobID(name), name, "cpus:2")
		r.now++
		r.poll()
	}
	require.Equal(t, []queue.Stop{{"a", "c", 1}}, r.out.Stop)
}

// The free part of the room is kept, too, while the other part is being stopped.
func TestRoomIsKeptDuringAStop(t *testing.T) {
	r := newRig(t, queue.Config{Reclaim: queue.ForPriority, Behind: queue.Pass}, "cpus:2")
	r.submit("low", "a", "cpus:1")
	r.poll()
	r.submit("high", "a", "cpus:2", priority(1))
	r.poll()
	r.submit("other", "b", "cpus:1")
	require.Empty(t, r.poll())
	require.Equal(t, queue.Reason{Cause: queue.KeptRoom, Job: "high"}, r.Why("other"))
	require.NoError(t, r.Cancel(0, "high"))
	require.Equal(t, []queue.JobID{"other"}, r.poll())
}

func TestWhyAJobStopsNobody(t *testing.T) {
	for want, change := range map[queue.NoStop]func(*queue.Job){
		queue.NotEntitled: priority(1), queue.VictimsProtected: protected, queue.VictimsTooYoung: priority(0),
		queue.NotEnough: func(j *queue.Job) { j.Priority = int(j.ID[0] - '0') },
	} {
		r := newRig(t, queue.Config{Reclaim: queue.ForPriority, MinRun: time.Minute}, "cpus:2")
		r.submit("0", "a", "cpus:1", change)
		r.submit("1", "a", "cpus:1", change)
		r.poll()
		r.submit("x", "a", "cpus:2", priority(1))
		r.poll()
		require.Empty(t, r.out.Stop)
		require.Equal(t, queue.Reason{Cause: queue.TooFull, Resource: "cpus", NoStop: want}, r.Why("x"))
		require.Contains(t, r.Explain("x"), "stop")
		if want == queue.VictimsTooYoung {
			r.now, _ = r.NextDeadline()
			require.Equal(t, offer.Time(time.Minute), r.now)
			r.poll()
			require.Len(t, r.out.Stop, 2)
		}
	}
}

// A job that would start and be stopped in one Poll does not start.
func TestNoJobStartsOnlyToBeStopped(t *testing.T) {
	r := newRig(t, queue.Config{Reclaim: queue.ForPriority, Behind: queue.Pass}, "cpus:2")
	r.submit("low", "a", "cpus:1")
	r.poll()
	r.submit("high", "a", "cpus:2", priority(1))
	r.submit("small", "a", "cpus:1")
	require.Empty(t, r.poll())
	require.Equal(t, []queue.Stop{{"low", "high", 1}}, r.out.Stop)
	s, _ := r.Status("small")
	require.Zero(t, s.Attempt)
}

// timeOfA returns the percentage of the cpu time that role a gets in some days, while both roles have enough jobs.
func timeOfA(f *floor, days, cpus int, runs map[role.Name]time.Duration) float64 {
	used := map[role.Name]int{}
	for range days * 24 * 6 {
		for _, name := range []role.Name{"a", "b"} {
			if runs[name] > 0 {
				f.add(16/cpus+1-f.waiting[name], name, cpus, runs[name])
			}
		}
		f.pass(minutes(10))
		used["a"], used["b"] = used["a"]+f.cpus("a"), used["b"]+f.cpus("b")
	}
	return 100 * float64(used["a"]) / float64(used["a"]+used["b"])
}

// docs/queue/preemption.md §2
func TestFairnessOverTime(t *testing.T) {
	long.Only(t, "plays many days")
	type lengths = map[role.Name]time.Duration
	for halfLife, want := range map[time.Duration][]float64{0: {50, 75, 50, 50}, 24 * time.Hour: {50.6, 73.9, 23, 50}} {
		cfg := queue.Config{HalfLife: halfLife}
		got := []float64{timeOfA(newFloor(t, cfg, "cpus:16"), 30, 16, lengths{"a": time.Hour, "b": minutes(10)})}
		f := newFloor(t, cfg, "cpus:16")
		cfg.Weights = []role.Weight{{Role: "a", Weight: 3}}
		got = append(got, timeOfA(newFloor(t, cfg, "cpus:16"), 30, 16, lengths{"a": minutes(10), "b": time.Hour}))
		runs := minutes(long.Or(t, 10, 60))
		timeOfA(f, 7, 1, lengths{"a": runs})
		both := lengths{"a": runs, "b": runs}
		got = append(got, timeOfA(f, 1, 1, both))
		timeOfA(f, 5, 1, both)
		got = append(got, timeOfA(f, 1, 1, both))
		t.Logf("half-life %v: %.1f", halfLife, got)
		require.InDeltaSlice(t, want, got, 2)
	}
}

// The past forgets half in each half-life, however often the queue is called. A new queue continues with it.
func TestPastUse(t *testing.T) {
	cfg := queue.Config{HalfLife: time.Hour, Reclaim: queue.ForShares}
	f := newFloor(t, cfg, "cpus:4")
	f.add(1, "a/x", 2, time.Hour)
	f.settle()
	f.pass(time.Hour)
	want := 0.25
	for range 7 {
		require.InDelta(t, want, f.PastUse(f.now)[1].Share, 1e-4)
		f.pass(minutes(7))
		want *= math.Exp2(-7.0 / 60)
	}
	past := f.PastUse(f.now)
	require.Equal(t, []queue.PastUse{{"a", past[1].Share}, {"a/x", past[1].Share}}, past)
	require.Equal(t, "0x1.22b06f6ac97bep-03", fmt.Sprintf("%x", past[1].Share), "every processor computes these bits")

	g := newFloor(t, cfg, "cpus:4")
	g.now = f.now
	require.NoError(t, g.SetPastUse(g.now, past...))
	require.Equal(t, past, g.PastUse(g.now))
	g.add(1, "a/x", 4, 0)
	b := g.add(1, "b", 4, 0)
	g.settle()
	require.Equal(t, []queue.JobID{b}, g.running)
	require.ErrorIs(t, newRig(t, queue.Config{}).SetPastUse(0, past...), queue.ErrConfig)
}

// Past use decides who starts next. It stops no job, and shields none.
func TestStopsIgnoreThePast(t *testing.T) {
	f := newFloor(t, queue.Config{HalfLife: time.Hour, Reclaim: queue.ForShares}, "cpus:4")
	require.NoError(t, f.SetPastUse(0, queue.PastUse{Role: "a", Share: 1}))
	f.add(4, "b", 1, 0)
	f.settle()
	f.add(4, "a", 1, 0)
	f.settle()
	require.Equal(t, 2, f.cpus("a"))
	_, due := f.NextDeadline()
	require.False(t, due)
}

// A large queue spreads its search over several Polls. It finds the one job that can stop another, and then rests.
func TestALargeQueueFindsEveryStop(t *testing.T) {
	r := largeQueue(t)
	r.submit("small", "r9", "cpus:1", priority(1))
	var stops []queue.Stop
	polls := 0
	for due := true; due; r.now, due = r.NextDeadline() {
		r.Poll(r.now, &r.out)
		stops, polls = append(stops, r.out.Stop...), polls+1
		require.Less(t, polls, 50)
	}
	require.Greater(t, polls, 1)
	require.Equal(t, []queue.Stop{{"low2079", "small", 1}}, stops)
}

// The three rules would let these jobs stop each other in turn: for a guarantee, for a priority and for a share.
func TestStopsDoNotGoInACircle(t *testing.T) {
	f := newFloor(t, queue.Config{Reclaim: allRules, Quota: []quota.Config{quotaOf("a", "gpus:1", "")}}, "cpus:8;mem:100;gpus:1")
	f.add(1, "a", 0, 0, protected, needs("cpus:4;mem:80"))
	f.add(1, "b", 4, 0)
	f.settle()
	f.add(1, "a", 4, 0, priority(1))
	f.add(1, "a", 0, 0, needs("cpus:4;gpus:1"))
	for range 100 {
		f.add(1, "c", 0, time.Minute, needs("mem:1")) // other jobs come and go
		f.pass(time.Minute)
	}
	require.LessOrEqual(t, f.stops, 3)
}

func needs(text string) func(*queue.Job) {
	return func(j *queue.Job) { j.Needs = resource.MustParse(text) }
}

// Each job is within its own guarantee, and would borrow what the other one is guaranteed.
func TestTheRunningJobStaysIfGuaranteesCross(t *testing.T) {
	quotas := []quota.Config{quotaOf("a", "cpus:4", ""), quotaOf("b", "gpus:1", "")}
	f := newFloor(t, queue.Config{Reclaim: queue.ForGuarantees, Quota: quotas}, "cpus:4;gpus:1")
	for _, name := range []role.Name{"a", "b"} {
		f.add(1, name, 0, 0, needs("cpus:4;gpus:1"))
		f.pass(time.Minute)
	}
	require.Zero(t, f.stops)
}

func TestWhoYieldsToAGuarantee(t *testing.T) {
	type job struct {
		role  role.Name
		needs string
	}
	for name, c := range map[string]struct {
		quota          []string // pairs of a role and its guarantee
		running, owner []job
	}{
		"another guarantee": {[]string{"ml", "gpus:4", "web", "cpus:8"}, slices.Repeat([]job{{"web", "cpus:1;gpus:1"}}, 4), []job{{"ml", "cpus:1;gpus:4"}}},
		"the parent's":      {[]string{"eng", "cpus:8", "eng/x", "cpus:2"}, slices.Repeat([]job{{"b", "cpus:1"}}, 8), slices.Repeat([]job{{"eng/x", "cpus:1"}}, 8)},
		"over in cpus":      {[]string{"a", "cpus:4;gpus:4"}, []job{{"b", "gpus:4"}, {"a", "cpus:5"}}, []job{{"a", "gpus:2"}}},
	} {
		for behind := range queue.Pass + 1 {
			cfg := queue.Config{Reclaim: queue.ForGuarantees, Behind: behind}
			for pair := range slices.Chunk(c.quota, 2) {
				cfg.Quota = append(cfg.Quota, quotaOf(pair[0], pair[1], ""))
			}
			f := newFloor(t, cfg, "cpus:8;gpus:4")
			for _, j := range c.running {
				f.add(1, j.role, 0, 0, needs(j.needs))
			}
			f.pass(time.Minute)
			f.add(1, c.owner[0].role, 40, 0) // it can never start
			for _, j := range c.owner {
				f.add(1, j.role, 0, 0, needs(j.needs))
			}
			f.pass(time.Minute)
			require.Equal(t, 1, f.waiting[c.owner[0].role], "%s, Behind %d", name, behind)
		}
	}
}

// While the owner waits for MinRun, its room is not lent again. Other resources are.
func TestRoomIsKeptUntilMinRun(t *testing.T) {
	cfg := queue.Config{Reclaim: queue.ForGuarantees, MinRun: time.Hour, Behind: queue.Pass, Quota: []quota.Config{quotaOf("a", "cpus:4", "")}}
	r := newRig(t, cfg, "cpus:4;mem:4")
	r.submit("young", "b", "cpus:2")
	r.poll()
	r.submit("owner", "a", "cpus:4")
	r.submit("next", "b", "cpus:2")
	r.submit("other", "b", "mem:4")
	require.Equal(t, []queue.JobID{"other"}, r.poll())
	require.Equal(t, queue.Reason{Cause: queue.KeptRoom, Job: "owner"}, r.Why("next"))
	require.Equal(t, queue.Reason{Cause: queue.TooFull, Resource: "cpus", NoStop: queue.VictimsTooYoung}, r.Why("owner"))
	require.Equal(t, queue.Reason{Cause: queue.Runs}, r.Why("young"))
	r.now, _ = r.NextDeadline()
	r.poll()
	require.Equal(t, []queue.Stop{{"young", "owner", 1}}, r.out.Stop)
}

func TestALaterStopMakesAnEarlierOneNeedless(t *testing.T) {
	r := newRig(t, queue.Config{Reclaim: queue.ForGuarantees, Quota: []quota.Config{quotaOf("a", "cpus:8", "")}}, "cpus:8")
	r.submit("big", "b", "cpus:6")
	r.submit("small", "b", "cpus:2")
	r.poll()
	r.submit("x", "a", "cpus:2")
	r.submit("y", "a", "cpus:4")
	r.poll()
	require.Equal(t, []queue.Stop{{"big", "y", 1}}, r.out.Stop)
	require.NoError(t, r.Requeue(0, "big"))
	require.ElementsMatch(t, []queue.JobID{"x", "y"}, r.poll())
}

func TestSharesComeFromTheRichest(t *testing.T) {
	for _, size := range []int{1, 4} {
		f := newFloor(t, queue.Config{Reclaim: queue.ForShares}, "cpus:12")
		f.add(9, "a", 1, 0)
		f.pass(time.Minute)
		f.add(3, "b", 1, 0)
		f.pass(time.Minute)
		f.add(4/size, "c", size, 0)
		f.pass(time.Minute)
		require.Equal(t, []int{5, 3, 4, 4}, []int{f.cpus("a"), f.cpus("b"), f.cpus("c"), f.stops})
	}
}

// Equal weighted shares allow a stop, whatever the last bits of their values are.
func TestEqualSharesAreEqual(t *testing.T) {
	for a := 1; a < 12; a++ {
		for b := 1; b < 12; b++ {
			weights := []role.Weight{{Role: "a", Weight: float64(a) / 10}, {Role: "b", Weight: float64(b) / 10}}
			f := newFloor(t, queue.Config{Reclaim: queue.ForShares, Weights: weights}, fmt.Sprint("cpus:", a+b))
			f.add(a+b, "a", 1, 0)
			f.settle()
			f.add(1, "b", b, 0)
			f.settle()
			require.Equal(t, b, f.cpus("b"), "weights %d and %d", a, b)
		}
	}
}

// A job that has lost an hour is safe from ForShares for two, also after a restart.
func TestLostTimeProtects(t *testing.T) {
	cfg := queue.Config{Reclaim: queue.ForShares}
	f := newFloor(t, cfg, "cpus:2")
	f.add(1, "a", 1, 0, protected)
	victim := f.add(1, "a", 1, 0)
	f.settle()
	f.add(1, "b", 1, time.Minute)
	f.pass(time.Hour)
	f.pass(time.Minute)
	r := newRig(t, cfg, "cpus:2")
	r.now = f.now
	for _, s := range f.Jobs() {
		require.NoError(t, r.RestoreStatus(r.now, s))
	}
	r.submit("later", "c", "cpus:1")
	r.poll()
	require.Equal(t, queue.VictimsTooYoung, r.Why("later").NoStop)
	r.now, _ = r.NextDeadline()
	require.Equal(t, f.now.Add(2*time.Hour), r.now)
	r.poll()
	require.Equal(t, []queue.Stop{{victim, "later", 2}}, r.out.Stop)
}

// A restored job runs already, so it keeps its devices although they were promised to another job.
func TestARestoredJobComesBeforeAPromise(t *testing.T) {
	r := newRig(t, queue.Config{Reclaim: queue.ForPriority}, "gpus:1")
	r.submit("low", "a", "gpus:1")
	r.poll()
	r.submit("high", "a", "gpus:1", priority(1))
	r.poll()
	s, _ := r.Status("low")
	require.NoError(t, r.Cancel(0, "low"))
	require.NoError(t, r.RestoreStatus(0, s))
	require.Empty(t, r.poll())
	require.Equal(t, []queue.Stop{{"low", "high", 1}}, r.out.Stop)
}

func TestSmallUseIsRemembered(t *testing.T) {
	f := newFloor(t, queue.Config{HalfLife: 7 * 24 * time.Hour}, "cpus:400000")
	for range 100 {
		f.add(1, "a", 1, minutes(30))
		f.settle()
		f.pass(minutes(30))
		f.pass(minutes(90))
	}
	require.InEpsilon(t, 3.5e-7, f.PastUse(f.now)[0].Share, 0.05)
}

func TestCausesHaveNames(t *testing.T) {
	require.Equal(t, "NotKnown TooFull AwaitsStop NotAsked Cause(99) None NotEnough",
		fmt.Sprint(queue.NotKnown, queue.TooFull, queue.AwaitsStop, queue.NotAsked, queue.Cause(99), queue.NoStop(0), queue.NotEnough))
}

// Within the side that gives, the sub-role with the largest weighted share gives first.
func TestSharesComeFromTheRichestSubRole(t *testing.T) {
	f := newFloor(t, queue.Config{Reclaim: queue.ForShares, Weights: []role.Weight{{Role: "b/x", Weight: 9}}}, "cpus:6")
	f.add(2, "b/y", 1, 0)
	f.settle()
	f.add(4, "b/x", 1, 0)
	f.pass(time.Minute)
	f.add(1, "a", 1, 0)
	f.settle()
	require.Equal(t, []int{4, 1, 1}, []int{f.cpus("b/x"), f.cpus("b/y"), f.stops})
}

// A large queue keeps its earmarks from Poll to Poll. It still uses room that comes free, and stops borrowers in time.
func TestEarmarksOfALargeQueue(t *testing.T) {
	for _, ends := range []bool{false, true} {
		cfg := queue.Config{Reclaim: queue.ForGuarantees, MinRun: time.Hour, Behind: queue.Pass, Quota: []quota.Config{quotaOf("a", "cpus:3", "")}}
		f := newFloor(t, cfg, "cpus:4")
		old := f.add(1, "b", 1, 0, protected)
		f.add(1, "b", 1, 0)
		f.settle()
		f.add(1, "a", 3, 0)
		f.add(2100, "b", 1, 0)
		for range 10 {
			f.add(1, "b", 1, 0)
			f.pass(time.Minute)
		}
		require.Equal(t, 2, f.cpus("b"))
		if ends {
			require.NoError(t, f.Finish(f.now, old))
			f.settle()
		} else {
			f.pass(minutes(50))
		}
		require.Equal(t, 3, f.cpus("a"))
		require.Equal(t, ends, f.stops == 0)
		require.NoError(t, f.Check())
	}
}

// A large queue may need many Polls to look at all roles. A new job does not wait for that.
func TestANewJobOfALargeQueueStopsOthersAtOnce(t *testing.T) {
	large := largeQueue(t)
	large.Poll(0, &large.out)
	for _, i := range long.OrFirst(t, 1, []int{0, 9, 29}) {
		r := &rig{t: t, Queue: large.Fork()}
		r.submit("new", role.Name(fmt.Sprint("r", i)), "cpus:1", priority(1))
		r.Poll(0, &r.out)
		require.Equal(t, []queue.Stop{{queue.JobID(fmt.Sprint("low", 2070+i)), "new", 1}}, r.out.Stop)
	}
}

// largeQueue has many jobs that look for victims in vain.
func largeQueue(t *testing.T) *rig {
	r := newRig(t, queue.Config{Reclaim: queue.ForPriority, Behind: queue.Pass}, slices.Repeat([]string{"cpus:3"}, 2100)...)
	for i := range 2100 {
		name := role.Name(fmt.Sprint("r", i%30))
		for k, id := range []string{"service", "low"} {
			j := queue.Job{ID: queue.JobID(fmt.Sprint(id, i)), Role: name, Needs: scalars(2-k, 0, 0), Protected: k == 0}
			require.NoError(t, r.Restore(0, 0, j, agentID(i+1)))
		}
	}
	for i := range 30 * 60 { // none of them fits beside a service, and each needs less than the one before
		r.submit(queue.JobID(fmt.Sprint("high", i)), role.Name(fmt.Sprint("r", i%30)), fmt.Sprint("cpus:", 3-float64(i/30)/100), priority(1))
	}
	return r
}

// Only jobs with gpus help against a limit of gpus. The younger jobs without gpus do not count as stopped for the share.
func TestAStopForALimitTakesWhatTheLimitNames(t *testing.T) {
	f := newFloor(t, queue.Config{Reclaim: queue.ForShares, Quota: []quota.Config{quotaOf("p", "", "gpus:2")}}, "cpus:10;gpus:100")
	f.add(2, "p/b", 0, 0, needs("cpus:1;gpus:1"))
	f.add(6, "p/b", 1, 0)
	f.pass(time.Minute)
	f.add(1, "p/a", 0, 0, needs("cpus:2;gpus:1"))
	f.pass(time.Minute)
	require.Equal(t, []int{2, 7, 1}, []int{f.cpus("p/a"), f.cpus("p/b"), f.stops})
}

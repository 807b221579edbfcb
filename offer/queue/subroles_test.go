package queue_test

import (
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
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// This file tests roles whose sub-roles need different resources.

// A backlog has equal jobs of one role, and never runs out.
type backlog struct {
	role            role.Name
	cpus, gib, gpus int

	members int           // 0: one
	host    offer.AgentID // "": any
}

func (c backlog) needs(j *queue.Job) {
	j.Needs = scalars(c.cpus, 1024*c.gib, c.gpus)
	j.Count = c.members
	if c.host != "" {
		j.Hosts = []offer.AgentID{c.host}
	}
}

func (c backlog) on(host offer.AgentID) backlog {
	c.host = host
	return c
}

var (
	trainers = backlog{role: "research/train", cpus: 2, gib: 4, gpus: 1}
	vision   = backlog{role: "research/vision", cpus: 2, gib: 4, gpus: 1}
	etl      = backlog{role: "research/etl", cpus: 2, gib: 4}
	product  = backlog{role: "product/ci", cpus: 2, gib: 4}
	ops      = backlog{role: "ops", cpus: 2, gib: 4}
)

const halfLife = 10 * time.Minute // about the run time of a job

// newInstitute returns a cluster with 64 cpus, 256 GiB and 4 gpus.
func newInstitute(t *testing.T, cfg queue.Config) *floor {
	return newFloor(t, cfg, plainAgent, plainAgent, plainAgent, gpuAgent)
}

// hold starts n jobs that never end.
func (f *floor) hold(n int, c backlog) {
	f.add(n, c.role, 0, 0, c.needs, protected)
	f.settle()
}

// compete plays backlogs, and returns the mean cpus of each role after a warm-up. No two backlogs may have the same role.
func (f *floor) compete(r *rand.Rand, backlogs ...backlog) map[role.Name]float64 {
	const warmUp, measured = 60, 100 // minutes
	length := map[role.Name]int{}
	for _, c := range backlogs {
		length[c.role] = f.waiting[c.role] + 8
	}

	cpus := map[role.Name]float64{}
	for minute := range warmUp + measured {
		for _, c := range backlogs {
			for f.waiting[c.role] < length[c.role] {
				f.add(1, c.role, 0, minutes(5+r.IntN(11)), c.needs)
			}
			if minute >= warmUp {
				cpus[c.role] += float64(f.cpus(c.role)) / measured
			}
		}
		f.pass(time.Minute)
	}

	require.NoError(f.t, f.Check())
	return cpus
}

func fixedDice() *rand.Rand { return rand.New(rand.NewPCG(1, 2)) }

// gpuTree is a random tree of roles. Its role a/train holds gpus, and some roles wait for them.
type gpuTree struct {
	weights []role.Weight
	busy    []backlog             // need no gpus
	waiters []role.Name           // have a job for a gpu; some of them are busy too
	due     map[role.Name]float64 // the cpus of each busy role
}

const trainingCPUs = 4

func drawGPUTree(r *rand.Rand) *gpuTree {
	tree := &gpuTree{due: map[role.Name]float64{}}
	departments := []role.Name{"a", "b", "c", "d"}[:2+r.IntN(3)]

	for i, cpus := range tree.divide(r, 64, departments) {
		if i == 0 {
			cpus -= trainingCPUs
		}
		tree.addBelow(r, departments[i], cpus)
	}
	return tree
}

// divide gives the roles random weights, and returns their parts of so many cpus.
func (tree *gpuTree) divide(r *rand.Rand, cpus float64, names []role.Name) (parts []float64) {
	sum := 0.0
	for _, name := range names {
		weight := float64(1 + r.IntN(2))
		tree.weights = append(tree.weights, role.Weight{Role: name, Weight: weight})
		parts = append(parts, weight)
		sum += weight
	}

	for i := range parts {
		parts[i] *= cpus / sum
	}
	return parts
}

func (tree *gpuTree) addBelow(r *rand.Rand, parent role.Name, cpus float64) {
	if r.IntN(2) == 0 {
		tree.waiters = append(tree.waiters, parent+"/gpu")
	}

	names := []role.Name{parent + "/x", parent + "/y", parent + "/z"}[:1+r.IntN(3)]
	for i, part := range tree.divide(r, cpus, names) {
		name := names[i]
		if part > 8 && r.IntN(4) == 0 {
			tree.addBelow(r, name, part)
			continue
		}

		size := 1 + r.IntN(2)
		tree.busy = append(tree.busy, backlog{role: name, cpus: size, gib: size * (1 + r.IntN(3))})
		tree.due[name] = part
		if r.IntN(4) == 0 {
			tree.waiters = append(tree.waiters, name)
		}
	}
}

// leaveOneGPU lets a/vision alone have the last gpu: the other departments wait for it, but their limits allow none.
func (tree *gpuTree) leaveOneGPU(f *floor) {
	for _, department := range []string{"b", "c", "d"} {
		f.limit(department, "gpus:0")
	}

	tree.waiters = slices.DeleteFunc(tree.waiters, func(name role.Name) bool { return name.IsWithin("a") })
	tree.waiters = append(tree.waiters, "a/vision", "b/limited")
}

// The share guarantee: whoever holds the gpus or waits for them, each role with a backlog gets its weighted part of the cpus, less a
// tenth and the largest job. With a half-life, it may lack a fifth. And no gpu idles for a role at its limit.
func TestPropertyAHolderOfGPUsStarvesNobody(t *testing.T) {
	const largestJob = 2

	// In 2 of 7,500 trees a role lacks more, by the limit at Config. None may lack half of its part.
	misses := long.Tolerate(t, 0, 2)

	play := func(seed uint64, reclaim queue.Reclaim) {
		r := rand.New(rand.NewPCG(seed, 61))
		tree := drawGPUTree(r)
		if reclaim == queue.ForShares {
			tree.waiters = nil // no job overtakes them under this rule
		}

		cfg := queue.Config{Weights: tree.weights, Reclaim: reclaim}
		part := 0.9
		if r.IntN(2) == 0 {
			cfg.HalfLife = halfLife
			part = 0.8
		}
		f := newInstitute(t, cfg)

		gpuJob := backlog{role: "a/train", cpus: trainingCPUs / 4, gib: 4, gpus: 1}
		f.hold(3, gpuJob)
		if reclaim == 0 && r.IntN(2) == 0 {
			tree.leaveOneGPU(f)
		} else {
			f.hold(1, gpuJob)
		}

		if cfg.HalfLife > 0 {
			f.pass(30 * 24 * time.Hour) // Config.HalfLife promises less while the GPU jobs are young
		}

		for _, name := range tree.waiters {
			f.add(1, name, 0, 0, gpuJob.needs)
		}

		cpus := f.compete(r, tree.busy...)
		require.Equal(t, 4.0, f.Held("a").Get("gpus").Float(), "seed %d\n%+v", seed, *tree)

		var short []role.Name
		for _, c := range tree.busy {
			due := tree.due[c.role]
			require.Greater(t, cpus[c.role], max(due/2-largestJob, 0.1), "seed %d: role %s\nall hold %v\n%+v", seed, c.role, cpus, *tree)

			if cpus[c.role] <= part*due-largestJob {
				short = append(short, c.role)
			}
		}
		assert.Empty(misses, short, "seed %d: these roles hold too little\nall hold %v\n%+v", seed, cpus, *tree)
	}

	eachSeed(t, 200, 8, func(seed uint64) {
		play(seed, 0)
		if seed%4 == 1 {
			play(seed, queue.ForShares)
		}
	})
}

// ops holds a quarter of the cluster, and always has. So research comes first if its share and its past use add up to less than a half.
func TestOnlyGPUsExcusePastUse(t *testing.T) {
	cache := backlog{role: "research/cache", cpus: 1, gib: 40}
	web := backlog{role: "research/web", cpus: 4, gib: 4}

	for _, test := range []struct {
		name    string
		holders []backlog // four jobs each
		past    float64
		first   role.Name
	}{
		{"gpus", []backlog{trainers}, 1, etl.role},                       // 1/8 + 1/8, by the cpus
		{"memory", []backlog{cache}, 5. / 8, ops.role},                   // 5/32 + 5/8
		{"memory beside gpus", []backlog{trainers, cache}, 1, ops.role},  // 3/16 + 11/16
		{"cpus beside gpus", []backlog{trainers, web}, 3. / 8, ops.role}, // 3/8 + 3/8
	} {
		t.Run(test.name, func(t *testing.T) {
			f := newInstitute(t, queue.Config{HalfLife: halfLife})
			for _, holder := range test.holders {
				f.hold(4, holder)
			}
			f.hold(8, ops)
			f.must(f.SetPastUse(f.now, queue.PastUse{Role: "research", Share: test.past}, queue.PastUse{Role: ops.role, Share: 1. / 4}))

			f.add(1, etl.role, 0, 0, etl.needs)
			f.add(1, ops.role, 0, 0, ops.needs)
			require.Equal(t, test.first, f.Order()[0])
		})
	}
}

// research has always paid 8 + 40 for its cpus and gpus, and ops 16. That counts, also while research waits only for cpus.
func TestNoPastUseIsExcusedUnderAPrice(t *testing.T) {
	price := func(held, _ resource.Quantities) float64 {
		return held.Get("cpus").Float() + 10*held.Get("gpus").Float()
	}

	f := newInstitute(t, queue.Config{HalfLife: halfLife, Share: price})
	f.hold(4, trainers)
	f.hold(8, ops)
	f.must(f.SetPastUse(f.now, queue.PastUse{Role: "research", Share: 48}, queue.PastUse{Role: ops.role, Share: 16}))

	f.add(1, etl.role, 0, 0, etl.needs)
	f.add(1, ops.role, 0, 0, ops.needs)
	require.Equal(t, ops.role, f.Order()[0]) // 16 + 16 is less than 8 + 48
}

// research holds 3/4 of the cpus, and ops 1/4 of the gpus. With 8 cpus, a job for one gpu would need both resources alike.
func TestTheCPUsOfASiblingCountByTheSquareOfTheNeed(t *testing.T) {
	first := func(cpus int) role.Name {
		f := newFloor(t, queue.Config{}, "cpus:64;mem:262144;gpus:8")
		f.hold(24, etl)
		f.hold(2, gpuRival)

		f.add(1, vision.role, 0, 0, backlog{cpus: cpus, gpus: 1}.needs)
		f.add(1, gpuRival.role, 0, 0, gpuRival.needs)
		return f.Order()[0]
	}

	require.Equal(t, vision.role, first(4))   // (4/8)² × 3/4 = 0.19
	require.Equal(t, gpuRival.role, first(5)) // (5/8)² × 3/4 = 0.29
}

// The neediest sub-role could start, but its parent has more than its share of the gpus, and a rival waits for them.
func TestAJobOvertakesASiblingThatWaitsForFreeGPUs(t *testing.T) {
	f := newFloor(t, queue.Config{}, "cpus:32;mem:131072;gpus:4")
	f.hold(3, trainers)
	f.hold(1, etl)
	f.hold(11, ops)

	waiter := f.add(1, vision.role, 0, 0, vision.needs)
	f.add(2, etl.role, 0, 0, etl.needs)
	f.add(2, ops.role, 0, 0, ops.needs)
	f.add(1, ops.role, 0, 0, vision.needs)
	require.Equal(t, []role.Name{etl.role, vision.role, ops.role}, f.Order())

	f.settle()
	require.Equal(t, 4, f.cpus(etl.role))
	require.Contains(t, f.Explain(waiter), "the gpus:3 that role research/train holds: a guarantee of cpus for role research/vision")
}

// The parent holds its share of the gpus, but nobody else wants the rest.
func TestNoJobOvertakesASiblingForGPUsThatWouldIdle(t *testing.T) {
	f := newInstitute(t, queue.Config{})
	f.hold(3, trainers)

	cpus := f.compete(fixedDice(), vision, etl, product)
	require.Greater(t, cpus[vision.role], 1.0) // the last gpu has use for 2
	require.Greater(t, cpus[etl.role], 20.0)   // of 32 - 6 - 2
	require.InDelta(t, 32, cpus[product.role], 2)
}

// A stop for shares must not undo a start that the order has just preferred.
func TestTheGPUsOfASiblingGetNoJobStopped(t *testing.T) {
	f := newInstitute(t, queue.Config{Reclaim: queue.ForShares})
	f.hold(4, trainers)
	f.add(28, etl.role, 0, 0, etl.needs)
	f.settle()

	f.add(28, product.role, 0, 0, product.needs)
	f.settle()
	require.Equal(t, 32, f.cpus(product.role))
	require.Equal(t, 32-8, f.cpus(etl.role))
	require.NotContains(t, f.Explain(f.add(1, etl.role, 0, 0, etl.needs)), "comes after")
}

func TestExplainNamesTheHolderThatPreventsAStop(t *testing.T) {
	f := newInstitute(t, queue.Config{Reclaim: queue.ForShares})
	f.hold(4, trainers)
	f.add(40, product.role, 0, 0, product.needs)
	f.settle()

	waiter := f.add(1, etl.role, 0, 0, etl.needs)
	f.settle()
	require.Contains(t, f.Explain(waiter), "the gpus:4 that role research/train holds")
}

func subRoles(n int) (backlogs []backlog) {
	for i := range n {
		c := etl
		c.role = role.Name(fmt.Sprint("research/t", i))
		backlogs = append(backlogs, c)
	}
	return backlogs
}

func TestARoleGainsNothingBySplitting(t *testing.T) {
	tricks := map[string]func(f *floor, i int, c *backlog){
		"some jobs need more memory than cpus": func(_ *floor, i int, c *backlog) {
			c.gib += 5 * (i % 2)
		},
		"each holds a trace of another resource": func(f *floor, _ int, c *backlog) {
			f.add(1, c.role, 0, 0, func(j *queue.Job) { j.Needs = scalars(0, 0, 1) })
		},
		"each begins with a job that cannot start": func(f *floor, _ int, c *backlog) {
			f.add(1, c.role, 0, 0, func(j *queue.Job) { j.Needs = scalars(1, 0, 100) })
		},
	}

	for name, trick := range tricks { // any order: each has its own queue
		t.Run(name, func(t *testing.T) {
			f := newFloor(t, queue.Config{}, slices.Repeat([]string{"cpus:16;mem:65536;gpus:16"}, 4)...)
			backlogs := subRoles(20)
			for i := range backlogs {
				trick(f, i, &backlogs[i])
			}

			cpus := f.compete(fixedDice(), append(backlogs, product)...)
			require.InDelta(t, 32, cpus[product.role], 3)
		})
	}
}

// These roles still starve. Explain says why, and its remedy works.
func TestExplainNamesTheHolderOfAnotherResource(t *testing.T) {
	cache := backlog{role: "research/cache", cpus: 1, gib: 40}
	hungry := backlog{role: etl.role, cpus: 2, gib: 7}
	ownTrainers := backlog{role: etl.role, cpus: 1, gib: 4, gpus: 1}
	rivals := []backlog{{role: ops.role, cpus: 2, gib: 1}, {role: product.role, cpus: 2, gib: 1}}

	for _, test := range []struct {
		name           string
		cfg            queue.Config
		holder, victim backlog
		want           string
	}{
		{"memory", queue.Config{}, cache, hungry, "the mem:163840 that role research/cache holds"},
		{"memory in past use", queue.Config{HalfLife: halfLife}, cache, hungry, "the mem:163840 that role research/cache holds"},
		{"its own role", queue.Config{}, ownTrainers, etl, "the gpus:4 that role research/etl holds"},
	} {
		t.Run(test.name, func(t *testing.T) {
			play := func(quotas ...quota.Config) (cpus float64, why string) {
				test.cfg.Quota = quotas
				f := newInstitute(t, test.cfg)
				f.hold(4, test.holder)
				held := f.cpus(etl.role)

				cpus = f.compete(fixedDice(), append(rivals, test.victim)...)[etl.role] - float64(held)
				return cpus, f.Explain(f.add(1, etl.role, 0, 0, test.victim.needs))
			}

			starved, why := play()
			require.Less(t, starved, 6.0)
			require.Contains(t, why, "; role research comes after role ")
			require.Contains(t, why, test.want+": a guarantee of cpus for role research/etl would help")

			helped, _ := play(quotaOf("research", "cpus:24", ""), quotaOf("research/etl", "cpus:16", ""))
			require.Greater(t, helped, 10.0)
		})
	}
}

func TestExplainBlamesNoHolderThatDoesNotCount(t *testing.T) {
	for _, cfg := range []queue.Config{{}, {HalfLife: halfLife}} {
		f := newInstitute(t, cfg)
		f.hold(4, trainers)

		cpus := f.compete(fixedDice(), etl, product, ops)
		require.InDelta(t, 64./3-8, cpus[etl.role], 2)

		for _, c := range []backlog{etl, product, ops} {
			require.NotContains(t, f.Explain(f.add(1, c.role, 0, 0, c.needs)), "comes after")
		}
	}
}

// BenchmarkSubRoles measures one event among 1,000 sub-roles with backlogs: a job ends, and the next one starts.
func BenchmarkSubRoles(b *testing.B) {
	for _, departments := range []int{2, 30, 500} {
		for _, gpus := range []string{"none", "held", "awaited"} {
			b.Run(fmt.Sprintf("departments=%d,gpus=%s", departments, gpus), func(b *testing.B) { benchmarkSubRoles(b, departments, gpus) })
		}
	}
}

func benchmarkSubRoles(b *testing.B, departments int, gpus string) {
	const roles = 1000
	r := newRig(b, queue.Config{}, slices.Repeat([]string{"cpus:16;mem:65536;gpus:1"}, 500)...)

	number := 0
	submit := func(j *queue.Job) {
		number++
		j.ID = queue.JobID(fmt.Sprint(number))
		j.Data = j
		if err := r.Submit(r.now, *j); err != nil {
			b.Fatal(err)
		}
	}

	if gpus != "none" {
		for i := range 500 {
			submit(&queue.Job{Role: role.Name(fmt.Sprint("d", i%2, "/train")), Needs: scalars(1, 1024, 1)})
		}
		r.Poll(r.now, &r.out)
	}

	for i := range roles {
		j := &queue.Job{Role: role.Name(fmt.Sprint("d", i%departments, "/t", i)), Needs: scalars(2, 4096, 0)}
		if gpus == "awaited" && i%101 == 0 {
			j.Needs = scalars(2, 4096, 1)
		}
		for range 20 {
			submit(j)
		}
	}
	r.Poll(r.now, &r.out)

	running := slices.Clone(r.out.Start)
	random := fixedDice()
	began := cpuTime()
	for b.Loop() {
		at := random.IntN(len(running))
		r.now = r.now.Add(100 * time.Millisecond)
		if err := r.Finish(r.now, running[at].Job); err != nil {
			b.Fatal(err)
		}
		submit(running[at].Data.(*queue.Job))

		r.Poll(r.now, &r.out)
		running[at] = running[len(running)-1]
		running = append(running[:len(running)-1], r.out.Start...)
	}
	b.ReportMetric(float64(cpuTime()-began)/float64(b.N), "ns/op")
}

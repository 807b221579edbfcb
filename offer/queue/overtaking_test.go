package queue_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// This file tests who gets the free gpus if a role holds many, and a rival waits for some.

const (
	plainAgent = "cpus:16;mem:65536"
	gpuAgent   = plainAgent + ";gpus:4"
)

// gpuRival has jobs of 2 cpus for each gpu, like vision.
var gpuRival = backlog{role: "ops", cpus: 2, gib: 4, gpus: 1}

// newContest returns a cluster with 64 cpus and 8 gpus. research/train holds the 4 gpus of n1, so those of n2 are due to a rival.
func newContest(t *testing.T) *floor {
	f := newFloor(t, queue.Config{}, gpuAgent, gpuAgent, plainAgent, plainAgent)
	f.hold(4, trainers.on("n1"))
	return f
}

func (f *floor) limit(name, amounts string) { f.must(f.SetQuota(f.now, quotaOf(name, "", amounts))) }

func (f *floor) resize(id offer.AgentID, total string) {
	f.must(f.UpdateAgent(f.now, id, resource.MustParse(total)))
}

// addSpare adds the agent n5, with room for one job of vision.
func (f *floor) addSpare() {
	f.must(f.AddAgent(f.now, offer.AgentSpec{ID: "n5", Total: resource.MustParse("cpus:2;mem:4096;gpus:1")}))
}

func TestGPUsDoNotIdleForARivalThatMayNotUseThem(t *testing.T) {
	tooWide := gpuRival
	tooWide.gpus = 5

	for _, test := range []struct {
		name    string
		rival   backlog
		prepare func(*floor)
	}{
		{"its limit of gpus", gpuRival, func(f *floor) { f.limit("ops", "gpus:1") }},
		{"its limit of cpus", gpuRival, func(f *floor) { f.limit("ops", "cpus:2") }},
		{"it needs another agent", gpuRival.on("n1"), func(*floor) {}},
		{"it fits no agent", tooWide, func(*floor) {}},
		{"they are reserved", gpuRival, func(f *floor) { f.resize("n2", plainAgent+";gpus(research):4") }},
	} {
		t.Run(test.name, func(t *testing.T) {
			f := newContest(t)
			test.prepare(f)

			cpus := f.compete(fixedDice(), vision, etl, product, test.rival)
			require.Greater(t, cpus[vision.role]/2, 1.2)
		})
	}
}

// The gpus of n2 idle, and the rival needs n1. If only cpus are short, vision must keep its turn, because it gets them by going first.
func TestOnlyQuotaOfGPUsDecidesWhetherTheyIdleForAJob(t *testing.T) {
	first := func(c quota.Config) role.Name {
		f := newContest(t)
		f.hold(1, etl)
		f.hold(8, ops)
		f.must(f.SetQuota(f.now, c))

		for _, waiter := range []backlog{vision, etl, gpuRival.on("n1")} {
			f.add(1, waiter.role, 0, 0, waiter.needs)
		}
		return f.Order()[0]
	}

	require.Equal(t, vision.role, first(quotaOf("research", "", "cpus:10")))
	require.Equal(t, etl.role, first(quotaOf("research", "", "gpus:4")))
	require.Equal(t, etl.role, first(quotaOf("web", "gpus:4", "")))
}

// The rival needs n2. No gpu idles elsewhere, or vision cannot use it.
func TestARivalKeepsItsGPUsUnlessSomeIdleForTheOvertakenJob(t *testing.T) {
	gang := vision
	gang.members = 4

	for _, test := range []struct {
		name      string
		overtaken backlog
		prepare   func(*floor)
	}{
		{"no spare", vision, func(f *floor) { f.must(f.RemoveAgent(f.now, "n5")) }},
		{"inactive", vision, func(f *floor) { f.must(f.SetAgentActive(f.now, "n5", false)) }},
		{"maintenance", vision, func(f *floor) { f.must(f.SetWindow(f.now, "n5", offer.Window{Duration: offer.Endless})) }},
		{"too small", vision, func(f *floor) { f.resize("n5", "cpus:1;mem:4096;gpus:1") }},
		{"reserved for others", vision, func(f *floor) { f.resize("n5", "cpus:2;mem:4096;gpus(web):1") }},
		{"excluded", vision.on("n2"), func(*floor) {}},
		{"too few for a gang", gang, func(*floor) {}},
	} {
		t.Run(test.name, func(t *testing.T) {
			f := newContest(t)
			f.addSpare()
			test.prepare(f)

			cpus := f.compete(fixedDice(), test.overtaken, etl, product, gpuRival.on("n2"))
			require.Greater(t, cpus[gpuRival.role]/2, 3.8)
		})
	}
}

// The rival is at its limit, but no gpu idles. So it still wants the next one that comes free.
func TestARivalAtItsLimitKeepsItsGPUs(t *testing.T) {
	f := newContest(t)
	f.limit("ops", "gpus:4")

	cpus := f.compete(fixedDice(), vision, etl, product, gpuRival)
	require.Greater(t, cpus[gpuRival.role]/2, 3.8)
}

// The gpu of n5 idles, but a service leaves vision no room there. So vision could only take one of the rival's.
func TestARivalKeepsItsGPUsIfAServiceBlocksTheIdleOne(t *testing.T) {
	wide := backlog{role: gpuRival.role, cpus: 4, gib: 8, gpus: 4}

	for _, test := range []struct {
		name           string
		service, rival backlog
		limit          string
	}{
		{"no cpus, and the rival has a limit", backlog{role: "web", cpus: 2, gib: 1}, wide, "gpus:4"},
		{"no memory, and the rival needs n2", backlog{role: "web", gib: 4}, wide.on("n2"), ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			f := newContest(t)
			f.limit("ops", test.limit)
			f.addSpare()
			f.hold(1, test.service.on("n5"))
			f.pass(2 * time.Hour) // from now on, the service seems to run for ever

			cpus := f.compete(fixedDice(), vision, etl, product, test.rival)
			require.Greater(t, cpus[wide.role], 3.6)
		})
	}
}

// Whatever limits the rivals have, each gets the gpus that its limit allows, and vision gets one of the others.
func TestPropertyLimitedRivalsLeaveTheOtherGPUs(t *testing.T) {
	eachSeed(t, 150, 6, func(seed uint64) {
		r := rand.New(rand.NewPCG(seed, 67))
		f := newContest(t)
		backlogs := []backlog{vision, etl, product}

		limits := [][]int{{0}, {1}, {2}, {3}, {1, 1}, {0, 2}, {2, 1}}[r.IntN(7)]
		for i, limit := range limits {
			department := fmt.Sprint("rival", i)
			f.limit(department, fmt.Sprint("gpus:", limit))

			rival := gpuRival
			rival.role = role.Name(department + []string{"", "/x", "/x/y"}[r.IntN(3)])
			backlogs = append(backlogs, rival)
		}

		cpus := f.compete(r, backlogs...)
		require.Greater(t, cpus[vision.role]/2, 0.5, "seed %d: limits %v\nall hold %v", seed, limits, cpus)
		for i, rival := range backlogs[3:] {
			require.GreaterOrEqual(t, cpus[rival.role]/2, 0.7*float64(limits[i]), "seed %d: limits %v\nall hold %v", seed, limits, cpus)
		}
	})
}

// BenchmarkOvertaking measures the end of a cpu job on 4,000 busy agents. 20 departments hold gpus, and wait for gpus and for cpus.
func BenchmarkOvertaking(b *testing.B) {
	for _, idle := range []string{"none", "excluded", "fragments"} {
		b.Run("idle="+idle, func(b *testing.B) { benchmarkOvertaking(b, idle) })
	}
}

func benchmarkOvertaking(b *testing.B, idle string) {
	const agents, departments = 4000, 20
	r := newRig(b, queue.Config{})

	isNew := offer.Where(map[string]string{"model": "new"})
	for i := range agents {
		total, model := plainAgent, "new"
		switch {
		case i%4 == 0 && idle == "fragments":
			total += ";gpus:5"
		case i%4 == 0:
			total = gpuAgent
		case i%4 == 1 && idle == "excluded":
			total, model = gpuAgent, "old"
		}

		attributes, err := resource.ParseAttributes("model:" + model)
		require.NoError(b, err)
		require.NoError(b, r.AddAgent(0, offer.AgentSpec{ID: agentID(i), Total: resource.MustParse(total), Attributes: attributes}))
	}

	number := 0
	submit := func(j *queue.Job) {
		number++
		j.ID = queue.JobID(fmt.Sprint(number))
		j.Data = j
		if err := r.Submit(r.now, *j); err != nil {
			b.Fatal(err)
		}
	}
	submitToEach := func(n int, format string, j queue.Job) {
		for i := range n * departments {
			j.Role = role.Name(fmt.Sprintf(format, i%departments))
			submit(new(j))
		}
	}

	forGPUs := queue.Job{Needs: scalars(2, 4096, 2), Constraints: isNew}
	submitToEach(agents/2/departments, "d%d/train", forGPUs)
	r.Poll(r.now, &r.out)

	forCPUs := queue.Job{Needs: scalars(4, 4096, 0)}
	submitToEach(3, "d%d/vision", forGPUs)
	submitToEach(3, "rival%d", forGPUs)
	submitToEach(3*agents/departments, "d%d/etl", forCPUs)
	submitToEach(3*agents/departments, "web%d", forCPUs)
	r.Poll(r.now, &r.out)

	running := append([]queue.Start(nil), r.out.Start...)
	began := cpuTime()
	for b.Loop() {
		r.now = r.now.Add(time.Millisecond)
		if err := r.Finish(r.now, running[0].Job); err != nil {
			b.Fatal(err)
		}
		submit(running[0].Data.(*queue.Job))

		r.Poll(r.now, &r.out)
		running = append(running[1:], r.out.Start...)
	}
	b.ReportMetric(float64(cpuTime()-began)/float64(b.N), "ns/op")
}

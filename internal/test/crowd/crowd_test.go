package crowd

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

func play(t *testing.T, s Story, on Engine) []Result {
	results, err := s.Play(on)
	require.NoError(t, err)
	return results
}

// forSeeds runs a test for so many random stories on the queue, and on the cluster.
func forSeeds(t *testing.T, queues, clusters int, test func(*testing.T, *rand.Rand, Engine)) {
	run := func(name string, on Engine, stories int) {
		seeds := long.Rand(t)
		for i := range stories {
			r := rand.New(rand.NewPCG(seeds.Uint64(), 0))
			t.Run(fmt.Sprint(name, i), func(t *testing.T) { test(t, r, on) })
		}
	}

	run("queue", OnQueue, queues)
	run("cluster", OnCluster, clusters)
}

// unlikeTenants returns a story of about 750 jobs. Its first class is quiet.
func unlikeTenants(r *rand.Rand) Story {
	s := Story{Seed: r.Uint64(), Workers: 2 + r.IntN(2), CPUs: 4, GPUs: 2, Servers: 1 + r.IntN(2)}
	takes := pick(r, 50*time.Millisecond, time.Second, time.Minute)
	perSlot := takes / time.Duration(s.Workers*s.CPUs)
	s.WarmUp = 300 * perSlot // just after many tenants have arrived, a quiet one waits for a round
	s.Measured = 450 * perSlot

	flooders := pick(r, 2, 6, 20)
	s.Classes = []Class{
		{Name: "quiet", Tenants: 12, Takes: takes / 10, Every: 10 * perSlot},
		{Name: "flood", Tenants: flooders, Takes: takes, Calls: 3 + 24/flooders, Weight: pick(r, 1, 1, 3), HeavyTail: r.IntN(2) == 0},
	}

	for _, class := range []Class{
		{Name: "loop", Tenants: 3, Takes: takes, Calls: 1},
		{Name: "late", Tenants: 3, Takes: 2 * takes, Calls: 6, Weight: 2, Arrives: s.WarmUp / 4},
		{Name: "endless", Tenants: 2, Takes: Forever, Calls: 1},
		{Name: "gpu", Tenants: 3, Takes: takes, Calls: 4, GPUs: 1},
		{Name: "guaranteed", Tenants: 1, Takes: takes, Calls: 8, Guarantee: 2},
	} {
		if r.IntN(2) == 0 {
			s.Classes = append(s.Classes, class)
		}
	}
	return s
}

func TestPropertyUnlikeTenantsFareAsInFairQueueing(t *testing.T) {
	forSeeds(t, long.Or(t, 40, 1), long.Or(t, 10, 0), func(t *testing.T, r *rand.Rand, on Engine) {
		s := unlikeTenants(r)
		t.Logf("%+v", s)
		got := play(t, s, on)
		fair := play(t, s, onModel)

		// A few long jobs can hold all slots by chance. So the longer waits are counted in starts.
		require.Less(t, got[0].Wait(50), 3*fair[0].Wait(50), "median wait of a quiet call")
		require.LessOrEqual(t, got[0].Passes(90), fair[0].Passes(90)+3, "jobs that pass a quiet call")

		busy := 0.
		for i, class := range s.Classes {
			oneJob := min(class.Takes.Seconds()/s.Measured.Seconds(), .1)
			require.Greater(t, got[i].CPUs, .8*fair[i].CPUs-oneJob*float64(class.Tenants), "cpus of %s", class.Name)
			busy += got[i].CPUs
		}
		require.Greater(t, busy, .9*float64(s.Workers*s.CPUs), "busy cpus")
	})
}

// One team comes late, and its jobs never end. There is a slot for each team.
func TestPropertyEndlessJobsGetTheirPart(t *testing.T) {
	forSeeds(t, long.Or(t, 200, 5), long.Or(t, 12, 0), func(t *testing.T, r *rand.Rand, on Engine) {
		s := Story{Seed: r.Uint64(), Workers: 1 + r.IntN(3), CPUs: 2 + r.IntN(4), WarmUp: 20 * time.Second, Measured: 10 * time.Second}
		cpus := s.Workers * s.CPUs

		weights := 0
		for range min(2+r.IntN(5), cpus) {
			team := Class{Name: "team", Tenants: 1, Weight: pick(r, 1, 1, 2, 5), Takes: time.Second, Calls: cpus + 1}
			s.Classes = append(s.Classes, team)
			weights += team.Weight
		}

		late := &s.Classes[0]
		late.Takes = Forever
		late.Arrives = time.Duration(1+r.IntN(10)) * time.Second
		t.Logf("%+v", s)

		hasWholeSlot := func(team Class) bool { return cpus*team.Weight >= weights }
		for i, got := range play(t, s, on) {
			part := float64(cpus*s.Classes[i].Weight) / float64(weights)
			least := math.Floor(part)
			if i > 0 && s.Classes[i].Weight > 1 { // several lighter teams may be rounded up
				least--
			}

			most := part + .999
			if i == 0 && !slices.ContainsFunc(s.Classes[1:], hasWholeSlot) { // a limit that docs/roles.md states
				most++
			}

			require.Greater(t, got.CPUs, least-.1, "team %d", i)
			require.Less(t, got.CPUs, most, "team %d", i)
		}
	})
}

// The team with the gpu has a large lead. That must not count against a newcomer that only needs cpus.
func TestEndlessJobsGetTheirHalfBesideATeamWithAGPU(t *testing.T) {
	s := Story{Workers: 1, CPUs: 16, GPUs: 1, WarmUp: 20 * time.Second, Measured: time.Second, Classes: []Class{
		{Name: "endless", Tenants: 1, Takes: Forever, Calls: 17, Arrives: 10 * time.Second},
		{Name: "short", Tenants: 1, Takes: time.Second, Calls: 17},
		{Name: "gpu", Tenants: 1, Takes: time.Second, Calls: 2, GPUs: 1},
	}}
	require.InDelta(t, 7.5, play(t, s, OnQueue)[0].CPUs, .5)
}

// With so many busy teams, no lead is bounded.
func TestEndlessJobsGetOnlyTheirHalfBesideALineForAGPU(t *testing.T) {
	s := Story{Workers: 1, CPUs: 9, GPUs: 1, WarmUp: 20 * time.Second, Measured: time.Second, Classes: []Class{
		{Name: "endless", Tenants: 1, Takes: Forever, Calls: 9, Arrives: 10 * time.Second},
		{Name: "short", Tenants: 1, Takes: time.Second, Calls: 9},
		{Name: "gpu", Tenants: 15, Takes: time.Second, Calls: 2, GPUs: 1},
	}}
	require.InDelta(t, 4, play(t, s, OnQueue)[0].CPUs, 1)
}

// A tenant that runs nothing must not claim a free slot if its group is ahead. Otherwise the group with more tenants would get more.
func TestTwoGroupsGetHalfEach(t *testing.T) {
	long.OnlyOrRace(t, "plays a long backlog")
	s := Story{Workers: 2, CPUs: 4, WarmUp: 10 * time.Second, Measured: 40 * time.Second, Classes: []Class{
		{Name: "few/tenant", Tenants: 3, Takes: time.Second, Calls: 3},
		{Name: "many/tenant", Tenants: 12, Takes: time.Second, Calls: 3},
	}}
	got := play(t, s, OnCluster)
	require.InDelta(t, got[0].CPUs, got[1].CPUs, .25)
}

func TestOneCallAtATimeGetsItsShare(t *testing.T) {
	flooders := long.Or(t, 100, 8)
	round := time.Duration(flooders) * time.Second / 8

	s := Story{Workers: 2, CPUs: 4, WarmUp: 2 * round, Measured: 8 * round, Classes: []Class{
		{Name: "loop", Tenants: 1, Takes: time.Second, Calls: 1},
		{Name: "flood", Tenants: flooders, Takes: time.Second, Calls: 2},
	}}
	require.InEpsilon(t, 8/float64(flooders+1), play(t, s, OnCluster)[0].CPUs, .2)
}

func TestASecondServerIdlesLittle(t *testing.T) {
	const takes = 50 * time.Millisecond

	s := Story{Workers: 1, CPUs: 4, Servers: 2, WarmUp: 8 * takes, Measured: time.Duration(long.Or(t, 150, 10)) * takes, Classes: []Class{
		{Name: "quiet", Tenants: 10, Takes: takes, Every: takes},
		{Name: "flood", Tenants: 1, Takes: takes, Calls: 20},
	}}
	got := play(t, s, OnCluster)
	require.Greater(t, got[0].CPUs+got[1].CPUs, .9*4)
}

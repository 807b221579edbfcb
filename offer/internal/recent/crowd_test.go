package recent_test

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
	"github.com/proffer-go/proffer/role"
)

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

// Two classes of tenants differ in weight, size and length. Each gets its part within a fifth, and each tenant half of its part.
func TestPropertyWeightsHoldInCrowds(t *testing.T) {
	seeds := long.Rand(t)
	unfair := long.Tolerate(t, 0, 4) // 9 of 1,000 crowds, by up to three quarters of a part

	for range long.Or(t, 24, 1) {
		seed := seeds.Uint64()
		onBoth(t, queue.Config{}, func(w *world) {
			r := rand.New(rand.NewPCG(seed, 0))
			agents, cpus, perClass := 1+r.IntN(3), pick(r, 1, 2, 4), pick(r, 1, 2, 3, long.Or(t, 12, 3))
			like := tenant{role: pick[role.Name](r, "", "team/"), callers: 14, hosts: w.addAgents(agents, cpus)}

			hasOutsiders := r.IntN(2) == 0
			if hasOutsiders { // a rich tenant elsewhere, and one that can never start
				w.add(1, tenant{role: like.role, cpus: 50, takes: 10 * time.Minute, callers: 3, hosts: w.addAgents(1, 100)})
				w.add(1, tenant{role: like.role, callers: 1, hosts: []offer.AgentID{"gone"}})
			}

			var classes [2][]*tenant
			weights := 0.
			for i := range classes {
				like.weight = pick(r, 1., 2, 5)
				like.cpus = min(pick(r, 1, 2, 4), cpus, max(agents*cpus/2, 1))
				like.takes = pick(r, time.Minute, 3*time.Minute)
				classes[i] = w.add(perClass, like)
				weights += like.weight
			}

			w.play(100)
			w.play(long.Or(t, 600, 100) + 100*perClass)

			all := workOf(classes[0]) + workOf(classes[1])
			story := fmt.Sprintf("%d of each on %d×%d: %+v, %+v", perClass, agents, cpus, *classes[0][0], *classes[1][0])
			if floors, isStuck := roundDown(classes, agents*cpus); isStuck {
				for i, class := range classes {
					require.Greater(w, workOf(class)/all, .95*float64(floors[i])/float64(agents*cpus), story)
				}
				return
			}

			for _, class := range classes {
				due := all * class[0].weight / weights
				if !assert.InEpsilon(unfair, due, workOf(class), .2, story) {
					return
				}
				for _, one := range class {
					require.Greater(w, one.work, due/float64(perClass)/2, story)
				}
			}
		})
	}
}

// The light tenants have the larger jobs.
func TestARichTenantElsewhereDoesNotTurnWeightsAround(t *testing.T) {
	w := newQueueWorld(t, queue.Config{})
	shared := w.addAgents(2, 2)
	light := w.add(2, tenant{weight: 2, cpus: 2, callers: 6, hosts: shared})
	heavy := w.add(2, tenant{weight: 5, callers: 6, hosts: shared})
	w.add(1, tenant{cpus: 32, takes: 10 * time.Minute, callers: 6, hosts: w.addAgents(1, 64)})

	w.play(200)
	w.play(1000)
	require.InEpsilon(t, 5./2, workOf(heavy)/workOf(light), .2)
}

func TestJobsForMostOfTheSeatsGetTurnsAmongFewTenants(t *testing.T) {
	w := newQueueWorld(t, queue.Config{})
	w.addAgents(1, 8)
	six := w.add(1, tenant{cpus: 6, callers: 4})
	four := w.add(1, tenant{cpus: 4, callers: 6})

	w.play(100)
	w.play(600)
	require.InDelta(t, .5, workOf(six)/(workOf(six)+workOf(four)), .2)
}

// roundDown returns the cpus of each class, if each tenant has its part in whole jobs. isStuck says that some cpus are left, but too few
// for the larger job. To round its tenant up would then push another one below its part.
func roundDown(classes [2][]*tenant, cpus int) (floors [2]int, isStuck bool) {
	first, second := classes[0][0], classes[1][0]
	weights := len(classes[0]) * int(first.weight+second.weight)

	for i, class := range classes {
		jobs := cpus * int(class[0].weight) / weights / class[0].cpus
		floors[i] = jobs * class[0].cpus * len(class)
	}

	left := cpus - floors[0] - floors[1]
	return floors, min(floors[0], floors[1], left) > 0 && left < max(first.cpus, second.cpus)
}

func TestTwoTenantsOnOneSlot(t *testing.T) {
	onBoth(t, queue.Config{}, func(w *world) {
		w.addAgents(1, 1)
		heavy := w.add(1, tenant{weight: 3, callers: 2})
		light := w.add(1, tenant{takes: 4 * time.Minute, callers: 2})

		w.play(150)
		require.InEpsilon(w, 3, workOf(heavy)/workOf(light), .15)

		for w.step() != light[0] {
		}
		w.fork()
		w.step()
		w.now = w.now.Add(time.Second)
		w.poll()
		require.Contains(w, w.explain(light[0]), "recent work counts")
		require.NotContains(w, w.explain(heavy[0]), "recent work")
	})
}

func TestThousandsOfTenants(t *testing.T) {
	long.Only(t, "each tenant needs several turns")

	onBoth(t, queue.Config{}, func(w *world) {
		w.addAgents(4, 4)
		heavy := w.add(1000, tenant{weight: 3, takes: 100 * time.Millisecond, callers: 1})
		light := w.add(1000, tenant{takes: 100 * time.Millisecond, callers: 1})

		w.play(3000)
		w.play(6000)
		require.InEpsilon(w, 3, workOf(heavy)/workOf(light), .2)
	})
}

// The tenant with the long jobs pauses after each of them.
func TestAPauseShedsNoDebt(t *testing.T) {
	onBoth(t, queue.Config{}, func(w *world) {
		w.addAgents(1, 1)
		steady := w.add(1, tenant{callers: 2})[0]
		pausing := w.add(1, tenant{takes: 15 * time.Minute, callers: 1})[0]

		for range 12 {
			pausing.callers = 0
			for w.step() != pausing {
			}
			for range 5 {
				w.step()
			}
			pausing.callers = 1
			w.call(pausing)
		}
		require.InEpsilon(w, steady.work, pausing.work, .2)
	})
}

func TestLateTenantsHaveLittleCredit(t *testing.T) {
	for _, halfLife := range []time.Duration{0, time.Hour} {
		onBoth(t, queue.Config{HalfLife: halfLife}, func(w *world) {
			w.addAgents(1, 2)
			old := w.add(3, tenant{callers: 3})
			w.play(100)

			w.add(3, tenant{callers: 3})
			w.play(60)
			for _, one := range old {
				require.Positive(w, one.starts)
				require.True(w, halfLife > 0 || one.starts >= 7, "%d starts; 10 are due", one.starts)
			}
		})
	}
}

// There is always a new tenant with one job.
func TestNewcomersStarveNobody(t *testing.T) {
	onBoth(t, queue.Config{}, func(w *world) {
		w.addAgents(1, 1)
		old := w.add(1, tenant{callers: 2})[0]
		arrive := func() { w.add(1, tenant{callers: 1})[0].callers = 0 }

		for range 3 {
			arrive()
		}
		for range 60 {
			if w.step() != old {
				arrive()
			}
		}
		require.GreaterOrEqual(w, old.starts, 10, "15 are due")
	})
}

func TestWorkOnASmallClusterDoesNotLast(t *testing.T) {
	onBoth(t, queue.Config{}, func(w *world) {
		all := w.add(5, tenant{callers: 2, hosts: w.addAgents(1, 2)})
		w.play(20)

		w.addAgents(1, 1000)
		w.play(40)
		require.False(w, slices.ContainsFunc(all, func(t *tenant) bool { return t.starts < 4 }))
	})
}

// The world fails at any stop.
func TestRecentWorkStopsNoJob(t *testing.T) {
	for _, perClass := range []int{2, 5, 20} {
		w := newQueueWorld(t, queue.Config{Reclaim: queue.ForShares})
		w.addAgents(2, 4)
		heavy := w.add(perClass, tenant{weight: 3, callers: 9})
		light := w.add(perClass, tenant{takes: 2 * time.Minute, callers: 9})

		w.play(200)
		w.play(600)
		require.InEpsilon(t, 3, workOf(heavy)/workOf(light), .2, perClass)
	}
}

func TestRolesWithManyJobsAreNoCrowd(t *testing.T) {
	onBoth(t, queue.Config{}, func(w *world) {
		w.addAgents(1, 21)
		both := append(w.add(1, tenant{callers: 20}), w.add(1, tenant{takes: 3 * time.Minute, callers: 20})...)

		for range 50 {
			w.step()
			for _, one := range both {
				require.InDelta(w, 10, one.running, 1)
				require.NotContains(w, w.explain(one), "recent work")
			}
		}
	})
}

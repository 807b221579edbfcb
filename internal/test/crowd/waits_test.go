package crowd

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// A customer has a limit, and one of its users has jobs as large as that limit. The limit may stay empty while a worker drains for such a
// job, but not while the job may keep no worker.
func TestPropertyALimitIsNotKeptEmptyInVain(t *testing.T) {
	long.OnlyOrRace(t, "plays a long backlog")
	random := long.Rand(t)
	for range long.Or(t, 4, 1) {
		const end = 3 * time.Minute
		takes := time.Duration(3+random.IntN(3)) * time.Second
		others := 6 + random.IntN(2)

		limit, err := quota.Parse("acme", "", fmt.Sprint("cpus:", cpusPerWorker))
		require.NoError(t, err)

		requests := serve(t, withDo, setup{workers: 3, quota: []quota.Config{limit}}, func(s *service) {
			s.flood(8, request{tenant: "acme/ann", cpus: 1, takes: takes / 2})
			for i := range others {
				s.flood(6, request{tenant: role.Name(fmt.Sprint("other", i)), cpus: 1, takes: takes})
			}

			time.Sleep(10 * time.Second)
			s.flood(3, request{tenant: "acme/bob", cpus: cpusPerWorker, takes: takes / 4})
			time.Sleep(end)
		})

		started := slices.DeleteFunc(requests, func(r request) bool { return !r.tenant.IsWithin("acme") || r.start > end })
		require.Less(t, longestPause(started, end), 5*takes/2, "beside %d tenants with jobs of %v", others, takes)

		large := slices.DeleteFunc(started, func(r request) bool { return r.cpus == 1 })
		require.Greater(t, len(large), 5, "small jobs starve the large ones") // the median is 25; 10 is the least of 60 seeds
	}
}

// longestPause returns the longest time in which none of the requests runs.
func longestPause(requests []request, end time.Duration) (pause time.Duration) {
	slices.SortFunc(requests, func(a, b request) int { return cmp.Compare(a.start, b.start) })

	var busyUntil time.Duration
	for _, r := range requests {
		pause = max(pause, r.start-busyUntil)
		busyUntil = max(busyUntil, r.start+r.takes)
	}
	return max(pause, end-busyUntil)
}

// A tenant has calls of two sizes, and some are urgent. Room is often kept for a large ordinary one when an urgent one comes.
func TestPropertyNoCallPassesAnUrgentOneOfItsSize(t *testing.T) {
	long.Only(t, "needs thousands of calls; package queue has a small form")

	takes := func(random *rand.Rand) time.Duration {
		return time.Duration(random.ExpFloat64() * float64(10*time.Second))
	}
	for _, front := range []frontEnd{inPool, withDo} {
		requests := serve(t, front, setup{workers: 4}, func(s *service) {
			s.loop(20, func(random *rand.Rand) request { return request{tenant: "flood", cpus: 1, takes: takes(random)} })
			s.loop(10, func(random *rand.Rand) request {
				return request{tenant: "ann", cpus: pick(random, 1, 1, 4), priority: pick(random, 0, 0, 0, 0, 1), takes: takes(random)}
			})
			time.Sleep(40 * time.Minute)
		})

		for _, urgent := range requests {
			passes := func(r request) bool {
				isAlike := r.tenant == urgent.tenant && r.cpus == urgent.cpus
				startsMeanwhile := urgent.came+time.Second < r.start && r.start+time.Second/10 < urgent.start
				return r.priority < urgent.priority && isAlike && startsMeanwhile
			}
			require.False(t, slices.ContainsFunc(requests, passes), "%+v was passed", urgent)
		}
	}
}

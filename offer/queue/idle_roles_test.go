package queue

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"
	"weak"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue/internal/vector"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// counter is a queue with one seat. Each user is a role, and brings one job.
type counter struct {
	*Queue
	t      *testing.T
	users  int
	served Batch
}

var oneSeat = resource.MustParse("cpus:1")

func newCounter(t *testing.T, cfg Config) *counter {
	q, err := New(cfg)
	require.NoError(t, err)
	require.NoError(t, q.AddAgent(0, offer.AgentSpec{ID: "server", Total: oneSeat}))
	return &counter{Queue: q, t: t}
}

func (c *counter) arrive(users int) {
	for range users {
		c.users++
		name := fmt.Sprint("acme/", c.users)
		require.NoError(c.t, c.Submit(c.now, Job{ID: JobID(name), Role: role.Name(name), Needs: oneSeat}))
	}
}

func (c *counter) serve(users int) {
	for range users {
		c.Poll(c.now, &c.served)
		require.NoError(c.t, c.Finish(c.now+1, c.served.Start[0].Job))
	}
}

func (c *counter) serveOneByOne(users int) {
	for range users {
		c.arrive(1)
		c.serve(1)
	}
}

func TestUsersWhoHaveLeftAreNotVisited(t *testing.T) {
	c := newCounter(t, Config{MaxRoles: 200})
	c.serveOneByOne(350)
	c.arrive(2)
	c.Poll(c.now, &c.served)

	require.Len(t, slices.Collect(c.teamOf["acme"].activeKids), 2)
	require.Equal(t, .5, c.teamOf["acme/352"].part(0))
}

// Each drop of idle roles looks at all roles.
func TestIdleRolesAreSeldomDroppedAtMaxRoles(t *testing.T) {
	c := newCounter(t, Config{MaxRoles: 100})
	c.arrive(100)

	drops := 0
	for range 200 {
		before := len(c.leaves)
		c.serve(1)
		c.arrive(1)
		if len(c.leaves) <= before {
			drops++
		}
	}

	require.Less(t, drops, 10)
	require.LessOrEqual(t, len(c.leaves), 125)
}

func TestHighMaxRolesKeepsNoMoreIdleRoles(t *testing.T) {
	long.Only(t, "needs many roles")
	c := newCounter(t, Config{MaxRoles: 1_000_000})
	c.serveOneByOne(defaultMaxRoles + 10)
	require.LessOrEqual(t, len(c.leaves), defaultMaxRoles)
}

func TestIdleRolesGoWhenTheirPastUseHasFaded(t *testing.T) {
	long.Only(t, "it needs many roles")

	c := newCounter(t, Config{MaxRoles: 1_000_000, HalfLife: time.Second})
	c.serveOneByOne(2 * defaultMaxRoles)
	require.Equal(t, c.users, len(c.PastUse(c.now))-1)

	c.Poll(c.now.Add(time.Hour), &c.served)
	c.serveOneByOne(2 * defaultMaxRoles)
	require.Equal(t, 2*defaultMaxRoles, len(c.leaves))
}

func TestMemoryReturnsAfterACrowd(t *testing.T) {
	long.Only(t, "it needs many roles")

	c := newCounter(t, Config{MaxRoles: 1_000_000})
	c.arrive(3 * defaultMaxRoles)

	var teams []weak.Pointer[team]
	for _, u := range c.teams {
		teams = append(teams, weak.Make(u))
	}

	c.serve(c.users)
	runtime.GC()

	kept := slices.DeleteFunc(teams, func(p weak.Pointer[team]) bool { return p.Value() == nil })
	require.LessOrEqual(t, len(c.leaves), 2*defaultMaxRoles)
	require.Less(t, len(kept), max(len(c.teams), usualTeams)+100)
}

// A fork has no spare teams, and has let no role rest yet. Neither may change a decision.
func TestPropertyRolesComeAndGoAsInAFork(t *testing.T) {
	random := long.Rand(t)

	for range long.Or(t, 100, 4) {
		cfg := Config{MaxRoles: 3 + random.IntN(8), HalfLife: time.Duration(random.IntN(2)) * time.Minute}
		cfg.Reclaim = Reclaim(random.IntN(2)) * ForShares
		q := newCounter(t, cfg).Queue
		require.NoError(t, q.UpdateAgent(0, "server", resource.MustParse("cpus:6;mem:6")))

		for range 15 {
			fork, seed := q.Fork(), random.Uint64()
			mayDiffer := slices.ContainsFunc(q.teams, hasOnlyStoppingJobs) // see activeKids
			ofFork, ofOriginal := playVisitors(fork, seed), playVisitors(q, seed)

			if !mayDiffer {
				require.Equal(t, ofFork, ofOriginal, "%+v", cfg)
			}
			require.NoError(t, q.Check())
		}
	}
}

func hasOnlyStoppingJobs(t *team) bool {
	return t.waiting == 0 && !t.taken.IsZero() && vector.Equal(t.taken, t.stopping)
}

// playVisitors lets random jobs come and go, and returns the decisions.
func playVisitors(q *Queue, seed uint64) []Batch {
	random := rand.New(rand.NewPCG(seed, 0))
	decisions := make([]Batch, 30)

	for i := range decisions {
		now := q.now.Add(time.Second)
		id := JobID(fmt.Sprint(random.IntN(12)))
		name := role.Name(fmt.Sprint([]string{"", "1/", "2/", "2/3/"}[random.IntN(4)], random.IntN(9)))
		needs := resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d", 1+random.IntN(3), random.IntN(4)))

		_ = q.Cancel(now, id)                                    // it may not exist
		_ = q.Submit(now, Job{ID: id, Role: name, Needs: needs}) // MaxRoles may refuse it
		q.Poll(now, &decisions[i])
	}
	return decisions
}

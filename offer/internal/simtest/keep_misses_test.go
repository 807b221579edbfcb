package simtest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// This file checks that kept room starves nobody, and does not idle in vain (docs/large-tasks.md).

// newLabWithTimer returns a lab with the rules V2, and an agent for each number of cpus.
func newLabWithTimer(t *testing.T, seed uint64, cpus ...int) *lab {
	rules := offer.DefaultRules(offer.V2)
	rules.Interval = 5 * time.Minute

	l := &lab{newWorld(t, offer.Config{Seed: seed, Rules: rules}), map[offer.FrameworkID]*member{}}
	for _, n := range cpus {
		l.agent(fmt.Sprintf("cpus:%d;mem:65536", n))
	}
	return l
}

func (l *lab) changeQuota(r, guarantee, limit string) {
	q, err := quota.Parse(r, guarantee, limit)
	l.ok(err)
	l.ok(l.a.SetQuota(l.now, []quota.Config{q}, true))
}

func TestDecliningASmallAgentCostsNoTurn(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 10, 1)) {
		l := newLabWithTimer(t, seed, 4, 4, 2)
		plain := l.jobs(1000, 3, 10*time.Minute)
		plain.lasts = l.between(8*time.Minute, 12*time.Minute)
		l.joinSilently("ann", "a", plain)
		l.run(30 * time.Minute)

		gangs := l.jobs(1000, 4, 10*time.Minute)
		gangs.members = 2
		gangs.lasts = func() time.Duration { return 10 * time.Minute }
		l.join("bob", "b", gangs)
		l.run(2 * time.Hour)

		means := l.meanOf(6*time.Hour, plain, gangs)
		require.Greater(t, means[0], .4, "seed %d", seed)
		require.Greater(t, means[1], .4, "seed %d", seed)
	}
}

// Eve's gangs leave no agent for Bob's job, and Ann keeps his team the richer one.
func TestAJobWithinItsPartStartsBesideTheGangsOfAnotherTeam(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 30, 2)) {
		l := newLabWithTimer(t, seed, 8, 8, 8)
		if seed%2 == 1 {
			service := l.jobs(1, 1, 1000*time.Hour)
			service.service = true
			l.join("ann", "a", service)
		}

		gangs := l.jobs(1000, 3, 10*time.Minute)
		gangs.members = 3
		gangs.lasts = func() time.Duration { return 10 * time.Minute } // its members end together
		l.join("ann", "a", l.jobs(10_000, 1, 10*time.Minute))
		l.join("eve", "b", gangs)
		l.run(30 * time.Minute)

		job := l.jobs(1, 6, 10*time.Minute)
		l.join("bob", "a", job)
		l.run(2 * time.Hour)
		require.Len(t, job.starts, 1, "seed %d", seed)
	}
}

func TestQuotaDrainsNothingBeforeTheTurn(t *testing.T) {
	for _, q := range [][3]string{{"idle", "mem:64", ""}, {"all", "", "cpus:16"}} {
		l := newLab(t, 1, 2, 8)
		l.changeQuota(q[0], q[1], q[2])

		var small []*kind
		for i := range 7 {
			small = append(small, l.jobs(1000, 1, 20*time.Minute))
			l.join(fmt.Sprint("user", i), role.Name(fmt.Sprint("all/", i)), small[i])
		}
		l.run(40 * time.Minute)

		large := l.jobs(1, 8, 20*time.Minute)
		l.join("bob", "all/bob", large)
		busy := 0.
		for _, mean := range l.meanOf(20*time.Minute, small...) {
			busy += mean
		}
		require.Greater(t, busy, 15.5, q)

		l.run(2 * time.Hour)
		require.Len(t, large.starts, 1, q)
	}
}

// Ann's two tasks fill the limit for an hour, so Eve gets all other cpus meanwhile.
func TestNoAgentIdlesForAJobThatALimitBars(t *testing.T) {
	for name, story := range map[string]struct{ reserved, firstLimit string }{
		"reserved memory": {"mem(a):64", "cpus:8"},
		"a lowered limit": {"disk:1", "cpus:12"},
	} {
		l := newLab(t, 1, 6, 4)
		l.agent(story.reserved)
		l.changeQuota("a", "", story.firstLimit)

		running := l.jobs(2, 4, 0)
		running.limit = time.Hour
		running.lasts = func() time.Duration { return time.Hour }
		l.join("ann", "a", running)
		l.run(time.Second)

		small := l.jobs(1000, 1, 10*time.Minute)
		l.join("eve", "b", small)
		l.run(20 * time.Minute)

		job := l.jobs(1, 4, time.Hour)
		l.join("bob", "a", job)
		l.run(2 * time.Minute)
		l.changeQuota("a", "", "cpus:8")
		require.Greater(t, l.meanOf(30*time.Minute, small)[0], 15.5, name)

		l.run(20 * time.Minute)
		require.Len(t, job.starts, 1, name)
	}
}

func TestTheReasonNamesAGuaranteeThatTakesAllActiveAgents(t *testing.T) {
	l := newLab(t, 1, 2, 4)
	l.guarantee("a", 4)
	l.ok(l.a.SetAgentActive(l.now, "agent1", false))
	l.join("ann", "a", l.jobs(10, 2, time.Hour))
	bob := l.join("bob", "b", l.jobs(1, 2, time.Hour))
	l.run(time.Minute)

	require.Contains(t, l.a.Explain(bob.id, bob.role, "agent0").Share, `role "a" is guaranteed cpus:4`)
}

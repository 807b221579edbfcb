package simtest_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

func (l *lab) replicas(count int) *kind {
	k := l.jobs(count, 1, day)
	k.service = true
	k.hintsService = true
	return k
}

func TestServicesAreSpreadOverIdleAgents(t *testing.T) {
	for name, prepare := range map[string]func(*lab){
		"alone":                    func(*lab) {},
		"with a guarantee":         func(l *lab) { l.guarantee("web", 8) },
		"with a small guarantee":   func(l *lab) { l.guarantee("web", 1) },
		"beside an idle hint":      func(l *lab) { l.join("", "idle") },
		"beside an idle framework": func(l *lab) { l.joinSilently("", "idle") },
		"beside a backlog at its limit": func(l *lab) {
			l.join("", l.limitedRole(0, "cpus:4"), l.jobs(1000, 1, time.Minute))
		},
	} {
		for seed := range long.Seeds(t, 10) {
			l := rankedLab(t, offer.Config{Seed: seed}, 9)
			prepare(l)
			l.run(time.Second)

			replicas := l.replicas(3)
			web := l.join("", "web", replicas)
			l.run(100 * time.Millisecond)

			assert.Equal(t, 3, replicas.running, "%s, seed %d", name, seed)
			assert.GreaterOrEqual(t, len(web.services), 2, "agents in use %s, seed %d", name, seed)
		}
	}
}

func TestAServiceLeavesHalfOfTheAgentsWhole(t *testing.T) {
	for _, c := range []struct{ agents, replicas, used int }{
		{agents: 1, replicas: 6, used: 1},
		{agents: 2, replicas: 6, used: 2},
		{agents: 3, replicas: 3, used: 3},
		{agents: 4, replicas: 6, used: 3},
		{agents: 6, replicas: 6, used: 3},
		{agents: 9, replicas: 3, used: 3},
		{agents: 20, replicas: 40, used: 10},
	} {
		l := rankedLab(t, offer.Config{}, 0)
		for range c.agents {
			l.agent("cpus:32;mem:131072")
		}
		l.run(time.Second)

		replicas := l.replicas(c.replicas)
		web := l.join("", "web", replicas)
		l.run(100 * time.Millisecond)
		assert.Equal(t, c.replicas, replicas.running, "%+v", c)
		assert.Len(t, web.services, c.used, "%+v", c)

		whole := l.jobs(c.agents, 32, day)
		l.join("", "batch", whole)
		l.run(5 * time.Second)
		assert.Equal(t, c.agents-c.used, whole.running, "%+v", c)
	}
}

// A service leaves most of an agent for later. A competitor must not get that part, unless it would get it from ordinary jobs, too.
func TestSpreadingCostsAServiceNoShare(t *testing.T) {
	play := func(seed uint64, isService bool) (running int) {
		l := rankedLab(t, offer.Config{Seed: seed}, 0)
		for range 20 * l.random.IntN(2) {
			l.agent("cpus:0.5;mem:1024") // free, but useless
		}
		for range l.random.IntN(3) {
			l.agent("cpus:8;mem:32768")
		}

		backlog := l.jobs(1000, 1<<l.random.IntN(3), day)
		if seed%2 == 0 {
			l.join("", "batch", backlog)
		} else {
			l.joinSilently("", "batch", backlog)
		}
		l.run(time.Second)

		replicas := l.replicas(4 + l.random.IntN(30))
		replicas.hintsService = isService
		l.join("", "web", replicas)
		l.run(5 * time.Second)

		for range 1 + l.random.IntN(4) {
			cpus := 8 << l.random.IntN(3)
			l.agent(fmt.Sprintf("cpus:%d;mem:%d", cpus, 4096*cpus))
		}
		l.run(5 * time.Second)
		return replicas.running
	}

	for seed := range long.Seeds(t, long.Or(t, 100, 10)) {
		assert.GreaterOrEqual(t, play(seed, true), play(seed, false)*3/4, "seed %d", seed)
	}
}

// restartAfter lets a service of m be started again, some time after each end.
func (l *lab) restartAfter(backoff time.Duration, m *member, service *kind, lasts func() time.Duration) {
	service.lasts = func() time.Duration {
		d := lasts()
		l.after(d+backoff, func() {
			service.left++
			l.hint(m)
		})
		return d
	}
}

// downUntil returns for how long a single replica has not run.
func (k *kind) downUntil(now offer.Time) time.Duration {
	return now.Sub(k.starts[0]) - k.busy - time.Duration(k.running)*now.Sub(k.changed)
}

// A gang waits for a long task on each agent, and would fit beside the replicas. These crash every few minutes.
func TestServicesRestartWhereAGangWaitsForOtherTasks(t *testing.T) {
	play := func(seed uint64, crashes bool) (gangStarts []offer.Time) {
		const cpus = 8
		pick := rand.New(rand.NewPCG(seed, 3)).IntN
		agents, backoff := 1+pick(3), time.Duration(1+pick(15))*time.Second

		l := rankedLab(t, offer.Config{Seed: seed}, 0)
		for range agents {
			l.agent("cpus:8;mem:32768")
		}

		l.join("", "earlier", l.jobs(1, 1, 2*time.Hour)) // so an hour is no unusual age for a task
		l.run(3 * time.Hour)

		gang := l.jobs(1, cpus-1, time.Minute)
		if agents > 1 {
			gang.members = agents
		}

		var replicas []*kind
		for i, id := range l.a.Agents() {
			blocker := l.jobs(1, 2+pick(4), 0)
			blocker.hosts = []offer.AgentID{id}
			blocker.lasts = func() time.Duration { return time.Hour }
			l.join("", role.Name(fmt.Sprint("analytics", i)), blocker)

			replica := l.replicas(1)
			replica.hosts = blocker.hosts
			replicas = append(replicas, replica)
			web := l.join("", role.Name(fmt.Sprint("web", i)), replica)
			if crashes {
				l.restartAfter(backoff, web, replica, l.between(2*time.Minute, 10*time.Minute))
			}
		}
		l.run(time.Second)

		l.ok(l.a.SetWeights(l.now, []role.Weight{{Role: "physics", Weight: 100}})) // so it need not wait for a turn
		l.join("", "physics", gang)
		l.run(65 * time.Minute)

		for _, replica := range replicas {
			require.Less(t, replica.downUntil(l.now), time.Duration(len(replica.starts))*(backoff+time.Second), "seed %d", seed)
		}
		return gang.starts
	}

	for seed := range long.Seeds(t, long.Or(t, 30, 1)) {
		undisturbed, starts := play(seed, false), play(seed, true)
		require.Len(t, starts, 1, "seed %d", seed)
		require.Equal(t, undisturbed, starts, "seed %d", seed)
	}
}

// Runners are declared as services, but exit every few minutes. A newcomer gets their room, also if it could wait for a long task instead.
func TestServicesThatKeepEndingDoNotStarveANewcomer(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 30, 6)) {
		l := rankedLab(t, offer.Config{Seed: seed}, 0)
		l.agent("cpus:8;mem:32768")

		longTasks := int(seed % 2)
		l.join("", "analytics", l.jobs(longTasks, 2, day))
		l.run(time.Second)

		runners := l.replicas(8 - 2*longTasks)
		l.restartAfter(time.Second, l.join("", "runners", runners), runners, l.between(time.Minute, 4*time.Minute))
		l.run(10 * time.Minute)

		newcomer := l.jobs(1, 2, time.Minute)
		l.join("", "ann", newcomer)
		l.run(5 * time.Minute)
		require.Len(t, newcomer.starts, 1, "seed %d", seed)
	}
}

package simtest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/proffer-go/proffer/offer"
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
		for seed := range uint64(10) {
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

	for seed := range uint64(100) {
		assert.GreaterOrEqual(t, play(seed, true), play(seed, false)*3/4, "seed %d", seed)
	}
}

package simtest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// rolloutLab has four agents with 4 CPUs. It has no periodic cycles, so idle days are cheap.
func rolloutLab(t *testing.T, seed uint64) *lab {
	rules := offer.DefaultRules(offer.V2)
	rules.Interval = 0

	l := &lab{newWorld(t, offer.Config{Seed: seed, Rules: rules}), map[offer.FrameworkID]*member{}}
	for range 4 {
		l.agent("cpus:4;mem:16384")
	}
	return l
}

// deploy starts a replica on each of the first agents. They restart one after the other, once after each uptime, and then run for ever.
func (l *lab) deploy(agents int, uptimes ...time.Duration) *member {
	web := l.join("", "web")
	for i, agent := range l.a.Agents()[:agents] {
		replica := l.replicas(1)
		replica.hosts = []offer.AgentID{agent}
		web.kinds = append(web.kinds, replica)

		l.restartAfter(time.Second, web, replica, func() time.Duration {
			rollouts := len(replica.starts) - 1
			switch {
			case rollouts >= len(uptimes):
				return 1000 * day
			case rollouts == 0:
				return uptimes[0] + time.Duration(i)*10*time.Second
			default:
				return uptimes[rollouts]
			}
		})

		l.hint(web)
		l.run(time.Second)
	}
	return web
}

// requireOversizedJobStarts submits a job for a whole agent, above its user's share. Such a job waits for a few of the longest recent tasks.
func (l *lab) requireOversizedJobStarts(within time.Duration, seed uint64) {
	l.t.Helper()
	l.ok(l.a.SetWeights(l.now, []role.Weight{{Role: "research", Weight: 0.2}}))

	large := l.jobs(1, 4, time.Minute)
	l.join("", "research", large)
	l.run(within)
	require.Len(l.t, large.starts, 1, "seed %d", seed)
}

// requireNoKeptRoom submits a job that fits beside no service, and watches it for a while.
func (l *lab) requireNoKeptRoom(watch time.Duration, seed uint64) {
	l.t.Helper()
	l.join("", "research", l.jobs(1, 4, time.Minute))

	for range 10 {
		l.run(watch / 10)
		for _, kept := range l.a.KeptRoom() {
			if kept.Role == "research" {
				require.Empty(l.t, kept.Agents, "seed %d", seed)
			}
		}
	}
}

func TestRolloutsDoNotDelayLargeJobs(t *testing.T) {
	for name, uptimes := range map[string][]time.Duration{
		"one rollout":           {8 * time.Hour},
		"daily rollouts":        {day, day, day},
		"a rollout after weeks": {20 * day},
	} {
		t.Run(name, func(t *testing.T) {
			var last time.Duration
			for _, uptime := range uptimes {
				last += uptime
			}

			for seed := range long.Seeds(t, long.Or(t, 10, 1)) {
				l := rolloutLab(t, seed)
				l.deploy(3, uptimes...)
				l.run(last - 10*time.Minute)

				l.join("", "batch", l.jobs(endless, 1, 2*time.Minute))
				l.run(20 * time.Minute)
				l.requireOversizedJobStarts(20*time.Minute, seed)
			}
		})
	}
}

// No ordinary task ends here, so nothing would correct a run time that the services have taught.
func TestNoRoomIsKeptBehindServicesThatWereRolledOut(t *testing.T) {
	for name, uptimes := range map[string][]time.Duration{
		"one rollout":                     {8 * time.Hour},
		"rollouts after thirteen hours":   {13 * time.Hour, 13 * time.Hour, 13 * time.Hour},
		"a daily rollout, and then a fix": {day, day, time.Hour},
		"a fix each week":                 {time.Hour, 7 * day, time.Hour, 7 * day, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			l := rolloutLab(t, 1)
			l.deploy(4, uptimes...)
			for _, uptime := range uptimes {
				l.run(uptime)
			}

			l.run(2 * time.Minute)
			l.requireNoKeptRoom(time.Hour, 1)
		})
	}
}

// The successors are younger than ordinary tasks, so only the declaration tells that they will not end.
func TestOneRolloutKeepsNoRoomBesideLongTasks(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 10, 1)) {
		l := rolloutLab(t, seed)
		l.deploy(4, 8*time.Hour)
		l.join("", "batch", l.jobs(endless, 1, 2*time.Hour))

		l.run(8*time.Hour + 10*time.Minute)
		l.requireNoKeptRoom(4*time.Hour, seed)
	}
}

func TestAWithdrawnServiceIsNoLongTask(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 10, 1)) {
		l := rolloutLab(t, seed)
		replicas := l.replicas(3)
		replicas.lasts = l.between(day, day+30*time.Second)
		web := l.join("", "web", replicas)
		l.run(day - 10*time.Minute)

		l.join("", "batch", l.jobs(endless, 1, 2*time.Minute))
		l.run(9 * time.Minute)

		replicas.service = false
		clear(web.services)
		l.hint(web)
		l.run(10 * time.Minute)

		require.Zero(t, replicas.running)
		l.requireOversizedJobStarts(20*time.Minute, seed)
	}
}

// Release does not tell when a task has started. Later tasks must not pass for the services that their framework has once had.
func TestWithdrawnServicesAreForgotten(t *testing.T) {
	const runTime = 30 * time.Hour
	w := rolloutLab(t, 1).world
	training := w.add(&tenant{role: "training", task: cpusWithMem(1), each: 4, left: endless, hinted: true})
	training.lasts = w.between(runTime/2, runTime*3/2)
	w.run(time.Minute)

	declared := offer.Hint{Unit: training.task.Quantities()}
	for _, agent := range w.a.Agents() {
		declared.Services = append(declared.Services, offer.Service{Agent: agent, Holds: cpusWithMem(4).Quantities()})
	}
	w.ok(w.a.SetHint(w.now, training.id, training.role, &declared))

	w.renewHint(training) // withdraws them
	w.run(7 * runTime)

	large := w.add(&tenant{role: "research", task: cpusWithMem(4), each: 1, left: 1, hinted: true, lasts: training.lasts})
	w.run(2 * runTime)
	require.Len(t, large.started, 1)
}

func TestWorkersThatKeepRestartingDoNotStarveLargeJobs(t *testing.T) {
	for name, c := range map[string]struct{ least, most time.Duration }{
		"after exactly ten minutes": {10 * time.Minute, 10 * time.Minute},
		"after a few hours":         {2 * time.Hour, 4 * time.Hour},
		"within twelve hours":       {9 * time.Hour, 12 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range long.Seeds(t, long.Or(t, 10, 1)) {
				l := rolloutLab(t, seed)
				workers := l.replicas(0)
				pool := l.join("", "workers", workers)
				l.restartAfter(time.Second, pool, workers, l.between(c.least, c.most))

				for range 16 {
					workers.left++
					l.hint(pool)
					l.run(c.least / 17)
				}
				l.run(l.between(2*c.most, 12*c.most)())

				large := l.jobs(1, 4, time.Minute)
				l.join("", "research", large)
				l.run(2 * c.most)
				require.Len(t, large.starts, 1, "seed %d", seed)
			}
		})
	}
}

// Dozens of short tasks end between two restarts of a worker. The large job must keep its room meanwhile.
func TestShortTasksBesideRestartingWorkersDoNotStarveLargeJobs(t *testing.T) {
	const uptime = 3 * time.Hour

	for seed := range long.Seeds(t, long.Or(t, 10, 3)) {
		l := rolloutLab(t, seed)
		pool := l.join("", "workers")
		for _, agent := range l.a.Agents() {
			workers := l.replicas(3)
			workers.hosts = []offer.AgentID{agent}
			pool.kinds = append(pool.kinds, workers)
			l.restartAfter(time.Second, pool, workers, l.between(uptime/2, uptime*3/2))
		}
		l.hint(pool)
		l.run(3 * uptime)

		l.join("", "batch", l.jobs(endless, 1, 5*time.Minute))
		l.run(uptime / 2)

		large := l.jobs(1, 4, time.Minute)
		l.join("", "research", large)
		l.run(5 * uptime)
		require.Len(t, large.starts, 1, "seed %d", seed)
	}
}

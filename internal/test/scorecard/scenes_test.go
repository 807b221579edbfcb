package scorecard

import "github.com/proffer-go/proffer/offer/queue"

const minute, hour = 60, 3600 // in seconds

// empty leaves a cluster without tenants, which is played for so many seconds.
func (w *workload) empty(agents, cpus, seconds int) {
	*w = workload{agents: agents, cpus: cpus, lasts: seconds}
}

// longWideJobs lets one of several tenants with backlogs repeat a long urgent job for the whole agent.
func longWideJobs(w *workload, d dice) {
	w.empty(1, d.pick(4, 8), 2*hour)
	for range d.pick(3, 3, 4) {
		w.add(1, stream{callers: w.cpus + 4, cpus: 1, takes: d.seconds(20, 30)})
	}

	w.tenants[0].add(stream{callers: 1, priority: 9, cpus: w.cpus, takes: d.seconds(300, 600), pause: 10})
}

// urgentBesideLight has an urgent job for most of the agent behind its tenant's backlog. The only other tenant lacks nothing.
func urgentBesideLight(w *workload, d dice) {
	w.empty(1, 8, 2*hour)
	heavy := w.add(1, stream{callers: 12, cpus: 1, takes: d.seconds(60, 90)})
	heavy.add(stream{callers: 1, priority: 9, cpus: d.pick(5, 6), takes: minute, pause: 5 * minute})

	w.add(1, stream{callers: d.pick(1, 1, 2), cpus: 1, takes: forever})
}

// semaphoreOnMixedAgents keeps slots for jobs that fit only on the last agents, while a backlog keeps all agents full.
func semaphoreOnMixedAgents(w *workload, d dice) {
	w.empty(d.pick(4, 8), d.pick(4, 8), 0)
	w.smallAgents = w.agents * 3 / 4
	w.slots = d.pick(2, 4)

	w.add(1, stream{callers: w.totalCPUs() + 4, cpus: 1, takes: d.seconds(30, 60)})
	w.add(1, stream{callers: 10, cpus: 1, takes: 10, needsSlot: true})
	w.add(1, stream{callers: 10, cpus: w.cpus, begins: 5, takes: 10, needsSlot: true})
}

// preemptOnOneAgent adds a tenant with so many long jobs, and an urgent job that needs the whole agent.
func preemptOnOneAgent(w *workload, longJobs int) {
	w.reclaim = queue.ForPriority
	w.countsWaste = true

	t := w.add(1, stream{callers: longJobs, cpus: 1, begins: 1, takes: 2 * hour})
	t.add(stream{callers: 1, priority: 9, cpus: w.cpus, begins: 4 * minute, takes: 10, isOnce: true})
}

// preemptBesideBacklog makes the urgent job wait for its tenant's turn, so its victims could restart meanwhile.
func preemptBesideBacklog(w *workload, d dice) {
	w.empty(1, d.pick(4, 8), 30*minute)
	preemptOnOneAgent(w, w.cpus/2)
	w.add(1, stream{callers: w.cpus, cpus: 1, begins: 5, takes: d.seconds(120, 180)})
}

// preemptBesideServer has a task of another framework that never ends, so no preemption can help.
func preemptBesideServer(w *workload, d dice) {
	w.empty(1, d.pick(4, 6, 8), 30*minute)
	preemptOnOneAgent(w, w.cpus-1)

	server := w.add(1, stream{callers: 1, cpus: 1, takes: forever})
	server.framework = hinted
}

// fewReplicas has services that do not divide evenly among their agents. Large jobs arrive later, and need the other agents.
func fewReplicas(w *workload, d dice) {
	w.empty(d.pick(5, 6, 7, 10, 10), 8, 5*minute)
	replicas := max(w.agents/2, 3) + 1

	w.add(1, stream{callers: replicas, cpus: 1, takes: forever, isService: true})
	w.add(1, stream{callers: 8, cpus: w.cpus, begins: 20, takes: minute})
}

// crashingService has replicas that end every few minutes, and restart after a backoff. Richer tenants have backlogs of long jobs.
func crashingService(w *workload, d dice) {
	w.empty(d.pick(3, 4), d.pick(4, 8), 30*minute)
	w.add(1, stream{callers: d.pick(1, 2), cpus: w.cpus / 4, takes: 5 * minute, pause: d.seconds(1, 1, 8), isService: true})

	for range d.pick(1, 1, 2) {
		cpus := d.pick(1, 1, w.cpus/2)
		rival := w.add(1, stream{callers: w.totalCPUs()/cpus + 4, cpus: cpus, begins: 20, takes: d.seconds(20*minute, hour)})
		rival.framework = hinted
	}
}

// crashingDatabase has a framework without hints, which must return to the agent of its volume beside a backlog.
func crashingDatabase(w *workload, d dice) {
	w.empty(3, 4, 40*minute)
	database := w.add(1, stream{callers: 1, cpus: 2, takes: 8 * minute, pause: 10})
	database.framework = stateful

	w.add(1, stream{callers: w.totalCPUs() + 4, cpus: 1, begins: 20, takes: d.seconds(120, 180)})
}

// besideOwnServer has short jobs beside their tenant's old server, which is not declared as a service. Another tenant waits in vain for
// the whole agent, so room is kept for as long as the short jobs seem to run.
func besideOwnServer(w *workload, d dice) {
	const age = hour
	w.empty(1, d.pick(4, 8), 2*age)

	web := w.add(1, stream{callers: 1, cpus: 1, takes: forever})
	web.add(stream{callers: 1, cpus: 1, begins: age, takes: d.seconds(30, 60), pause: 5 * minute})
	web.framework = hinted

	w.add(1, stream{callers: 1, cpus: w.cpus, begins: age + 10*minute, takes: minute})
}

// serviceBesideGang has a service that crashes while its agent is kept for a gang. The gang waits for a long job on each agent, and
// would fit beside the service.
func serviceBesideGang(w *workload, d dice) {
	w.empty(d.pick(2, 3), 8, 3*hour)
	w.racks = w.agents
	w.hasEstimates = true

	web := w.add(1, stream{callers: 1, cpus: 1, takes: d.seconds(5*minute, 10*minute), pause: 1, isService: true})
	web.framework = hinted
	w.add(1, stream{callers: 1, cpus: w.cpus - 1, members: w.agents, begins: minute, takes: minute, isOnce: true})

	for rack := range w.racks {
		analytics := w.add(1, stream{callers: 1, cpus: 2, begins: 10, takes: 90 * minute, isOnce: true})
		analytics.rack = rack + 1
	}
}

// addRunners adds declared services that exit every few minutes and restart, like the runners of a build system.
func addRunners(w *workload, count int) {
	runners := w.add(1, stream{callers: count, cpus: 1, begins: 2, takes: 3 * minute, pause: 1, isService: true})
	runners.framework = hinted
}

// gangBesideRunners has a gang for its fair half of an agent. Once one member fits, its kept room must not go back to the runners.
func gangBesideRunners(w *workload, _ dice) {
	w.empty(1, 12, 40*minute)
	addRunners(w, w.cpus)
	w.add(1, stream{callers: 1, cpus: 2, members: 3, begins: 9 * minute, takes: minute, isOnce: true})
}

// newcomerBesideRunners has a job that would fit in the place of a long one. It must get the room of the runners, which is free sooner.
func newcomerBesideRunners(w *workload, _ dice) {
	w.empty(1, 8, 40*minute)
	w.add(1, stream{callers: 1, cpus: 2, takes: 3 * hour})
	addRunners(w, w.cpus-2)
	w.add(1, stream{callers: 1, cpus: 2, begins: 9 * minute, takes: minute, isOnce: true})
}

// replicaBesideWideJobs has a replica that is tied to one agent, and ends now and then, as in a rollout. A richer tenant's jobs for a
// whole agent must not displace it.
func replicaBesideWideJobs(w *workload, _ dice) {
	w.empty(3, 8, hour)
	w.racks = w.agents

	replica := w.add(1, stream{callers: 1, cpus: 1, takes: 10 * minute, pause: 1, isService: true})
	replica.rack = 1

	wide := w.add(1, stream{callers: 10, cpus: w.cpus, begins: 10, takes: 2 * hour})
	wide.framework = hinted
}

// dailyRollouts restarts all replicas of a service once a day. Their uptime must not delay the jobs for a whole agent, which are above
// their tenant's share, and so wait for a few of the longest recent tasks.
func dailyRollouts(w *workload, _ dice) {
	const day = 24 * hour
	w.empty(4, 4, 2*day+6*hour)

	w.add(1, stream{callers: 3, cpus: 1, takes: day, pause: 1, isService: true, isExact: true})
	w.add(5, stream{callers: w.totalCPUs() + 4, cpus: 1, begins: 20, takes: 30 * minute})
	w.add(1, stream{callers: 1, cpus: w.cpus, begins: hour, takes: 30 * minute, pause: hour})
}

// gangNeedsReservation has a gang on an idle cluster. Its role's limit allows it only if it uses the role's reserved agents.
func gangNeedsReservation(w *workload, d dice) {
	members := d.pick(2, 3, 4)
	w.empty(members+d.pick(4, 8), 8, 20*minute)

	t := w.add(1, stream{callers: 1, cpus: w.cpus, members: members, takes: minute})
	t.limit = members * w.cpus
	t.reservedAgents = members - 1
}

// wideBesideLight repeats a job for the whole machine. The other tenants need so little that the machine would idle without it.
func wideBesideLight(w *workload, d dice) {
	w.empty(1, 16, 20*hour)
	w.add(1, stream{callers: 2, cpus: w.cpus, takes: d.seconds(20 * minute)})
	w.add(1, stream{callers: 2, cpus: 1, takes: 2 * minute})

	for range d.pick(1, 1, 3) {
		w.add(1, stream{callers: 1, cpus: 1, takes: 2 * minute, pause: 6 * minute})
	}
}

// wideBesideSteady has a rival that always wants a little less than half of the machine. That is no light load, so the wide job must pay.
func wideBesideSteady(w *workload, _ dice) {
	w.empty(1, 16, 8*hour)
	w.add(1, stream{callers: 1, cpus: w.cpus, takes: 20 * minute})
	w.add(1, stream{callers: 7, cpus: 1, takes: minute})
}

// serialWideJobs has jobs for a whole agent, each of which arrives when the previous one ends. Each must get the agent of its predecessor,
// although a tenant with small jobs is below its share. If these take the agent first, it has to drain again.
func serialWideJobs(w *workload, d dice) {
	w.empty(d.pick(24, 32, 40), 8, 40*minute)
	w.add(1, stream{callers: d.pick(4, 5, 6), cpus: w.cpus, takes: d.seconds(2*minute, 3*minute)})

	backlog := stream{callers: w.totalCPUs() / 2, cpus: 2, begins: 10, takes: d.seconds(20*minute, 30*minute)}
	w.add(1, backlog)

	late := w.add(1, stream{callers: w.agents / 2, cpus: 2, takes: backlog.takes})
	backlog.begins = minute
	late.add(backlog)
}

// victimBesideServer has an urgent job for all of an agent but a server of another tenant. It needs one preemption, and must then wait
// for the jobs of two rivals. Its victim must not restart meanwhile.
func victimBesideServer(kind frameworkKind) func(*workload, dice) {
	return func(w *workload, _ dice) {
		w.empty(1, 4, hour)
		w.reclaim = queue.ForPriority
		w.countsWaste = true

		t := w.add(1, stream{callers: 1, cpus: 1, takes: forever})
		t.add(stream{callers: 1, priority: 9, cpus: w.cpus - 1, begins: 7 * minute, takes: minute, isOnce: true})

		server := w.add(1, stream{callers: 1, cpus: 1, takes: forever})
		server.framework = kind

		for range 2 {
			w.add(1, stream{callers: w.cpus, cpus: 1, takes: 3 * minute})
		}
	}
}

// gangAfterMaintenance has gangs for all agents of an idle cluster. Their scheduler declines while one agent is in maintenance, so
// its hint seems wrong.
func gangAfterMaintenance(w *workload, d dice) {
	w.empty(d.pick(2, 3, 4), 4, 10*minute)
	w.maintenance = d.pick(20, 45, 90)
	w.add(1, stream{callers: 1, cpus: w.cpus - 1, members: w.agents, executorGiB: 1, takes: minute})
}

// gangAboveLimit has a gang with a shared executor that exceeds its role's limit. It must not block the role's later gangs.
func gangAboveLimit(w *workload, d dice) {
	w.empty(d.pick(2, 3), 4, 10*minute)

	t := w.add(1, stream{callers: 1, cpus: 3, members: w.agents, executorGiB: 1, takes: minute})
	t.add(stream{callers: 1, cpus: 2, gib: 12, members: w.agents, begins: 10, takes: d.seconds(15, 30, 60)})
	t.limit = 3*w.agents - 1
}

// gangBeforeArray has a gang between two arrays of its tenant, whose limit has room for the gang and one small job. The small jobs end
// together. The later ones must not overtake the gang.
func gangBeforeArray(w *workload, _ dice) {
	w.empty(3, 4, 10*minute)
	const limit = 9

	t := w.add(1, stream{callers: limit, cpus: 1, takes: 30, isExact: true, isOnce: true})
	t.add(stream{callers: 1, cpus: w.cpus, members: 2, begins: 5, takes: minute, isOnce: true})
	t.add(stream{callers: 200, cpus: 1, begins: 6, takes: 30, isExact: true, isOnce: true})
	t.limit = limit
}

// addBacklog adds a member of a team, with jobs that need no GPU. They come when the GPUs are taken.
func addBacklog(w *workload, d dice, team string, cpus, gib int) {
	t := w.add(1, stream{callers: w.totalCPUs()/cpus + 4, cpus: cpus, gib: gib, begins: 20, takes: d.seconds(90, 120)})
	t.team = team
}

// besideGPUs has a team with two members: one with these GPU jobs, and one that needs only CPUs. The others are rival teams.
func besideGPUs(w *workload, d dice, gpuJobs stream, cpus int, rivals ...string) {
	w.empty(4, 8, 30*minute)
	w.gpus = 4

	trainer := w.add(1, gpuJobs)
	trainer.team = "research"

	addBacklog(w, d, "research", cpus, cpus)
	for _, team := range rivals {
		addBacklog(w, d, team, cpus, cpus)
	}
}

// siblingHoldsGPUs has long jobs on all GPUs. They must not cost their sibling its CPUs.
func siblingHoldsGPUs(w *workload, d dice) {
	besideGPUs(w, d, stream{callers: 4, cpus: 1, gpus: 1, takes: forever}, d.pick(1, 2), "product")
}

// siblingRunsGPUJobs has a backlog of short GPU jobs. Only the next of them fits into the room that one frees, so the team keeps all GPUs.
func siblingRunsGPUJobs(w *workload, d dice) {
	besideGPUs(w, d, stream{callers: 8, cpus: 1, gpus: 1, takes: d.seconds(150)}, 2, "product")
}

// siblingWaitsForGPUs adds a third member, which holds nothing and waits in vain for a GPU. So it is always the first of its team.
func siblingWaitsForGPUs(w *workload, d dice) {
	besideGPUs(w, d, stream{callers: 4, cpus: 1, gpus: 1, takes: forever}, d.pick(1, 2), "product", "ops")

	waiter := w.add(1, stream{callers: 1, cpus: 1, gpus: 1, begins: 10, takes: forever})
	waiter.team = "research"
}

// splitTeam has a team with many members, half of which need slightly more memory than CPUs. Its rival must keep half of the cluster.
func splitTeam(w *workload, d dice) {
	w.empty(4, 8, 30*minute)
	const cpus, littleGiB, muchGiB = 2, 4, 2*gibPerCPU + 1
	addBacklog(w, d, "product", cpus, littleGiB)

	for range d.pick(8, 10, 12) {
		addBacklog(w, d, "research", cpus, littleGiB)
		addBacklog(w, d, "research", cpus, muchGiB)
	}
}

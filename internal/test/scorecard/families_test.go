package scorecard

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"time"

	"github.com/proffer-go/proffer/offer/queue"
)

// A family changes a random base workload in one respect.
type family struct {
	name               string
	onQueue, onCluster int // the number of its workloads on each engine
	change             func(*workload, dice)
	stretch            int // plays so many times the usual number of jobs; 0 means 1
}

var families = []family{
	{name: "backlogs", onQueue: 8, onCluster: 2, change: func(*workload, dice) {}},
	{name: "sizes", onQueue: 20, onCluster: 4, change: addSizes},
	{name: "one-agent-wide", onQueue: 20, onCluster: 2, change: wideOnOneAgent},
	{name: "one-agent-urgent", onQueue: 16, onCluster: 2, change: urgentOnOneAgent},
	{name: "crowd", onQueue: 8, onCluster: 1, change: addCrowd},
	{name: "priorities", onQueue: 24, onCluster: 3, change: addUrgent},
	{name: "preemption", onQueue: 12, onCluster: 3, change: addPreemption},
	{name: "estimates", onQueue: 12, onCluster: 3, change: addEstimates},
	{name: "gangs", onQueue: 12, onCluster: 3, change: addGangs},
	{name: "quota", onQueue: 12, onCluster: 3, change: addQuota},
	{name: "semaphore", onQueue: 40, onCluster: 10, change: shareSemaphore},
	{name: "scale-up", onQueue: 4, onCluster: 3, change: scaleUp},
	{name: "short-calls", onCluster: 4, change: shortCalls},
	{name: "hinted", onCluster: 4, change: addFrameworks(hinted)},
	{name: "unhinted", onCluster: 6, change: addFrameworks(unhinted)},
	{name: "decliners", onCluster: 3, change: besideDecliners},
	{name: "executors", onCluster: 4, change: besideExecutors},
	{name: "services", onCluster: 5, change: besideService},
	{name: "role-trees", onQueue: 6, onCluster: 3, change: formTeams},
	{name: "racks", onQueue: 6, onCluster: 3, change: tieToRacks},
	{name: "many-agents", onQueue: 4, onCluster: 3, change: onManyAgents, stretch: 5},
	{name: "long-wide", onQueue: 6, change: longWideJobs},
	{name: "urgent-beside-light", onQueue: 6, change: urgentBesideLight},
	{name: "mixed-semaphore", onQueue: 4, onCluster: 1, change: semaphoreOnMixedAgents},
	{name: "contested-preemption", onCluster: 3, change: preemptBesideBacklog},
	{name: "hopeless-preemption", onCluster: 2, change: preemptBesideServer},
	{name: "replicas", onCluster: 4, change: fewReplicas},
	{name: "crashes", onCluster: 5, change: crashingService},
	{name: "volumes", onCluster: 2, change: crashingDatabase},
	{name: "old-server", onCluster: 2, change: besideOwnServer},
	{name: "service-beside-gang", onCluster: 3, change: serviceBesideGang},
	{name: "gang-beside-runners", onCluster: 1, change: gangBesideRunners},
	{name: "newcomer-beside-runners", onCluster: 1, change: newcomerBesideRunners},
	{name: "replica-beside-wide", onCluster: 1, change: replicaBesideWideJobs},
	{name: "rollouts", onCluster: 1, change: dailyRollouts},
	{name: "reserved-gang", onCluster: 3, change: gangNeedsReservation},
	{name: "wide-beside-light", onQueue: 3, change: wideBesideLight},
	{name: "wide-beside-steady", onQueue: 1, change: wideBesideSteady},
	{name: "victim-beside-tenant", onCluster: 1, change: victimBesideServer(viaBatch)},
	{name: "victim-beside-framework", onCluster: 1, change: victimBesideServer(hinted)},
	{name: "gang-after-maintenance", onCluster: 2, change: gangAfterMaintenance},
	{name: "gang-above-limit", onCluster: 2, change: gangAboveLimit},
	{name: "gang-before-array", onCluster: 1, change: gangBeforeArray},
	{name: "gpu-holder", onCluster: 2, change: siblingHoldsGPUs},
	{name: "gpu-backlog", onCluster: 2, change: siblingRunsGPUJobs},
	{name: "gpu-waiter", onQueue: 3, onCluster: 2, change: siblingWaitsForGPUs},
	{name: "serial-wide", onCluster: 4, change: serialWideJobs},
	{name: "split-team", onQueue: 3, change: splitTeam},
}

// An entry is one line of the scorecard: a workload on an engine.
type entry struct {
	name   string
	family family
	engine engine
}

func entries() (list []entry) {
	add := func(f family, e engine, count int) {
		for number := range count {
			list = append(list, entry{name: fmt.Sprintf("%s/%s/%d", e.name, f.name, number), family: f, engine: e})
		}
	}

	for _, f := range families {
		add(f, queueEngine, f.onQueue)
		add(f, clusterEngine, f.onCluster)
	}
	return list
}

// workload returns two to four tenants with backlogs of small jobs, and often a light one, as changed by the family.
// Only the name seeds it, so new entries leave the others as they are.
func (e entry) workload() *workload {
	d := newDice(0, uint64(crc32.ChecksumIEEE([]byte(e.name))))
	w := &workload{agents: d.pick(1, 2, 2, 3, 4), cpus: d.pick(4, 8, 8)}
	for range d.pick(2, 2, 3, 4) {
		w.add(d.pick(1, 1, 2, 3), stream{callers: w.totalCPUs() + 4, cpus: d.pick(1, 1, 2), takes: d.seconds(10, 10, 30, 60)})
	}

	if d.flip() {
		w.add(1, stream{callers: 1, cpus: 1, takes: 5, pause: 60})
	}

	e.family.change(w, d)
	return w
}

func addSizes(w *workload, d dice) {
	w.tenants[0].add(stream{callers: d.pick(1, 4), cpus: d.pick(1, 3, w.cpus), takes: d.seconds(10, 120)})
	w.add(d.pick(1, 2), stream{callers: 8, cpus: d.pick(1, w.cpus/2, w.cpus), gib: w.cpus * d.pick(0, 1, 3), takes: d.seconds(10, 60)})
}

func onOneAgent(w *workload, d dice) {
	w.agents = 1
	w.tenants = nil
	for range d.pick(2, 2, 2, 3) {
		w.add(1, stream{callers: 2 * w.cpus, cpus: 1, takes: 10})
	}
}

func wideOnOneAgent(w *workload, d dice) {
	onOneAgent(w, d)
	w.tenants[0].add(stream{callers: d.pick(1, 2), cpus: 1, takes: d.seconds(100, 300)})
	w.tenants[1].streams[0] = stream{callers: d.pick(1, 1, 4), cpus: w.cpus * d.pick(3, 4, 4) / 4, takes: 10, pause: d.seconds(1, 10)}
}

func urgentOnOneAgent(w *workload, d dice) {
	onOneAgent(w, d)
	cpus := w.cpus * d.pick(2, 3, 4, 4) / 4
	w.tenants[0].add(stream{callers: 1, priority: 9, cpus: cpus, takes: d.seconds(2, 30, 90), pause: d.seconds(5, 30)})
}

func addCrowd(w *workload, d dice) {
	for range d.pick(8, 16) {
		w.add(1, stream{callers: 4, cpus: d.pick(1, 1, 2, 4), takes: d.seconds(10, 30)})
	}
}

func addUrgent(w *workload, d dice) {
	cpus := w.cpus / d.pick(1, 1, 2, 4)
	w.tenants[0].add(stream{callers: 1, priority: 9, cpus: cpus, takes: d.seconds(5, 30, 120), pause: d.seconds(5, 30, 120)})
}

func addPreemption(w *workload, d dice) {
	addUrgent(w, d)
	w.reclaim = queue.ForPriority
	if d.flip() {
		w.reclaim |= queue.ForShares
	}
}

func addEstimates(w *workload, d dice) {
	addSizes(w, d)
	w.hasEstimates = true
}

func addGangs(w *workload, d dice) {
	w.add(1, stream{callers: 2, cpus: w.cpus / 2, members: d.pick(2, w.agents+1), takes: d.seconds(10, 60)})
}

func addQuota(w *workload, d dice) {
	addSizes(w, d)
	w.tenants[0].guarantee = w.totalCPUs() / 2
	w.tenants[1].limit = max(w.totalCPUs()/4, w.cpus)
}

// shareSemaphore lets small and large jobs compete for slots, while a tenant without the semaphore keeps the agents full.
func shareSemaphore(w *workload, d dice) {
	w.agents = d.pick(1, 2, 3, 4, 4)
	w.slots = d.pick(2, 4, 4, 8)
	w.tenants[0].streams[0] = stream{callers: w.totalCPUs() + 4, cpus: 1, takes: d.seconds(20, 60, 180)}
	w.tenants = w.tenants[:d.pick(1, 1, 2)]

	w.add(1, stream{callers: 10, cpus: 1, takes: 10, needsSlot: true})
	for range d.pick(1, 1, 2) {
		w.add(d.pick(1, 3), stream{callers: 10, cpus: w.cpus * d.pick(1, 2, 3, 4) / 4, begins: 20, takes: d.seconds(5, 30), needsSlot: true})
	}
}

// scaleUp adds a large agent while long jobs wait, so one decision fixes the shares for an hour.
func scaleUp(w *workload, d dice) {
	w.lateCPUs = d.pick(32, 64)
	w.slots = 1000
	w.tenants = nil

	w.add(1, stream{callers: 100, cpus: 1, takes: 3600})
	w.add(d.pick(1, 3), stream{callers: 100, cpus: 1, takes: 3600, needsSlot: d.pick(0, 1, 1) == 1})
}

// shortCalls has jobs of 20 ms with a semaphore. All tenants but the first are at a quota limit.
func shortCalls(w *workload, d dice) {
	w.slots = w.totalCPUs() * 3 / 4
	w.tenants = nil
	for i := range d.pick(2, 4) {
		t := w.add(1, stream{callers: w.totalCPUs(), cpus: 1, takes: 0.02, needsSlot: true})
		t.limit = min(i, 1)
	}
}

func addFrameworks(kind frameworkKind) func(*workload, dice) {
	return func(w *workload, d dice) {
		w.tenants[0].framework = kind
		late := w.add(1, stream{callers: d.pick(1, 8), cpus: d.pick(1, 2, w.cpus), begins: 20, takes: 30})
		late.framework = kind
	}
}

func besideDecliners(w *workload, d dice) {
	w.tenants = nil
	w.add(1, stream{callers: 1, cpus: 1, takes: 10, pause: 30})
	for range d.pick(2, 3) {
		t := w.add(1, stream{callers: 100, cpus: 1, takes: 10})
		t.framework = decliner
	}
}

func besideExecutors(w *workload, d dice) {
	besideLight(w, d, stream{callers: d.pick(1, 2, 8), cpus: 1, executorGiB: w.cpus * d.pick(1, 3), takes: 5, pause: 10})
}

func besideService(w *workload, d dice) {
	besideLight(w, d, stream{callers: d.pick(3, 6, 10), cpus: 1, takes: forever, isService: true})
}

// besideLight lets a light stream settle on an idle cluster, before large jobs arrive.
func besideLight(w *workload, d dice, light stream) {
	w.agents = d.pick(4, 6, 8)
	w.tenants = nil

	w.add(1, light)
	w.add(1, stream{callers: 8, cpus: w.cpus / d.pick(1, 1, 2), gib: 2 * w.cpus, begins: 120, takes: 60})
}

// formTeams puts the tenants into teams of unequal sizes, so that their shares differ from those of flat roles.
func formTeams(w *workload, d dice) {
	w.agents = max(w.agents, 2)
	addSizes(w, d)

	for _, t := range w.tenants {
		t.team = fmt.Sprint("team", d.pick(1, 1, 2))
	}
	w.tenants[0].team = "team0"
}

// tieToRacks ties a tenant with small jobs to one rack, and one with large jobs to another. The others can run anywhere.
func tieToRacks(w *workload, d dice) {
	w.racks = d.pick(2, 3)
	w.agents = w.racks * d.pick(1, 2)
	for _, t := range w.tenants[:2] {
		t.streams[0].callers = w.totalCPUs() + 4
	}
	w.tenants[0].rack = 1

	large := w.add(d.pick(1, 2), stream{callers: 8, cpus: w.cpus / d.pick(1, 2), begins: 20, takes: d.seconds(10, 60)})
	large.rack = 2
}

// onManyAgents has a backlog for each of four task sizes, up to a whole agent, and a light tenant with large jobs.
func onManyAgents(w *workload, d dice) {
	w.agents = d.pick(20, 30, 40, 50)
	w.cpus = 8
	w.tenants = nil

	for _, cpus := range []int{d.pick(1, 2), 3, 4, w.cpus} {
		backlog := stream{callers: w.totalCPUs()/cpus/2 + 4, cpus: cpus, gib: cpus * d.pick(1, 2, 4), takes: d.seconds(20, 30, 60)}
		if cpus == w.cpus {
			backlog.begins = 20 // the cluster is full by then
		}
		w.add(d.pick(1, 1, 2), backlog)
	}

	w.add(1, stream{callers: 2, cpus: d.pick(6, 8), takes: 20, pause: 30})
}

type dice struct{ *rand.Rand }

func newDice(seed, sequence uint64) dice { return dice{rand.New(rand.NewPCG(seed, sequence))} }

func (d dice) pick(list ...int) int { return list[d.IntN(len(list))] }

func (d dice) flip() bool { return d.pick(0, 1) == 1 }

// seconds returns 80 to 120 % of one of the list.
func (d dice) seconds(list ...int) float64 { return float64(d.pick(list...)*(8+d.IntN(5))) / 10 }

// around returns half to one and a half times so many seconds.
func (d dice) around(seconds float64) time.Duration { return duration(seconds * (0.5 + d.Float64())) }

package queue

import (
	"cmp"
	"slices"

	"github.com/proffer-go/proffer/offer/queue/internal/vector"
)

// waste has what LeastWaste knows: the kinds of GPU jobs that were submitted, and what room for each kind is worth.
//
// The room of an agent for a kind is the amount of gpus that such jobs could still fill there. Room for a kind is worth
// more if the kind is frequent, and if the cluster has little of it. A job goes where it destroys the least worth.
type waste struct {
	q        *Queue
	kinds    []*kind
	kindOf   map[kindKey]*kind
	seen     int       // GPU jobs
	weighAt  int       // weigh the kinds again when seen has reached this
	agents   int       // the number of agents at the last weighing
	heaviest []weighed // the kinds that count
	step     int64     // the cost of each place in the list of agents; so equal agents fill up one after the other
	version  uint64    // changes when all losses are outdated

	equals  map[equalKey]int // the columns of empty agents
	columns int
	clock   uint64                   // counts the changes of agents
	shapes  map[lossKey]*shapeLosses // for the recent shapes
	losses  *shapeLosses             // for the job that is being placed
}

// kindKey has what the jobs of a kind have in common.
type kindKey struct {
	match     *match
	gpus      int64
	cpus, mem int64 // rounded; only for jobs with several gpus
}

type kind struct {
	kindKey
	jobs      int64
	cpus, mem float64 // sums
}

// weighed is the mean job of a kind, and the worth of room for it.
type weighed struct {
	kindKey
	perCPU, perMem float64 // gpus
	weight         int64
}

const (
	maxKinds    = 1024
	maxShapes   = 256
	maxHeaviest = 32
	weighEvery  = 4096    // GPU jobs; at first the kinds are weighed after 1, 2, 4, … jobs
	forgetAfter = 1 << 18 // GPU jobs; then the older ones count half
	mostGPUs    = 1024 * whole
)

// see counts a new job.
func (w *waste) see(j *job) {
	if w.q.cfg.Fill != LeastWaste || j.class.gpus == noDevices {
		return
	}
	needs := j.needs()
	key := kindKey{match: j.class.match, gpus: needs[gpus]}
	if key.gpus > whole {
		key.cpus, key.mem = vector.Leading(needs[cpus], 3), vector.Leading(needs[mem], 3)
	}
	k := w.kindOf[key]
	if k == nil && len(w.kinds) < maxKinds {
		k = &kind{kindKey: key}
		w.add(k)
	}
	if k != nil {
		k.jobs, k.cpus, k.mem = k.jobs+1, k.cpus+float64(needs[cpus]), k.mem+float64(needs[mem])
	}
	w.seen++
	if w.seen%forgetAfter == 0 || k == nil && w.seen%weighEvery == 0 {
		w.forget()
	}
}

func (w *waste) add(k *kind) {
	w.kinds, w.kindOf[k.kindKey] = append(w.kinds, k), k
	w.q.useMatch(k.match, 1)
}

// forget halves all counts, and removes the kinds that were seen only once.
func (w *waste) forget() {
	w.kinds = slices.DeleteFunc(w.kinds, func(k *kind) bool {
		kept := float64(k.jobs/2) / float64(k.jobs)
		k.jobs, k.cpus, k.mem = k.jobs/2, float64(k.cpus*kept), float64(k.mem*kept)
		if k.jobs == 0 {
			delete(w.kindOf, k.kindKey)
			w.q.useMatch(k.match, -1)
		}
		return k.jobs == 0
	})
	w.weighAt, w.heaviest = 0, nil
}

// prepare is called before the agents are ranked for a job.
func (w *waste) prepare(j *job) {
	if agents := len(w.q.agentOf); w.seen >= w.weighAt || agents > 2*w.agents {
		w.weighAt, w.agents = min(2*w.seen, w.seen+weighEvery)+1, agents
		w.weigh()
	}
	w.useShape(j)
}

// weigh finds out what room for each kind is worth.
func (w *waste) weigh() {
	w.forgetLosses()
	list := make([]weighed, len(w.kinds))
	for i, k := range w.kinds {
		e := weighed{kindKey: kindKey{k.match, k.gpus, mean(k.cpus, k.jobs), mean(k.mem, k.jobs)}}
		e.perCPU, e.perMem = float64(e.gpus)/float64(max(e.cpus, 1)), float64(e.gpus)/float64(max(e.mem, 1))
		list[i] = e
	}
	for _, g := range w.q.agents {
		if g == nil || !g.active || g.gpus == 0 {
			continue
		}
		free := g.freeForGPUs(nil)
		for i := range list {
			if list[i].match.admits(g) {
				list[i].weight += list[i].room(&free)
			}
		}
	}
	for i, k := range w.kinds {
		list[i].weight = k.jobs << 30 / (whole + list[i].weight)
	}
	slices.SortStableFunc(list, func(a, b weighed) int { return cmp.Compare(b.weight, a.weight) })
	w.heaviest, w.step = list[:min(len(list), maxHeaviest)], 0
	for _, k := range w.heaviest {
		w.step += k.weight
	}
	w.step = 200 * w.step / int64(max(w.agents, 1))
}

func mean(sum float64, n int64) int64 { return int64(min(sum/float64(n), huge)) }

// gpuRoom is what an agent has free for GPU jobs.
type gpuRoom struct {
	cpus, mem int64
	untouched int64    // devices
	rests     []uint32 // the free parts of the devices that are partly used
}

func (g *agent) freeForGPUs(rests []uint32) gpuRoom {
	free := gpuRoom{cpus: max(g.room.all(cpus), 0), mem: max(g.room.all(mem), 0), untouched: int64(g.gpus), rests: rests}
	free.untouched -= int64(g.idleOffline(&g.room))
	for d, used := range g.room.devices[:min(len(g.room.devices), g.gpus)] {
		if used > 0 {
			free.untouched--
			if used < whole && !g.isOffline(d) {
				free.rests = append(free.rests, uint32(whole-used))
			}
		}
	}
	return free
}

// room returns the room for k. A quarter of it depends on whether the cpus and the memory are enough to fill the gpus.
func (k *weighed) room(free *gpuRoom) int64 {
	if free.cpus < k.cpus || free.mem < k.mem {
		return 0
	}
	usable := free.untouched * whole
	switch {
	case k.gpus > whole:
		usable -= usable % k.gpus
	case k.gpus < whole:
		share := uint32(k.gpus)
		usable -= free.untouched * int64(whole%share)
		for _, rest := range free.rests {
			if rest >= share {
				usable += int64(rest - rest%share)
			}
		}
	}
	usable = min(usable, mostGPUs)
	fed := usable
	if by := float64(free.cpus) * k.perCPU; k.cpus > 0 && by < float64(fed) {
		fed = int64(by)
	}
	if by := float64(free.mem) * k.perMem; k.mem > 0 && by < float64(fed) {
		fed = int64(by)
	}
	return 3*usable + fed
}

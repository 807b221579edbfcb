package scorecard

import (
	"fmt"
	"strconv"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/inproc"
)

// An engine is what schedules a workload.
type engine struct {
	name  string
	jobs  int // about so many are played
	start func(*run, queue.Config) (scheduler, error)
}

var (
	queueEngine   = engine{name: "queue", jobs: 1500, start: startQueue}
	clusterEngine = engine{name: "cluster", jobs: 250, start: startCluster}
)

// A scheduler is a running engine. It tells its run when a job starts, is preempted, and ends.
type scheduler interface {
	addAgent(name string, total resource.Resources, attributes resource.Attributes)
	submit(*job)
}

// A run plays a workload once.
type run struct {
	*workload
	*inproc.Cluster // for the queue it is only the clock
	scheduler       scheduler
	span            time.Duration
	until           offer.Time
	jobs            map[queue.JobID]*job
	tallies         []*tally
	declines        int
	wasted          int // preemptions
	urgentStarts    int // of jobs with a priority
}

// A tally measures one stream.
type tally struct {
	stream
	tenant      *tenant
	pattern     queue.Job
	dice        dice
	waiting     int
	since       offer.Time      // the last start, or since when jobs wait
	ran         time.Duration   // without preempted attempts
	longestWait time.Duration   // with waiting jobs and no start
	agents      map[string]bool // on which its jobs have run; only on a cluster
}

type job struct {
	queue.Job
	tally   *tally
	lasts   time.Duration
	counted time.Duration // what its last attempt has added to tally.ran
	running bool

	wasPreempted bool
	urgentStarts int // those of the run, at its last preemption
}

// play runs the workload of e with one set of run times.
func (e entry) play(seed uint64) (*run, error) {
	w := e.workload()
	r := &run{workload: w, Cluster: inproc.NewCluster(seed), jobs: map[queue.JobID]*job{}}
	defer r.Close()

	cfg, err := w.config()
	if err != nil {
		return nil, err
	}
	if r.scheduler, err = e.engine.start(r, cfg); err != nil {
		return nil, err
	}

	r.addAgents()
	r.Advance(time.Second)

	r.span = w.timeFor(e.engine.jobs * max(e.family.stretch, 1))
	r.until = r.Now().Add(r.span)
	r.startCallers(seed)

	if w.lateCPUs > 0 {
		r.Advance(time.Minute)
		r.scheduler.addAgent("late", resources(w.lateCPUs, gibPerCPU*w.lateCPUs), resource.Attributes{})
	}

	r.Advance(r.until.Sub(r.Now()))
	for _, s := range r.tallies {
		s.endWait(r.until)
	}
	return r, r.Err()
}

// check fails the run at an error.
func (r *run) check(err error) {
	if err != nil {
		r.Fail(err)
	}
}

func (w *workload) config() (queue.Config, error) {
	cfg := queue.Config{Reclaim: w.reclaim}
	for _, t := range w.tenants {
		cfg.Weights = append(cfg.Weights, role.Weight{Role: t.role(), Weight: float64(t.weight)})
		if t.guarantee == 0 && t.limit == 0 {
			continue
		}

		bounds, err := quota.Parse(string(t.role()), cpusOrNone(t.guarantee), cpusOrNone(t.limit))
		if err != nil {
			return cfg, err
		}
		cfg.Quota = append(cfg.Quota, bounds)
	}
	return cfg, nil
}

func cpusOrNone(cpus int) string {
	if cpus == 0 {
		return ""
	}
	return fmt.Sprint("cpus:", cpus)
}

func resources(cpus, gib int) resource.Resources {
	return resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d", cpus, max(1024*gib, 64)))
}

func withGPUs(others resource.Resources, gpus int) resource.Resources {
	if gpus == 0 {
		return others
	}
	return others.Add(resource.MustParse(fmt.Sprint("gpus:", gpus)))
}

func (r *run) addAgents() {
	for i := range r.agents {
		var attributes resource.Attributes
		if r.racks > 0 {
			var err error
			attributes, err = resource.ParseAttributes("rack:" + rackName(i%r.racks+1))
			r.check(err)
		}

		r.scheduler.addAgent(fmt.Sprint("w", i), r.resourcesOf(i), attributes)
	}
}

func (w *workload) resourcesOf(agent int) resource.Resources {
	cpus := w.cpus
	if agent < w.smallAgents {
		cpus--
	}

	total := resources(cpus, gibPerCPU*cpus)
	for _, t := range w.tenants {
		if agent >= w.agents-t.reservedAgents {
			total = resource.MustParse(fmt.Sprintf("cpus(%s):%d;mem:%d", t.role(), cpus, 1024*gibPerCPU*cpus))
		}
	}

	if agent == w.agents-1 {
		total = withGPUs(total, w.gpus)
	}
	if w.has(stateful) {
		total = total.Add(resource.MustParse("disk:1000"))
	}
	return total
}

func rackName(number int) string { return fmt.Sprint("r", number) }

// startCallers gives each stream its own dice, so that its run times do not depend on the decisions for other streams.
func (r *run) startCallers(seed uint64) {
	for _, t := range r.tenants {
		for _, s := range t.streams {
			measured := &tally{stream: s, tenant: t, pattern: r.describe(t, s), dice: newDice(seed, uint64(len(r.tallies)))}
			measured.agents = map[string]bool{}
			r.tallies = append(r.tallies, measured)

			for range s.callers {
				r.After(duration(s.begins)+measured.dice.around(s.pause), func() { r.call(measured) })
			}
		}
	}
}

// describe returns what all jobs of a stream have in common.
func (w *workload) describe(t *tenant, s stream) queue.Job {
	j := queue.Job{Role: t.role(), Needs: withGPUs(resources(s.cpus, s.gib), s.gpus), Count: s.members, Priority: s.priority}
	if s.needsSlot {
		j.Semaphore = "licence"
		j.SemaphoreLimit = w.slots
	}

	if w.hasEstimates {
		j.Takes = duration(1.6 * s.takes) // just above the longest run time
	}

	if t.rack > 0 {
		inRack := offer.Constraint{Name: "rack", Is: offer.Equals, Value: rackName(t.rack)}
		j.Constraints = []offer.ConstraintGroup{{Attributes: []offer.Constraint{inRack}}}
	}
	return j
}

func (r *run) call(s *tally) {
	j := &job{Job: s.pattern, tally: s, lasts: s.dice.around(s.takes)}
	j.ID = queue.JobID(strconv.Itoa(len(r.jobs)))
	if s.isExact {
		j.lasts = duration(s.takes)
	}
	r.jobs[j.ID] = j

	r.wait(j)
	r.scheduler.submit(j)
}

// wait counts a job that is new, or was preempted.
func (r *run) wait(j *job) {
	s := j.tally
	if s.waiting == 0 {
		s.since = r.Now()
	}

	s.waiting++
	s.ran -= j.counted
	j.running = false
}

func (r *run) preempt(j *job) {
	j.wasPreempted = true
	j.urgentStarts = r.urgentStarts
	r.wait(j)
}

func (r *run) start(j *job) {
	if j.wasPreempted && j.urgentStarts == r.urgentStarts {
		r.wasted++
	}
	if j.Priority > 0 {
		r.urgentStarts++
	}

	j.counted = min(j.lasts, r.until.Sub(r.Now()))
	j.running = true

	s := j.tally
	s.endWait(r.Now())
	s.waiting--
	s.ran += j.counted
}

func (r *run) end(j *job) {
	if s := j.tally; !s.isOnce {
		r.After(s.dice.around(s.pause), func() { r.call(s) })
	}
}

func (s *tally) endWait(now offer.Time) {
	if s.waiting > 0 {
		s.longestWait = max(s.longestWait, now.Sub(s.since))
	}
	s.since = now
}

// record adds the figures of r to a row.
func (r *run) record(to *row) {
	var cpus, slots, jobs float64
	served := map[*tenant]float64{}
	for _, s := range r.tallies {
		running := float64(s.ran) / float64(r.span)
		jobs += s.ran.Seconds() / s.takes
		if s.needsSlot {
			slots += running
		}

		// The conversions forbid a fused multiply-add, which only some processors have.
		cpus += float64(running * float64(s.memberCount()*s.cpus))
		served[s.tenant] += float64(running * float64(s.memberCount()) * s.size())
	}

	to.add("utilization", 100*cpus/float64(r.totalCPUs()))
	to.add("jobs", jobs)
	if r.slots > 0 {
		to.add("slots", 100*slots/float64(r.slots))
	}
	if r.has(decliner) {
		to.add("declines", float64(r.declines))
	}
	if r.countsWaste {
		to.add("wasted", float64(r.wasted))
	}

	shares := r.fairShares()
	for _, t := range r.tenants {
		to.add("service:"+t.name, 100*served[t]/shares[t])
	}
	for i, s := range r.tallies {
		to.add(fmt.Sprintf("wait:%s%d", s.tenant.name, i), s.longestWait.Seconds())
		if s.isService && s.takes == forever {
			to.add("spread:"+s.tenant.name, float64(len(s.agents)))
		}
	}
}

package queue_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// slotRig plays jobs with semaphores, and judges each Poll by a plain model.
type slotRig struct {
	*testing.T
	cfg     queue.Config
	q, twin *queue.Queue // twin is a fork that gets the same calls
	now     offer.Time
	free    map[offer.AgentID]int // cpus
	limits  map[string]int
	jobs    []*slotJob
	made    int
	held    map[role.Name]time.Duration // slots × time
}

type slotJob struct {
	queue.Job
	cpus      int
	runs      time.Duration
	isEndless bool // another one follows it
	isStopped bool
	on        offer.AgentID
	ends      offer.Time
}

const slotAgentSize = 4

func wholeCPUs(n int) resource.Resources { return resource.MustParse(fmt.Sprint("cpus:", n)) }

func vendorJob(tenant role.Name, limit int, runs time.Duration) slotJob {
	return slotJob{Job: queue.Job{Role: tenant, Semaphore: "vendor", SemaphoreLimit: limit}, cpus: 1, runs: runs}
}

func newSlotRig(t *testing.T, cfg queue.Config, agents ...offer.AgentID) *slotRig {
	q, err := queue.New(cfg)
	require.NoError(t, err)

	r := &slotRig{T: t, cfg: cfg, q: q, twin: q.Fork()}
	r.free = map[offer.AgentID]int{}
	r.limits = map[string]int{}
	r.held = map[role.Name]time.Duration{}
	for _, id := range agents {
		r.addAgent(id)
	}
	return r
}

func (r *slotRig) both(call func(*queue.Queue) error) {
	require.NoError(r, call(r.q))
	require.NoError(r, call(r.twin))
}

func (r *slotRig) addAgent(id offer.AgentID) {
	r.free[id] = slotAgentSize
	r.both(func(q *queue.Queue) error {
		return q.AddAgent(r.now, offer.AgentSpec{ID: id, Total: wholeCPUs(slotAgentSize)})
	})
}

func (r *slotRig) replaceAgent(id offer.AgentID) {
	for _, j := range r.jobs {
		if j.on == id {
			r.vacate(j)
		}
	}

	r.both(func(q *queue.Queue) error { return q.RemoveAgent(r.now, id) })
	r.addAgent(id)
}

func (r *slotRig) restart() {
	next, err := queue.New(r.cfg)
	require.NoError(r, err)

	for _, g := range r.q.Agents() {
		require.NoError(r, next.AddAgent(r.now, g.Agent))
	}
	for _, s := range r.q.Jobs() {
		require.NoError(r, next.RestoreStatus(r.now, s))
	}
	r.q, r.twin = next, next.Fork()
}

func (r *slotRig) submit(j slotJob) *slotJob {
	r.made++
	j.ID = queue.JobID(fmt.Sprint(r.made))
	j.Needs = wholeCPUs(j.cpus)

	r.jobs = append(r.jobs, &j)
	r.limits[j.Semaphore] = j.SemaphoreLimit
	r.both(func(q *queue.Queue) error { return q.Submit(r.now, j.Job) })
	return &j
}

func (r *slotRig) flood(n int, j slotJob) {
	j.isEndless = true
	for range n {
		r.submit(j)
	}
}

func (r *slotRig) update(j *slotJob) {
	r.limits[j.Semaphore] = j.SemaphoreLimit
	r.both(func(q *queue.Queue) error { return q.Update(r.now, j.Job) })
}

func (r *slotRig) vacate(j *slotJob) {
	if j.on != "" {
		r.free[j.on] += j.cpus
	}
	j.on, j.isStopped = "", false
}

func (r *slotRig) cancel(j *slotJob) {
	r.vacate(j)
	r.jobs = slices.DeleteFunc(r.jobs, func(other *slotJob) bool { return other == j })
	r.both(func(q *queue.Queue) error { return q.Cancel(r.now, j.ID) })
}

func (r *slotRig) end(j *slotJob) {
	if j.isStopped {
		r.vacate(j)
		r.both(func(q *queue.Queue) error { return q.Requeue(r.now, j.ID) })
		return
	}

	r.cancel(j)
	if j.isEndless {
		r.submit(*j)
	}
}

func (r *slotRig) count(is func(*slotJob) bool) (n int) {
	for _, j := range r.jobs {
		if is(j) {
			n++
		}
	}
	return n
}

func (r *slotRig) freeSlots(name string) int {
	return r.limits[name] - r.count(func(j *slotJob) bool { return j.Semaphore == name && j.on != "" })
}

func (r *slotRig) find(id queue.JobID) *slotJob {
	return r.jobs[slices.IndexFunc(r.jobs, func(j *slotJob) bool { return j.ID == id })]
}

func (r *slotRig) fits(j *slotJob) bool {
	for id, free := range r.free {
		if free >= j.cpus && (j.Hosts == nil || j.Hosts[0] == id) {
			return true
		}
	}
	return false
}

func (r *slotRig) poll() {
	var out, same queue.Batch
	r.q.Poll(r.now, &out)
	r.twin.Poll(r.now, &same)
	require.Equal(r, out.Start, same.Start, "a fork decides alike")

	for _, start := range out.Start {
		j := r.find(start.Job)
		require.True(r, j.Semaphore == "" || r.freeSlots(j.Semaphore) > 0, "job %s starts without a slot", j.ID)
		j.on, j.ends = start.On[0], r.now.Add(j.runs)
		r.free[j.on] -= j.cpus
	}
	for _, stop := range out.Stop {
		j := r.find(stop.Job)
		j.isStopped, j.ends = true, r.now.Add(time.Second)
	}

	for _, j := range r.jobs {
		if mayStart := j.on == "" && j.Key == "" && !j.Hold; mayStart && r.fits(j) {
			r.judgeWait(j)
		}
	}
}

// judgeWait looks for an excuse why a job waits although it fits.
func (r *slotRig) judgeWait(j *slotJob) {
	if j.Semaphore != "" && r.freeSlots(j.Semaphore) <= 0 {
		return
	}

	why := r.q.Why(j.ID)
	require.NotEqual(r, queue.NextPoll, why.Cause, "job %s", j.ID)
	if keepsRoom := r.cfg.Behind != queue.Pass || r.cfg.Reclaim != 0; keepsRoom {
		return
	}

	lacksRoom := func(k *slotJob) bool { return k.on == "" && k.cpus <= slotAgentSize && !r.fits(k) }
	mayKeep := r.count(func(k *slotJob) bool { return k.Semaphore == j.Semaphore && lacksRoom(k) })
	require.Equal(r, queue.Reason{Cause: queue.SemaphoreBusy, Resource: j.Semaphore}, why)
	require.LessOrEqual(r, r.freeSlots(j.Semaphore), mayKeep, "job %s waits beside a free slot", j.ID)

	until, ends := r.q.NextDeadline()
	require.True(r, ends && until.Sub(r.now) <= time.Hour, "a slot is kept without a bound")
}

// step plays the next event, or else goes to the given time.
func (r *slotRig) step(next offer.Time) {
	if at, due := r.q.NextDeadline(); due {
		next = min(next, at)
	}

	running := slices.DeleteFunc(slices.Clone(r.jobs), func(j *slotJob) bool { return j.on == "" })
	for _, j := range running {
		next = min(next, j.ends)
	}

	passed := next.Sub(r.now)
	r.now = next
	for _, j := range running {
		if j.Semaphore != "" {
			r.held[j.Role] += passed
		}
		if j.ends == next {
			r.end(j)
		}
	}
	r.poll()
}

func (r *slotRig) pass(d time.Duration) {
	for end := r.now.Add(d); r.now < end; {
		r.step(end)
	}
}

var slotTenants = []role.Name{"ann", "bob", "team/a", "team/b"}

func randomSlotJob(rng *rand.Rand) slotJob {
	j := slotJob{cpus: []int{1, 1, 1, 1, 2, 2, 4, 4, 9}[rng.IntN(9)], runs: time.Duration(1+rng.IntN(9)) * time.Second}
	j.Role = slotTenants[rng.IntN(len(slotTenants))]
	j.Priority = rng.IntN(5) / 3

	if j.Semaphore = []string{"", "", "vendor", "vendor", "database"}[rng.IntN(5)]; j.Semaphore != "" {
		j.SemaphoreLimit = 1 + rng.IntN(7)/3
	}
	if rng.IntN(6) == 0 {
		j.Key = "account"
	}
	if rng.IntN(4) == 0 {
		j.Hosts = []offer.AgentID{"m1"}
	}
	return j
}

func (r *slotRig) disturb(rng *rand.Rand) {
	r.submit(randomSlotJob(rng))

	switch j := r.jobs[rng.IntN(len(r.jobs))]; rng.IntN(30) {
	case 0:
		r.restart()
	case 1:
		r.replaceAgent("m2")
	case 2, 3:
		r.cancel(j)
	case 4, 5:
		r.twin = r.q.Fork()
		r.q.AgentsNeeded(offer.AgentSpec{Total: wholeCPUs(16)})
	case 6, 7, 8:
		other := randomSlotJob(rng)
		j.Priority, j.Hold = other.Priority, rng.IntN(4) == 0
		if j.on == "" {
			j.Semaphore, j.SemaphoreLimit = other.Semaphore, other.SemaphoreLimit
		}
		r.update(j)
	}
}

// judgeShares floods the semaphore. The hopeless jobs of the history still wait for it.
func (r *slotRig) judgeShares(rng *rand.Rand) {
	const span = 200 * time.Second

	limit, weight := 1+rng.IntN(4), float64(1+rng.IntN(3))
	r.both(func(q *queue.Queue) error { return q.SetWeights(r.now, role.Weight{Role: "ann", Weight: weight}) })
	for _, tenant := range slotTenants {
		r.flood(limit+1, vendorJob(tenant, limit, time.Duration(limit*(500+rng.IntN(1500)))*time.Millisecond))
	}

	r.pass(span / 2)
	clear(r.held)
	r.pass(span)

	all := time.Duration(limit) * span
	team := r.held["team/a"] + r.held["team/b"]
	require.Equal(r, all, r.held["ann"]+r.held["bob"]+team, "no slot has leaked")
	require.InDelta(r, weight/(weight+2), float64(r.held["ann"])/float64(all), .05)
	require.InDelta(r, 1/(weight+2), float64(team)/float64(all), .05)

	quiet := r.submit(vendorJob("quiet", limit, time.Second))
	for made := r.made; r.made == made; {
		r.step(r.now.Add(span))
	}
	require.NotEmpty(r, quiet.on, "a quiet tenant gets the next slot")
}

func TestSemaphoresInRandomHistories(t *testing.T) {
	guarantee := []quota.Config{{Role: "bob", Guarantees: wholeCPUs(4).Quantities()}}
	configs := []queue.Config{
		{Behind: queue.Pass},
		{},
		{Behind: queue.Wait},
		{Reclaim: queue.ForShares | queue.ForPriority},
		{Reclaim: queue.ForGuarantees | queue.ForPriority, MinRun: 3 * time.Second, Quota: guarantee},
	}

	for seed := range long.Or(t, 150, 5) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(uint64(seed), 0))
			r := newSlotRig(t, configs[seed%len(configs)], "m1", "m2")
			for range 100 {
				r.disturb(rng)
				r.pass(time.Duration(rng.IntN(3)) * time.Second)
				require.NoError(t, r.q.Check())
			}

			r.pass(2 * time.Hour)
			require.Zero(t, r.count(func(j *slotJob) bool { return !j.Hold && j.cpus <= slotAgentSize }), "all possible jobs have run")
			r.judgeShares(rng)
		})
	}
}

// missThrice returns a large job for which the only slot is now kept. It has waited for its agent three times, and the last job there stays.
func missThrice(t *testing.T, search time.Duration) (r *slotRig, large, inItsWay *slotJob) {
	r = newSlotRig(t, queue.Config{Behind: queue.Pass}, "m1", "m2")
	occupy := func() {
		inItsWay = r.submit(slotJob{Job: queue.Job{Role: "plain", Hosts: []offer.AgentID{"m1"}}, cpus: 1, runs: 1000 * time.Hour})
		r.poll()
	}
	occupy()

	spec := vendorJob("large", 1, time.Second)
	spec.cpus, spec.Hosts = slotAgentSize, []offer.AgentID{"m1"}
	large = r.submit(spec)
	r.poll()

	spec = vendorJob("small", 1, 1000*time.Hour)
	spec.Hosts = []offer.AgentID{"m2"}
	for range 3 {
		small := r.submit(spec)
		r.pass(search)
		require.NotEmpty(t, small.on)

		r.cancel(inItsWay)
		r.poll()
		occupy()
		r.cancel(small)
		r.poll()
	}
	return r, large, inItsWay
}

func TestSlotIsKeptForALargeJob(t *testing.T) {
	r, large, inItsWay := missThrice(t, time.Minute)
	small := r.submit(vendorJob("small", 1, time.Hour))
	r.pass(time.Minute)
	require.Contains(t, r.q.Explain(small.ID), `semaphore "vendor"`)

	r.cancel(inItsWay)
	r.poll()
	require.NotEmpty(t, large.on)
}

func TestKeptSlotHasATimeBound(t *testing.T) {
	for search, bound := range map[time.Duration]time.Duration{time.Second: 10 * time.Second, time.Minute: 2 * time.Minute, 5 * time.Hour: time.Hour} {
		r, _, _ := missThrice(t, search)
		small := r.submit(vendorJob("small", 1, time.Hour))
		r.pass(bound - 1)
		require.Empty(t, small.on)

		r.pass(2)
		require.NotEmpty(t, small.on)
	}
}

func TestNoSlotIsKeptForAJobWhoseAgentHasGone(t *testing.T) {
	r, _, _ := missThrice(t, time.Minute)
	small := r.submit(vendorJob("small", 1, time.Hour))
	r.both(func(q *queue.Queue) error { return q.RemoveAgent(r.now, "m1") })
	r.poll()
	require.NotEmpty(t, small.on)
}

func TestAgentsNeededCountsOnlyJobsWithASlot(t *testing.T) {
	for _, hasKeys := range []bool{false, true} {
		r := newSlotRig(t, queue.Config{})
		for i := range 150 {
			j := vendorJob("ann", 100, time.Second)
			if hasKeys {
				j.Key = fmt.Sprint(i)
			}
			r.submit(j)
		}

		r.poll()
		require.Equal(t, []int{100 / 4}, r.q.AgentsNeeded(offer.AgentSpec{Total: wholeCPUs(4)}))
	}
}

func TestBadSemaphoresAreRefused(t *testing.T) {
	r := newSlotRig(t, queue.Config{}, "m1")
	running := r.submit(vendorJob("ann", 1, time.Hour))
	r.poll()

	for _, c := range []struct {
		name  string
		limit int
		cure  string
	}{
		{"vendor", 0, "1 or more"},
		{"vendor", -1, "1 or more"},
		{"", 3, "set its name"},
		{"\xff", 3, "UTF-8"},
		{strings.Repeat("x", 257), 3, "at most 256 bytes"},
		{"other", 3, "its Semaphore cannot change"},
	} {
		j := running.Job
		j.Semaphore, j.SemaphoreLimit = c.name, c.limit
		err := r.q.Update(0, j)
		require.ErrorIs(t, err, queue.ErrJob)
		require.ErrorContains(t, err, c.cure)
	}
}

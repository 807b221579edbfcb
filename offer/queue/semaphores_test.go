package queue_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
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
func (r *slotRig) judgeShares(rng *rand.Rand, unfairShares *long.Tolerance) {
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
	if assert.InDelta(unfairShares, weight/(weight+2), float64(r.held["ann"])/float64(all), .05, r.Name()) {
		assert.InDelta(unfairShares, 1/(weight+2), float64(team)/float64(all), .05, r.Name())
	}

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

	// In 1 of 1,200 histories, a share is off by more than .05. So more than 3 of a run miss in one run of 100,000.
	unfairShares := long.Tolerate(t, 0, 3)
	for seed := range long.Seeds(t, long.Or(t, 150, 2)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 0))
			r := newSlotRig(t, configs[seed%uint64(len(configs))], "m1", "m2")
			for range 100 {
				r.disturb(rng)
				r.pass(time.Duration(rng.IntN(3)) * time.Second)
				require.NoError(t, r.q.Check())
			}

			r.pass(2 * time.Hour)
			require.Zero(t, r.count(func(j *slotJob) bool { return !j.Hold && j.cpus <= slotAgentSize }), "all possible jobs have run")
			r.judgeShares(rng, unfairShares)
		})
	}
}

// outlasting is a run time that no test reaches.
const outlasting = 1000 * time.Hour

// blockedRig has large jobs that need all of m1, where another job stays. Small jobs on m2 hold all slots.
type blockedRig struct {
	*slotRig
	large, small slotJob // patterns
	inTheWay     *slotJob
	holders      []*slotJob
}

func newBlockedRig(t *testing.T, slots int) *blockedRig {
	r := &blockedRig{slotRig: newSlotRig(t, queue.Config{Behind: queue.Pass}, "m1", "m2")}
	r.occupy()

	r.large = vendorJob("large", slots, time.Minute)
	r.large.cpus, r.large.Hosts = slotAgentSize, []offer.AgentID{"m1"}
	r.flood(2*slots, r.large)
	r.poll()

	r.small = vendorJob("small", slots, outlasting)
	r.small.Hosts = []offer.AgentID{"m2"}
	for range slots {
		r.holders = append(r.holders, r.submit(r.small))
	}
	r.poll()
	return r
}

func (r *blockedRig) occupy() {
	r.inTheWay = r.submit(slotJob{Job: queue.Job{Role: "plain", Hosts: []offer.AgentID{"m1"}}, cpus: 1, runs: outlasting})
	r.poll()
}

// miss frees m1 for a moment.
func (r *blockedRig) miss() {
	r.cancel(r.inTheWay)
	r.poll()
	r.occupy()
}

// reopen frees all slots while only large jobs wait. Then the small jobs return.
func (r *blockedRig) reopen() {
	for _, j := range r.holders {
		r.cancel(j)
	}
	r.poll()

	r.flood(len(r.holders), r.small)
	r.poll()
}

func TestSlotIsKeptForALargeJob(t *testing.T) {
	r := newBlockedRig(t, 1)
	r.miss()
	r.reopen()
	r.pass(time.Minute)
	require.Contains(t, r.q.Explain(r.jobs[len(r.jobs)-1].ID), `semaphore "vendor"`)

	r.cancel(r.inTheWay)
	r.poll()
	require.Zero(t, r.free["m1"])
}

func TestNoSlotIsKeptBeforeAMiss(t *testing.T) {
	r := newBlockedRig(t, 4)
	r.reopen()
	require.Zero(t, r.freeSlots("vendor"))
}

func TestOnlyAShareIsKeptAndOnlyForAnHour(t *testing.T) {
	for slots, share := range map[int]int{1: 1, 2: 1, 4: 2} {
		r := newBlockedRig(t, slots)
		r.miss()
		r.inTheWay.Takes = outlasting // so it is expected to end
		r.update(r.inTheWay)

		r.reopen()
		r.pass(time.Hour - 1)
		require.Equal(t, share, r.freeSlots("vendor"))

		r.pass(1)
		require.Zero(t, r.freeSlots("vendor"))

		r.pass(time.Minute)
		r.end(r.jobs[len(r.jobs)-1])
		r.poll()
		require.Zero(t, r.freeSlots("vendor"), "another hour needs another miss")
	}
}

func TestNoSlotIsKeptIfWaitingCannotHelp(t *testing.T) {
	for name, change := range map[string]func(*blockedRig){
		"its agent has gone": func(r *blockedRig) {
			r.both(func(q *queue.Queue) error { return q.RemoveAgent(r.now, "m1") })
		},
		"its role has a limit": func(r *blockedRig) {
			r.both(func(q *queue.Queue) error { return q.SetQuota(r.now, quotaOf("large", "", "cpus:2")) })
		},
		"its own jobs fill the agent": func(r *blockedRig) { r.cancel(r.inTheWay) },
	} {
		r := newBlockedRig(t, 4)
		r.miss()
		r.reopen()
		require.Equal(t, 2, r.freeSlots("vendor"))

		change(r)
		r.poll()
		require.Zero(t, r.freeSlots("vendor"), name)
	}
}

func TestNoSlotIsKeptBehindALastingJob(t *testing.T) {
	r := newBlockedRig(t, 4)
	r.miss()
	r.pass(10 * time.Minute)
	r.reopen()
	r.pass(55 * time.Minute) // after an hour, a job without an estimate counts as lasting

	r.submit(r.small)
	r.poll()
	require.Zero(t, r.freeSlots("vendor"))
}

// Each Poll asks whether a kept slot can still help its job. The jobs of one agent have very different ages here, as after some churn.
func TestOneAgentShowsThatAKeptSlotCanHelp(t *testing.T) {
	const agents, cpus = 50, 8
	for _, tooSmall := range []int{0, 40, agents - 1} {
		sizes := slices.Repeat([]string{fmt.Sprint("cpus:", cpus)}, agents)
		for i := range tooSmall {
			sizes[i] = fmt.Sprint("cpus:", cpus-1)
		}

		f := newFloor(t, queue.Config{Fill: queue.Spread}, sizes...)
		f.add(agents*cpus-tooSmall, "plain", 1, time.Minute)
		f.settle()

		large := f.add(1, "large", cpus, time.Minute, func(j *queue.Job) {
			j.Semaphore = "vendor"
			j.SemaphoreLimit = 1
		})
		f.settle()

		lifts, canGain := f.LiftsToGainRoom(large)
		require.True(t, canGain)
		require.Equal(t, cpus, lifts)
		require.Equal(t, cpus, f.RunsSeenToGainRoom(large), "behind %d agents that are too small", tooSmall)
	}
}

// A third tenant needs no slot, and keeps all agents busy.
func TestPropertyLargeJobsGetTheirShareOfSlots(t *testing.T) {
	// In 2 of 885 cases, ann has only about 2.65 slots. So more than 2 cases of a run miss in less than one run of 10,000.
	shortShares := long.Tolerate(t, 0, 2)
	eachSeed(t, 20, 1, func(seed uint64) {
		const span = 200 * time.Second
		rng := rand.New(rand.NewPCG(seed, 2))
		about := func(d time.Duration) time.Duration { return d/2 + time.Duration(rng.Int64N(int64(d))) }

		r := newSlotRig(t, queue.Config{Weights: []role.Weight{{Role: "ann", Weight: 3}}}, "m1", "m2", "m3", "m4", "m5")
		for range 25 {
			r.flood(1, slotJob{Job: queue.Job{Role: "cy"}, cpus: 1, runs: about(20 * time.Second)})
		}
		for i, tenant := range []role.Name{"bob", "ann"} {
			for range 8 {
				j := vendorJob(tenant, 4, about(4*time.Second))
				j.cpus += i * (2 + int(seed%2))
				r.flood(1, j)
			}
			r.pass(span)
		}

		clear(r.held)
		r.pass(span)
		assert.InDelta(shortShares, 3, float64(r.held["ann"])/float64(span), .3, "seed %d", seed)
		require.InDelta(t, 1, float64(r.held["bob"])/float64(span), .3, "seed %d", seed)
	})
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

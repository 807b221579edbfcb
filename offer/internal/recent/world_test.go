package recent_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// The tests play the same tenants on the allocator and on the queue, and judge only the starts of jobs.

// A tenant has callers. Each submits its next job when the last one has ended.
type tenant struct {
	role    role.Name
	weight  float64       // 0: 1
	cpus    int           // 0: 1
	takes   time.Duration // on average; 0: a minute
	callers int
	hosts   []offer.AgentID

	needs            resource.Resources
	waiting, running int
	starts           int     // in the last play,
	work             float64 // and their cpu minutes
}

type job struct {
	tenant *tenant
	id     queue.JobID
	agent  offer.AgentID
	end    offer.Time
}

type engine interface {
	AddAgent(offer.Time, offer.AgentSpec) error
	NextDeadline() (offer.Time, bool)
	join(*tenant)
	submit(*tenant)
	poll()
	finish(job)
	fork()
	explain(*tenant) string
}

type world struct {
	*testing.T
	engine
	random  *rand.Rand
	now     offer.Time
	agents  int
	tenants map[role.Name]*tenant
	running []job // by their ends
}

// onBoth runs a test on the allocator and on the queue. The allocator takes only the half-life from cfg.
func onBoth(t *testing.T, cfg queue.Config, test func(*world)) {
	t.Run("allocator", func(t *testing.T) {
		rules := offer.DefaultRules(offer.V2)
		rules.Interval, rules.HalfLife = time.Hour, cfg.HalfLife
		a, err := offer.New(offer.Config{Rules: rules})
		require.NoError(t, err)

		w := newWorld(t)
		w.engine = &onAllocator{a, w}
		test(w)
		require.NoError(t, a.Check())
	})
	t.Run("queue", func(t *testing.T) { test(newQueueWorld(t, cfg)) })
}

func newWorld(t *testing.T) *world {
	return &world{T: t, random: rand.New(rand.NewPCG(1, 2)), tenants: map[role.Name]*tenant{}}
}

func newQueueWorld(t *testing.T, cfg queue.Config) *world {
	q, err := queue.New(cfg)
	require.NoError(t, err)

	w := newWorld(t)
	w.engine = &onQueue{Queue: q, w: w, latest: map[*tenant]queue.JobID{}}
	return w
}

func (w *world) must(err error) {
	if err != nil {
		w.Fatal(err)
	}
}

func slots(n int) resource.Resources {
	return resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d", n, 64*n))
}

func (w *world) addAgents(n, cpus int) (ids []offer.AgentID) {
	for range n {
		w.agents++
		id := offer.AgentID(fmt.Sprint("agent", w.agents))
		w.must(w.AddAgent(w.now, offer.AgentSpec{ID: id, Total: slots(cpus)}))
		ids = append(ids, id)
	}
	return ids
}

// add adds n equal tenants. Their roles begin with that of like.
func (w *world) add(n int, like tenant) (list []*tenant) {
	like.weight = cmp.Or(like.weight, 1)
	like.cpus = cmp.Or(like.cpus, 1)
	like.takes = cmp.Or(like.takes, time.Minute)
	like.needs = slots(like.cpus)

	for range n {
		t := new(like)
		t.role += role.Name(fmt.Sprint("t", len(w.tenants)))
		w.tenants[t.role] = t
		w.join(t)
		w.call(t)
		list = append(list, t)
	}
	return list
}

func (w *world) call(t *tenant) {
	for t.waiting+t.running < t.callers {
		t.waiting++
		w.submit(t)
	}
}

func (w *world) start(j job) {
	t := j.tenant
	takes := t.takes/2 + time.Duration(w.random.Int64N(int64(t.takes)))
	t.waiting--
	t.running++
	t.starts++
	t.work += float64(t.cpus) * takes.Minutes()

	j.end = w.now.Add(takes)
	at, _ := slices.BinarySearchFunc(w.running, j, func(a, b job) int { return cmp.Compare(a.end, b.end) })
	w.running = slices.Insert(w.running, at, j)
}

// step ends one job, and returns its tenant.
func (w *world) step() *tenant {
	for {
		at, due := w.NextDeadline()
		if !due || len(w.running) > 0 && at >= w.running[0].end {
			break
		}
		w.now = max(w.now, at)
		w.poll()
	}

	j := w.running[0]
	w.running = w.running[1:]
	w.now = j.end
	w.finish(j)
	j.tenant.running--
	w.call(j.tenant)
	return j.tenant
}

// play ends so many jobs, and counts the starts anew.
func (w *world) play(jobs int) {
	for _, t := range w.tenants {
		t.starts, t.work = 0, 0
	}
	for range jobs {
		w.step()
	}
}

func workOf(list []*tenant) (sum float64) {
	for _, t := range list {
		sum += t.work
	}
	return sum
}

type onQueue struct {
	*queue.Queue
	w      *world
	jobs   int
	latest map[*tenant]queue.JobID
}

func (e *onQueue) join(t *tenant) {
	e.w.must(e.SetWeights(e.w.now, role.Weight{Role: t.role, Weight: t.weight}))
}

func (e *onQueue) submit(t *tenant) {
	e.jobs++
	e.latest[t] = queue.JobID(fmt.Sprint(e.jobs))
	e.w.must(e.Submit(e.w.now, queue.Job{ID: e.latest[t], Role: t.role, Needs: t.needs, Hosts: t.hosts, Data: t}))
}

func (e *onQueue) poll() {
	var out queue.Batch
	e.Poll(e.w.now, &out)
	if len(out.Stop) > 0 {
		e.w.Fatal("stops:", out.Stop)
	}

	for _, s := range out.Start {
		e.w.start(job{tenant: s.Data.(*tenant), id: s.Job})
	}
}

func (e *onQueue) finish(j job)             { e.w.must(e.Finish(e.w.now, j.id)) }
func (e *onQueue) fork()                    { e.Queue = e.Fork() }
func (e *onQueue) explain(t *tenant) string { return e.Explain(e.latest[t]) }

// onAllocator has a framework for each tenant.
type onAllocator struct {
	*offer.Allocator
	w *world
}

func (t *tenant) framework() offer.FrameworkID {
	return offer.FrameworkID(fmt.Sprintf("%x", string(t.role)))
}

func (e *onAllocator) join(t *tenant) {
	e.w.must(e.SetWeights(e.w.now, []role.Weight{{Role: t.role, Weight: t.weight}}))
	e.w.must(e.AddFramework(e.w.now, offer.FrameworkSpec{ID: t.framework(), Roles: []role.Name{t.role}}))
}

func (e *onAllocator) submit(t *tenant) {
	shape := offer.Shape{Unit: t.needs.Quantities(), Count: t.waiting, Hosts: t.hosts}
	e.w.must(e.SetHint(e.w.now, t.framework(), t.role, &offer.Hint{Shapes: []offer.Shape{shape}}))
}

func (e *onAllocator) poll() {
	var out offer.Batch
	e.Poll(e.w.now, &out)

	for _, o := range out.Offers {
		t := e.w.tenants[o.Role]
		var reply offer.Reply
		for t.waiting > 0 && o.Resources.Contains(reply.Used.Add(t.needs)) {
			reply.Used = reply.Used.Add(t.needs)
			e.w.start(job{tenant: t, agent: o.Agent})
		}

		_, err := e.Answer(e.w.now, reply, o.ID)
		e.w.must(err)
		e.submit(t)
	}
}

func (e *onAllocator) finish(j job) {
	t := j.tenant
	e.w.must(e.ReleaseTask(e.w.now, offer.Task{Allocation: offer.Allocation{Framework: t.framework(), Role: t.role, Agent: j.agent}, Resources: t.needs}))
}

func (e *onAllocator) fork()                    { e.Allocator = e.Fork() }
func (e *onAllocator) explain(t *tenant) string { return e.ExplainPast(t.framework(), t.role) }

// Package crowd plays unlike tenants on a few slots, in virtual time: on a cluster, on the job queue, and on a model of fair queueing.
// It records only what a tenant can see, which is when its jobs start.
package crowd

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/inproc"
)

// Forever is the run time of jobs that do not end within a story.
const Forever = 1000 * time.Hour

// A Story has equal workers, and their tenants. Each job needs one cpu.
type Story struct {
	Seed       uint64
	Workers    int
	CPUs, GPUs int // of each worker
	Servers    int // of a cluster; each call goes to a random one. 0: 1
	Classes    []Class
	OneRole    bool // all tenants share one role, and so one line

	WarmUp, Measured time.Duration
}

// A Class is a number of tenants with the same habits.
type Class struct {
	Name      string
	Tenants   int
	Weight    int // 0: 1
	Guarantee int // cpus
	GPUs      int // of a job

	Takes     time.Duration // a job takes from half of that to one and a half times,
	HeavyTail bool          // and with this, a few take up to 32 times longer

	Arrives time.Duration
	Calls   int           // each tenant always has so many calls open; or else
	Every   time.Duration // the mean time between two calls of the class
}

// A Result says what a class got in the measured time.
type Result struct {
	CPUs   float64         // that it held on average
	waits  []time.Duration // sorted; also of the calls that still wait
	passes []int           // the same for the jobs that started during each wait, without those of guaranteed tenants
}

// Wait returns a percentile of the waits.
func (r Result) Wait(percentile int) time.Duration {
	return r.waits[(len(r.waits)-1)*percentile/100]
}

// Passes returns a percentile of the numbers of jobs that started while a call waited.
func (r Result) Passes(percentile int) int {
	return r.passes[(len(r.passes)-1)*percentile/100]
}

// An Engine prepares a world. Its result takes a call, and passes it to world.start in its turn.
type Engine func(*world) (submit func(*call))

type tenant struct {
	Class
	role   role.Name
	needs  resource.Resources
	random *rand.Rand // its own, so that it has the same jobs on each engine
	result *Result
}

type call struct {
	*tenant
	id           queue.JobID
	came         offer.Time
	startsBefore int // world.starts when it came
	length       time.Duration
	started      bool
}

func (c *call) job() queue.Job { return queue.Job{ID: c.id, Role: c.role, Needs: c.needs} }

type world struct {
	Story
	*inproc.Cluster // it is also the clock of the engines that need no cluster

	weights []role.Weight // of all roles
	quota   []quota.Config

	submit      func(*call)
	calls       map[queue.JobID]*call
	starts      int        // of tenants without a guarantee
	from, until offer.Time // the measured time
}

// Play returns a result for each class.
func (s Story) Play(on Engine) ([]Result, error) {
	w := &world{Story: s, Cluster: inproc.NewClusterOn(inproc.Config{Seed: 1}), calls: map[queue.JobID]*call{}}
	defer w.Close()

	results := make([]Result, len(s.Classes))
	classes := make([][]*tenant, len(s.Classes))
	for i, class := range s.Classes {
		for range class.Tenants {
			classes[i] = append(classes[i], w.addTenant(class, &results[i]))
		}
	}

	w.submit = on(w)
	if err := w.Err(); err != nil {
		return nil, err
	}

	w.from = w.Now().Add(s.WarmUp)
	w.until = w.from.Add(s.Measured)
	for i, class := range s.Classes {
		w.After(class.Arrives, func() { w.arrive(class, classes[i]) })
	}
	w.Advance(s.WarmUp + s.Measured)

	for _, c := range w.calls {
		if !c.started {
			w.recordWait(c)
		}
	}
	for _, r := range results {
		slices.Sort(r.waits)
		slices.Sort(r.passes)
	}
	return results, w.Err()
}

// ok reports whether err is nil. Otherwise the story fails.
func (w *world) ok(err error) bool {
	if err != nil {
		w.Fail(err)
	}
	return err == nil
}

func slots(cpus, gpus int) resource.Resources {
	return resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d;gpus:%d", cpus, 64*cpus, gpus))
}

func (w *world) addTenant(class Class, result *Result) *tenant {
	number := len(w.weights)
	t := &tenant{
		Class:  class,
		role:   role.Name(fmt.Sprint(class.Name, number)),
		needs:  slots(1, class.GPUs),
		random: rand.New(rand.NewPCG(w.Seed, uint64(number))),
		result: result,
	}
	t.Weight = cmp.Or(t.Weight, 1)
	w.weights = append(w.weights, role.Weight{Role: t.role, Weight: float64(t.Weight)})

	if t.Guarantee > 0 {
		w.quota = append(w.quota, quota.Config{Role: t.role, Guarantees: slots(t.Guarantee, 0).Quantities()})
	}
	if w.OneRole {
		t.role = w.weights[0].Role
	}
	return t
}

// around returns between half of mean and one and a half times.
func (t *tenant) around(mean time.Duration) time.Duration {
	return mean/2 + time.Duration(t.random.Int64N(int64(mean)))
}

func (t *tenant) runTime() time.Duration {
	length := t.around(t.Takes)
	longest := 32 * length
	for t.HeavyTail && length < longest && t.random.IntN(4) == 0 {
		length *= 2
	}
	return length
}

func (w *world) arrive(class Class, tenants []*tenant) {
	for range class.Calls {
		for _, t := range tenants {
			w.call(t)
		}
	}

	if class.Every > 0 {
		w.callInTurn(tenants, 0)
	}
}

func (w *world) callInTurn(tenants []*tenant, turn int) {
	t := tenants[turn%len(tenants)]
	w.call(t)
	w.After(t.around(t.Every), func() { w.callInTurn(tenants, turn+1) })
}

func (w *world) call(t *tenant) {
	c := &call{tenant: t, id: queue.JobID(fmt.Sprint(len(w.calls))), came: w.Now(), startsBefore: w.starts, length: t.runTime()}
	w.calls[c.id] = c
	w.submit(c)
}

// start runs the job of c, and then calls finish.
func (w *world) start(c *call, finish func()) {
	c.started = true
	w.recordWait(c)
	if c.Guarantee == 0 {
		w.starts++
	}

	from := max(w.Now(), w.from)
	until := min(w.Now().Add(c.length), w.until)
	c.result.CPUs += float64(max(until.Sub(from), 0)) / float64(w.Measured)

	w.After(c.length, finish)
}

func (w *world) recordWait(c *call) {
	if w.Now() >= w.from {
		c.result.waits = append(c.result.waits, w.Now().Sub(c.came))
		c.result.passes = append(c.result.passes, w.starts-c.startsBefore)
	}
}

// reply tells the caller that c has ended.
func (w *world) reply(c *call) {
	if c.Calls > 0 {
		w.call(c.tenant)
	}
}

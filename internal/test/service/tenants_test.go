package service_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Tenants call Do, some with bad jobs, on workers of several kinds. Every good job returns its own result soon, and every bad one ends.
// In the end the service is deployed, and takes new calls at once.
func TestNoTenantHarmsAnother(t *testing.T) {
	seeds := long.Rand(t)
	for i := range max(*stories, long.Or(t, 60, 1)) {
		t.Run(fmt.Sprint(i), newTenantsStory(seeds.Uint64()).play)
	}
}

// A trouble is what is wrong or odd about a job.
type trouble string

const (
	crashesWorker  trouble = "crashes its worker"
	panics         trouble = "panics"
	hugeLabel      trouble = "has a label that no message holds"
	refusedInput   trouble = "has an input that the master refuses"
	latinLabel     trouble = "has a label in Latin-1"
	latinHost      trouble = "names a host in Latin-1"
	misspelt       trouble = "calls a function that no worker has"
	executorData   trouble = "gives its executor data"
	executorName   trouble = "gives its executor a name"
	executorMemory trouble = "gives its executor memory"
	borrowedID     trouble = "gives its executor the id of another function"
)

var (
	fatalTroubles    = []trouble{crashesWorker, panics, hugeLabel, refusedInput, latinLabel, latinHost, misspelt}
	harmlessTroubles = []trouble{executorData, executorName, executorMemory, borrowedID}
)

func newTenantsStory(seed uint64) story {
	r := rand.New(rand.NewPCG(seed, 0))
	upTo := func(seconds ...int) time.Duration {
		return time.Duration(r.IntN(1000*oneOf(r, seconds...))) * time.Millisecond
	}
	line := lineSpec{mbit: 1000, delay: oneOf[time.Duration](r, 0, 1, 5) * time.Millisecond}

	s := story{seed: seed, checkpoint: r.IntN(2) == 0, aware: r.IntN(2) == 0, callsDo: true}
	s.deploy = &deploy{how: oneOf(r, stop, crash), takes: upTo(1, 10), losesWorker: r.IntN(3) == 0}
	if r.IntN(2) == 0 {
		s.scheduler = &line
	}

	functions := []string{commonFunction}
	for range 1 + r.IntN(3) {
		w := workerSpec{slots: oneOf(r, 1, 4, 20), line: line, disk: r.IntN(2) == 0}
		w.speciality = oneOf(r, "resize", "mail")
		w.restartsIn = upTo(1, 10, 50)
		s.workers = append(s.workers, w)
		functions = append(functions, w.speciality)
	}

	newWave := func(jobs int) wave {
		return wave{at: upTo(1, 60), takes: upTo(1, 20), jobs: jobs, slowToStop: r.IntN(4) == 0,
			tenant: oneOf[role.Name](r, "ann", "bob", "eve"), function: oneOf(r, functions...), unnamed: r.IntN(2) == 0}
	}
	for range 2 + r.IntN(3) {
		s.waves = append(s.waves, newWave(1+r.IntN(12)))
	}
	for range 1 + r.IntN(4) {
		bad := newWave(1 + r.IntN(2))
		bad.trouble = oneOf(r, crashesWorker, oneOf(r, fatalTroubles...), oneOf(r, harmlessTroubles...))
		bad.at = oneOf(r, s.waves...).at
		bad.takes = oneOf(r, 0, bad.takes)
		s.waves = append(s.waves, bad)
	}

	// None of these faults may count against a job.
	for range oneOf(r, 0, 0, 2, 8) {
		f := fault{at: upTo(120), lasts: upTo(1, 10), kind: stop, machine: 1 + r.IntN(len(s.workers))}
		if r.IntN(4) == 0 {
			f.kind, f.machine = oneOf(r, stop, crash), 0
		}
		s.faults = append(s.faults, f)
	}
	return s
}

var hugeText = sync.OnceValue(func() string { return strings.Repeat("x", 17<<20) })

// spoil gives a call the trouble of its job.
func (j *job) spoil(spec *queue.Job, task *msg.TaskInfo) {
	switch j.trouble {
	case hugeLabel:
		task.Labels = []resource.Label{{Key: "notes", Value: new(hugeText())}}
	case refusedInput:
		task.Data = make([]byte, 1<<20+1)
	case latinLabel:
		task.Labels = []resource.Label{{Key: "gr\xf6\xdfe"}}
	case latinHost:
		spec.Hosts = []offer.AgentID{"z\xfcrich"}
	case misspelt:
		task.Executor.ID += "s"
	case executorData:
		task.Executor.Data = []byte(j.id)
	case executorName:
		task.Executor.Name = "for " + j.id
	case executorMemory:
		task.Executor.Resources = resource.MustParse("mem:1")
	case borrowedID:
		task.Executor = &msg.ExecutorInfo{ID: commonFunction, Name: j.function}
		spec.Constraints = []offer.ConstraintGroup{{Attributes: []offer.Constraint{{Name: "proffer/function/" + j.function, Is: offer.Exists}}}}
	}
}

// crashWorker ends a process at once. Its supervisor starts the next one.
func (w *world) crashWorker(p *process, restartsIn time.Duration) {
	p.dead.Store(true)
	w.mu.Lock()
	for _, c := range w.connections {
		if c.client == p {
			c.hit.Store(true)
			c.reset()
		}
	}
	w.mu.Unlock()

	w.supervisors.Go(func() {
		defer p.machine.lock()()
		if p.machine.process == p && p.ctx.Err() == nil {
			w.inflict(p.machine, fault{kind: crash, lasts: restartsIn})
		}
	})
}

const maxStarts = 5

// mostCrashes returns how often one job may crash a worker. After an outage of the server, the count may begin anew.
func (s story) mostCrashes() int {
	most := maxStarts
	for _, f := range s.faults {
		if f.machine == 0 {
			most += maxStarts
		} else {
			most++ // the worker may have announced its stop
		}
	}
	return most
}

// troubleTime returns how long the jobs of tenants may take. Each wave may have only the smallest worker.
func (s story) troubleTime() (sum time.Duration) {
	if !s.callsDo {
		return 0
	}

	if len(s.promises) > 0 {
		sum = time.Minute // for which a prime suspect may close the only worker
	}

	slots, restart := math.MaxInt, time.Duration(0)
	for _, w := range s.workers {
		slots = min(slots, w.slots)
		restart = max(restart, w.restartsIn)
	}
	for _, r := range s.platform {
		if r.kills { // each job may need a worker to itself
			return s.timeOneByOne()
		}
		slots = min(slots, cmp.Or(r.slots, slots))
	}

	for _, w := range s.waves {
		sum += w.takes * time.Duration(w.jobs/slots)
		switch w.trouble {
		case crashesWorker:
			sum += time.Duration(w.jobs*maxStarts) * (w.takes + restart + 20*time.Second)
		case misspelt:
			sum += time.Minute
		}
	}
	return sum
}

// A deploy restarts the server and the scheduler, while calls without an id fill all slots.
type deploy struct {
	how         faultKind
	takes       time.Duration
	losesWorker bool // if there are several
}

func (w *world) playDeploy(d deploy) {
	time.Sleep(10 * time.Minute) // until then a master awaits the workers that were replaced during an outage
	for i, spec := range w.workers {
		for n := range spec.slots {
			w.table.add(&job{id: fmt.Sprint("orphan-", i, "-", n), wave: wave{takes: time.Hour, unnamed: true}, orphan: true})
		}
	}
	time.Sleep(time.Minute)

	workers := w.machines[1 : 1+len(w.workers)]
	servers := slices.Concat(w.machines[:1], w.machines[1+len(workers):])
	for _, m := range servers {
		w.end(m, d.how)
	}
	if d.losesWorker && len(workers) > 1 {
		w.end(workers[0], crash)
		workers = workers[1:]
	}
	time.Sleep(d.takes)
	for _, m := range servers {
		w.start(m)
	}

	named := &job{id: "named after the deploy"}
	unnamed := &job{id: "unnamed after the deploy", wave: wave{unnamed: true}}
	w.table.add(named)
	synctest.Wait()
	w.table.add(unnamed)
	w.await(time.Minute, func(j *job) bool { return !j.orphan })

	var returns []time.Time
	for _, m := range workers {
		returns = append(returns, time.Unix(0, m.registered.Load()))
	}
	slices.SortFunc(returns, time.Time.Compare)

	w.judgeStart(unnamed, returns[0])
	if len(workers) == len(w.workers) {
		w.judgeStart(named, returns[len(returns)-1])
	}
}

func (w *world) judgeStart(j *job, workerReturned time.Time) {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()
	if waited := j.started.Sub(workerReturned); waited >= time.Second {
		w.errorf("%q has waited %v beside a worker", j.id, waited)
	}
}

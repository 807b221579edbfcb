package service_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// A world plays one story.
type world struct {
	story
	t        *testing.T
	began    time.Time
	machines []*machine
	table    jobTable

	supervisors sync.WaitGroup
	firstCrash  atomic.Pointer[time.Time]

	mu          sync.Mutex
	server      *process // nil: the master is down
	connections []*connection
	calm        time.Time // by then all peers have noticed the last fault
}

type machine struct {
	name          string
	line          lineSpec
	program       func(*process) // starts its nodes
	process       *process
	starts, boots int
	disks         int           // that it has lost
	slots         int           // of a worker
	thaws         atomic.Int64  // the end of the latest freeze, in Unix nanoseconds
	registered    atomic.Int64  // a master last accepted its agent then
	inFault       chan struct{} // a lock for which virtual time does not wait
}

func (m *machine) lock() (unlock func()) {
	m.inFault <- struct{}{}
	return func() { <-m.inFault }
}

// A process is one run of a machine's program.
type process struct {
	machine *machine
	ctx     context.Context
	stop    context.CancelFunc
	nodes   []node
	running sync.WaitGroup
	serve   func(io.ReadWriteCloser) // of a master
	dead    atomic.Bool              // it has crashed: nothing that it still does counts
	leaves  atomic.Bool              // it stops in order
	working atomic.Int64             // calls of its functions
}

type node interface {
	Run(context.Context) error
	Close() error
}

func newWorld(t *testing.T, s story) *world {
	w := &world{story: s, t: t, began: time.Now(), table: jobTable{jobs: map[string]*job{}}}
	w.machines = []*machine{{name: "server", program: w.serverProgram()}}
	for i, spec := range s.workers {
		w.machines = append(w.machines, &machine{name: fmt.Sprint("worker-", i+1), line: spec.line, slots: spec.slots, program: w.workerProgram(spec)})
	}
	if s.scheduler != nil {
		w.machines = append(w.machines, &machine{name: "scheduler", line: *s.scheduler, program: w.schedulerProgram})
	}
	return w
}

func (w *world) run() {
	var faults, waves sync.WaitGroup
	inOrder := slices.SortedFunc(slices.Values(w.faults), func(a, b fault) int { return cmp.Compare(a.at, b.at) })
	for i, m := range w.machines {
		m.inFault = make(chan struct{}, 1)
		w.start(m)
		faults.Go(func() {
			for _, f := range inOrder {
				if f.machine == i {
					time.Sleep(f.at - time.Since(w.began))
					unlock := m.lock()
					w.inflict(m, f)
					unlock()
				}
			}
		})
	}
	for i, wave := range w.waves {
		waves.Go(func() {
			time.Sleep(wave.at)
			for n := range wave.jobs {
				w.table.add(&job{id: fmt.Sprintf("job-%d-%d", i, n), wave: wave})
			}
		})
	}
	w.playPlatform()
	faults.Wait()
	time.Sleep(time.Until(w.calm))
	w.table.add(&job{id: probe})
	w.await(time.Minute+2*w.transferTime()+w.troubleTime(), func(j *job) bool { return j.id == probe })
	waves.Wait()

	// A master waits up to 90 s for a lost worker.
	w.await(2*time.Minute+w.workTime()+3*w.transferTime()+w.troubleTime(), func(*job) bool { return true })
	time.Sleep(100 * time.Second) // a job may still end twice, or a link may break
	if len(w.platform) > 0 {
		w.judgeIdle()
	}
	for _, p := range w.promises {
		w.judgePromise(p)
	}
	if w.deploy != nil && !w.t.Failed() {
		w.playDeploy(*w.deploy)
	}

	for _, m := range slices.Backward(w.machines) {
		unlock := m.lock()
		w.end(m, stop)
		unlock()
	}
	w.supervisors.Wait()
	time.Sleep(time.Minute) // for functions that are slow to stop
}

// await fails the test unless these jobs end in time.
func (w *world) await(limit time.Duration, these func(*job) bool) {
	for since := time.Now(); ; time.Sleep(time.Second) {
		open := w.table.describeOpen(these)
		if open == "" {
			return
		}
		if time.Since(since) >= limit {
			w.errorf("after %v without a fault, %s", limit, open)
			return
		}
	}
}

func (w *world) errorf(format string, args ...any) {
	w.t.Errorf("at %v: %s", time.Since(w.began), fmt.Sprintf(format, args...))
}

func (w *world) tracef(format string, args ...any) {
	if *trace {
		w.t.Logf("%8.3f %.250s", time.Since(w.began).Seconds(), fmt.Sprintf(format, args...))
	}
}

func (w *world) inflict(m *machine, f fault) {
	w.tracef("FAULT %s: %s for %v", m.name, f.kind, f.lasts)
	switch f.kind {
	case reset:
		w.eachConnection(m, func(c *connection) { c.hit.Store(true); c.reset() })
	case freeze:
		recent := slices.ContainsFunc(w.machines, func(m *machine) bool { return time.Since(time.Unix(0, m.thaws.Load())) < 15*time.Second })
		thaws := time.Now().Add(f.lasts)
		m.thaws.Store(max(m.thaws.Load(), thaws.UnixNano()))
		w.calmAfter(f.lasts)
		w.eachConnection(m, func(c *connection) {
			if f.lasts > 10*time.Second || recent || time.Since(c.opened) < 5*time.Second { // a settled link outlasts one short freeze
				c.hit.Store(true)
			}
		})
	default:
		w.end(m, f.kind)
		time.Sleep(f.lasts)
		w.start(m)
	}
}

func (w *world) calmAfter(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if d > time.Until(w.calm) {
		w.calm = time.Now().Add(d)
	}
}

func (w *world) eachConnection(m *machine, do func(*connection)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range w.connections {
		if c.client == m.process || c.server == m.process {
			do(c)
		}
	}
}

func (w *world) start(m *machine) {
	w.tracef("START %s", m.name)
	p := &process{machine: m}
	p.ctx, p.stop = context.WithCancel(context.Background())
	m.process = p
	m.starts++
	m.program(p)
	if p.serve != nil {
		w.setServer(p)
	}
}

func (w *world) setServer(p *process) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.server = p
}

func (w *world) runNode(p *process, n node) {
	p.nodes = append(p.nodes, n)
	p.running.Go(func() {
		if err := n.Run(p.ctx); p.ctx.Err() == nil && !p.dead.Load() && !p.leaves.Load() {
			w.errorf("a node has ended by itself: %v", err)
		}
	})
}

func (w *world) end(m *machine, how faultKind) {
	p, since := m.process, time.Now()
	if p.serve != nil {
		w.setServer(nil)
	}
	if how == crash {
		w.firstCrash.CompareAndSwap(nil, &since)
	}

	p.dead.Store(how != stop)
	w.eachConnection(m, func(c *connection) {
		c.hit.Store(true)
		switch how {
		case powerOff:
			c.silent.Store(true)
		case crash, replace:
			c.reset()
		}
	})
	if how != stop {
		for _, n := range p.nodes {
			_ = n.Close()
		}
	}
	p.stop()
	p.running.Wait()
	if time.Since(since) > time.Minute {
		w.errorf("%s needed %v to end", m.name, time.Since(since))
	}
	switch how {
	case powerOff:
		m.boots++
		w.calmAfter(30 * time.Second) // silence ends a link
	case replace:
		m.name += "x"
		m.disks++
	}
}

// dial connects a process to the master.
func (w *world) dial(ctx context.Context, p *process) (io.ReadWriteCloser, error) {
	sleep(ctx, 2*p.machine.line.delay)
	late := awaitThaw(ctx, p.machine, w.machines[0])
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.server == nil || p.dead.Load() || ctx.Err() != nil {
		return nil, errors.New("no connection")
	}
	near, far := connect(p, w.server, func() { w.errorf("a healthy link of machine %d broke", slices.Index(w.machines, p.machine)) })
	near.hit.Store(late || p.ctx.Err() != nil || p.leaves.Load())
	w.connections = append(w.connections, near.connection)
	go w.server.serve(far)
	return near, nil
}

// A jobTable is the service's own database. It outlasts all faults.
type jobTable struct {
	mu        sync.Mutex
	framework string
	jobs      map[string]*job
	list      []*job
	submit    func(*job) // to the latest scheduler
	explain   func(*job) string
}

type job struct {
	id string
	wave
	orphan bool // its caller ends with the scheduler

	started time.Time
	crashes int
	endedAt time.Time
}

func (j *job) hasEnded() bool { return !j.endedAt.IsZero() }

// probe is the job that is submitted after the last fault. Each worker has room for it.
const probe = "probe"

func (j *job) inputBytes() []byte  { return filled("for "+j.id, j.input) }
func (j *job) resultBytes() []byte { return filled("of "+j.id, j.result) }

func filled(text string, size int) []byte { return bytes.Repeat([]byte(text), max(size/len(text), 1)) }

func (t *jobTable) add(j *job) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.jobs[j.id], t.list = j, append(t.list, j)
	t.submit(j)
}

// handOver gives the open jobs to a new scheduler, and returns the id of its framework.
func (t *jobTable) handOver(submit func(*job), explain func(*job) string) (framework string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.submit, t.explain = submit, explain
	for _, j := range t.list {
		if !j.hasEnded() && !j.orphan {
			submit(j)
		}
	}
	return t.framework
}

func (t *jobTable) describeOpen(these func(*job) bool) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, j := range t.list {
		if !j.hasEnded() && these(j) {
			return j.id + " " + t.explain(j)
		}
	}
	return ""
}

// errCrash asks a worker to crash.
var errCrash = errors.New("stack overflow")

// work is each function of the workers.
func (w *world) work(ctx context.Context, function, id string, input []byte) ([]byte, error) {
	w.table.mu.Lock()
	j := w.table.jobs[id]
	j.started = time.Now()
	w.table.mu.Unlock()
	if !bytes.Equal(input, j.inputBytes()) || function != cmp.Or(j.function, commonFunction) {
		return nil, errors.New("wrong input or function")
	}

	if j.slowToStop {
		ctx = context.Background()
	}
	if !sleep(ctx, j.takes) {
		return nil, ctx.Err()
	}

	switch j.trouble {
	case crashesWorker:
		return nil, errCrash
	case panics:
		panic("\xff")
	}
	return j.resultBytes(), nil
}

func (w *world) judgeCrash(id string) {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()
	j := w.table.jobs[id]
	j.crashes++
	if j.crashes == w.mostCrashes()+1 {
		w.errorf("%s has crashed %d workers", id, j.crashes)
	}
}

// judgeEnd stores the end of a job. failure is "" if it has finished.
func (w *world) judgeEnd(id, failure string, result []byte) {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()
	j := w.table.jobs[id]
	switch {
	case j.hasEnded():
		w.errorf("%s has ended twice", id)
	case j.trouble == crashesWorker && !strings.Contains(failure, "crashes its worker"):
		w.errorf("the end of %s does not name the crashes: %q", id, failure)
	case slices.Contains(fatalTroubles, j.trouble):
		if failure == "" {
			w.errorf("%s %s, but has finished", id, j.trouble)
		}
	case failure != "":
		w.errorf("%s has failed: %s", id, failure)
	case !bytes.Equal(result, j.resultBytes()):
		w.errorf("%s has the result %.40q", id, result)
	}
	j.endedAt = time.Now()
}

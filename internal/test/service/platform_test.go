package service_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/role"
)

// A container platform replaces, renames, resizes and kills workers, and deploys the server. Each worker starts, and each job succeeds.
// In the end nothing is held or waits.
func TestServiceOnAPlatform(t *testing.T) {
	seeds := long.Rand(t)
	for i := range max(*stories, long.Or(t, 40, 1)) {
		t.Run(fmt.Sprint(i), newPlatformStory(seeds.Uint64()).play)
	}
}

// A restart is what a platform does to one worker.
type restart struct {
	after, lasts time.Duration // after the previous restart
	machine      int
	kills        bool // without SIGTERM first

	renames, wipes bool
	slots          int // 0: as before

	server fault // its time counts from the previous restart, too; zero: none
}

// killAfter is the time from SIGTERM to SIGKILL in Kubernetes.
const killAfter = 30 * time.Second

func newPlatformStory(seed uint64) story {
	r := rand.New(rand.NewPCG(seed, 0))
	about := func(seconds ...time.Duration) time.Duration { return around(r, oneOf(r, seconds...)*time.Second) }
	line := lineSpec{mbit: 1000, delay: oneOf[time.Duration](r, 0, 1, 5) * time.Millisecond}

	s := story{seed: seed, checkpoint: r.IntN(4) > 0, aware: r.IntN(4) == 0, callsDo: true}
	if r.IntN(3) == 0 {
		s.scheduler = &line
	}

	functions := []string{commonFunction}
	for range 1 + r.IntN(3) {
		w := workerSpec{slots: oneOf(r, 1, 4, 8), line: line, disk: r.IntN(4) > 0, speciality: oneOf(r, "resize", "mail")}
		s.workers = append(s.workers, w)
		functions = append(functions, w.speciality)
	}

	s.waves = []wave{{jobs: 1, takes: about(300), tenant: "ann", unnamed: r.IntN(2) == 0}}
	for range 1 + r.IntN(5) {
		s.waves = append(s.waves, wave{at: about(1, 60, 200), takes: about(1, 20, 40), jobs: 1 + r.IntN(8), slowToStop: r.IntN(4) == 0,
			tenant: oneOf[role.Name](r, "ann", "bob", "eve"), function: oneOf(r, functions...), unnamed: r.IntN(2) == 0})
	}

	killsPercent := oneOf(r, 0, 0, 30, 100)
	for range 2 + r.IntN(7) {
		next := restart{after: about(1, 10, 40), lasts: about(1, 1, 10, 60, 200), machine: 1 + r.IntN(len(s.workers)),
			kills: r.IntN(100) < killsPercent, renames: r.IntN(2) == 0, wipes: r.IntN(3) == 0, slots: oneOf(r, 0, 0, 0, 1, 2, 8)}
		if r.IntN(4) == 0 {
			next.server = fault{at: oneOf(r, 0, next.after, next.after+about(1, 30)), lasts: about(1, 10), kind: oneOf(r, stop, crash)}
		}
		s.platform = append(s.platform, next)
	}
	return s
}

// configureForPlatform sets the lowest bound on starts that ends no job: only a kill without SIGTERM may count.
func (s story) configureForPlatform(cfg *batch.Config) {
	cfg.AwaitFunction = -1 // all workers of one kind may be away during a deploy
	cfg.MaxStarts = 1
	for _, r := range s.platform {
		if r.kills {
			cfg.MaxStarts++
		}
	}
}

func (s story) timeOneByOne() (sum time.Duration) {
	for _, w := range s.waves {
		sum += w.takes * time.Duration(w.jobs)
	}
	return sum
}

func (w *world) playPlatform() {
	for _, r := range w.platform {
		var deploy sync.WaitGroup
		if r.server.kind != "" {
			deploy.Go(func() {
				time.Sleep(r.server.at)
				w.inflict(w.machines[0], r.server)
			})
		}

		time.Sleep(r.after)
		w.restartWorker(w.machines[r.machine], r)
		deploy.Wait()
	}
}

func (w *world) restartWorker(m *machine, r restart) {
	w.tracef("RESTART %s: %+v", m.name, r)
	if r.kills || !w.terminate(m) {
		w.end(m, crash)
	} else {
		w.end(m, stop)
	}
	time.Sleep(r.lasts)

	m.slots = cmp.Or(r.slots, m.slots)
	if r.renames {
		m.name += "x"
	}
	if r.wipes {
		m.disks++
	}
	w.start(m)
}

// terminate sends SIGTERM, and reports whether the worker has ended in time.
func (w *world) terminate(m *machine) bool {
	p := m.process
	p.leaves.Store(true)
	w.eachConnection(m, func(c *connection) { c.hit.Store(true) })

	ended := make(chan struct{})
	go func() {
		defer close(ended)
		p.stopInOrder()
	}()

	select {
	case <-ended:
		return true
	case <-time.After(killAfter):
		return false
	}
}

// judgeIdle looks at the service after the end of all jobs.
func (w *world) judgeIdle() {
	want := map[string]int{"slaves_active": len(w.workers), "slaves_sick": 0, "cpus_used": 0, "tasks_waiting": 0, "outstanding_offers": 0}
	for _, m := range w.machines[1 : 1+len(w.workers)] {
		want["cpus_total"] += m.slots + 1
		if calls := m.process.working.Load(); calls > 0 {
			w.errorf("%s still runs %d functions", m.name, calls)
		}
	}

	metrics := w.metrics()
	for name, value := range want {
		if got, exists := metrics["master/"+name]; !exists || got != float64(value) {
			w.errorf("the metric %s is %v, want %d", name, got, value)
		}
	}
}

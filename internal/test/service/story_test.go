// Package service_test runs a small service as users build it, in virtual time: a master, package batch, and workers with host.Func,
// connected by package stream. Random faults hit it, and it is judged from outside.
package service_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/role"
)

var (
	stories = flag.Int("stories", 0, "play so many stories")
	trace   = flag.Bool("story-trace", false, "log what each node does")
)

// Every job ends once, with its own result. No healthy link breaks, work goes on soon after the last fault, and no goroutine is left.
func TestNoWorkIsLost(t *testing.T) {
	seeds, waveBytes := long.Rand(t), long.Or(t, 4<<20, 2<<10)
	for i := range max(*stories, long.Or(t, 60, 5)) {
		s := newStory(seeds.Uint64(), waveBytes)
		t.Run(fmt.Sprint(i), s.play)
	}
}

// These situations are too rare among the few stories of a plain run.
func TestRareStories(t *testing.T) {
	const sec = time.Second
	for name, c := range map[string]struct {
		input  int
		faults []fault
	}{
		"a worker stops":              {0, []fault{{10 * sec, 0, stop, 1}}},
		"a worker crashes":            {0, []fault{{10 * sec, 0, crash, 1}}},
		"all crash":                   {0, []fault{{10 * sec, 0, crash, 0}, {10 * sec, 0, crash, 1}, {10 * sec, 20 * sec, crash, 2}}},
		"a result is lost":            {0, []fault{{10 * sec, 50 * sec, crash, 2}, {55 * sec, 0, replace, 1}}},
		"a long outage":               {0, []fault{{10 * sec, 900 * sec, crash, 0}, {11 * sec, 0, replace, 1}, {11 * sec, 0, crash, 2}}},
		"a return with a large input": {1 << 20, []fault{{30 * sec, 0, reset, 1}}},
	} {
		t.Run(name, story{
			checkpoint: true,
			scheduler:  &lineSpec{mbit: 1000, delay: 20 * time.Millisecond},
			workers:    []workerSpec{{slots: 2, line: lineSpec{mbit: 1}, disk: true}},
			waves:      []wave{{jobs: 2, takes: 40 * sec, input: c.input, slowToStop: true}},
			faults:     c.faults,
		}.play)
	}
}

// More results end at one moment than a link holds.
func TestBurstOfResults(t *testing.T) {
	long.Only(t, "moves 200 MB")
	story{
		scheduler: &lineSpec{mbit: 100, delay: time.Millisecond},
		workers:   []workerSpec{{slots: 700, line: lineSpec{mbit: 1000}}},
		waves:     []wave{{jobs: 700, takes: 10 * time.Second, result: 100 << 10}},
	}.play(t)
}

// A story describes a service, and what happens to it.
type story struct {
	seed       uint64
	checkpoint bool      // of the framework
	aware      bool      // the framework is partition-aware
	quota      bool      // its role has a guarantee and a limit
	scheduler  *lineSpec // nil: it is in the master's process
	workers    []workerSpec
	waves      []wave
	faults     []fault
	callsDo    bool    // instead of Submit
	deploy     *deploy // after all jobs have ended; nil: none
	platform   []restart
	promises   []promise
}

type workerSpec struct {
	slots int
	line  lineSpec
	disk  bool // it has a checkpoint

	speciality string        // a function beside commonFunction
	restartsIn time.Duration // after a job has crashed it
}

// A wave is equal jobs that are submitted together.
type wave struct {
	at, takes           time.Duration
	jobs, input, result int
	slowToStop          bool // the function ignores its context

	// For calls of Do; each may be empty.
	tenant   role.Name
	function string
	unnamed  bool
	trouble  trouble
}

// A fault hits one machine: 0 is the master's, then come the workers, and last a distant scheduler. It waits for earlier faults there.
type fault struct {
	at, lasts time.Duration
	kind      faultKind
	machine   int
}

type faultKind string

const (
	reset    faultKind = "reset"     // its connections break
	freeze   faultKind = "freeze"    // its line carries nothing
	stop     faultKind = "stop"      // the context of its process ends
	crash    faultKind = "crash"     // its process dies, and its connections break
	powerOff faultKind = "power off" // its peers hear nothing, and it reboots
	replace  faultKind = "replace"   // a crash, after which a worker has another name and an empty disk
)

func oneOf[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

func newStory(seed uint64, waveBytes int) story {
	r := rand.New(rand.NewPCG(seed, 0))
	upTo := func(seconds ...int) time.Duration {
		return time.Duration(r.IntN(1000*oneOf(r, seconds...))) * time.Millisecond
	}
	line := func() lineSpec {
		return lineSpec{mbit: oneOf(r, 1, 10, 1000, 1000), delay: oneOf[time.Duration](r, 0, 1, 20, 150) * time.Millisecond}
	}
	s := story{seed: seed, checkpoint: r.IntN(3) > 0, aware: r.IntN(2) == 0, quota: r.IntN(4) == 0}
	slots := 0
	for range 1 + r.IntN(3) {
		w := workerSpec{slots: oneOf(r, 1, 4, 24), line: line(), disk: r.IntN(3) > 0}
		s.workers, slots = append(s.workers, w), slots+w.slots
	}
	machines := 1 + len(s.workers)
	if r.IntN(3) > 0 {
		s.scheduler, machines = new(line()), machines+1
	}
	for range 1 + r.IntN(3) {
		w := wave{at: upTo(60), takes: upTo(1, 40, 40), jobs: 1 + r.IntN(2*slots), slowToStop: r.IntN(3) == 0}
		most := min(waveBytes/w.jobs, 1<<20)
		w.input, w.result = oneOf(r, 0, 0, 100, most/8, most), oneOf(r, 0, 0, 100, most/8, most)
		s.waves = append(s.waves, w)
	}
	for range r.IntN(4) { // faults come in groups, near the start or the end of jobs
		w := oneOf(r, s.waves...)
		at := w.at + oneOf(r, 0, w.takes/2, w.takes)
		for range 1 + r.IntN(4) {
			s.faults = append(s.faults, fault{at: at + upTo(1, 1, 10), lasts: upTo(1, 10, 10, 100, 900),
				kind: oneOf(r, reset, freeze, stop, crash, powerOff, replace), machine: r.IntN(machines)})
		}
	}
	if w := s.waves[0]; s.scheduler != nil && r.IntN(2) == 0 { // a worker fails with results that the scheduler has not seen
		away := fault{at: w.at + w.takes/2, lasts: w.takes, kind: crash, machine: machines - 1}
		s.faults = append(s.faults, away,
			fault{at: away.at + w.takes*3/4, lasts: upTo(10, 200), kind: oneOf(r, freeze, crash, powerOff, replace), machine: 1})
	}
	return s
}

func (s story) play(t *testing.T) {
	defer func() {
		if t.Failed() {
			s.waves = s.waves[:min(len(s.waves), 10)] // steady calls are too many to read
			t.Logf("the story: %+v, scheduler %+v, deploy %+v; -story-trace shows more", s, s.scheduler, s.deploy)
		}
	}()
	synctest.Test(t, func(t *testing.T) { newWorld(t, s).run() })
}

// transferTime returns how long all data needs on the slowest line.
func (s story) transferTime() (longest time.Duration) {
	bytes := 0
	for _, w := range s.waves {
		bytes += w.jobs * (2000 + (w.input+w.result)*4/3)
	}
	if s.scheduler != nil {
		longest = s.scheduler.timeFor(bytes)
	}
	for _, w := range s.workers {
		longest = max(longest, w.line.timeFor(bytes))
	}
	return longest
}

// workTime returns how long all jobs run, if each wave needs two rounds.
func (s story) workTime() (sum time.Duration) {
	for _, w := range s.waves {
		sum += 2 * w.takes
	}
	return sum
}

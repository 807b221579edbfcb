package service_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/role"
)

// Calls come steadily to a service with spare room. Then workers crash, with or without a bad job. Most calls are served during the search.
func TestServiceGoesOnDuringASearch(t *testing.T) {
	seeds := long.Rand(t)
	for i := range max(*stories, long.Or(t, 7, 0)) {
		t.Run(fmt.Sprint(i), newSearchStory(seeds.Uint64()).play)
	}

	s := story{callsDo: true, workers: []workerSpec{{slots: 12, line: lineSpec{mbit: 1000}}}, promises: []promise{firstMinutes}}
	s.waves = []wave{{jobs: 1, takes: 2 * time.Minute}}
	s.faults = []fault{{70 * time.Second, time.Second, crash, 1}, {80 * time.Second, time.Second, crash, 1}}
	for at := time.Duration(0); at < 370*time.Second; at += 7 * time.Second {
		s.waves = append(s.waves, wave{at: at, jobs: 1, takes: 45 * time.Second})
	}
	t.Run("two crashes beside a long job", s.play)
}

// An innocent job starts just before the bad one. It must not get the only worker to itself.
func TestLongNeighbourOfABadJobStallsNobody(t *testing.T) {
	long.Only(t, "plays a quarter of an hour")

	const begins = 2 * time.Minute
	s := story{callsDo: true, workers: []workerSpec{{slots: 6, line: lineSpec{mbit: 1000}}}, promises: []promise{quarterHour}}
	s.waves = []wave{
		{jobs: 1, takes: 3 * time.Minute},
		{at: begins - time.Second, jobs: 1, takes: 20 * time.Minute},
		{at: begins, jobs: 1, takes: 25 * time.Second, trouble: crashesWorker},
	}
	for at := time.Duration(0); at < begins+quarterHour.period; at += 10 * time.Second {
		s.waves = append(s.waves, wave{at: at, jobs: 1, takes: 15 * time.Second})
	}
	s.play(t)
}

// A promise says how many good calls end after the first crash, in percent of those that come in that period.
type promise struct {
	period  time.Duration
	percent int
}

var (
	quarterHour  = promise{15 * time.Minute, 85}
	firstMinutes = promise{5 * time.Minute, 80} // if no job is bad, or it crashes at once
)

func newSearchStory(seed uint64) story {
	r := rand.New(rand.NewPCG(seed, 0))
	s := story{seed: seed, checkpoint: r.IntN(3) > 0, callsDo: true, promises: []promise{quarterHour}}

	slots, workers := oneOf(r, 16, 32), oneOf(r, 1, 1, 2, 4)
	spec := workerSpec{slots: slots / workers, line: lineSpec{mbit: 1000}, disk: s.checkpoint, restartsIn: around(r, 5*time.Second)}
	for range workers {
		s.workers = append(s.workers, spec)
	}

	begins := 3*time.Minute + around(r, time.Minute)
	crashesAfter := oneOf[time.Duration](r, 0, 0, 0, 2, 10, 20, 30) * time.Second
	if crashesAfter == 0 {
		s.promises = append(s.promises, firstMinutes)
	}

	if crashesAfter == 0 && r.IntN(2) == 0 {
		second := begins + around(r, 20*time.Second)
		s.faults = []fault{{begins, spec.restartsIn, crash, 1}, {second, spec.restartsIn, crash, 1 + r.IntN(workers)}}
	} else {
		s.waves = []wave{{at: begins, takes: crashesAfter, jobs: 1, tenant: "eve", trouble: crashesWorker}}
	}

	s.waves = append(s.waves, steadyCalls(r, slots*3/4, begins+crashesAfter+quarterHour.period)...)
	return s
}

// around returns 0.5 to 1.5 times the mean.
func around(r *rand.Rand, mean time.Duration) time.Duration {
	return (mean/2 + time.Duration(r.Int64N(int64(mean)))).Round(time.Millisecond)
}

// steadyCalls returns calls that keep so many slots busy. They take about half a minute, but a few may take five minutes.
func steadyCalls(r *rand.Rand, slots int, until time.Duration) (calls []wave) {
	const usual, longest = 30 * time.Second, 5 * time.Minute

	tenants, longEvery := oneOf(r, 1, 5, 50), oneOf(r, 30, 30, 100, 1000)
	mean := usual + (longest-usual)/time.Duration(longEvery)

	for at := time.Duration(0); at < until; at += around(r, mean/time.Duration(slots)) {
		call := wave{at: at, takes: around(r, usual), jobs: 1, unnamed: true, tenant: role.Name(fmt.Sprint("tenant-", r.IntN(tenants)))}
		if (len(calls)+1)%longEvery == 0 {
			call.takes = longest
		}
		calls = append(calls, call)
	}
	return calls
}

func (w *world) judgePromise(p promise) {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()

	from := *w.firstCrash.Load()
	isInPeriod := func(t time.Time) bool { return t.After(from) && t.Sub(from) <= p.period }

	var came, served int
	var longestDelay time.Duration
	for _, j := range w.table.list {
		if j.trouble != "" || j.id == probe {
			continue
		}

		called := w.began.Add(j.at)
		longestDelay = max(longestDelay, j.started.Sub(called))
		if isInPeriod(called) {
			came++
		}
		if isInPeriod(j.endedAt) {
			served++
		}
	}

	percent := 100 * served / came
	w.t.Logf("%d %% of %d calls were served in %v; the longest delay was %v", percent, came, p.period, longestDelay.Round(time.Second))
	if percent < p.percent {
		w.errorf("want at least %d %%", p.percent)
	}
}

package workload_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/proffer-go/proffer/internal/test/long" // fixes the seed
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/workload"
)

// plain schedules one machine by the textbook rules, and recomputes everything at each event. Jobs start in order. For
// the first job that does not fit, later jobs wait (Wait), may start if they do not delay it (Backfill), or may always
// start (Pass).
type plain struct {
	free    int
	waiting []workload.Job
	running []ending
	waits   []float64
}

type ending struct {
	at, asked time.Duration // the real end, and the end by the requested time
	count     int
}

func (p *plain) start(now time.Duration, i int) {
	j := p.waiting[i]
	p.waiting = slices.Delete(p.waiting, i, i+1)
	p.free -= j.Count
	p.running = append(p.running, ending{now + min(j.Ran, j.Asked), now + j.Asked, j.Count})
	p.waits = append(p.waits, (now - j.Submitted).Seconds())
}

func (p *plain) decide(now time.Duration, behind queue.Behind) {
	for len(p.waiting) > 0 && p.waiting[0].Count <= p.free {
		p.start(now, 0)
	}
	if len(p.waiting) == 0 || behind == queue.Wait {
		return
	}
	// When does the first job fit, and what else is free then?
	byEnd := slices.SortedFunc(slices.Values(p.running), func(a, b ending) int { return cmp.Compare(a.asked, b.asked) })
	at, beside := now, p.free
	for _, r := range byEnd {
		if beside >= p.waiting[0].Count && r.asked > at {
			break
		}
		at, beside = r.asked, beside+r.count
	}
	beside -= p.waiting[0].Count
	for i := 1; i < len(p.waiting); {
		j := p.waiting[i]
		inTime := now+j.Asked <= at
		switch {
		case j.Count > p.free, behind == queue.Backfill && !inTime && j.Count > beside:
			i++
			continue
		case !inTime:
			beside -= j.Count
		}
		p.start(now, i)
	}
}

func (p *plain) run(t *workload.Trace, behind queue.Behind) (mean, longest float64) {
	p.free = t.Processors
	for next := 0; next < len(t.Jobs) || len(p.running) > 0; {
		now := time.Duration(1<<63 - 1)
		for _, r := range p.running {
			now = min(now, r.at)
		}
		if next < len(t.Jobs) {
			now = min(now, t.Jobs[next].Submitted)
		}
		p.running = slices.DeleteFunc(p.running, func(r ending) bool {
			if r.at == now {
				p.free += r.count
			}
			return r.at == now
		})
		for ; next < len(t.Jobs) && t.Jobs[next].Submitted == now; next++ {
			p.waiting = append(p.waiting, t.Jobs[next])
		}
		p.decide(now, behind)
	}
	sum := 0.0
	for _, w := range p.waits {
		sum += w
	}
	return sum / float64(len(p.waits)), slices.Max(p.waits)
}

func TestPropertyReplaysAsThePlainMachine(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var text strings.Builder
		fmt.Fprintln(&text, "; MaxProcs: 8")
		at := 0
		for i := range rapid.IntRange(1, 60).Draw(t, "jobs") {
			at += rapid.IntRange(0, 5).Draw(t, "after")
			ran := rapid.IntRange(1, 20).Draw(t, "ran")
			asked := max(1, ran+rapid.IntRange(-3, 10).Draw(t, "asked"))
			fmt.Fprintf(&text, "%d %d -1 %d %d -1 -1 -1 %d -1 1 1 1 -1 1 -1 -1 -1\n", i+1, at, ran, rapid.IntRange(1, 8).Draw(t, "processors"), asked)
		}
		trace, err := workload.Read(strings.NewReader(text.String()))
		require.NoError(t, err)
		for _, behind := range []queue.Behind{queue.Wait, queue.Backfill, queue.Pass} {
			told := 0.0
			got, err := workload.Replay(context.Background(), trace, workload.Options{Queue: queue.Config{Behind: behind},
				Started: func(s workload.Start) { told += (s.At - s.Job.Submitted).Seconds() }})
			require.NoError(t, err)
			require.InDelta(t, told, got.MeanWait*float64(got.Jobs), 1e-6)
			mean, longest := (&plain{}).run(trace, behind)
			require.InDelta(t, mean, got.MeanWait, 1e-9, "behind %d\n%s", behind, text.String())
			require.Equal(t, longest, got.LongestWait)
		}
	})
}

// Package durations keeps how long something took the last times, for the metrics of masters and their hosts.
package durations

import (
	"slices"
	"time"
)

// List has the latest durations of something. The zero value has none.
type List struct {
	count  int             // of all times
	latest []time.Duration // kept at most; the oldest is replaced
}

const kept = 1_000

// Add adds the duration of one time.
func (l *List) Add(d time.Duration) {
	if len(l.latest) < kept {
		l.latest = append(l.latest, d)
	} else {
		l.latest[l.count%kept] = d
	}
	l.count++
}

// Measure gives the last duration in milliseconds under name, and below that name how the latest ones are spread. It gives nothing
// before the first.
func (l *List) Measure(name string, metric func(name string, value float64)) {
	if l.count == 0 {
		return
	}
	metric(name, milliseconds(l.latest[(l.count-1)%kept]))
	metric(name+"/count", float64(l.count))
	sorted := slices.Sorted(slices.Values(l.latest))
	for _, x := range []struct {
		name string
		part float64 // of the latest durations that are not longer
	}{{"min", 0}, {"p50", 0.5}, {"p90", 0.9}, {"p95", 0.95}, {"p99", 0.99}, {"p999", 0.999}, {"p9999", 0.9999}, {"max", 1}} {
		metric(name+"/"+x.name, milliseconds(sorted[int(x.part*float64(len(sorted)-1)+0.5)]))
	}
}

func milliseconds(d time.Duration) float64 { return float64(d) / 1e6 }

package batch

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// Among many kinds of jobs, the master judges each one only now and then. The patience must not depend on those moments.
func TestPatienceCountsFromTheWorkerWheneverAJobIsJudged(t *testing.T) {
	const workerComes, patience = 300, 120 // seconds

	for name, isJudged := range map[string]func(second int) bool{
		"always":                           func(int) bool { return true },
		"only at the end":                  func(s int) bool { return s >= 400 },
		"at first, and at the end":         func(s int) bool { return s < 10 || s >= 400 },
		"until the worker, and at the end": func(s int) bool { return s < workerComes || s >= 400 },
		"from the worker on":               func(s int) bool { return s >= workerComes },
		"at first, and from the worker on": func(s int) bool { return s < 10 || s >= workerComes },
	} {
		t.Run(name, func(t *testing.T) {
			fs := newFunctions(nil, patience*time.Second)
			fs.doubted[&job{function: &function{name: "misspelt"}}] = doubt{}
			fs.countWaits(0, true)

			for second := range 1000 {
				now := offer.Time(0).Add(time.Duration(second) * time.Second)
				fits, workers := false, 1
				if second >= workerComes {
					fits, workers = true, 2
				}

				fs.told(now, msg.Standing{Workers: workers})
				overdue, _ := fs.review(now, func(*job) (bool, bool) { return fits && isJudged(second), isJudged(second) })
				if len(overdue) > 0 {
					require.InDelta(t, workerComes+patience, second, 2)
					return
				}
			}
			t.Fatal("the job was never given up")
		})
	}
}

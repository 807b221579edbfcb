package batch_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/queue/batch"
)

// The worker has 16 slots, and no job is bad.
func TestWhoRunsAfterCrashes(t *testing.T) {
	for name, c := range map[string]struct{ longJobs, newJobs, crashes, running int }{
		"many new jobs share a worker":           {2, 6, 2, 7},
		"one of few new jobs runs alone":         {5, 2, 2, 1},
		"one newcomer runs beside all long jobs": {6, 6, 3, 7},
		"jobs that began together run in fours":  {0, 7, 3, 4},
	} {
		t.Run(name, func(t *testing.T) {
			onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
				for range c.longJobs {
					f.do("ann", "30m")
				}
				time.Sleep(time.Minute)
				for range c.newJobs - 1 {
					f.do("ann", "30m")
				}
				time.Sleep(time.Second)
				newest := f.do("ann", "15s")

				f.crashWorker(2)
				if c.newJobs > 2 {
					require.NoError(f, <-newest)
				}
				f.crashWorker(c.crashes - 2)
				require.EqualValues(f, c.running, f.running.Load())
			})
		})
	}
}

func TestLongNewcomersRunApartOnlyForAMinute(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		f.do("ann", "65s")
		time.Sleep(time.Minute)
		for range 6 {
			f.do("ann", "30m")
		}
		time.Sleep(time.Second)
		newest := f.do("ann", "15s")

		f.crashWorker(2)
		require.NoError(f, <-newest)
		f.crashWorker(1)

		for _, running := range []int{1, 2, 3, 4, 4} {
			require.EqualValues(f, running, f.running.Load())
			time.Sleep(time.Minute)
		}
	})
}

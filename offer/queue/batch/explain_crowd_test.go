package batch_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
)

// Ann has had the worker, while Bob has waited.
func TestExplainNamesRecentWork(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		call := func(job queue.Job) {
			go func() { _, _ = f.jobs.Do(f.Context(), job, taskFor("echo", "4s")) }()
			synctest.Wait()
		}

		call(queue.Job{ID: "of-bob", Role: "bob", Needs: cpus(1000)})
		for i := range 40 {
			call(queue.Job{ID: queue.JobID(fmt.Sprint(i)), Role: "ann", Needs: cpus(4)})
		}

		time.Sleep(3500 * time.Millisecond)
		require.NotContains(f, f.jobs.Explain("39"), "recent work", "no job has ended")

		time.Sleep(20 * time.Second)
		require.Contains(f, f.jobs.Explain("39"), "; recent work counts, so others come first: role ann")
		require.NotContains(f, f.jobs.Explain("of-bob"), "recent work")

		require.NoError(f, f.jobs.Cancel("of-bob"))
		time.Sleep(5 * time.Second)
		require.Regexp(f, "^waits", f.jobs.Explain("39"))
		require.NotContains(f, f.jobs.Explain("39"), "recent work", "nobody else waits")
	})
}

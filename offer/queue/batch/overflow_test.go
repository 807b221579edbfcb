package batch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
)

func TestLastCallOfTheLongestLineGivesWay(t *testing.T) {
	for _, key := range []string{"", "account"} {
		onFarm(t, master.Config{}, batch.Config{Queue: queue.Config{MaxJobs: 5}}, func(f *farm) {
			task := taskFor("absent", "1s")
			first := f.callWith(queue.Job{Role: "ann", Key: key}, task)
			second := f.callWith(queue.Job{Role: "ann", Key: key}, task)
			urgent := f.callWith(queue.Job{Role: "ann", Key: key, Priority: 1}, task)
			named := f.callWith(queue.Job{Role: "ann", Key: key, ID: "named"}, task)
			require.NoError(f, f.jobs.Submit(queue.Job{Role: "ann", ID: "submitted", Needs: resource.MustParse("cpus:99")}, task))

			require.ErrorIs(f, <-f.callWith(queue.Job{Role: "ann"}, task), queue.ErrTooMany)
			require.ErrorIs(f, <-f.callWith(queue.Job{Role: "bob", KeyLimit: -1}, task), queue.ErrJob)
			require.Empty(f, second)

			for _, last := range []<-chan error{second, first} {
				require.Empty(f, f.callWith(queue.Job{Role: "bob"}, task))
				require.ErrorIs(f, <-last, queue.ErrTooMany)
			}

			require.ErrorIs(f, <-f.callWith(queue.Job{Role: "bob"}, task), queue.ErrTooMany, "the lines would only swap")
			require.Empty(f, urgent)
			require.Empty(f, named)
		})
	}
}

func TestCallThatHasStartedNeverGivesWay(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{Queue: queue.Config{MaxJobs: 3}}, func(f *farm) {
		for range 3 {
			f.do("ann", "1h")
		}
		time.Sleep(10 * time.Second)
		f.worker.Close()
		time.Sleep(2 * time.Minute)

		require.Equal(f, 3, f.waiting())
		require.ErrorIs(f, <-f.do("bob", "1s"), queue.ErrTooMany)
	})
}

// waiting returns the master's count of waiting tasks, once it has settled.
func (f *farm) waiting() (tasks int) {
	time.Sleep(5 * time.Second)
	answer, err := f.master.Ask(f.Context(), "", msg.GetWaiting{})
	require.NoError(f, err)

	for _, row := range answer.(master.WaitingResult).Frameworks {
		tasks += row.Count
	}
	return tasks
}

func TestJobsThatWaitForTheirKeyCountAsWaiting(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		for i := range 3 {
			f.callWith(queue.Job{ID: queue.JobID(fmt.Sprint(i)), Role: "ann", Key: "k"}, taskFor("echo", "1h"))
		}
		f.callWith(queue.Job{ID: "bob's", Role: "bob", Key: "k"}, taskFor("echo", "1h"))
		require.Equal(f, 3, f.waiting())

		answer, err := f.master.Ask(f.Context(), "", msg.GetWaiting{})
		require.NoError(f, err)
		require.Contains(f, answer.(master.WaitingResult).Frameworks[0].Reason, "until their key is free")

		f.restartMaster()
		time.Sleep(time.Minute)
		require.Equal(f, 3, f.waiting())

		f.callWith(queue.Job{ID: "no key", Role: "ann"}, taskFor("absent", "1h"))
		for i, id := range []queue.JobID{"no key", "bob's", "0", "2"} {
			require.Equal(f, 4-i, f.waiting())
			require.NoError(f, f.jobs.Cancel(id))
		}
		require.Zero(f, f.waiting())
	})
}

package batch_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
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

// openCall is a call that has not returned yet.
type openCall struct {
	queue.Job
	ended <-chan error
}

// openCalls has the calls of all tenants, the earliest first.
type openCalls []openCall

func (calls openCalls) countOf(tenant role.Name) (count int) {
	for _, call := range calls {
		if call.Role == tenant {
			count++
		}
	}
	return count
}

// longestLine returns the number of calls of the longest line in which a call may give way.
func (calls openCalls) longestLine() (length int) {
	for _, call := range calls {
		if call.ID == "" {
			length = max(length, calls.countOf(call.Role))
		}
	}
	return length
}

// Random tenants call a function that no worker has, so all calls wait.
func TestRandomTenantsShareMaxJobs(t *testing.T) {
	random := long.Rand(t)

	for range long.Or(t, 100, 3) {
		maxJobs := 1 + random.IntN(12)
		onFarm(t, master.Config{}, batch.Config{Queue: queue.Config{MaxJobs: maxJobs}}, func(f *farm) {
			var calls openCalls
			for i := range 40 {
				calls = f.addAndJudge(calls, randomCall(random, i), maxJobs)
			}
		})
	}
}

// randomCall returns job number i. Later tenants come later, so that the first ones fill the queue.
func randomCall(random *rand.Rand, i int) queue.Job {
	j := queue.Job{Role: role.Name(fmt.Sprint("tenant-", random.IntN(1+i/8)))}
	if random.IntN(4) == 0 {
		j.ID = queue.JobID(fmt.Sprint(i))
	}
	if random.IntN(4) == 0 {
		j.Key = "account"
	}
	return j
}

// addAndJudge makes one more call, and checks which call fails for it. It returns the calls that are still open.
func (f *farm) addAndJudge(before openCalls, j queue.Job, maxJobs int) openCalls {
	hasEnded := func(call openCall) bool { return len(call.ended) > 0 }

	calls := append(slices.Clip(before), openCall{j, f.callWith(j, taskFor("absent", "1s"))})
	at := slices.IndexFunc(calls, hasEnded)
	if len(before) < maxJobs {
		require.Negative(f, at, "a call has failed below the bound")
		return calls
	}

	require.GreaterOrEqual(f, at, 0, "there are more calls than MaxJobs")
	failed := calls[at]
	require.ErrorIs(f, <-failed.ended, queue.ErrTooMany)

	if before.longestLine() <= before.countOf(j.Role)+1 {
		require.Equal(f, len(before), at, "no line is longer by two, so the new call must fail")
		return before
	}

	require.Less(f, at, len(before), "a short line was refused")
	require.Empty(f, failed.ID)
	require.Equal(f, before.longestLine(), before.countOf(failed.Role))

	mayGiveWay := func(call openCall) bool { return call.Role == failed.Role && call.ID == "" }
	require.False(f, slices.ContainsFunc(before[at+1:], mayGiveWay), "it was not the last call of its line")
	return slices.Delete(calls, at, at+1)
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

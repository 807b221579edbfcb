package crowd

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
)

// openCall is a call that has not returned yet.
type openCall struct {
	queue.Job
	runs  bool
	ended chan error
}

func (call openCall) hasEnded() bool   { return len(call.ended) > 0 }
func (call openCall) mayGiveWay() bool { return call.ID == "" && !call.runs }

// openCalls has the calls of all tenants, the earliest first.
type openCalls []openCall

// count returns the numbers of all calls and of the waiting ones, by tenant.
func (calls openCalls) count() (all, waiting map[role.Name]int) {
	all = map[role.Name]int{}
	waiting = map[role.Name]int{}
	for _, call := range calls {
		all[call.Role]++
		if !call.runs {
			waiting[call.Role]++
		}
	}
	return all, waiting
}

// loser returns the index of the call that gives way to a new one of a tenant, or -1.
func (calls openCalls) loser(newcomer role.Name) int {
	all, waiting := calls.count()

	at := -1
	for i, call := range calls {
		switch {
		case !call.mayGiveWay():
		case at < 0:
			at = i
		case call.Role == calls[at].Role:
			if call.Priority <= calls[at].Priority {
				at = i
			}
		default:
			lead := waiting[call.Role] - waiting[calls[at].Role]
			if lead > 0 || lead == 0 && call.Role > calls[at].Role {
				at = i
			}
		}
	}
	if at < 0 {
		return -1
	}

	tenant := calls[at].Role
	wouldSwap := waiting[tenant] <= waiting[newcomer]+1
	if all[newcomer] == 0 {
		wouldSwap = all[tenant] == 1
	}

	waiting[newcomer] += 0 // it counts as a tenant
	total := 0
	for _, n := range waiting {
		total += n
	}
	isWithinEqualPart := waiting[tenant]*len(waiting) <= total

	if wouldSwap || isWithinEqualPart {
		return -1
	}
	return at
}

// The first calls run, and some of them end. All later ones are too large for the worker, so they wait.
func TestRandomTenantsShareMaxJobs(t *testing.T) {
	random := long.Rand(t)

	for _, front := range []frontEnd{inPool, withDo} {
		for range long.Or(t, 100, 4) {
			serve(t, front, setup{workers: 1, maxJobs: 1 + random.IntN(16)}, func(s *service) {
				calls := s.startSome(random)

				prefersIDs := random.IntN(2) == 0 // the first tenant fills the queue with calls that never give way
				for i := range 40 {
					j := randomCall(random, i)
					if random.IntN(4) == 0 || prefersIDs && j.Role == tenantName(0) {
						j.ID = queue.JobID(fmt.Sprint(i))
					}
					calls = s.addAndJudge(calls, j)
				}
			})
		}
	}
}

// startSome returns calls that run for ever. Others have run, and ended.
func (s *service) startSome(random *rand.Rand) (calls openCalls) {
	for range random.IntN(min(cpusPerWorker, s.maxJobs) + 1) {
		call := s.open(queue.Job{Role: tenantName(random.IntN(3)), Needs: oneCPU}, pick(random, time.Millisecond, Forever, Forever))
		time.Sleep(2 * time.Second)

		call.runs = true
		if !call.hasEnded() {
			calls = append(calls, call)
		}
	}
	return calls
}

// randomCall returns job number i. Later tenants come later, so that the first ones fill the queue.
func randomCall(random *rand.Rand, i int) queue.Job {
	return queue.Job{
		Role:     tenantName(random.IntN(1 + i/6)),
		Needs:    cpus(2 * cpusPerWorker),
		Priority: pick(random, 0, 0, 1),
		Key:      pick(random, "", "", "", "account"),
	}
}

func (s *service) open(j queue.Job, takes time.Duration) openCall {
	call := openCall{Job: j, ended: make(chan error, 1)}
	s.goroutines.Go(func() { call.ended <- s.do(j, s.record(request{takes: takes})) })
	synctest.Wait()
	return call
}

// addAndJudge makes one more call, and checks which call fails for it. It returns the calls that are still open.
func (s *service) addAndJudge(before openCalls, j queue.Job) openCalls {
	invalid := j
	invalid.KeyLimit = -1
	require.True(s, s.open(invalid, 0).hasEnded())
	require.False(s, slices.ContainsFunc(before, openCall.hasEnded), "a call has given way to an invalid one")

	calls := append(slices.Clip(before), s.open(j, 0))
	failed := slices.IndexFunc(calls, openCall.hasEnded)
	if len(before) < s.maxJobs {
		require.Negative(s, failed, "a call has failed below the bound")
		return calls
	}

	want := before.loser(j.Role)
	if want < 0 {
		want = len(before)
	}
	require.Equal(s, want, failed, "%+v", calls)
	require.ErrorIs(s, <-calls[failed].ended, queue.ErrTooMany)
	return slices.Delete(calls, failed, failed+1)
}

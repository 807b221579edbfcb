package crowd

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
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

// branch returns the first parts of a role's name. Its own calls count like a sub-role with an empty name.
func branch(name role.Name, depth int) string {
	parts := strings.Split(string(name)+"/", "/")
	return strings.Join(parts[:min(depth, len(parts))], "/")
}

const mostDepth = 4

// siblings returns the numbers of all calls and of the waiting ones, for the branches of this depth below parent. It also returns the
// longest of those that have a call to give, or "".
func (calls openCalls) siblings(parent string, depth int) (all, waiting map[string]int, longest string) {
	all = map[string]int{}
	waiting = map[string]int{}
	givers := []string{""}
	for _, call := range calls {
		if branch(call.Role, depth-1) != parent {
			continue
		}

		name := branch(call.Role, depth)
		all[name]++
		if !call.runs {
			waiting[name]++
		}
		if call.mayGiveWay() {
			givers = append(givers, name)
		}
	}

	return all, waiting, slices.MaxFunc(givers, func(a, b string) int { return cmp.Or(waiting[a]-waiting[b], cmp.Compare(a, b)) })
}

// loser returns the index of the call that gives way to a new one of a role, or -1.
func (calls openCalls) loser(newcomer role.Name) int {
	for depth := 1; depth <= mostDepth; depth++ {
		own := branch(newcomer, depth)
		all, waiting, longest := calls.siblings(branch(newcomer, depth-1), depth)

		wouldSwap := waiting[longest] <= waiting[own]+1
		if all[own] == 0 {
			wouldSwap = all[longest] == 1
		}

		waiting[own] += 0 // it counts as a sibling
		total := 0
		for _, n := range waiting {
			total += n
		}
		isWithinEqualPart := waiting[longest]*len(waiting) <= total

		if !wouldSwap && !isWithinEqualPart {
			return calls.lastOf(longest, depth)
		}
	}
	return -1
}

// lastOf returns the index of the call that a branch of this depth loses first.
func (calls openCalls) lastOf(name string, depth int) int {
	for ; depth < mostDepth; depth++ {
		_, _, name = calls.siblings(name, depth+1)
	}

	at := -1
	for i, call := range calls {
		isLater := at < 0 || call.Priority <= calls[at].Priority
		if call.mayGiveWay() && branch(call.Role, mostDepth) == name && isLater {
			at = i
		}
	}
	return at
}

// The first calls run, and some of them end. All later ones are too large for the worker, so they wait. Most tenants have sub-roles.
func TestRandomTenantsShareMaxJobs(t *testing.T) {
	random := long.Rand(t)

	for _, front := range []frontEnd{inPool, withDo} {
		for story := range long.Or(t, 150, 6) {
			users := [][]role.Name{{""}, {"/a", "/b", "/c", "/d"}, {"", "/a", "/a/x", "/a/y", "/ab", "/b/x"}}[story%3]

			serve(t, front, setup{workers: 1, maxJobs: 1 + random.IntN(16)}, func(s *service) {
				calls := s.startSome(random, users)

				prefersIDs := random.IntN(2) == 0 // the first tenant fills the queue with calls that never give way
				for i := range 40 {
					j := randomCall(random, i)
					if random.IntN(4) == 0 || prefersIDs && j.Role == tenantName(0) {
						j.ID = queue.JobID(fmt.Sprint(i))
					}
					j.Role += pick(random, users...)
					calls = s.addAndJudge(calls, j)
				}
			})
		}
	}
}

func TestManyUsersGainATenantNoPlaces(t *testing.T) {
	for _, front := range []frontEnd{inPool, withDo} {
		serve(t, front, setup{workers: 1, maxJobs: 20}, func(s *service) {
			var small openCalls
			for user := range 60 {
				s.open(queue.Job{Role: "big/" + tenantName(user), Needs: oneCPU}, Forever)
				if user >= 20 && user%5 == 0 {
					small = append(small, s.open(queue.Job{Role: "small/ann", Needs: oneCPU}, Forever))
				}
			}

			require.False(s, slices.ContainsFunc(small, openCall.hasEnded))
		})
	}
}

// startSome returns calls that run for ever. Others have run, and ended.
func (s *service) startSome(random *rand.Rand, users []role.Name) (calls openCalls) {
	for range random.IntN(min(cpusPerWorker, s.maxJobs) + 1) {
		name := tenantName(random.IntN(3)) + pick(random, users...)
		call := s.open(queue.Job{Role: name, Needs: oneCPU}, pick(random, time.Millisecond, Forever, Forever))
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

package queue_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// A role has far more than its share, because its service never ends. Its oldest job still starts at last, although
// younger jobs of the role were requeued, and wait before it.
func TestTheSeniorJobOfARichRoleStarts(t *testing.T) {
	f := newFloor(t, queue.Config{Weights: []role.Weight{{Role: "a", Weight: 0.001}}}, "cpus:2;mem:9")
	f.add(1, "a", 0, 0, needs("mem:1"))
	f.add(2, "b", 1, time.Minute)
	f.settle()
	senior := f.add(1, "a", 2, time.Minute)
	for i := range 2 {
		s := queue.Status{Job: queue.Job{ID: queue.JobID(fmt.Sprint("requeued", i)), Role: "a", Needs: scalars(2-i, 0, 0)}, Attempt: 1}
		require.NoError(t, f.RestoreStatus(0, s))
	}
	for f.began[senior] == 0 {
		require.Less(t, f.now, offer.Time(24*time.Hour), f.Explain(senior))
		f.add(2, "b", 1, time.Minute)
		f.pass(time.Minute)
	}
	waiting, _ := f.Status("requeued0")
	require.Equal(t, queue.Waiting, waiting.State, "the senior comes first")
}

// The room of a late job is never free at once, because smaller jobs overlap. So it needs a claim: on agents, or under a limit.
func TestALateJobGetsAClaim(t *testing.T) {
	for _, c := range []struct{ agent, limit string }{{"cpus:4;mem:9", ""}, {"cpus:99;mem:9", "cpus:4"}} {
		cfg := queue.Config{Weights: []role.Weight{{Role: "p/a", Weight: 0.001}}, Quota: []quota.Config{quotaOf("p", "", c.limit)}}
		f := newFloor(t, cfg, c.agent)
		f.add(1, "p/a", 0, 0, needs("mem:1"))
		f.add(1, "p/b", 1, minutes(3))
		f.settle()
		late := f.add(1, "p/a", 4, time.Minute)
		for step := 0; f.began[late] == 0; step++ {
			require.Less(t, step, 5000, f.Explain(late))
			for i := 0; f.waiting["p/b"] < 6; i++ {
				f.add(1, "p/b", []int{1, 1, 3}[f.jobs%3], minutes(2+(step+i)%3), takes(minutes(4))) // the larger ones get claims
			}
			f.pass(time.Minute)
		}
		require.Greater(t, f.now, offer.Time(time.Hour), "it is late only after many turns of the others")
	}
}

// richFloor has hosts with these cpus. A service makes role a the richest for ever.
func richFloor(t *testing.T, cpus ...int) *floor {
	f := newFloor(t, queue.Config{Weights: []role.Weight{{Role: "a", Weight: 0.001}}})
	for i, n := range cpus {
		f.must(f.AddAgent(0, offer.AgentSpec{ID: agentID(i), Hostname: string(agentID(i)), Total: scalars(n, 9, 0)}))
	}
	f.add(1, "a", 0, 0, needs("mem:1"))
	f.settle()
	return f
}

// minutesUntilStart calls each once a minute, until a job runs.
func (f *floor) minutesUntilStart(id queue.JobID, each func(minute int)) (minute int) {
	for ; f.Why(id).Cause != queue.Runs; minute++ {
		require.Less(f.t, minute, 3000, f.Explain(id))
		each(minute)
		f.pass(time.Minute)
		require.NoError(f.t, f.Check())
	}
	return minute
}

// A late job starts as soon as it fits. If it is then requeued, its first wait still counts.
func TestALateJobStaysLateAfterARequeue(t *testing.T) {
	f := richFloor(t, 1)
	stream := func(int) { f.add(2-f.waiting["b"], "b", 1, time.Minute) }
	late := f.add(1, "a", 1, 0)
	require.Greater(t, f.minutesUntilStart(late, stream), 100)
	f.must(f.Requeue(f.now, late))
	require.Less(t, f.minutesUntilStart(late, stream), 20)
}

// A job has a claim, but few jobs have passed it, so others may still use its room. That ends when the job is late.
func TestTheClaimOfALateJobBinds(t *testing.T) {
	f := richFloor(t, 3, 1)
	f.add(1, "a", 1, 0, pinnedTo(agentID(0)))
	f.settle()
	large := f.add(1, "a", 3, 0)
	f.add(1, "a", 1, 0, pinnedTo(agentID(0)))
	f.settle()
	require.Equal(t, 2, f.cpus("a"))
	for range 400 {
		f.add(1, "b", 1, time.Second, pinnedTo(agentID(1)))
		f.pass(time.Second)
	}
	small := f.add(1, "b", 1, 0, pinnedTo(agentID(0)))
	f.settle()
	require.Equal(t, queue.Reason{Cause: queue.KeptRoom, Job: large}, f.Why(small))
}

// A late job needs two hosts. Other jobs claim them by turns, and would never leave both of them at once.
func TestALateJobGetsHostsThatOthersClaimByTurns(t *testing.T) {
	f := richFloor(t, 4, 4)
	late := f.add(1, "a", 4, time.Minute, count(2))
	f.minutesUntilStart(late, func(minute int) {
		for host, name := range []role.Name{"b", "c"} {
			f.add(1, name, 1, time.Minute, takes(time.Minute), pinnedTo(agentID(host)))
			if minute%10 == 5*host {
				f.add(2, name, 3, minutes(10), takes(minutes(10)), pinnedTo(agentID(host)), priority(1))
			}
		}
	})
}

// A limit keeps room for one job at a time. A late job takes that place from a job that must wait for days.
func TestALateJobTakesTheClaimUnderALimit(t *testing.T) {
	cfg := queue.Config{Weights: []role.Weight{{Role: "p/a", Weight: 0.001}}, Quota: []quota.Config{quotaOf("p", "", "cpus:4")}}
	f := newFloor(t, cfg, "cpus:99;mem:9")
	f.add(1, "p/a", 0, 0, needs("mem:1"))
	f.add(1, "p/b", 1, 0, takes(100*time.Hour))
	f.add(1, "p/b", 1, minutes(3), takes(minutes(3)))
	f.settle()
	late := f.add(1, "p/a", 3, 0)
	f.minutesUntilStart(late, func(minute int) {
		if minute == 200 { // so it is not late itself
			f.add(1, "p/b", 4, 0)
		}
		f.add(1, "p/b", 1, minutes(3), takes(minutes(3)))
	})
}

package queue_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// docs/queue/preemption.md §1. The first letter of a job's id is its role, and role a has the guarantee.
func TestBorrowersStopInsteadOfAJobThatWouldStopThem(t *testing.T) {
	const withGPU = "cpus:2;gpus:1"
	for name, story := range map[string]struct {
		agents    []string
		guarantee string
		running   [][2]string
		urgent    string
		want      []queue.JobID
	}{
		"the urgent job is the larger one": {
			[]string{"cpus:7;gpus:1"}, "gpus:1", [][2]string{{"a1", withGPU}, {"b1", "cpus:4"}}, "cpus:3", []queue.JobID{"b1"},
		},
		"two guaranteed jobs": {
			[]string{"cpus:8;gpus:2"}, "gpus:2", [][2]string{{"a1", withGPU}, {"a2", withGPU}, {"b1", "cpus:4"}}, "cpus:4", []queue.JobID{"b1"},
		},
		"enough to spare one": {
			[]string{"cpus:6;gpus:2"}, "gpus:2", [][2]string{{"a1", withGPU}, {"a2", withGPU}, {"b1", "cpus:2"}}, "cpus:4", []queue.JobID{"a2", "b1"},
		},
		"it would move": {
			[]string{withGPU, withGPU}, "gpus:1", [][2]string{{"a1", withGPU}, {"b1", "cpus:2"}}, "cpus:2", []queue.JobID{"b1"},
		},
		"it could not move": {
			[]string{withGPU, "cpus:2"}, "gpus:1", [][2]string{{"a1", withGPU}, {"b1", "cpus:2"}}, "cpus:2", []queue.JobID{"a1"},
		},
		"the urgent job uses up the guarantee": {
			[]string{"cpus:4"}, "cpus:2", [][2]string{{"a1", "cpus:2"}, {"b1", "cpus:2"}}, "cpus:2", []queue.JobID{"a1"},
		},
	} {
		cfg := queue.Config{Reclaim: queue.ForGuarantees | queue.ForPriority, Quota: []quota.Config{quotaOf("a", story.guarantee, "")}}
		r := newRig(t, cfg, story.agents...)
		for _, j := range story.running {
			r.submit(queue.JobID(j[0]), role.Name(j[0][:1]), j[1])
			require.Len(t, r.poll(), 1, name)
			r.now++
		}

		r.submit("urgent", "a", story.urgent, priority(1))
		require.ElementsMatch(t, story.want, r.answerStops(), name)
		require.Contains(t, r.Explain("urgent"), "runs", name)
	}
}

// answerStops polls a few times, and returns the jobs that were stopped.
func (r *rig) answerStops() (stopped []queue.JobID) {
	for range 5 {
		r.poll()
		for _, s := range r.out.Stop {
			stopped = append(stopped, s.Job)
			require.NoError(r.t, r.Requeue(r.now, s.Job))
		}
		r.now++
	}
	return stopped
}

func TestAGuaranteedJobStaysWhileABorrowerIsOnItsWay(t *testing.T) {
	cfg := queue.Config{Reclaim: queue.ForGuarantees | queue.ForPriority, Quota: []quota.Config{quotaOf("a", "gpus:1", "")}}
	r := newRig(t, cfg, "cpus:4;gpus:1")
	r.submit("guaranteed", "a", "cpus:2;gpus:1")
	r.submit("old", "b", "cpus:2")
	r.poll()
	r.now++
	r.submit("new", "b", "cpus:2", priority(1))
	r.poll()

	r.submit("urgent", "a", "cpus:2", priority(1))
	require.Empty(t, r.answerStops())
	require.NoError(t, r.Requeue(r.now, "old"))
	require.NotContains(t, r.answerStops(), queue.JobID("guaranteed"))
	require.Contains(t, r.Explain("urgent"), "runs")
}

// A large agent would give the key back to a job that must wait for it.
func TestAgentsNeededAvoidsAKindThatStartsNothing(t *testing.T) {
	limit := func(n int) func(*queue.Job) {
		return func(j *queue.Job) { j.Key, j.KeyLimit = "key", n }
	}
	r := newRig(t, queue.Config{}, "cpus:1")
	r.submit("running", "a", "cpus:1", limit(3))
	r.submit("alone", "a", "cpus:4", limit(1))
	r.submit("next", "a", "cpus:1", limit(3))
	r.poll()

	large := offer.AgentSpec{Total: resource.MustParse("cpus:4")}
	small := offer.AgentSpec{ID: "small", Total: resource.MustParse("cpus:2")}
	require.Equal(t, []int{0}, r.AgentsNeeded(large))
	require.Equal(t, []int{0, 1}, r.AgentsNeeded(large, small))
	require.NoError(t, r.AddAgent(r.now, small))
	require.Len(t, r.poll(), 1)
}

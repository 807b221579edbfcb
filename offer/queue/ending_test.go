package queue_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

// restart replaces the queue by one that is restored from its answers.
func (r *rig) restart(cfg queue.Config) {
	q, err := queue.New(cfg)
	require.NoError(r.t, err)
	for _, a := range r.Agents() {
		require.NoError(r.t, q.AddAgent(r.now, a.Agent))
		for _, d := range a.InactiveDevices {
			require.NoError(r.t, q.SetDeviceActive(r.now, a.Agent.ID, d, false))
		}
	}
	for _, s := range r.Jobs() {
		require.NoError(r.t, q.RestoreStatus(r.now, s))
	}
	r.Queue = q
}

// endings has what a program knows of its running jobs, and of the devices that it has taken out of use.
type endings struct {
	*rig
	rand     *rand.Rand
	ending   map[queue.JobID]queue.Ending
	finished map[queue.JobID][]int
	offline  map[string]bool
}

// end makes a random report about a running job, and checks what becomes of the job.
func (e *endings) end(s queue.Status) {
	id, member := s.Job.ID, e.rand.IntN(len(s.On))
	waits := e.ending[id] == queue.Requeued
	switch e.rand.IntN(5) {
	case 0, 1:
		why := queue.Ending(1 + e.rand.IntN(3))
		require.NoError(e.t, e.SetEnding(e.now, id, why))
		e.ending[id] = max(e.ending[id], why)
		return
	case 2:
		waits = e.ending[id] != queue.Cancelled
		require.NoError(e.t, e.Requeue(e.now, id))
	default:
		if slices.Contains(e.finished[id], member) {
			require.ErrorIs(e.t, e.FinishMember(e.now, id, member), queue.ErrOldAttempt)
			return
		}
		require.NoError(e.t, e.FinishMember(e.now, id, member))
		e.finished[id] = append(e.finished[id], member)
		if len(e.finished[id]) < len(s.On) {
			return
		}
	}
	s, known := e.Status(id)
	require.True(e.t, known == waits && s.State == queue.Waiting, "%s with the ending %d: %+v", id, e.ending[id], s)
	delete(e.ending, id)
	delete(e.finished, id)
}

// judge checks a Poll under Pass. A job of one gpu waits only if no usable device is free.
func (e *endings) judge(cfg queue.Config) {
	for _, s := range e.out.Start {
		for i, devices := range s.Devices {
			require.False(e.t, slices.ContainsFunc(devices, func(d int) bool { return e.offline[fmt.Sprint(s.On[i], d)] }), "%+v", s)
		}
	}
	for _, s := range e.out.Stop {
		require.Zero(e.t, e.ending[s.Job], "%s is ending already", s.Job)
	}
	busy, small := map[string]bool{}, false
	for key := range e.offline { // any order: it fills a map
		busy[key] = true
	}
	for _, s := range e.Jobs() {
		require.Equal(e.t, e.ending[s.Job.ID], s.Ending)
		require.ElementsMatch(e.t, e.finished[s.Job.ID], s.Finished)
		small = small || s.State == queue.Waiting && s.Job.Count == 1 && s.Job.Needs.Quantity("gpus") <= resource.Whole(1)
		for i, devices := range s.Devices {
			for _, d := range devices {
				busy[fmt.Sprint(s.On[i], d)] = true
			}
		}
	}
	require.False(e.t, small && len(busy) < 8 && cfg.Behind == queue.Pass && cfg.Reclaim == 0, "only %v are busy", busy)
}

// Jobs end in all ways, and devices go out of use and come back, across forks and restarts.
func TestPropertyEndingsAndInactiveDevices(t *testing.T) {
	eachSeed(t, 400, 6, func(seed uint64) {
		r := rand.New(rand.NewPCG(seed, 61))
		cfg := queue.Config{Behind: queue.Behind(seed % 3), Fill: queue.Fill(r.IntN(3)), Reclaim: queue.Reclaim(r.IntN(2)) * allRules}
		if cfg.Reclaim != 0 {
			cfg.Quota, cfg.MinRun = append(cfg.Quota, quotaOf("a", "gpus:3", "")), minutes(3*r.IntN(2))
		}
		e := endings{newRig(t, cfg, "gpus:4", "gpus:4"), r, map[queue.JobID]queue.Ending{}, map[queue.JobID][]int{}, map[string]bool{}}
		for step := range 120 {
			e.now = e.now.Add(time.Minute)
			_, running := e.Counts()
			switch n := r.IntN(20); {
			case n < 5:
				id := queue.JobID(fmt.Sprint(step))
				e.submit(id, someRoles[r.IntN(3)], fmt.Sprint("gpus:", 1+r.IntN(2)), count(1+r.IntN(3)), priority(r.IntN(3)))
			case n < 7:
				require.NoError(t, e.Submit(e.now, queue.Job{ID: queue.JobID(fmt.Sprint(step)), Role: "b", GPUShare: 0.5}))
			case n < 10:
				id, device, on := agentID(1+r.IntN(2)), r.IntN(4), r.IntN(3) > 0
				require.NoError(t, e.SetDeviceActive(e.now, id, device, on))
				e.offline[fmt.Sprint(id, device)] = true
				if on {
					delete(e.offline, fmt.Sprint(id, device))
				}
			case n == 10:
				e.restart(cfg)
			case n == 11:
				e.Queue = e.Fork()
			case running > 0:
				e.end(e.Jobs()[r.IntN(running)])
			}
			e.poll()
			e.judge(cfg)
		}
	})
}

func TestAJobWaitsForOneThatIsEnding(t *testing.T) {
	cfg := queue.Config{Reclaim: queue.ForPriority}
	r := newRig(t, cfg, "gpus:2")
	r.submit("unwanted", "a", "gpus:1")
	r.submit("healthy", "a", "gpus:1")
	r.poll()
	require.ErrorIs(t, r.SetEnding(0, "unwanted", 0), queue.ErrJob)
	require.ErrorIs(t, r.FinishMember(0, "unwanted", 1), queue.ErrJob)
	require.NoError(t, r.SetEnding(0, "unwanted", queue.Cancelled))
	r.submit("urgent", "a", "gpus:1", priority(1))
	require.ErrorIs(t, r.SetEnding(0, "urgent", queue.Cancelled), queue.ErrNotRunning)
	for range 2 {
		require.Empty(t, r.poll())
		require.Empty(t, r.out.Stop)
		require.Equal(t, "waits until job unwanted has stopped", r.Explain("urgent"))
		require.Equal(t, "runs on n1, and is being stopped", r.Explain("unwanted"))
		r.restart(cfg)
	}
	s, _ := r.Status("unwanted")
	s.Job.ID, s.State, s.On, s.Devices = "other", queue.Waiting, nil, nil
	require.ErrorContains(t, r.RestoreStatus(0, s), "leave it out")
	require.NoError(t, r.RemoveAgent(0, "n1"))
	r.poll()
	require.Equal(t, []queue.Lost{{Job: "healthy"}}, r.out.Lost)
	require.Equal(t, queue.NotKnown, r.Why("unwanted").Cause)
}

func TestAnInactiveDeviceDoesNotCountForGuarantees(t *testing.T) {
	r := newRig(t, queue.Config{}, "gpus:2;gpus(c):1")
	require.ErrorIs(t, r.SetDeviceActive(0, "n1", 3, false), offer.ErrSpec)
	require.NoError(t, r.SetQuota(0, quotaOf("sure", "gpus:1", "")))
	require.NoError(t, r.SetDeviceActive(0, "n1", 0, false))
	r.submit("x", "a", "gpus:1")
	require.Empty(t, r.poll())
	require.Equal(t, queue.Guarantee, r.Why("x").Cause)
	require.NoError(t, r.SetDeviceActive(0, "n1", 0, true))
	require.Equal(t, []queue.JobID{"x"}, r.poll())
}

func TestAJobThatHasStartedKeepsItsPlaceInItsKey(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:1", "cpus:1")
	on := func(hosts ...offer.AgentID) func(*queue.Job) {
		return func(j *queue.Job) { j.Key, j.Hosts = "production", hosts }
	}
	r.submit("never", "a", "cpus:1", on("unknown"))
	r.submit("v1", "a", "cpus:1", on("n1"))
	r.submit("v2", "a", "cpus:1", on())
	require.Equal(t, []queue.JobID{"v1"}, r.poll())
	require.NoError(t, r.RemoveAgent(0, "n1"))
	for range 2 {
		require.Empty(t, r.poll())
		require.Equal(t, `waits: job v1 comes first for its key "production"`, r.Explain("v2"))
		r.restart(queue.Config{})
	}
	require.NoError(t, r.AddAgent(0, offer.AgentSpec{ID: "n1", Total: resource.MustParse("cpus:1")}))
	require.Equal(t, []queue.JobID{"v1"}, r.poll())
}

// The start of large is taken back for other. That leaves room for warm, which has started elsewhere in the same Poll.
func TestAJobMovesToRoomThatATakenBackStartLeaves(t *testing.T) {
	r := newRig(t, queue.Config{Reclaim: queue.ForShares, Behind: queue.Pass}, "cpus:8", "cpus:4")
	near := func(j *queue.Job) { j.Hosts = []offer.AgentID{"n2"} }
	r.submit("first", "a", "cpus:4", near, func(j *queue.Job) { j.Key = "k" })
	r.poll()
	r.submit("warm", "b", "cpus:2", func(j *queue.Job) {
		j.Key = "k"
		j.Prefer = []offer.ConstraintGroup{{Attributes: []offer.Constraint{{By: offer.ByHostname, Is: offer.Equals, Value: "n2"}}}}
	})
	r.submit("large", "b", "cpus:4", near, priority(3))
	r.submit("other", "c", "cpus:2", near)
	r.finish("first")
	require.ElementsMatch(t, []queue.JobID{"warm", "other"}, r.poll())
	require.Equal(t, "runs on n2", r.Explain("warm"))
}

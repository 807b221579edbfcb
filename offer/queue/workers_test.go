package queue_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
)

// This file tests what jobs wait for under Config.Pull.

// askIdle lets the workers of each agent ask that no running job needs.
func (f *floor) askIdle(workers ...int) {
	busy := map[offer.AgentID]int{}
	for _, id := range f.running {
		s, _ := f.Status(id)
		for _, on := range s.On {
			busy[on]++
		}
	}
	for i, n := range workers {
		f.must(f.Ask(f.now, agentID(i+1), max(n-busy[agentID(i+1)], 0)))
	}
	f.settle()
}

// Machines have much room, but few workers, and small jobs keep coming. A gang starts at last if there are enough
// workers for it. Otherwise it stops nobody, and leaves no worker idle.
func TestPropertyGangsGetTheirWorkers(t *testing.T) {
	seen := map[string]int{}
	eachSeed(t, 600, 30, func(seed uint64) {
		r := rand.New(rand.NewPCG(seed, 6))
		cfg := queue.Config{Pull: true, Behind: queue.Behind(seed % 2), Fill: queue.Fill(r.IntN(2)), Reclaim: queue.Reclaim(r.IntN(2)) * allRules}
		workers, all := make([]int, 1+r.IntN(3)), 0
		for i := range workers {
			workers[i] = 1 + r.IntN(3)
			all += workers[i]
		}
		f, estimates := newFloor(t, cfg, slices.Repeat([]string{"cpus:6"}, len(workers))...), r.IntN(2)
		minute := func() {
			for f.waiting["a"] < 10 {
				runs := minutes(1 + r.IntN(9))
				f.add(1, "a", 1+r.IntN(2), runs, takes(runs*time.Duration(estimates)))
			}
			f.pass(time.Minute)
			f.askIdle(workers...)
		}
		for range 10 {
			minute()
		}
		members, isApart := 2+r.IntN(4), r.IntN(3) == 0
		gang := f.add(1, "a", 2, time.Minute, count(members), priority(r.IntN(2)), func(j *queue.Job) { j.Apart = isApart })
		possible := members <= all && (!isApart || members <= len(workers))
		for i := 0; f.began[gang] == 0 && (possible || i < 100); i++ {
			require.Less(t, i, 500, "seed %d: %s", seed, f.Explain(gang))
			minute()
			require.True(t, possible || len(f.running) == all && f.stops == 0, "seed %d: %d of %d workers are busy", seed, len(f.running), all)
		}
		seen[map[bool]string{true: "starts", false: "too few workers"}[possible]]++
	})
	wantSeen(t, seen, "starts", "too few workers")
}

// A job was stopped for a gang, but a worker that the gang needs is gone. The others do not wait for it for ever.
func TestAPromiseEndsIfAWorkerIsGone(t *testing.T) {
	for behind := range queue.Pass + 1 {
		for _, agents := range [][]string{{"cpus:4"}, {"cpus:2", "cpus:2"}} {
			f := newFloor(t, queue.Config{Pull: true, Behind: behind, Reclaim: queue.ForPriority}, agents...)
			small := f.add(1, "a", 4/len(agents), 0)
			f.askIdle(slices.Repeat([]int{2 / len(agents)}, len(agents))...)
			f.must(f.Ask(f.now, agentID(len(agents)), 0))
			gang := f.add(1, "a", 2, 0, count(2), priority(1))
			f.pass(time.Minute)
			f.askIdle(1)
			require.Equal(t, queue.Reason{Cause: queue.KeptRoom, Job: gang}, f.Why(small))
			for at, due := f.NextDeadline(); due; at, due = f.NextDeadline() {
				f.pass(at.Sub(f.now))
			}
			require.Equal(t, 1, f.stops)
			require.Equal(t, []queue.JobID{small}, f.running)
			require.LessOrEqual(t, f.began[small], offer.Time(10*time.Minute))
		}
	}
}

// An agent asks for one member at a time, also while it is busy. So it seems to have more workers than a gang ever gets.
func TestAGangCostsLittleIfAnAgentAsksForOneAtATime(t *testing.T) {
	for behind := range queue.Pass {
		f := newFloor(t, queue.Config{Pull: true, Behind: behind}, "cpus:8")
		f.add(1, "a", 1, 0, count(2))
		f.add(3000, "a", 1, 3*time.Minute)
		for range 3000 {
			f.must(f.Ask(f.now, agentID(1), 1))
			f.pass(time.Minute)
		}
		require.Less(t, f.waiting["a"], 400)
	}
}

// Workers need longer to come back than the queue waits at first. It learns that.
func TestAGangStartsWithSlowWorkers(t *testing.T) {
	f := newFloor(t, queue.Config{Pull: true}, "cpus:8", "cpus:8")
	gang := f.add(1, "a", 1, 0, count(2))
	for step := 0; f.began[gang] == 0; step++ {
		require.Less(t, step, 200, f.Explain(gang))
		f.add(1, "a", 1, time.Minute)
		f.must(f.Ask(f.now, agentID(1+step%2), 1))
		for range 12 {
			f.pass(time.Minute)
		}
	}
}

// No job is stopped for a gang that needs a silent agent. It is stopped as soon as that agent asks.
func TestNoStopForASilentAgent(t *testing.T) {
	f := newFloor(t, queue.Config{Pull: true, Reclaim: queue.ForPriority}, "cpus:4", "cpus:4")
	f.add(1, "a", 4, 0)
	f.askIdle(1)
	f.pass(10 * time.Hour)
	f.add(1, "a", 4, 0, count(2), priority(1))
	f.settle()
	require.Zero(t, f.stops)
	f.askIdle(1, 1)
	require.Equal(t, 1, f.stops)
}

// Room is first kept when a maintenance ends, and the program makes no other call. Silent agents still hold up nobody for long.
func TestSilentAgentsDoNotBlockAfterMaintenance(t *testing.T) {
	f := newFloor(t, queue.Config{Pull: true, Behind: queue.Wait}, "cpus:8", "cpus:4", "cpus:4")
	f.must(f.SetWindow(0, "n1", offer.Window{Duration: time.Hour}))
	build := f.add(1, "c", 4, 0)
	f.askIdle(1)
	f.add(1, "a", 4, 0, func(j *queue.Job) { j.Hosts = []offer.AgentID{"n2"} })
	f.add(1, "b", 4, 0, func(j *queue.Job) { j.Hosts = []offer.AgentID{"n3"} })
	for at, due := f.NextDeadline(); due; at, due = f.NextDeadline() {
		require.Less(t, at, offer.Time(2*time.Hour))
		f.pass(at.Sub(f.now))
	}
	require.Equal(t, []queue.JobID{build}, f.running)
}

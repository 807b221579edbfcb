package queuetest_test

import (
	"testing"
	"time"

	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/queuetest"
	"github.com/proffer-go/proffer/role"
)

func busy(team role.Name, needs string, runs, from time.Duration) queuetest.Stream {
	return queuetest.Stream{Job: kind(team, needs), Runs: runs, From: from}
}

// Guarantees and stops take the room that is kept for a large job, again and again. It starts anyway.
func TestLargeJobsStartBesideGuaranteesAndStops(t *testing.T) {
	const hour = time.Hour
	lending := queue.Config{Quota: research, Reclaim: queue.ForGuarantees}
	everywhere := queuetest.Replay(busy("research", "cpus:1;gpus:1", hour, 0),
		busy("other1", "cpus:4;gpus:1", hour, hour), busy("other1", "cpus:8;gpus:8", hour, hour/2))
	for _, c := range []struct {
		name    string
		cfg     queue.Config
		history queuetest.Option
	}{
		{"a guarantee on every machine", queue.Config{Quota: research}, everywhere},
		{"a lent guarantee on every machine", lending, everywhere},
		{"a guarantee where the fewest jobs run", lending, queuetest.Replay(busy("other2", "cpus:4;mem:16384", hour, 0),
			busy("other1", "cpus:16;mem:262144", hour, hour), busy("research", "cpus:8;mem:32768", hour, 2*hour))},
		{"a guarantee takes the start back", lending, queuetest.Replay(busy("research", "cpus:16", hour, 0),
			busy("other2", "cpus:4", hour, 0), busy("other2", "cpus:32", hour, hour))},
		{"a share takes the start back", queue.Config{Reclaim: queue.ForShares}, queuetest.Replay(busy("other1", "cpus:32", hour/2, 0),
			busy("other3", "cpus:4", 2*hour, 0), busy("other3", "cpus:32", hour/2, 0))},
	} {
		t.Run(c.name, func(t *testing.T) { queuetest.Check(t, c.cfg, gpuMachines, c.history) })
	}
}

// Room is kept for two large jobs. A new plan for one of them lets the other one start in the same Poll.
func TestANewPlanLetsAnotherLargeJobStart(t *testing.T) {
	const whole, half = "cpus:32;gpus:8;mem:262144", time.Hour / 2
	history := []queuetest.Stream{
		busy("other2", whole, half, 0), busy("other1", "cpus:4;mem:16384", half, 0), busy("other1", whole, time.Hour, half),
	}
	for i := range history {
		history[i].Job.Takes = history[i].Runs / 2
	}
	queuetest.Check(t, queue.Config{Quota: research}, gpuMachines, queuetest.Replay(history...))
}

// A job of a rich team often fits, but a poorer team takes each of its starts back. Its wait still counts, so it starts at last.
func TestAWaitCountsAlthoughStartsAreTakenBack(t *testing.T) {
	const small = "cpus:1;gpus:1;mem:16384"
	history := []queuetest.Stream{
		endless("other2", small), endless("research", "cpus:2;gpus:1;mem:16384"), endless("other1", "cpus:4;mem:65536"), endless("other1", small),
	}
	for i := range history {
		history[i].Job.Takes = time.Hour / 2
	}
	history[3].Job.Priority = 1
	queuetest.Check(t, queue.Config{Weights: twice, Reclaim: queue.ForShares}, gpuMachines, queuetest.Replay(history...))
}

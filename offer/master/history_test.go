package master_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// A framework may have only one unreachable task here, so the master gives the other one up.
func TestReturningTaskLeavesTheHistory(t *testing.T) {
	for _, isAware := range []bool{false, true} {
		framework := info("*")
		framework.Checkpoint = true
		framework.Capabilities.PartitionAware = isAware

		r, a, f, o := cluster(t, "cpus:4;mem:1024", framework, func(cfg *master.Config) {
			cfg.Allocator.Rules = offer.DefaultRules(offer.V2)
			cfg.Bounds.UnreachableTasks = 1
		})
		r.launch("s", o, task("t1", a, "cpus:1"), task("t2", a, "cpus:1"))
		report := r.report(a)

		r.down("a")
		r.advance(2 * time.Minute)
		require.Len(t, r.m.CompletedTasks(f), 1)

		r.up("a")
		r.say("a", report)
		listed := read[master.TasksResult](r, msg.GetTasks{})
		require.Len(t, listed.Tasks, 2)
		require.Empty(t, listed.Completed)
	}
}

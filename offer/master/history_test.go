package master_test

import (
	"fmt"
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

func TestSuccessesPushNoFailureOutOfTheHistory(t *testing.T) {
	r, a, f, o := cluster(t, "cpus:40;mem:1024", info("*"), func(cfg *master.Config) { cfg.Bounds.CompletedTasks = 20 })

	var tasks []msg.TaskInfo
	for i := range 40 {
		tasks = append(tasks, task(msg.TaskID(fmt.Sprint("t", i)), a, "cpus:1"))
	}
	r.launch("s", o, tasks...)

	for i, launched := range tasks {
		end := status(f, launched.ID, msg.TaskFinished, byte(i+1))
		if i < 3 {
			end = status(f, launched.ID, msg.TaskFailed, byte(i+1))
		}
		r.say("a", end)
		r.say("s", msg.Acknowledge{Agent: a, Task: launched.ID, UUID: end.Status.UUID})
	}

	listed := read[master.TasksResult](r, msg.GetTasks{}).Completed
	require.Len(t, listed, 20+2)
	require.Equal(t, []msg.TaskID{"t1", "t2", "t20"}, []msg.TaskID{listed[0].ID, listed[1].ID, listed[2].ID})
}

package master_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
)

// An offer of two cpus lists an executor with one cpu, which then ends. Tasks that fit into the offer are still valid.
func TestLaunchAfterItsExecutorHasEnded(t *testing.T) {
	const ofExecutor = "cpus:1;mem:32"

	for name, want := range map[string]struct {
		executor msg.ExecutorID
		cpus     []int
		refused  []string
	}{
		"there is room for both":     {"x", []int{1}, nil},
		"only the task fits":         {"x", []int{2}, []string{"t0 TASK_DROPPED INVALID_OFFERS"}},
		"it takes a later one's cpu": {"x", []int{1, 1}, []string{"t1 TASK_DROPPED INVALID_OFFERS"}},
		"the task is too large":      {"x", []int{3}, []string{"t0 TASK_ERROR TASK_INVALID"}},
		"the offer does not list it": {"y", []int{2}, []string{"t0 TASK_ERROR TASK_INVALID"}},
	} {
		t.Run(name, func(t *testing.T) {
			r, a, f, o := cluster(t, "cpus:4;mem:1024", info("web"))
			r.launch("s", o, custom("first", a, "cpus:1;mem:32", "x", ofExecutor))
			r.say("s", msg.Revive{})
			next := r.offer(f)
			r.say("a", msg.ExitedExecutor{Framework: f, Executor: "x"})

			var tasks []msg.TaskInfo
			for i, cpus := range want.cpus {
				tasks = append(tasks, custom(msg.TaskID(fmt.Sprint("t", i)), a, fmt.Sprint("mem:32;cpus:", cpus), want.executor, ofExecutor))
			}
			r.launch("s", next, tasks...)
			require.ElementsMatch(t, want.refused, r.states("s"))
		})
	}
}

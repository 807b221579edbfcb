package runs

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

// A command finishes while its TASK_RUNNING is unacknowledged, and its agent leaves. It must count exactly once.
func TestCommandWhoseEndWasNeverForwardedCountsOnce(t *testing.T) {
	markGone := func(w *world, agent msg.Node) {
		require.NoError(t, w.Operate(msg.MarkAgentGone{Agent: offer.AgentID(agent)}))
	}
	returnLater := func(w *world, agent msg.Node) {
		w.CrashAgent(agent)
		w.After(2*time.Minute, func() { w.RestartAgent(agent) })
	}

	for name, leave := range map[string]func(*world, msg.Node){
		"stops": (*world).StopAgent, "is gone": markGone, "dies": (*world).KillAgent, "returns": returnLater,
	} {
		for retries := range long.Or(t, 2, 1) {
			t.Run(fmt.Sprint(name, " with retries ", retries), func(t *testing.T) {
				counts, starts := commandEndsUnheard(t, Options{Retries: retries}, leave)

				switch {
				case name == "returns":
					require.Equal(t, []any{Counts{Succeeded: 1}, 1}, []any{counts, starts})
				case retries == 0:
					require.Equal(t, []any{Counts{Failed: 1}, 1}, []any{counts, starts})
				default:
					require.Equal(t, []any{Counts{Succeeded: 1}, 2}, []any{counts, starts})
				}
			})
		}
	}
}

func commandEndsUnheard(t *testing.T, options Options, leave func(*world, msg.Node)) (counts Counts, starts int) {
	var tasks []*offertest.Task
	w := playedWorld(t, 1, 2, func(task *offertest.Task) {
		tasks = append(tasks, task)
		task.After(5*time.Second, task.Running)
		task.After(6*time.Second, task.Finish)
	})

	id := w.submit("ann", job("a", 1, 1), options)
	w.Advance(3 * time.Second)

	for name := range w.frameworks { // there is only one
		w.After(40*time.Second, w.Stall(w.SchedulerNode(name), w.Leader()))
	}
	w.Advance(20 * time.Second) // the agent repeats TASK_RUNNING, with the task's latest state
	w.CheckTask(tasks[0].Info.ID, msg.TaskFinished)

	leave(w, tasks[0].Agent)
	w.Advance(20 * time.Minute)
	return w.report("ann", id).Commands, len(tasks)
}

package agent_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/proffer-go/proffer/internal/test/long" // fixes the seed
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
)

// A closing agent starts nothing. Every task that no executor has received is dropped. Those that arrive are answered only at the end,
// so that their resources are not offered again and again. Running tasks are left to the host.
func TestClosingAgentDropsTasksThatHaveNotStarted(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := running(t)
		ends := map[msg.TaskID]msg.TaskState{}
		step := func(in msg.Input) {
			r.step(in)
			for _, u := range sends[msg.StatusUpdate](r) {
				require.Equal(rt, msg.ReasonAgentDraining, u.Status.Reason)
				ends[u.Status.Task] = u.Status.State
			}
		}
		launch := func(id string) msg.TaskID {
			b := run(true, msg.TaskID(id))
			b.Executor.ID, b.Tasks[0].Executor.ID = msg.ExecutorID(id), msg.ExecutorID(id)
			step(msg.Envelope{Link: r.link, Body: b})
			return b.Tasks[0].ID
		}
		want := map[msg.TaskID]msg.TaskState{}
		var idle []msg.TaskID // their executors have started, and have not subscribed
		for i, started := range rapid.SliceOfN(rapid.Bool(), 0, 3).Draw(rt, "executors that have started") {
			if id := launch(fmt.Sprint("early", i)); started {
				step(msg.Started{Container: r.starts[msg.ExecutorID(id)].Container})
				idle = append(idle, id)
			} else {
				want[id] = msg.TaskDropped
			}
		}
		step(msg.CloseAgent{})
		require.Equal(rt, want, ends)
		for _, id := range idle {
			step(msg.Exited{Container: r.starts[msg.ExecutorID(id)].Container})
			want[id] = msg.TaskDropped
		}
		starts, answered := len(r.starts), len(ends)
		for i := range rapid.IntRange(0, 3).Draw(rt, "late tasks") {
			want[launch(fmt.Sprint("late", i))] = msg.TaskDropped
		}
		require.Len(rt, ends, answered)
		step(msg.CloseAgent{Now: true})
		require.Equal(rt, want, ends)
		require.Len(rt, r.starts, starts)
		require.Empty(rt, r.last.Stops)
		require.Empty(rt, sends[msg.UnregisterAgent](r), "the agent keeps its id")
		require.Equal(rt, agent.Stopped, r.m.State())
		require.NoError(rt, r.err)
	})
}

// Before the agent leaves, the master learns of a task's end even if no scheduler has acknowledged the updates before it.
func TestClosingAgentTellsAllEnds(t *testing.T) {
	r := running(t)
	r.update(execLink, "t1", msg.TaskKilling, 2)
	r.step(msg.CloseAgent{})
	r.update(execLink, "t1", msg.TaskKilled, 3)
	require.Empty(t, r.updates())
	r.step(msg.CloseAgent{Now: true})
	require.Len(t, r.updates(), 1)
	require.Equal(t, msg.TaskKilled, r.updates()[0].Latest)
}

package agent_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
)

var t1, e1 = msg.Holder{Framework: "F1", Task: "t1"}, msg.Holder{Framework: "F1", Executor: "e1"}

func released(r *rig) (all []msg.Holder) {
	for _, e := range r.last.Sends {
		if b, ok := e.Body.(msg.Released); ok {
			all = append(all, b.Holders...)
		}
	}
	return all
}

// docs/failures.md §8
func TestLeftoversAreReleased(t *testing.T) {
	r := running(t)
	unknown := msg.Holder{Framework: "F1", Task: "lost on its way"}
	r.master(msg.ShutdownFramework{Framework: "F1"})
	r.master(msg.AwaitRelease{Holders: []msg.Holder{t1, e1, unknown}})
	require.Equal(t, []msg.Holder{unknown}, released(r))
	r.update(execLink, "t1", msg.TaskKilled, 2)
	require.Empty(t, released(r), "its executor still runs")
	r.step(msg.Exited{Container: r.starts["e1"].Container})
	require.ElementsMatch(t, []msg.Holder{t1, e1}, released(r))
}

// An older master does not ask, and would not understand the answer.
//
// docs/design.md §6
func TestNothingIsReleasedUnasked(t *testing.T) {
	r := running(t)
	r.master(msg.ShutdownFramework{Framework: "F1"})
	r.step(msg.Exited{Container: r.starts["e1"].Container})
	require.Empty(t, released(r))
}

// docs/failures.md §8
func TestGraceOfLeftoversIsShortened(t *testing.T) {
	ask, drain := msg.AwaitRelease{Holders: []msg.Holder{t1}}, msg.Drain{MaxGrace: time.Second}
	for _, c := range []struct {
		orders []msg.Message
		grace  time.Duration
	}{
		{[]msg.Message{ask}, 5 * time.Second},
		{[]msg.Message{ask, drain}, time.Second},
		{[]msg.Message{drain, ask}, time.Second},
		{[]msg.Message{ask, msg.Drain{MaxGrace: time.Hour}}, 5 * time.Second},
	} {
		r := running(t)
		r.master(msg.ShutdownFramework{Framework: "F1"})
		for _, b := range c.orders {
			r.master(b)
		}
		at, _ := r.m.NextDeadline()
		require.Equal(t, c.grace, at.Sub(r.now), "%v", c.orders)
	}
}

// docs/failures.md §8
func TestSurvivorsAreReleasedLast(t *testing.T) {
	r := running(t)
	r.step(msg.Exited{Container: r.starts["e1"].Container, Status: 9, Survivors: "12,13;more"})
	require.True(t, r.updates()[0].Survives)
	require.True(t, r.sent(msg.ExitedExecutor{Framework: "F1", Executor: "e1", Status: 9, Survives: true}))
	r.master(msg.AwaitRelease{Holders: []msg.Holder{t1, e1}})
	require.Empty(t, released(r))
	r.master(msg.Ping{Connected: true})
	require.Regexp(t, `survived SIGKILL.*: 12,13}`, r.text())
	r.step(msg.SurvivorsGone{Processes: "12,13;more"})
	require.ElementsMatch(t, []msg.Holder{t1, e1}, released(r))
	require.True(t, r.sent(msg.Pong{}))
}

// docs/failures.md §8
func TestTheIDOfASurvivorIsTaken(t *testing.T) {
	r := running(t)
	r.step(msg.Exited{Container: r.starts["e1"].Container, Survivors: "12"})
	r.master(msg.AwaitRelease{Holders: []msg.Holder{e1}})
	r.master(run(true, "t2"))
	require.Empty(t, r.last.Starts)
	require.Contains(t, r.updates()[0].Status.Message, "use another id")
	require.True(t, r.sent(msg.ExitedExecutor{Framework: "F1", Executor: "e1", Status: -1, Survives: true}))
	r.step(msg.SurvivorsGone{Processes: "12"})
	r.master(run(true, "t2"))
	require.Len(t, r.last.Starts, 1)
}

// Under a master that does not wait, three executors get the same id. The first two leave a process each, and the third runs on.
//
// docs/failures.md §8
func TestSurvivorsWithTheSameID(t *testing.T) {
	r := running(t)
	r.step(msg.Exited{Container: r.starts["e1"].Container, Survivors: "12"})
	r.master(run(true, "t2"))
	r.step(msg.Exited{Container: r.starts["e1"].Container, Survivors: "13"})
	r.master(run(true, "t3"))
	r.master(msg.AwaitRelease{Holders: []msg.Holder{e1}})
	r.step(msg.SurvivorsGone{Processes: "13"})
	require.Empty(t, released(r))
	r.step(msg.SurvivorsGone{Processes: "12"})
	require.Equal(t, []msg.Holder{e1}, released(r))
}

// A new master does not know of the removal, and would pass TASK_RUNNING on to a scheduler that returns.
func TestRemovedFrameworkRepeatsOnlyTerminalUpdates(t *testing.T) {
	r := registered(t)
	r.master(run(true, "runs", "ended"))
	r.subscribe(execLink, "e1")
	r.update(execLink, "runs", msg.TaskRunning, 1)
	r.update(execLink, "ended", msg.TaskFinished, 2)
	r.master(msg.ShutdownFramework{Framework: "F1"})

	r.step(msg.Leader{})
	report := r.reregister()
	r.master(msg.AgentReregistered{Agent: report.Info.ID})

	require.Len(t, r.updates(), 1)
	require.Equal(t, msg.TaskFinished, r.updates()[0].Status.State)
}

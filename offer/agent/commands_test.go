package agent_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
)

// runCommand launches the command task t1 of a framework that checkpoints.
func runCommand() msg.RunTasks {
	b := keepRun(false, "t1")
	b.Executor, b.Tasks[0].Executor, b.Tasks[0].Command = msg.ExecutorInfo{}, nil, &msg.CommandInfo{Value: "true"}
	return b
}

// adoptedCommand returns an agent that has just restarted, and whose host has found t1 running.
func adoptedCommand(t *testing.T) *rig {
	r := registered(t, checkpointing)
	r.master(runCommand())
	r.subscribe(execLink, "t1")
	r.update(execLink, "t1", msg.TaskRunning, 1)
	r.ack("t1", 1)
	r.restart()
	r.step(msg.Started{Container: r.starts["t1"].Container})
	return r
}

// However a command task ends, its last status proves that it has not started if, and only if, no executor has got it.
func TestTheEndOfACommandSaysWhetherItWasDelivered(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := registered(t)
		r.master(runCommand())
		container, progress := r.starts["t1"].Container, rapid.IntRange(0, 2).Draw(rt, "progress")
		if progress > 0 {
			r.step(msg.Started{Container: container})
		}
		if progress > 1 {
			r.subscribe(execLink, "t1")
		}
		r.now = r.now.Add(rapid.SampledFrom([]time.Duration{0, 2 * time.Minute}).Draw(rt, "wait"))
		var ends []msg.StatusUpdate
		for _, in := range []msg.Input{msg.Tick{}, rapid.SampledFrom([]msg.Input{msg.Tick{}, msg.CloseAgent{}, msg.StopAgent{},
			msg.Envelope{Link: r.link, Body: msg.Drain{}}, msg.Envelope{Link: r.link, Body: msg.Drain{MarkGone: true}},
			msg.Envelope{Link: r.link, Body: msg.KillTask{Framework: "F1", Task: "t1"}}}).Draw(rt, "cause"), msg.Exited{Container: container}} {
			r.step(in)
			ends = append(ends, r.updates()...)
		}
		require.Len(rt, ends, 1)
		s := ends[0].Status
		proof := s.State == msg.TaskDropped || s.Reason == msg.ReasonTaskKilledDuringLaunch || taskmeta.HasLabel(s.Labels, taskmeta.UnstartedLabel)
		require.Equal(rt, progress < 2, proof, "%+v", s)
	})
}

// docs/failures.md §6: the agent does not wait long for the executor of a running command, but it does not end the command either.
func TestAdoptedCommandHasNoDeadline(t *testing.T) {
	r := adoptedCommand(t)
	require.Empty(t, r.advance(24*time.Hour))
	require.Equal(t, msg.TaskRunning, r.reregister().Tasks[0].State)
	r.master(msg.AgentReregistered{Agent: "S1"})
	r.subscribe(execLink+1, "t1")
	r.update(execLink+1, "t1", msg.TaskFinished, 2)
	require.Equal(t, msg.TaskFinished, r.updates()[0].Status.State)
}

// A kill does not wait for ever for that executor.
func TestAdoptedCommandCanBeKilled(t *testing.T) {
	r := adoptedCommand(t)
	r.advance(time.Minute)
	r.reregister()
	r.master(msg.AgentReregistered{Agent: "S1"})
	r.master(msg.KillTask{Framework: "F1", Task: "t1"})
	lines := r.advance(agent.DefaultTimeouts().ExecutorReregistration)
	require.Len(t, lines, 1)
	require.Contains(t, lines[0], "stop c1")
}

// docs/failures.md §1 agent is paused: an executor still has its whole time to return.
func TestPausesCountForNoTimeout(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := kept(t)
		r.restart()
		r.step(msg.Started{Container: r.starts["e1"].Container})
		left := agent.DefaultTimeouts().ExecutorReregistration
		for _, pause := range rapid.SliceOfN(rapid.Int64Range(1, int64(time.Hour)), 1, 4).Draw(rt, "pauses") {
			require.Empty(rt, r.advance(2*time.Second))
			left -= 2 * time.Second
			r.now = r.now.Add(time.Duration(pause))
			r.step(msg.Tick{Paused: time.Duration(pause)})
			require.Empty(rt, r.last.Stops)
		}
		require.Empty(rt, r.advance(left-1))
		require.Len(rt, r.advance(1), 1)
	})
}

func TestRebootIsNamed(t *testing.T) {
	r := kept(t, func(c *agent.Config) { c.BootID = "first" })
	r.restart(func(c *agent.Config) { c.BootID = "second" })
	require.True(t, slices.ContainsFunc(r.last.Events, func(e agent.Event) bool { return e.Text == "its machine was rebooted" }), r.text())
}

// The agent remembers the sandboxes of a bounded number of ended runs, without their commands.
func TestHistory(t *testing.T) {
	r := registered(t)
	for i := range 202 {
		b := runCommand()
		b.Tasks[0].ID = msg.TaskID(strconv.Itoa(i))
		r.master(b)
		r.step(msg.Exited{Container: r.starts[msg.ExecutorID(b.Tasks[0].ID)].Container})
		r.master(msg.StatusAck{Framework: "F1", Task: b.Tasks[0].ID, UUID: r.updates()[0].Status.UUID})
	}
	all := r.m.History()
	require.Len(t, all, 200)
	require.True(t, all[0].Ended)
	require.Equal(t, r.starts["2"].Directory, all[0].Start.Directory)
	require.Equal(t, msg.TaskFailed, all[0].Tasks[0].State)
	require.Empty(t, all[0].Tasks[0].Info.Command.Value)
}

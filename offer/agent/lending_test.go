package agent_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
)

// borrow returns a launch of the preemptible framework F1 on e1. Each task has a quarter of the agent, and an hour of grace.
func borrow(first bool, ids ...msg.TaskID) msg.RunTasks {
	b := run(first, ids...)
	b.Framework.Labels, b.Framework.Checkpoint = []resource.Label{{Key: msg.PreemptibleLabel}}, true
	for i := range b.Tasks {
		b.Tasks[i].Resources, b.Tasks[i].Kill.Grace = resource.MustParse("cpus:1;disk:250"), time.Hour
	}
	return b
}

// lent returns a rig with Lend of 20 s, whose borrowers t1 to tn have begun in this order.
func lent(t *testing.T, n byte) *rig {
	r := registered(t, checkpointing)
	r.master(msg.AgentRegistered{Agent: "S1", PingTimeout: time.Hour, Lend: 20 * time.Second})
	for i := byte(1); i <= n; i++ {
		id := msg.TaskID(fmt.Sprint("t", i))
		if r.master(borrow(i == 1, id)); i == 1 {
			r.step(msg.Started{Container: r.starts["e1"].Container})
			r.subscribe(execLink, "e1")
		}
		r.update(execLink, id, msg.TaskRunning, i)
		r.ack(id, i)
		r.advance(time.Second)
	}
	return r
}

// regularLaunch returns the launch of a command of framework F2.
func regularLaunch(id msg.TaskID, needs resource.Resources, labels ...resource.Label) msg.RunTasks {
	b := run(true, id)
	b.Framework.ID, b.Tasks[0] = "F2", msg.TaskInfo{ID: id, Resources: needs, Command: &msg.CommandInfo{Value: "x"}, Labels: labels}
	return b
}

// launchRegular returns the tasks that are killed for a regularLaunch.
func (r *rig) launchRegular(id msg.TaskID, needs resource.Resources, labels ...resource.Label) (victims []msg.TaskID) {
	r.master(regularLaunch(id, needs, labels...))
	r.advance(100 * time.Millisecond)
	for _, e := range r.last.Sends {
		if kill, is := e.Body.(msg.KillOnExecutor); is {
			require.Equal(r.t, 20*time.Second, kill.Policy.Grace)
			victims = append(victims, kill.Task)
		}
	}
	return victims
}

func (r *rig) hasStarted(id msg.ExecutorID) bool { return r.starts[id].Container != "" }

func (r *rig) lastStatus(id msg.TaskID) (last msg.TaskStatus) {
	for _, t := range r.m.Tasks() {
		if t.Info.ID == id {
			last = t.Forwarded
		}
	}
	return last
}

func someCPUs(n int) resource.Resources { return resource.MustParse(fmt.Sprint("cpus:", n)) }

func TestYoungestBorrowersAreStopped(t *testing.T) {
	r := lent(t, 4)
	require.Equal(t, []msg.TaskID{"t3", "t4"}, r.launchRegular("large", someCPUs(2)))
	require.Equal(t, []msg.TaskID{"t2"}, r.launchRegular("small", someCPUs(1)))
	r.update(execLink, "t4", msg.TaskFailed, 9)
	require.True(t, r.lastStatus("t4").Preempted())
	require.False(t, r.hasStarted("large") || r.hasStarted("small"), "the later launch must not take that cpu")
	r.update(execLink, "t3", msg.TaskFinished, 9)
	require.Equal(t, msg.TaskFinished, r.lastStatus("t3").State)
	require.True(t, r.hasStarted("large") && !r.hasStarted("small"))

	r.advance(25 * time.Second)
	require.Len(t, r.last.Stops, 1, "the executor has ignored the kill")
	require.False(t, r.hasStarted("small"))
	r.step(msg.Exited{Container: r.starts["e1"].Container, Status: 9})
	require.True(t, r.hasStarted("small") && r.lastStatus("t2").Preempted() && r.lastStatus("t1").Preempted())
}

func TestGroupOfBorrowersIsStoppedWhole(t *testing.T) {
	r, group := lent(t, 2), borrow(false, "g1", "g2")
	group.Group = true
	r.master(group)
	require.Equal(t, []msg.TaskID{"g1", "g2"}, r.launchRegular("own", someCPUs(1)))
}

func TestLaunchWaitsForSurvivors(t *testing.T) {
	for _, goes := range []bool{true, false} {
		r := lent(t, 4)
		r.launchRegular("own", someCPUs(1))
		r.step(msg.Exited{Container: r.starts["e1"].Container, Survivors: "12"})
		r.advance(50 * time.Second)
		require.False(t, r.hasStarted("own"))
		if goes {
			r.step(msg.SurvivorsGone{Processes: "12"})
		}
		r.advance(10 * time.Second)
		require.Equal(t, goes, r.hasStarted("own"))
		require.Equal(t, !goes, r.lastStatus("own").NeverStarted(msg.TaskHistory{}))
	}
}

func TestPreemptionOutlastsARestart(t *testing.T) {
	r := lent(t, 4)
	r.launchRegular("own", someCPUs(1))
	r.restart()
	r.back(execLink+1, nil)
	require.True(t, r.sent(msg.KillOnExecutor{Task: "t4", Policy: msg.KillPolicy{Grace: 20 * time.Second}}))
	r.update(execLink+1, "t4", msg.TaskKilled, 9)
	r.reregister()
	r.master(msg.AgentReregistered{Agent: "S1"})
	require.True(t, r.lastStatus("t4").Preempted())
}

func TestWaitOutlastsTheEndOfLending(t *testing.T) {
	r := lent(t, 4)
	r.launchRegular("own", someCPUs(1))
	r.master(msg.AgentReregistered{Agent: "S1"})
	require.False(t, r.hasStarted("own"))
	r.update(execLink, "t4", msg.TaskKilled, 9)
	require.True(t, r.hasStarted("own"))
}

func TestOnlyALaunchTakesReservedResourcesBack(t *testing.T) {
	r, op := lent(t, 4), reserve("", "cpus(etl):2")
	r.apply(1, op)
	r.advance(time.Minute)
	require.Equal(t, msg.TaskRunning, r.lastStatus("t4").State)
	require.Equal(t, []msg.TaskID{"t3", "t4"}, r.launchRegular("own", reservation.Op(op).(reservation.Reserve).Resources))
}

func TestGangMemberWaitsForTheOthers(t *testing.T) {
	gang, ready := resource.Label{Key: msg.GangLabel, Value: new("2/g")}, msg.MemberReady{Framework: "F2", Task: "own"}
	for _, answered := range []bool{true, false} {
		r := lent(t, 4)
		r.launchRegular("own", someCPUs(1), gang)
		r.master(msg.StartMember(ready)) // too early
		r.update(execLink, "t4", msg.TaskKilled, 9)
		require.True(t, r.sent(ready))
		r.master(msg.AgentReregistered{Agent: "S1", Lend: 20 * time.Second})
		require.True(t, r.sent(ready), "a new master must hear it, too")
		r.advance(79 * time.Second)
		require.False(t, r.hasStarted("own"))
		if answered {
			r.master(msg.StartMember(ready))
		} else {
			r.advance(time.Second)
		}
		require.True(t, r.hasStarted("own"))
	}
}

func TestEndingBorrowerGetsNoLongerGrace(t *testing.T) {
	r, b := lent(t, 0), borrow(true, "t1")
	b.Executor.ShutdownGrace = time.Hour
	r.master(b)
	r.subscribe(execLink, "e1")
	r.master(msg.ShutdownFramework{Framework: "F1"})
	r.advance(25 * time.Second)
	require.Len(t, r.last.Stops, 1)
}

func TestGangsOnOneExecutor(t *testing.T) {
	r := lent(t, 1)
	for i, gang := range []string{"3/first", "3/first", "2/second"} {
		b := borrow(false, msg.TaskID(fmt.Sprint("m", i)))
		b.Tasks[0].Labels = []resource.Label{{Key: msg.GangLabel, Value: &gang}}
		r.master(b)
		require.Equal(t, i < 2, r.sent(msg.MemberReady{Framework: "F1", Task: b.Tasks[0].ID}), "the second gang could not start yet")
	}
	r.step(msg.Exited{Container: r.starts["e1"].Container})
	require.Equal(t, msg.TaskDropped, r.lastStatus("m2").State)
}

func TestAgentIsSickWhileAVictimDoesNotExit(t *testing.T) {
	r := lent(t, 4)
	r.launchRegular("own", someCPUs(1))
	r.advance(55 * time.Second)
	require.True(t, r.lastStatus("own").NeverStarted(msg.TaskHistory{}))
	require.NotEmpty(t, r.last.Sends[0].Body.(msg.Pong).Health.Sick, "the master must hear that before it offers the room again")
	r.step(msg.Exited{Container: r.starts["e1"].Container})
	require.True(t, r.sent(msg.Pong{}))
}

func TestPauseEndsNoWait(t *testing.T) {
	r := lent(t, 4)
	r.launchRegular("own", someCPUs(1))
	r.now = r.now.Add(time.Minute)
	r.step(msg.Tick{Paused: time.Minute})
	r.step(msg.Exited{Container: r.starts["e1"].Container})
	require.True(t, r.hasStarted("own"))
}

// The second task has room, but is queued behind the first.
func TestWaitingLaunchesCanGoElsewhere(t *testing.T) {
	for _, drains := range []bool{true, false} {
		r, b := lent(t, 1), borrow(false, "first", "second")
		b.Tasks[0].Labels = []resource.Label{{Key: msg.GangLabel, Value: new("2/g")}}
		r.master(b)
		if drains {
			r.master(msg.Drain{})
		} else {
			r.step(msg.Exited{Container: r.starts["e1"].Container})
		}
		for _, task := range b.Tasks {
			require.True(t, r.lastStatus(task.ID).NeverStarted(msg.TaskHistory{Checkpoint: true}), "%s, drain: %v", task.ID, drains)
		}
	}
}

func TestGracePeriodOfAVictim(t *testing.T) {
	for own, want := range map[time.Duration]time.Duration{0: 20 * time.Second, time.Second: time.Second} {
		r, victim := lent(t, 3), borrow(false, "t4")
		victim.Tasks[0].Kill.Grace = own
		r.master(victim)

		r.master(regularLaunch("own", someCPUs(1)))
		r.advance(100 * time.Millisecond)
		require.True(t, r.sent(msg.KillOnExecutor{Task: "t4", Policy: msg.KillPolicy{Grace: want}}))

		r.advance(want)
		require.Empty(t, r.last.Stops, "its executor goes on")
	}
}

func TestReservationIsNotOverbookedAfterLending(t *testing.T) {
	r, op := lent(t, 4), reserve("", "cpus(etl):1")
	r.apply(1, op)
	r.master(msg.AgentReregistered{Agent: "S1"})

	require.Equal(t, []msg.TaskID{"t4"}, r.launchRegular("own", reservation.Op(op).(reservation.Reserve).Resources))
	require.False(t, r.hasStarted("own"))
	r.update(execLink, "t4", msg.TaskKilled, 9)
	require.True(t, r.hasStarted("own"))
}

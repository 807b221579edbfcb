package agent_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
)

const (
	secondExecLink       = 200
	shutdownOnSecondLink = "send 200 ExecutorShutdown{}"
)

func keptCommand() msg.RunTasks {
	launch := keepRun(true, "e1")
	launch.Tasks[0].Executor = nil
	launch.Tasks[0].Command = &msg.CommandInfo{Value: "true"}
	return launch
}

func keptGroup(startsExecutor bool, id msg.TaskID) msg.RunTasks {
	launch := keepRun(startsExecutor, id)
	launch.Group = true
	launch.Executor.Type = msg.ExecutorDefault
	return launch
}

// launchUnderWay returns a rig that has sent a launch to the executor e1.
func launchUnderWay(t *testing.T, launch msg.RunTasks) *rig {
	r := registered(t, checkpointing)
	r.master(launch)
	r.step(msg.Started{Container: r.starts["e1"].Container})
	r.subscribe(execLink, "e1")
	return r
}

func TestLostLaunchEndsOnlyBuiltinExecutors(t *testing.T) {
	faults := map[string]func(*rig){
		"broken link": func(r *rig) { r.step(msg.LinkDown{Link: execLink}) },
		"crash":       func(r *rig) { r.restart() },
	}

	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			answerTo := func(launch msg.RunTasks) []string {
				r := launchUnderWay(t, launch)
				fault(r)
				r.back(secondExecLink, nil)
				return r.lines()
			}

			require.Contains(t, answerTo(keptCommand()), shutdownOnSecondLink)
			require.Contains(t, answerTo(keptGroup(true, "t1")), shutdownOnSecondLink)
			require.NotContains(t, answerTo(keepRun(true, "t1")), shutdownOnSecondLink, "a framework's own executor stays")
		})
	}
}

func TestLostLaunchFreesTheIDOfACommand(t *testing.T) {
	r := launchUnderWay(t, keptCommand())
	first := r.starts["e1"].Container

	r.back(secondExecLink, nil)
	require.Contains(t, r.lines(), shutdownOnSecondLink)
	r.master(msg.StatusAck{Framework: "F1", Task: "e1", UUID: r.updates()[0].Status.UUID})
	r.step(msg.Exited{Container: first})

	r.master(keptCommand())
	require.NotEqual(t, first, r.starts["e1"].Container)
}

func TestLostLaunchSparesARunningGroup(t *testing.T) {
	r := launchUnderWay(t, keptGroup(true, "t1"))
	r.update(execLink, "t1", msg.TaskRunning, 1)
	r.master(keptGroup(false, "t2"))

	r.back(secondExecLink, nil)
	require.Contains(t, r.text(), "lost on its way")
	require.NotContains(t, r.lines(), shutdownOnSecondLink)
}

// The second group keeps the executor only until it is killed, while it waits for its volume.
func TestLostLaunchBeforeAKilledOne(t *testing.T) {
	data := volume("data", "data", 10)
	r := launchUnderWay(t, keptGroup(true, "t1"))
	r.apply(1, reservation.Create{Volumes: data})

	second := keptGroup(false, "t2")
	second.Tasks[0].Resources = data
	r.master(second)

	r.back(secondExecLink, nil)
	require.NotContains(t, r.lines(), shutdownOnSecondLink)

	r.master(msg.KillTask{Framework: "F1", Task: "t2"})
	require.Contains(t, r.lines(), shutdownOnSecondLink)
}

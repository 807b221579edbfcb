package host_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

// requireServes checks that the only agent runs a task, and shows no trouble.
func (f *farm) requireServes(story string) {
	time.Sleep(10 * time.Second)
	agents := f.agents()
	require.Len(f.t, agents.Agents, 1, story)
	require.Empty(f.t, agents.Recovered, story)
	require.False(f.t, agents.Agents[0].Deactivated, story)
	require.Empty(f.t, agents.Agents[0].Trouble, story)

	f.launchWith(callOf("long", "next"), resource.MustParse("cpus:1;mem:8"))
	require.Equal(f.t, msg.TaskRunning, f.status("next").State, story)
}

// requireEnded also orders the last write of w before the next run reads the same store.
func requireEnded(t *testing.T, w *host.AgentNode) {
	ended, err := w.Ended()
	require.True(t, ended)
	require.NoError(t, err)
}

func TestNoOrderBindsTheRunAfterAnOrderlyStop(t *testing.T) {
	deactivate := func(id offer.AgentID) msg.OperatorCall { return msg.DeactivateAgent{Agent: id} }
	drain := func(id offer.AgentID) msg.OperatorCall { return msg.DrainAgent{Agent: id, MarkGone: true} }
	markGone := func(id offer.AgentID) msg.OperatorCall { return msg.MarkAgentGone{Agent: id} }

	for story, c := range map[string]struct {
		before, after func(offer.AgentID) msg.OperatorCall
		masterStays   bool
		away          time.Duration
		losesResult   bool
	}{
		"deactivated before":           {before: deactivate},
		"deactivated afterwards":       {after: deactivate},
		"deactivated and unreachable":  {after: deactivate, away: 11 * time.Minute},
		"deactivated and disconnected": {before: deactivate, masterStays: true},
		"drained afterwards":           {after: drain},
		"drained and disconnected":     {after: drain, masterStays: true},
		"marked gone":                  {after: markGone, losesResult: true},
	} {
		onFarm(t, durable, func(t *testing.T, f *farm) {
			store := host.WithCheckpoint(agent.NewMemory())
			w := f.worker("w", shortAndLong, store)
			id := f.launch(callOf("short", "job"))
			operate := func(order func(offer.AgentID) msg.OperatorCall) {
				if order != nil {
					require.NoError(t, f.master.Operate(t.Context(), "", order(id)), story)
				}
			}

			time.Sleep(time.Second)
			reserved, err := resource.MustParse("mem:8").PushReservation(resource.Reservation{Type: resource.Dynamic, Role: "db"})
			require.NoError(t, err)
			require.NoError(t, f.master.Operate(t.Context(), "", msg.ChangeAgent{Agent: id, Op: reservation.Reserve{Resources: reserved}, Wait: true}))
			operate(c.before)

			f.net.Cut("w", "master")
			time.Sleep(5 * time.Second)
			w.Stop()
			if !c.masterStays {
				f.master.Close()
				f.startMaster()
			}
			time.Sleep(time.Second + c.away)
			requireEnded(t, w)
			operate(c.after)

			f.worker("w", shortAndLong, store).Close() // a run that reaches no master changes nothing
			f.net.Heal("w", "master")
			w = f.worker("w", shortAndLong, store)
			f.requireServes(story)
			require.True(t, f.agents().Agents[0].Total.Contains(reserved), story)
			if !c.losesResult {
				require.Equal(t, "result", string(f.status("job").Data), story)
			}

			// The stop excuses only one return.
			id = f.agents().Agents[0].Info.ID
			operate(deactivate)
			w.Close()
			f.worker("w", shortAndLong, store)
			require.Equal(t, id, f.agents().Agents[0].Info.ID, story)
			require.True(t, f.agents().Agents[0].Deactivated, story)
		})
	}
}

func TestAWorkerThatIsMarkedGoneAfterItsReturnEnds(t *testing.T) {
	onFarm(t, durable, func(t *testing.T, f *farm) {
		store := host.WithCheckpoint(agent.NewMemory())
		w := f.worker("w", shortAndLong, store)
		f.master.Close()
		time.Sleep(time.Second)
		w.Stop()

		f.startMaster()
		time.Sleep(time.Second)
		requireEnded(t, w)

		w = f.worker("w", shortAndLong, store)
		require.NoError(t, f.master.Operate(t.Context(), "", msg.MarkAgentGone{Agent: f.agents().Agents[0].Info.ID}))
		time.Sleep(time.Second)

		_, err := w.Ended()
		require.ErrorIs(t, err, agent.ErrShutdown)
	})
}

package host_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

var durable = msg.FrameworkInfo{Checkpoint: true}

var shortAndLong = host.Executors{
	"long": untilKilled,
	"short": host.Func(func(context.Context, msg.TaskInfo) ([]byte, error) {
		time.Sleep(3 * time.Second)
		return []byte("result"), nil
	}),
}

func (f *farm) agents() master.AgentsResult {
	answer, err := f.master.Ask(f.t.Context(), "", msg.GetAgents{})
	require.NoError(f.t, err)
	return answer.(master.AgentsResult)
}

// lasting returns the option for executors that outlive their agent, as commands do.
func (f *farm) lasting() host.Option {
	launcher := host.NewFunctionLauncher(f.net, shortAndLong)
	f.t.Cleanup(func() { _ = launcher.Close() })
	return host.WithLauncher(launcher)
}

func (f *farm) beginStop(w *host.AgentNode) {
	time.Sleep(time.Second)
	go func() { _ = w.StopInOrder(f.t.Context()) }()
	time.Sleep(time.Second)
}

func TestKilledWorkerStartsWithAnyNameAndSize(t *testing.T) {
	for _, name := range []string{"w", "other"} {
		var logged bytes.Buffer
		onFarm(t, durable, func(t *testing.T, f *farm) {
			store := host.WithCheckpoint(agent.NewMemory())
			w := f.worker("w", shortAndLong, store)
			id := f.launch(callOf("short", "short"), callOf("long", "one"), callOf("long", "two"))
			time.Sleep(time.Second)

			reserved, err := resource.MustParse("mem:8").PushReservation(resource.Reservation{Type: resource.Dynamic, Role: "db"})
			require.NoError(t, err)
			require.NoError(t, f.master.Operate(t.Context(), "", msg.ChangeAgent{Agent: id, Op: reservation.Reserve{Resources: reserved}, Wait: true}))

			f.net.Cut("w", "master")
			time.Sleep(5 * time.Second)
			w.Close()
			f.net.Heal("w", "master")

			cfg := agent.Config{BootID: "boot", Info: msg.AgentInfo{Hostname: name, Resources: resource.MustParse("cpus:1;mem:512")}}
			w, err = host.OpenAgent(t.Context(), f.net, cfg, shortAndLong, store, host.WithLogger(slog.New(slog.NewTextHandler(&logged, nil))))
			require.NoError(t, err)
			f.run(w.Run, w.Close)
			time.Sleep(100 * time.Second)

			require.Len(t, f.agents().Agents, 1)
			require.True(t, f.agents().Agents[0].Total.Contains(reserved))
			require.True(t, f.status("one").State.Terminal())
			if name == "w" {
				require.Equal(t, "result", string(f.status("short").Data))
			} else {
				require.Equal(t, msg.TaskLost, f.status("short").State)
			}
		})

		if name == "other" {
			require.Regexp(t, "count as lost.*3 tasks", logged.String())
		}
	}
}

func TestKillDuringAnOrderlyStopIsNoCrash(t *testing.T) {
	patient := msg.FrameworkInfo{Checkpoint: true, Capabilities: msg.Capabilities{PartitionAware: true}}

	for name, c := range map[string]struct {
		info     msg.FrameworkInfo
		away     time.Duration
		name     string
		hasStore bool
	}{
		"replaced":                     {durable, 13 * time.Second, "other", false},
		"back with its directory":      {durable, 0, "w", true},
		"back without it":              {durable, 0, "w", false},
		"back after being unreachable": {patient, time.Minute, "w", true},
		"no checkpoint":                {msg.FrameworkInfo{}, 0, "w", true},
	} {
		onFarm(t, c.info, func(t *testing.T, f *farm) {
			store := agent.NewMemory()
			w := f.worker("w", shortAndLong, host.WithCheckpoint(store))
			f.launch(callOf("long", "job"))
			f.beginStop(w)
			w.Close()

			time.Sleep(c.away)
			if !c.hasStore {
				store = agent.NewMemory()
			}
			f.worker(c.name, shortAndLong, host.WithCheckpoint(store))

			last := f.status("job")
			require.True(t, last.State.Terminal(), "%s: %+v", name, last)
			require.False(t, taskmeta.MayHaveCrashed(last), "%s: %+v", name, last)
		})
	}
}

func TestStoppingWorkerSurvivesABreakOfTenSeconds(t *testing.T) {
	onFarm(t, durable, func(t *testing.T, f *farm) {
		w := f.worker("w", shortAndLong)
		f.launch(callOf("long", "job"))
		f.beginStop(w)

		for range 5 {
			f.net.Cut("w", "master")
			time.Sleep(10 * time.Second)
			f.net.Heal("w", "master")
			time.Sleep(10 * time.Second)
		}
		require.Equal(t, msg.TaskRunning, f.status("job").State)
	})
}

func TestTasksThatOutliveAStoppingAgentAreAwaited(t *testing.T) {
	onFarm(t, durable, func(t *testing.T, f *farm) {
		store, launcher := host.WithCheckpoint(agent.NewMemory()), f.lasting()
		w := f.worker("w", nil, store, launcher)
		f.launch(callOf("long", "job"))
		f.beginStop(w)
		w.Close()

		_, err := f.worker("other", nil, store, launcher).Ended()
		require.ErrorIs(t, err, agent.ErrIncompatible)

		time.Sleep(30 * time.Second)
		w = f.worker("w", nil, store, launcher)
		time.Sleep(100 * time.Second)
		require.Equal(t, msg.TaskRunning, f.status("job").State)

		w.Close()
		time.Sleep(100 * time.Second)
		require.True(t, taskmeta.MayHaveCrashed(f.status("job")), "a later crash counts")
	})
}

func TestWorkerThatStopsAfterItsMasterIsNotMissing(t *testing.T) {
	onFarm(t, durable, func(t *testing.T, f *farm) {
		store := host.WithCheckpoint(agent.NewMemory())
		w := f.worker("w", shortAndLong, store)
		f.launch(callOf("short", "job"))
		time.Sleep(time.Second)

		f.master.Close()
		time.Sleep(5 * time.Second)
		w.Stop()

		f.startMaster()
		f.worker("w", shortAndLong, store)
		require.Empty(t, f.agents().Recovered)

		time.Sleep(time.Minute)
		require.Equal(t, "result", string(f.status("job").Data))
	})
}

func TestFunctionsMayBeAddedAfterOpenAgent(t *testing.T) {
	onFarm(t, msg.FrameworkInfo{}, func(t *testing.T, f *farm) {
		executors := host.Executors{}
		cfg := agent.Config{Info: msg.AgentInfo{Hostname: "w", Resources: resource.MustParse("cpus:1;mem:512")}}
		w, err := host.OpenAgent(t.Context(), f.net, cfg, executors, withoutLog)
		require.NoError(t, err)

		executors["early"] = untilKilled
		f.run(w.Run, w.Close)
		require.Len(t, f.standing().Functions, 1)

		f.launch(callOf("early", "job"))
		for i := range 8 { // some come during the registration for the one before
			require.NoError(t, w.Do(t.Context(), func(*agent.Machine) { executors[fmt.Sprint(i)] = untilKilled }))
			time.Sleep(700 * time.Microsecond)
		}
		require.Len(t, f.standing().Functions, 9)
		require.Equal(t, msg.TaskRunning, f.status("job").State)
	})
}

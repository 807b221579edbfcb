package host_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/test/system"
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

// launchWith launches a task with these resources on the only agent.
func (f *farm) launchWith(task msg.TaskInfo, needs resource.Resources) {
	f.mu.Lock()
	defer f.mu.Unlock()

	last := f.offers[len(f.offers)-1]
	task.Agent = last.Agent
	task.Resources = needs
	require.NoError(f.t, f.driver.Launch([]msg.OfferID{last.ID}, msg.Filters{None: true}, task))
}

func TestKilledWorkerKeepsItsVolumeAndMayLoseItsGPU(t *testing.T) {
	system.NeedLinks(t)

	for _, name := range []string{"w", "other"} {
		onFarm(t, msg.FrameworkInfo{Checkpoint: true, Capabilities: msg.Capabilities{GPUResources: true}}, func(t *testing.T, f *farm) {
			dir, store := t.TempDir(), host.WithCheckpoint(agent.NewMemory())
			start := func(name, resources string, gpus ...string) *host.AgentNode {
				info := msg.AgentInfo{Hostname: name, Resources: resource.MustParse(resources + ";mem:512;disk(team/ann):8")}
				cfg := agent.Config{BootID: "boot", Info: info, WorkDir: dir, GPUs: gpus}
				w, err := host.OpenAgent(t.Context(), f.net, cfg, shortAndLong, store, withoutLog)
				require.NoError(t, err)

				f.run(w.Run, w.Close)
				return w
			}
			w := start("w", "cpus:4;gpus:1", "0")

			var volume resource.Resources
			for disk := range resource.MustParse("disk(team/ann):8").All() {
				disk.Disk = &resource.Disk{Persistence: &resource.Persistence{ID: "v"}, Volume: &resource.Volume{ContainerPath: "data", Mode: resource.ReadWrite}}
				volume, _ = resource.New(disk)
			}
			create := msg.ChangeAgent{Agent: f.agents().Agents[0].Info.ID, Op: reservation.Create{Volumes: volume}, Wait: true}
			require.NoError(t, f.master.Operate(t.Context(), "", create))
			time.Sleep(3 * time.Second)

			f.launchWith(callOf("long", "before"), volume.Add(resource.MustParse("cpus:4;mem:8;gpus:1")))
			require.Equal(t, msg.TaskRunning, f.status("before").State)

			found, _ := filepath.Glob(filepath.Join(dir, "volumes", "roles", "*", "v"))
			require.Len(t, found, 1)
			file := filepath.Join(found[0], "file")
			require.NoError(t, os.WriteFile(file, nil, 0o600))

			w.Close()
			_, err := start(name, "cpus:1").Ended()
			require.NoError(t, err)

			f.launchWith(callOf("long", "after"), volume.Add(resource.MustParse("cpus:1;mem:8")))
			time.Sleep(100 * time.Second)
			require.Equal(t, msg.TaskRunning, f.status("after").State)
			require.FileExists(t, file)
		})
	}
}

func TestStopWithoutAMasterEndsDrainedAndLastingAgentsForGood(t *testing.T) {
	for _, drained := range []bool{true, false} {
		onFarm(t, durable, func(t *testing.T, f *farm) {
			options := []host.Option{host.WithCheckpoint(agent.NewMemory())}
			if !drained { // the wrapper hides that its executors are functions
				launcher := host.NewFunctionLauncher(f.net, shortAndLong)
				options = append(options, host.WithLauncher(struct{ host.AdoptingLauncher }{launcher}))
			}

			w := f.worker("w", shortAndLong, options...)
			id := f.agents().Agents[0].Info.ID
			if drained {
				require.NoError(t, f.master.Operate(t.Context(), "", msg.DrainAgent{Agent: id}))
				time.Sleep(time.Second)
			}

			f.master.Close()
			time.Sleep(time.Second)
			w.Stop()

			f.startMaster()
			f.worker("w", shortAndLong, options...)
			require.NotEqual(t, id, f.agents().Agents[0].Info.ID)
			require.False(t, f.agents().Agents[0].Deactivated)
		})
	}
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

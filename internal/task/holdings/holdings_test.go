package holdings_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/detect"
	"github.com/proffer-go/proffer/internal/task/holdings"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// elastic is a machine with 16 processors, and the disk that Amazon's EFS reports.
var elastic = detect.Fixed{Processors: 16, Memory: 8 << 30, Disk: 8 << 60}

// formerRun returns a random checkpoint of a release that has offered all of elastic.
func formerRun(t *testing.T, random *rand.Rand) *agent.Memory {
	store := agent.NewMemory()
	keep := func(key string, k msg.Kept) {
		value, err := msg.MarshalKept(k)
		require.NoError(t, err)
		require.NoError(t, store.Save(t.Context(), []agent.Record{{Key: key, Value: value}}))
	}
	some := func(cpus int) resource.Resources {
		return resource.MustParse(fmt.Sprintf("cpus:%d;disk:%d", 1+random.IntN(cpus), 1+random.Int64N(1<<28)))
	}

	if random.IntN(5) > 0 {
		all := resource.MustParse("cpus:16;mem:7168;disk:4398046511103")
		keep("agent", msg.KeptAgent{Info: msg.AgentInfo{ID: "a", Hostname: "w", Resources: all}})
	}

	reserved, err := some(4).Add(some(2)).PushReservation(resource.Reservation{Type: resource.Dynamic, Role: "db"})
	require.NoError(t, err)
	keep("total", msg.KeptTotal{Saved: reserved})

	keep("framework/f", msg.KeptFramework{Info: msg.FrameworkInfo{ID: "f", Checkpoint: true}})
	keep("executor/f/e", msg.KeptExecutor{Info: msg.ExecutorInfo{ID: "e", Framework: "f", Resources: some(1)}, Container: "c"})
	for i := range random.IntN(6) {
		task := msg.TaskInfo{ID: msg.TaskID(fmt.Sprint(i)), Resources: some(3)}
		if i == 0 {
			task.Resources = reserved
		}
		keep(fmt.Sprint("task/f/", i), msg.KeptTask{Framework: "f", Executor: "e", Container: "c", Info: task})

		state := []msg.TaskState{msg.TaskRunning, msg.TaskFinished}[random.IntN(2)]
		status := msg.TaskStatus{Task: task.ID, State: state, UUID: msg.UUID{1}}
		keep(fmt.Sprintf("update/f/%d/%020d", i, 1), msg.KeptUpdate{Framework: "f", N: 1, Status: status})
	}
	return store
}

// start returns the error with which a real agent refuses a checkpoint.
func start(t *testing.T, store agent.Store, has resource.Resources, isWorker bool) error {
	info := msg.AgentInfo{Hostname: "w", Resources: has}
	m, err := agent.New(agent.Config{Entropy: [16]byte{1}, Node: "w", Info: info, Checkpoint: true, ExecutorsEnded: isWorker})
	require.NoError(t, err)

	var restored msg.Restored
	require.NoError(t, store.Load(t.Context(), func(key string, value []byte) error {
		restored.Entries = append(restored.Entries, msg.Entry{Key: key, Value: value})
		return nil
	}))
	require.NoError(t, m.Step(0, restored))

	var ready agent.Ready
	m.Ready(&ready)
	return ready.Err
}

func detected(t *testing.T, machine detect.Fixed, stated string) detect.Result {
	machine.Limits.CPUs = resource.Whole(2)
	found, err := detect.Host(t.Context(), detect.Options{Resources: stated, Prober: machine, ClampToCgroup: true})
	require.NoError(t, err)
	return found
}

func TestAnAgentThatDetectsLessStartsWithTheLeastThatItNeeds(t *testing.T) {
	random := long.Rand(t)
	found := detected(t, elastic, "")
	widened := 0

	for range long.Or(t, 2000, 60) {
		store := formerRun(t, random)
		held := holdings.Read(t.Context(), store)
		isWorker := random.IntN(3) == 0
		if isWorker {
			held = held.WithoutTasks()
		}

		missing := held.Missing(found.Resources, found.Measured)
		has := found.Resources.Add(missing)
		require.NoError(t, start(t, store, has, isWorker), "with %v more", missing)
		require.LessOrEqual(t, has.Quantity("cpus"), resource.Whole(16))

		// With all 16 cpus in use, the last task may have been one too many.
		for _, name := range missing.Names() {
			widened++
			if less := has.SubSaturating(resource.MustParse(name + ":1")); has.Quantity("cpus") < resource.Whole(16) {
				require.ErrorIs(t, start(t, store, less, isWorker), agent.ErrIncompatible, "with %v more", missing)
			}
		}
	}
	require.Greater(t, widened, 30)
}

func TestNothingIsAddedToAStatedAmountOrBeyondTheMachine(t *testing.T) {
	small := detect.Fixed{Processors: 1, Memory: 8 << 30, Disk: 1 << 20}
	random := long.Rand(t)

	for _, found := range []detect.Result{detected(t, elastic, "cpus:1;disk:1"), detected(t, small, "")} {
		held := holdings.Read(t.Context(), formerRun(t, random))
		require.Empty(t, held.Missing(found.Resources, found.Measured).Names())
	}
}

func TestAReservedMachineStartsWithALittleLessMemory(t *testing.T) {
	large := detect.Fixed{Memory: 9 << 30}                                                        // it offers 8,192 MiB
	container := detect.Fixed{Memory: 9 << 30, Limits: detect.CgroupLimits{MemoryBytes: 1 << 30}} // 512 MiB

	for name, c := range map[string]struct {
		machine         detect.Fixed
		stated          string
		reserved, added int64
		want            error
	}{
		"one page less":       {machine: detect.Fixed{Memory: 9<<30 - 4096}, reserved: 8192, added: 1},
		"partly reserved":     {machine: large, reserved: 8000},
		"512 MiB less":        {machine: large, reserved: 8192 + 512, added: 512},
		"513 MiB less":        {machine: large, reserved: 8192 + 513, want: agent.ErrIncompatible},
		"an eighth":           {machine: container, reserved: 512 + 64, added: 64},
		"more than an eighth": {machine: container, reserved: 512 + 65, want: agent.ErrIncompatible},
		"stated":              {machine: large, stated: "mem:8191", reserved: 8192, want: agent.ErrIncompatible},
	} {
		t.Run(name, func(t *testing.T) {
			store := withReservedMemory(t, c.reserved)
			found := detected(t, c.machine, c.stated)

			missing := holdings.Read(t.Context(), store).Missing(found.Resources, found.Measured)
			require.Equal(t, resource.Whole(c.added), missing.Quantity("mem"))
			require.ErrorIs(t, start(t, store, found.Resources.Add(missing), false), c.want)
		})
	}
}

// withReservedMemory returns the checkpoint of an agent whose whole memory is reserved.
func withReservedMemory(t *testing.T, mib int64) *agent.Memory {
	all := resource.MustParse(fmt.Sprint("mem:", mib))
	reserved, err := all.PushReservation(resource.Reservation{Type: resource.Dynamic, Role: "db"})
	require.NoError(t, err)

	info, err := msg.MarshalKept(msg.KeptAgent{Info: msg.AgentInfo{ID: "a", Hostname: "w", Resources: all}})
	require.NoError(t, err)
	total, err := msg.MarshalKept(msg.KeptTotal{Saved: reserved})
	require.NoError(t, err)

	store := agent.NewMemory()
	require.NoError(t, store.Save(t.Context(), []agent.Record{{Key: "agent", Value: info}, {Key: "total", Value: total}}))
	return store
}

// After a crash of its machine, the checkpoint still lists the tasks as running.
func TestTasksThatARebootHasEndedGetNoMemory(t *testing.T) {
	found := detected(t, detect.Fixed{Memory: 9 << 30}, "") // it offers 8,192 MiB

	for reserved, added := range map[int64]int64{1: 0, 8200: 8} {
		store := withReservedMemory(t, reserved)
		keep := func(key string, k msg.Kept) {
			value, err := msg.MarshalKept(k)
			require.NoError(t, err)
			require.NoError(t, store.Save(t.Context(), []agent.Record{{Key: key, Value: value}}))
		}

		former := msg.AgentInfo{ID: "a", Hostname: "w", Resources: resource.MustParse("mem:8700")}
		task := msg.TaskInfo{ID: "t", Resources: resource.MustParse(fmt.Sprint("mem:", 8700-reserved))}
		keep("agent", msg.KeptAgent{Info: former})
		keep("task/f/t", msg.KeptTask{Framework: "f", Executor: "e", Container: "c", Info: task})

		missing := holdings.Read(t.Context(), store).Missing(found.Resources, found.Measured)
		require.Equal(t, resource.Whole(added), missing.Quantity("mem"), "with %d MiB reserved", reserved)
	}
}

// The former run has ignored the limit of its container. Its task still runs.
func TestRunningTasksKeepTheirMemoryInAContainer(t *testing.T) {
	found := detected(t, detect.Fixed{Memory: 9 << 30, Limits: detect.CgroupLimits{MemoryBytes: 1 << 30}}, "") // it offers 512 MiB

	store := withReservedMemory(t, 100)
	for key, kept := range map[string]msg.Kept{
		"agent":        msg.KeptAgent{Info: msg.AgentInfo{ID: "a", Hostname: "w", Resources: resource.MustParse("mem:8192")}},
		"framework/f":  msg.KeptFramework{Info: msg.FrameworkInfo{ID: "f", Checkpoint: true}},
		"executor/f/e": msg.KeptExecutor{Info: msg.ExecutorInfo{ID: "e", Framework: "f"}, Container: "c"},
		"task/f/t":     msg.KeptTask{Framework: "f", Executor: "e", Container: "c", Info: msg.TaskInfo{ID: "t", Resources: resource.MustParse("mem:800")}},
	} {
		value, err := msg.MarshalKept(kept)
		require.NoError(t, err)
		require.NoError(t, store.Save(t.Context(), []agent.Record{{Key: key, Value: value}}))
	}

	held := holdings.Read(t.Context(), store)
	has := found.Resources.Add(held.Missing(found.Resources, found.Measured))
	require.NoError(t, start(t, store, has, false))
	require.Equal(t, resource.Whole(900), has.Quantity("mem"))

	require.Empty(t, held.WithoutTasks().Missing(found.Resources, found.Measured).Names())
}

//go:build unix

package released_test

import (
	"context"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// storedWorker is the checkpoint of a worker, with the configuration that wrote it.
type storedWorker struct {
	store     *dirstore.Store
	id        offer.AgentID
	cfg       agent.Config
	restored  msg.Restored
	preempted int // tasks
	roles     int // of all frameworks
}

// openWorker opens a checkpoint, and checks that each record is read whole.
func openWorker(t *testing.T, dir string) storedWorker {
	store, err := dirstore.Open(dir)
	require.NoError(t, err)
	t.Cleanup(func() { store.Close() })

	worker := storedWorker{store: store}
	require.NoError(t, store.Load(t.Context(), func(key string, value []byte) error {
		kept, err := msg.UnmarshalKept(value)
		require.NoError(t, err, key)
		again, err := msg.MarshalKept(kept)
		require.NoError(t, err, key)
		requireHolds(t, string(value), again)

		worker.restored.Entries = append(worker.restored.Entries, msg.Entry{Key: key, Value: value})
		switch kept := kept.(type) {
		case msg.KeptAgent:
			worker.id = kept.Info.ID
			worker.cfg = agent.Config{Node: kept.Node, BootID: kept.Boot, Info: kept.Info, Entropy: [16]byte{1}, Checkpoint: true}
			worker.cfg.Info.ID = ""
		case msg.KeptFramework:
			worker.roles += len(kept.Info.Roles)
		case msg.KeptTask:
			if kept.Preempted != nil {
				worker.preempted++
			}
		}
		return nil
	}))
	return worker
}

// docs/failures.md §6: an agent goes on with the checkpoint of commit c36c3408. A regular task and a borrower run, another borrower is in
// its grace period, and a second regular task waits for it.
func TestCheckpointWithAPreemptedTaskOpens(t *testing.T) {
	worker := openWorker(t, unpacked(t, "c36c3408")+"/lending/checkpoint")
	require.Equal(t, 1, worker.preempted)

	m, err := agent.New(worker.cfg)
	require.NoError(t, err)
	require.NoError(t, m.Step(1e12, worker.restored))
	for rd := (agent.Ready{}); m.Ready(&rd); {
		require.False(t, rd.Exit, "%v", rd.Err)
	}

	require.NoError(t, m.Check())
	require.Len(t, m.Tasks(), 4)
}

// docs/failures.md §6, §7: a released worker pool was killed while order-17 ran. The worker returns with its id, although it has
// lost the function echo and gained another one, and the job runs again.
func TestWorkerPoolGoesOn(t *testing.T) {
	for _, commit := range []string{"c36c3408", "e7be5a74"} {
		t.Run(commit, func(t *testing.T) { continuePool(t, unpacked(t, commit)+"/service") })
	}
}

func continuePool(t *testing.T, dir string) {
	synctest.Test(t, func(t *testing.T) {
		store, err := filestore.Open(dir + "/registry")
		require.NoError(t, err)
		defer store.Close()
		worker := openWorker(t, dir+"/checkpoint")

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer time.Sleep(time.Minute) // the nodes end before their stores close
		defer cancel()

		network := inproc.NewLive(inproc.Config{})
		defer network.Close()
		cfg := master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}}
		go host.RunMaster(ctx, network, cfg, host.WithStore(store))

		where := host.Func(func(_ context.Context, task msg.TaskInfo) ([]byte, error) { return []byte(task.Agent), nil })
		go host.RunAgent(ctx, network, worker.cfg, host.Executors{"hold": where, "gained": where}, host.WithCheckpoint(worker.store))

		jobs, err := batch.New(batch.Config{})
		require.NoError(t, err)
		info := msg.FrameworkInfo{ID: "jobs", Name: "jobs", User: "service", Checkpoint: true, FailoverTimeout: time.Hour}
		go host.RunScheduler(ctx, network, info, jobs)

		call := func(id queue.JobID, function msg.ExecutorID) offer.AgentID {
			job := queue.Job{ID: id, Role: "ann", Needs: resource.MustParse("cpus:1;mem:64")}
			result, err := jobs.Do(ctx, job, msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: function}})
			require.NoError(t, err)
			return offer.AgentID(result)
		}
		require.Equal(t, worker.id, call("order-17", "hold"))
		require.Equal(t, worker.id, call("order-18", "gained"))
	})
}

// docs/design.md §6: a checkpoint of commit e7be5a74 has all tenants of its service.
func TestCheckpointWithManyRolesOpens(t *testing.T) {
	worker := openWorker(t, unpacked(t, "e7be5a74")+"/service/checkpoint")
	require.GreaterOrEqual(t, worker.roles, 300)
}

// docs/failures.md §7: a registry of commit e7be5a74 says that a large job waited. So the next master withholds free room at first.
func TestMarkForLargeJobsIsRead(t *testing.T) {
	for commit, marked := range map[string]bool{"c36c3408": false, "e7be5a74": true} {
		store, err := filestore.Open(unpacked(t, commit) + "/service/registry")
		require.NoError(t, err)
		defer store.Close()

		m, err := master.New(master.Config{Node: "master", Entropy: [16]byte{1}, Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}})
		require.NoError(t, err)
		require.NoError(t, m.Step(1e12, registry.Load(t.Context(), store)))

		var ready master.Ready
		require.True(t, m.Ready(&ready))
		first := ready.Commits[0]
		require.NoError(t, m.Step(1e12, first.Answer(first.At+1, nil)))
		require.Equal(t, marked, m.Allocator().Failover().WithholdsRoom, commit)
	}
}

// docs/design.md §6: a master serves the runs of commit c36c3408 as that commit did. r2 has preempted r1, which waits again.
func TestPreemptibleRunsGoOn(t *testing.T) {
	ctx := bounded(t)
	dir := unpacked(t, "c36c3408")
	rules := offer.DefaultRules(offer.V2)
	rules.Lend = 2 * time.Second

	m, err := daemon.StartMaster(ctx, daemon.MasterConfig{RegistryDir: dir + "/registry", Allocator: offer.Config{Rules: rules}})
	require.NoError(t, err)
	t.Cleanup(func() { m.Stop(ctx) })

	client := runs.Client{Masters: []string{m.Status().URL}, Patience: time.Minute}
	rows, err := client.List(ctx, "", true)
	require.NoError(t, err)
	require.Len(t, rows, 2)

	paths := map[string]string{"list": "?all"}
	for _, run := range rows {
		paths[run.ID] = "/" + run.ID
		paths[run.ID+"-commands"] = "/" + run.ID + "/commands?waiting"
	}
	for name, path := range paths {
		released, err := os.ReadFile(dir + "/answers/" + name + ".json")
		require.NoError(t, err)
		requireHolds(t, string(released), get(t, m.Status().URL+runs.Path+path))
	}
}

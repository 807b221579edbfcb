//go:build unix

package released_test

import (
	"archive/tar"
	"context"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// unpacked returns a directory with the registry and the work directory of the stored cluster.
func unpacked(t *testing.T) string {
	dir := t.TempDir()
	for h, content := range archived(t, "cluster.tar.gz") {
		name := filepath.Join(dir, h.Name)
		switch h.Typeflag {
		case tar.TypeDir:
			require.NoError(t, os.Mkdir(name, h.FileInfo().Mode()))
		case tar.TypeFifo:
			require.NoError(t, syscall.Mkfifo(name, uint32(h.Mode)))
		case tar.TypeSymlink:
			require.NoError(t, os.Symlink(h.Linkname, name))
		default:
			b, err := io.ReadAll(content)
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(name, b, h.FileInfo().Mode()))
		}
	}
	return dir
}

// docs/failures.md §6, §7: the daemons go on with what commit f9617c6 stored. The task "done" had finished when its master and
// agent were killed. The agent had not heard of an end of "ends" and "runs". Their executors are gone now. "runs" wrote to a volume.
func TestClusterGoesOn(t *testing.T) {
	const id = "548b0b85-5553-4381-8b3f-1cc65267fc14"
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	dir := unpacked(t)
	m, err := daemon.StartMaster(ctx, daemon.MasterConfig{RegistryDir: dir + "/registry"})
	require.NoError(t, err)
	defer m.Stop(ctx)
	client := mesosv1.Client{URL: m.Status().URL}
	info := msg.FrameworkInfo{ID: id + "-0000", Name: "fw", User: "root", Roles: []role.Name{"db"}, Checkpoint: true, FailoverTimeout: time.Hour}
	info.Capabilities.GPUResources = true
	scheduler, err := client.Subscribe(ctx, msg.Subscribe{Framework: info})
	require.NoError(t, err)
	defer scheduler.Close()
	a, err := daemon.StartAgent(ctx, daemon.AgentConfig{Masters: []string{client.URL[len("http://"):]}, NoLimits: true, ExecutorArguments: []string{"never-run"},
		Worker: daemon.Worker{WorkDir: dir + "/agent", Resources: "cpus:8;mem:4096;disk:1000;gpus:2;ports:[31000-31010]", Attributes: "rack:a"}})
	require.NoError(t, err)
	defer a.Stop(ctx)

	ended := map[msg.TaskID]msg.TaskStatus{}
	for volumeOffered := false; len(ended) < 2 || !volumeOffered; {
		event, err := scheduler.Next()
		require.NoError(t, err)
		switch e := event.(type) {
		case msg.Update:
			require.Equal(t, offer.AgentID(id+"-S0"), e.Status.Agent)
			if e.Status.State.Terminal() {
				ended[e.Status.Task] = e.Status
			}
			if !e.Status.UUID.IsZero() {
				require.NoError(t, scheduler.Call(ctx, msg.Acknowledge{Agent: e.Status.Agent, Task: e.Status.Task, UUID: e.Status.UUID}))
			}
		case msg.Offers:
			for r := range e.Offers[0].Resources.All() {
				volumeOffered = volumeOffered || r.Disk != nil && r.Disk.Persistence != nil && r.Disk.Persistence.ID == "data"
			}
		}
	}
	require.Equal(t, msg.TaskFailed, ended["ends"].State)
	require.Equal(t, msg.TaskFailed, ended["runs"].State)

	kept, err := os.ReadFile(dir + "/agent/volumes/roles/db/data/file")
	require.NoError(t, err)
	require.Equal(t, "kept\n", string(kept))
	files := mesosv1.AgentClient{URL: a.Status().Agents[0].URL}
	output, _, err := files.ReadFile(ctx, "/frameworks/"+id+"-0000/executors/done/runs/latest/stdout", 0)
	require.NoError(t, err)
	require.Equal(t, "finished\n", string(output))

	weights, err := client.Ask(ctx, msg.GetWeights{})
	require.NoError(t, err)
	require.Equal(t, []role.Weight{{Role: "db", Weight: 2}}, weights.(master.WeightsResult).Weights)
	quota, err := client.Ask(ctx, msg.GetQuota{})
	require.NoError(t, err)
	require.Equal(t, "cpus:1", quota.(master.QuotaResult).Configs[0].Guarantees.String())
	schedule, err := client.Ask(ctx, msg.GetMaintenanceSchedule{})
	require.NoError(t, err)
	require.Equal(t, "other", schedule.(master.MaintenanceScheduleResult).Windows[0].Machines[0].Hostname)
}

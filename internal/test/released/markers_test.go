//go:build unix

package released_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

// The volume in the work directory of commit 7d52d384, and its marker.
const (
	markedVolume = "db-1-3-1bfdded6"
	volumeMarker = "volumes/roles/db/.destroyed-deb173c69b256e6d8527427d53580270"
)

// docs/reservations.md §3
func TestVolumeWithAReleasedMarkerOpens(t *testing.T) {
	workDir := filepath.Join(unpackedFile(t, "7d52d384/volume.tar.gz"), "a")

	last := readMarkedVolume(t, workDir)
	require.Equal(t, msg.TaskFinished, last.State, last.Message)
	require.Equal(t, "42 rows\n", string(last.Data))
}

// The agent can refuse this directory only if it still finds and reads the release's copy of the marker.
//
// docs/reservations.md §3
func TestReleasedMarkerStillProtectsItsVolume(t *testing.T) {
	workDir := filepath.Join(unpackedFile(t, "7d52d384/volume.tar.gz"), "a")
	marker := filepath.Join(workDir, volumeMarker)
	require.FileExists(t, marker)
	require.NoError(t, os.WriteFile(marker, []byte("the marker of another directory\n"), 0o600))

	last := readMarkedVolume(t, workDir)
	require.True(t, taskmeta.LacksVolume(last), "%v", last)
}

// readMarkedVolume starts an agent on workDir, and returns the last status of a task that reads the volume's file.
func readMarkedVolume(t *testing.T, workDir string) msg.TaskStatus {
	cluster, err := proffer.Start(proffer.Config{})
	require.NoError(t, err)
	defer cluster.Close()

	readRows := func(ctx context.Context, _ msg.TaskInfo) ([]byte, error) {
		sandbox, err := host.Sandbox(ctx)
		if err != nil {
			return nil, err
		}
		return os.ReadFile(filepath.Join(sandbox, markedVolume, "rows"))
	}
	agent := proffer.Agent{Name: "a", Dir: workDir, Resources: "cpus:4;mem:4096;disk:2000"}
	_, err = cluster.AddAgent(agent, host.Executors{"read": host.Func(readRows)})
	require.NoError(t, err)

	ctx, done := context.WithCancel(bounded(t))
	reader := &volumeReader{done: done}
	err = cluster.RunScheduler(ctx, msg.FrameworkInfo{Name: "reader", Roles: []role.Name{"db"}}, reader)
	require.True(t, reader.last.State.Terminal(), "the task has not ended: %v", err)
	return reader.last
}

// A volumeReader launches one task on markedVolume.
type volumeReader struct {
	framework.NopScheduler
	launched bool
	last     msg.TaskStatus
	done     func()
}

func (r *volumeReader) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	task := msg.TaskInfo{ID: "read", Resources: resource.MustParse("cpus:1;mem:32"), Executor: &msg.ExecutorInfo{ID: "read"}}
	for _, o := range offers {
		plan := framework.Plan(d, o)
		r.launched = r.launched || plan.Launch(task, framework.Volume{ID: markedVolume})
		_ = plan.Answer()
	}
}

func (r *volumeReader) StatusUpdate(_ framework.Driver, status msg.TaskStatus) {
	r.last = status
	if status.State.Terminal() {
		r.done()
	}
}

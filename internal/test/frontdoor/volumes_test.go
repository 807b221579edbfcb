package frontdoor_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

// A volumeUser launches one server on the volume "data", as soon as that is offered.
type volumeUser struct {
	framework.NopScheduler
	id       atomic.Value
	launched bool
}

func (u *volumeUser) Registered(_ framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	u.id.Store(id)
}

func (u *volumeUser) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	task := msg.TaskInfo{ID: "server", Resources: resource.MustParse("cpus:1"), Executor: &msg.ExecutorInfo{ID: "server"}}
	for _, o := range offers {
		plan := framework.Plan(d, o)
		u.launched = u.launched || plan.Launch(task, framework.Volume{ID: "data", MiB: 10})
		_ = plan.Answer()
	}
}

// The server needs 3 seconds to flush its files, and the next scheduler is there at once.
func TestVolumeHasOneWriterAfterATeardown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var writers, starts atomic.Int32
		server := host.Func(func(ctx context.Context, _ msg.TaskInfo) ([]byte, error) {
			starts.Add(1)
			if writers.Add(1) > 1 {
				t.Error("two tasks run on one volume")
			}

			<-ctx.Done()
			time.Sleep(3 * time.Second)
			writers.Add(-1)
			return nil, nil
		})

		c := start(t, proffer.Config{})
		_, err := c.AddAgent(proffer.Agent{Name: "a", Dir: t.TempDir(), Resources: "cpus:4;mem:64;disk(db):10"}, host.Executors{"server": server})
		require.NoError(t, err)

		run := func() *volumeUser {
			user := &volumeUser{}
			go func() { _ = c.RunScheduler(t.Context(), msg.FrameworkInfo{Name: "db", Roles: []role.Name{"db"}}, user) }()
			time.Sleep(10 * time.Second)
			return user
		}

		first := run().id.Load().(offer.FrameworkID)
		require.NoError(t, c.Master().Operate(t.Context(), "", msg.TeardownFramework{Framework: first}))

		run()
		require.EqualValues(t, 2, starts.Load())
	})
}

func TestAgentWarnsOfAMissingVolume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log logbook
		agent := proffer.Agent{Name: "store", Resources: "cpus:1;disk(db):100", Dir: t.TempDir()}
		boot := func() *proffer.Cluster {
			c := start(t, proffer.Config{}, log.option())
			_, err := c.AddAgent(agent)
			require.NoError(t, err)
			return c
		}

		c := boot()
		create := reservation.Create{Volumes: volumeOf(t, "disk(db):10", "rows")}
		require.NoError(t, c.Master().Operate(t.Context(), "", msg.ChangeAgent{Agent: "store", Op: create}))
		time.Sleep(time.Second)
		require.NoError(t, c.Close())

		require.NoError(t, boot().Close())
		require.NotContains(t, log.String(), "not usable")

		volumes := filepath.Join(agent.Dir, "volumes")
		require.NoError(t, os.RemoveAll(volumes))
		boot()
		require.Regexp(t, `WARN.*not usable.*rows.*is missing`, log.String())
		require.NoDirExists(t, volumes)
	})
}

func TestAddAgentWarnsOfEachUnmountedDisk(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux lists its mount points")
	}

	disk := func(kind, root string) string {
		return fmt.Sprintf(`{"name":"disk","type":"SCALAR","scalar":{"value":10},"disk":{"source":{"type":%q,%q:{"root":%q}}}}`,
			kind, strings.ToLower(kind), root)
	}
	bare, missing, plain := t.TempDir(), filepath.Join(t.TempDir(), "missing"), filepath.Join(t.TempDir(), "plain")
	disks := []string{disk("MOUNT", bare), disk("MOUNT", missing), disk("MOUNT", "/proc"), disk("PATH", plain)}

	synctest.Test(t, func(t *testing.T) {
		var log logbook
		c := start(t, proffer.Config{}, log.option())
		_, err := c.AddAgent(proffer.Agent{Name: "a", Dir: t.TempDir(), Resources: "[" + strings.Join(disks, ",") + "]"})
		require.NoError(t, err)

		require.Equal(t, 2, strings.Count(log.String(), "is not mounted"), log.String())
		require.Contains(t, log.String(), bare)
		require.Contains(t, log.String(), missing)
		require.NoDirExists(t, plain)
	})
}

package frontdoor_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

func addSmallAgents(t *testing.T, c *proffer.Cluster, executors host.Executors, names ...string) {
	for _, name := range names {
		_, err := c.AddAgent(proffer.Agent{Name: name, Resources: "cpus:2;mem:64;disk:100"}, executors)
		require.NoError(t, err)
	}
}

func agentReports(t *testing.T, c *proffer.Cluster) (all []master.AgentReport) {
	require.NoError(t, c.Master().Do(t.Context(), func(m *master.Machine) { all = m.Agents() }))
	return all
}

func reservedDisk(t *testing.T, c *proffer.Cluster) (mib float64) {
	for _, a := range agentReports(t, c) {
		mib += a.Total.Reserved().Quantity("disk").Float()
	}
	return mib
}

func TestCreateAndDestroyVolumeAreIdempotent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, proffer.Config{})
		addSmallAgents(t, c, nil, "")
		name, err := os.Hostname()
		require.NoError(t, err)

		require.NoError(t, c.CreateVolume(t.Context(), "", "lab", "data", 10))
		require.NoError(t, c.CreateVolume(t.Context(), name, "lab", "data", 20))
		require.Equal(t, 10.0, reservedDisk(t, c))

		for range 2 {
			require.NoError(t, c.DestroyVolume(t.Context(), "", "lab", "data"))
			require.Zero(t, reservedDisk(t, c))
		}
	})
}

func TestAMistakenVolumeIsRefusedAndReservesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, proffer.Config{})
		addSmallAgents(t, c, nil, "a", "b")
		require.NoError(t, c.CreateVolume(t.Context(), "a", "lab/ann", "data", 10))

		began := time.Now()
		for _, row := range []struct {
			agent string
			owner role.Name
			id    string
			mib   int
			cause string
		}{
			{"b", "lab/ann", "data", 10, "on agent a"},
			{"b", "lab", "data", 10, "role lab/ann has"},
			{"a", "lab/ann/tests", "data", 10, "role lab/ann has"},
			{"absent", "*", "other", 10, "name a team"},
			{"absent", "", "other", 10, "name a team"},
			{"absent", "lab", "a/b", 10, "a/b"},
			{"absent", "lab", "stdout", 10, "output of a task"},
			{"absent", "lab", "other", 0, "1 or more"},
			{"b", "lab", "other", 101, "disk"},
		} {
			require.ErrorContains(t, c.CreateVolume(t.Context(), row.agent, row.owner, row.id, row.mib), row.cause)
		}
		require.Error(t, c.DestroyVolume(t.Context(), "absent", "lab", ""))
		require.Less(t, time.Since(began), time.Second)

		require.ErrorContains(t, c.CreateVolume(t.Context(), "absent", "lab", "other", 10), `no agent with the Name "absent"`)
		require.ErrorContains(t, joinInProcess(t, c).CreateVolume(t.Context(), "a", "lab", "other", 10), "another process")
		require.Equal(t, 10.0, reservedDisk(t, c))

		require.NoError(t, c.CreateVolume(t.Context(), "b", "lab/bob", "data", 10), "no job could confuse them")
	})
}

func TestConcurrentCallsCreateOneVolume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, proffer.Config{})
		agents := []string{"a", "b", "c", "d"}
		addSmallAgents(t, c, nil, agents...)

		var calls sync.WaitGroup
		for i := range 5 {
			for _, agent := range agents {
				calls.Go(func() { _ = c.CreateVolume(t.Context(), agent, "lab", fmt.Sprint("data-", i), 10) })
			}
		}
		calls.Wait()
		require.Equal(t, 50.0, reservedDisk(t, c))
	})
}

// An interrupted call has reserved the disk, but has created no volume.
func TestTheDiskOfAnInterruptedCallIsReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, proffer.Config{})
		addSmallAgents(t, c, nil, "a")

		leftover, err := resource.New(resource.Resource{Name: "disk", Scalar: resource.Whole(70),
			Reservations: []resource.Reservation{taskmeta.VolumeReservation("lab", nil, "data")}})
		require.NoError(t, err)
		interrupted := msg.ChangeAgent{Agent: agentReports(t, c)[0].Info.ID, Op: reservation.Reserve{Resources: leftover}, Wait: true}

		require.NoError(t, c.Master().Operate(t.Context(), "", interrupted))
		require.NoError(t, c.DestroyVolume(t.Context(), "a", "lab", "data"))
		require.Zero(t, reservedDisk(t, c))

		require.NoError(t, c.Master().Operate(t.Context(), "", interrupted))
		require.NoError(t, c.CreateVolume(t.Context(), "a", "lab", "data", 60))
		require.Equal(t, 60.0, reservedDisk(t, c))
	})
}

func TestAVolumeInUseIsNotDestroyed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running atomic.Int64
		c := start(t, proffer.Config{})
		addSmallAgents(t, c, shout.Executor(func(ctx context.Context, _ string) (string, error) {
			running.Add(1)
			<-ctx.Done()
			return "", nil
		}), "a")
		require.NoError(t, c.CreateVolume(t.Context(), "a", "lab", "data", 10))

		ctx, cancel := context.WithCancel(t.Context())
		for range 5 {
			go func() { _, _ = shout.Do(ctx, c.Jobs(), queue.Job{Role: "lab", Needs: batch.Volume("data")}, "") }()
		}
		time.Sleep(time.Minute)
		require.EqualValues(t, 2, running.Load(), "each call takes one cpu")
		require.Error(t, c.DestroyVolume(t.Context(), "a", "lab", "data"))

		cancel()
		time.Sleep(time.Minute)
		require.NoError(t, c.DestroyVolume(t.Context(), "a", "lab", "data"))
	})
}

// The restarted master does not know the volumes of its remote worker until that has returned.
func TestCreateVolumeWaitsForTheAgentsOfARestartedMaster(t *testing.T) {
	dir := t.TempDir()
	cfg := proffer.Config{Listen: "127.0.0.1:0", Dir: filepath.Join(dir, "master")}
	first := start(t, cfg)
	cfg.Listen = first.Addr()

	remote, err := proffer.Join(cfg.Listen, nil, quiet)
	require.NoError(t, err)
	defer remote.Close()
	addSmallAgents(t, remote, nil, "remote")

	require.NoError(t, first.CreateVolume(t.Context(), "remote", "lab", "data", 10))
	require.NoError(t, first.Close())

	second, err := proffer.Start(cfg, quiet)
	if err != nil {
		t.Skip("another program has taken the port: ", err)
	}
	defer second.Close()

	addSmallAgents(t, second, nil, "local")
	require.ErrorContains(t, second.CreateVolume(t.Context(), "local", "lab", "data", 10), "on agent remote")
	require.NoError(t, remote.Close())
}

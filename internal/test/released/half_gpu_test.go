//go:build unix

package released_test

import (
	"bytes"
	"io"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry/filestore"
	"github.com/proffer-go/proffer/offer/replay"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

var halfGPU = resource.MustParse("cpus:4;gpus:0.5", resource.ForeignNames())

// Commit 3f4e9d6f wrote this registry and this checkpoint, and could read neither of them.
func TestReleasedStoresWithHalfAGPUOpen(t *testing.T) {
	dir := unpackedFile(t, "3f4e9d6f/half-gpu.tar.gz")

	require.Equal(t, offer.AgentID("d246009e-8009-42a9-b953-b9ef2d5ff2d6-S0"), runOnStores(t, inproc.NewCluster(2), dir, halfGPU))
}

// An agent in the master's process can register with resources that no link carries.
func TestNodesRestartWithForeignResources(t *testing.T) {
	for _, text := range []string{"cpus:4;gpus:0.5", "cpus:4;ports:2", "cpus:4;ports:[70000-70001]"} {
		t.Run(text, func(t *testing.T) {
			total := resource.MustParse(text, resource.ForeignNames())
			dir := t.TempDir()

			first := runOnStores(t, inproc.NewCluster(1), dir, total)
			require.Equal(t, first, runOnStores(t, inproc.NewCluster(2), dir, total))
		})
	}
}

type tapeInMemory struct{ bytes.Buffer }

func (*tapeInMemory) Close() error { return nil }

func TestTapesWithHalfAGPUReplay(t *testing.T) {
	var tapes []*tapeInMemory
	c := inproc.NewCluster(1)
	c.Record(func(*replay.Header) (io.WriteCloser, error) {
		tape := new(tapeInMemory)
		tapes = append(tapes, tape)
		return tape, nil
	})

	runOnStores(t, c, t.TempDir(), halfGPU)
	require.Len(t, tapes, 2)

	for _, tape := range tapes {
		reader, err := replay.NewReader(tape)
		require.NoError(t, err)

		player, err := replay.NewPlayer(reader, replay.Known{})
		require.NoError(t, err)
		require.NoError(t, player.To(t.Context(), replay.End, nil))
	}
}

// runOnStores starts a master and an agent on the stores in dir, and kills both when the agent has registered. It returns the agent's id.
func runOnStores(t *testing.T, c *inproc.Cluster, dir string, total resource.Resources) offer.AgentID {
	registry, err := filestore.Open(filepath.Join(dir, "registry"))
	require.NoError(t, err)
	defer registry.Close()

	checkpoint, err := dirstore.Open(filepath.Join(dir, "checkpoint"))
	require.NoError(t, err)
	defer checkpoint.Close()

	defer c.Close()
	c.SetStore(registry)
	c.AddMaster(master.Config{})
	c.AddAgentOn(checkpoint, "a", msg.AgentInfo{Resources: total}, host.Executors{})
	c.Advance(time.Minute)
	require.NoError(t, c.Check())

	result, err := c.Ask(msg.GetAgents{})
	require.NoError(t, err)

	agents := result.(master.AgentsResult).Agents
	require.Len(t, agents, 1)
	require.True(t, total.Equal(agents[0].Total), "%v", agents[0].Total)

	c.Kill("a")
	c.Kill(host.DefaultMaster)
	return agents[0].Info.ID
}

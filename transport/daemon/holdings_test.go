package daemon

import (
	"bytes"
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/detect"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

func TestAnUpgradedAgentKeepsWhatItsCheckpointNeeds(t *testing.T) {
	reserved, err := resource.MustParse("disk:1000000000").PushReservation(resource.Reservation{Type: resource.Dynamic, Role: "db"})
	require.NoError(t, err)

	dir := t.TempDir()
	store, err := dirstore.Open(filepath.Join(dir, "checkpoint"))
	require.NoError(t, err)
	for key, kept := range map[string]msg.Kept{
		"agent":    msg.KeptAgent{Info: msg.AgentInfo{ID: "a", Resources: resource.MustParse("cpus:8;disk:4398046511103")}},
		"total":    msg.KeptTotal{Saved: reserved},
		"task/f/t": msg.KeptTask{Framework: "f", Info: msg.TaskInfo{ID: "t", Resources: resource.MustParse("cpus:5")}},
	} {
		value, err := msg.MarshalKept(kept)
		require.NoError(t, err)
		require.NoError(t, store.Save(t.Context(), []agent.Record{{Key: key, Value: value}}))
	}
	require.NoError(t, store.Close())

	pinned := detect.Fixed{Processors: 8, Memory: 8 << 30, Disk: 8 << 60, Limits: detect.CgroupLimits{CPUs: resource.Whole(2)}}
	shares, _, err := shareHost(t.Context(), pinned, 1, Worker{Detect: Detect{Cgroup: true}}, dir)
	require.NoError(t, err)

	var logged bytes.Buffer
	c := &nodes{server: new(server)}
	c.Log = slog.New(slog.NewTextHandler(&logged, nil))
	_, err = c.openCheckpoint(t.Context(), dir, &shares[0])
	require.NoError(t, err)
	require.NoError(t, c.closers[0]())

	require.Equal(t, resource.Whole(5), shares[0].resources.Quantity("cpus"))
	require.Equal(t, resource.Whole(1_000_000_000), shares[0].resources.Quantity("disk"))
	require.Contains(t, logged.String(), "more than it has detected")
}

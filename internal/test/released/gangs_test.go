//go:build unix

package released_test

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/backup"
	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/daemon"
)

// docs/design.md §6: a master serves the runs of commit de34c78 as that commit did, from its registry and from its backup. The gang r1
// runs, the service r2 has restarted once, r3 has failed with --mpi, and r4 waits for r1 and r3.
func TestGangsAndServicesGoOn(t *testing.T) {
	for _, source := range []string{"registry", "backup"} {
		t.Run(source, func(t *testing.T) {
			ctx, dir := bounded(t), unpacked(t, "de34c78")
			registryDir := dir + "/registry"
			if source == "backup" {
				b, err := backup.ReadFile(dir + "/cluster.backup")
				require.NoError(t, err)
				holds, err := b.Check()
				require.NoError(t, err)
				require.Equal(t, []int{2, 2, 4}, []int{holds.Agents, holds.Roles, holds.Runs})
				registryDir = t.TempDir()
				require.NoError(t, b.RestoreDir(ctx, registryDir))
			}
			endJustNow(t, registryDir, 1)
			m, err := daemon.StartMaster(ctx, daemon.MasterConfig{RegistryDir: registryDir})
			require.NoError(t, err)
			t.Cleanup(func() { m.Stop(ctx) })
			client := runs.Client{Masters: []string{m.Status().URL}, Patience: time.Minute}
			rows, err := client.List(ctx, "", true)
			require.NoError(t, err)
			require.Len(t, rows, 4)

			paths := map[string]string{"list": "?all"}
			for _, r := range rows {
				paths[r.ID], paths[r.ID+"-commands"] = "/"+r.ID, "/"+r.ID+"/commands?waiting"
			}
			for name, path := range paths {
				released, err := os.ReadFile(dir + "/answers/" + name + ".json")
				require.NoError(t, err)
				if source == "backup" && strings.HasSuffix(name, "-commands") { // after a restore, their agents must confirm them again
					released = bytes.ReplaceAll(released, []byte(`"state":"running"`), []byte(`"state":"launched"`))
				}
				requireHolds(t, string(released), get(t, m.Status().URL+runs.Path+path))
			}
		})
	}
}

// docs/failures.md §6: the checkpoint of commit de34c78 is read whole, and an agent goes on with the member of a gang and the service.
func TestCheckpointWithAGangOpens(t *testing.T) {
	s, err := dirstore.Open(unpacked(t, "de34c78") + "/agent/checkpoint")
	require.NoError(t, err)
	defer s.Close()
	var in msg.Restored
	cfg := agent.Config{Entropy: [16]byte{1}, Checkpoint: true}
	var tasks []string
	require.NoError(t, s.Load(t.Context(), func(key string, value []byte) error {
		in.Entries = append(in.Entries, msg.Entry{Key: key, Value: value})
		k, err := msg.UnmarshalKept(value)
		require.NoError(t, err, key)
		again, err := msg.MarshalKept(k)
		require.NoError(t, err, key)
		requireHolds(t, string(value), again)
		switch k := k.(type) {
		case msg.KeptAgent:
			cfg.Node, cfg.Info = "127.0.0.1-yyxfywmvu7", k.Info
			cfg.Info.ID = ""
		case msg.KeptTask:
			tasks = append(tasks, k.Info.Name)
		}
		return nil
	}))
	require.ElementsMatch(t, []string{"gang", "service"}, tasks)
	m, err := agent.New(cfg)
	require.NoError(t, err)
	require.NoError(t, m.Step(1e12, in))
	for rd := (agent.Ready{}); m.Ready(&rd); {
		require.False(t, rd.Exit, "%v", rd.Err)
	}
	require.NoError(t, m.Check())
	require.Len(t, m.Tasks(), 2)
}

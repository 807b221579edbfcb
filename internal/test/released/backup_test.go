package released_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/backup"
	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// docs/design.md §6: a backup of format 1 is read whole, and a master leads with it. Its first run has ended, so a master may forget it.
func TestBackupRestores(t *testing.T) {
	b, err := backup.ReadFile("testdata/backup1/cluster.backup")
	require.NoError(t, err)
	require.Equal(t, "2026-12-26 16:15", b.Made.Format("2006-01-02 15:04"))
	require.Equal(t, []int{5, 12}, []int{len(b.Registry), len(b.Runs)})
	holds, err := b.Check()
	require.NoError(t, err)
	require.Equal(t, backup.Summary{Agents: 1, Roles: 2, Runs: 3}, holds)

	dir := t.TempDir()
	require.NoError(t, b.RestoreDir(t.Context(), dir))
	d, err := daemon.StartMaster(t.Context(), daemon.MasterConfig{RegistryDir: dir})
	require.NoError(t, err)
	defer d.Stop(t.Context())
	weights, err := (&mesosv1.Client{URL: d.Status().URL}).Ask(t.Context(), msg.GetWeights{})
	require.NoError(t, err)
	require.Equal(t, master.WeightsResult{Weights: []role.Weight{{Role: "physics", Weight: 2}}}, weights)
	rows, err := (&runs.Client{Masters: []string{d.Status().URL}, HTTP: http.DefaultClient, Patience: time.Minute}).List(t.Context(), "", false)
	require.NoError(t, err)
	require.Len(t, rows, 2)
	require.Equal(t, []any{"r2", "echo {}", runs.Counts{Waiting: 2}}, []any{rows[0].ID, rows[0].Command, rows[0].Commands})
	require.Equal(t, []any{"r3", "sleep 30", runs.Counts{Running: 1}}, []any{rows[1].ID, rows[1].Command, rows[1].Commands})
}

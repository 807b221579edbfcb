//go:build unix

package released_test

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/accounting"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// The stored use stays readable. Older releases leave a key alone if its second part is no number, so a rollback sets no run aside.
func TestStoredUseOpens(t *testing.T) {
	const stored = offer.Time(1798350039571547698)
	data := map[string][]byte{}
	for _, p := range pairsOf(t, "testdata/usage1/runs.txt") {
		data[p.key] = []byte(p.value)
	}
	var m accounting.Meter
	require.Empty(t, m.Load(stored, data))
	report, err := m.Report(stored, accounting.Query{Since: "2026-12-27", Until: "2026-12-27", By: accounting.ByRole},
		accounting.Viewer{SeesRole: func(role.Name) bool { return true }})
	require.NoError(t, err)
	require.Equal(t, accounting.Row{Role: "physics/lattice", Amounts: accounting.Amounts{CPUHours: 0.00031194444055555556,
		GPUHours: 0.00031194444055555556, MemGiBHours: 0.000038993055069444445}}, report.Rows[0])
	require.Equal(t, 0.002889204598888889, report.Capacity.CPUHours)
	var peak accounting.Peak
	require.NoError(t, json.Unmarshal(data["usage/peak-r1"], &peak))
	require.Equal(t, accounting.Peak{Took: 1005000000, Mem: 15560704}, peak)

	m.Note(stored, master.AgentAdded{Agent: master.AgentReport{Total: resource.MustParse("cpus:1")}})
	require.NoError(t, m.Store(stored+2e14, func(ops []registry.Op) error { registry.Apply(data, ops); return nil }))
	require.Greater(t, len(data), 3)
	for key := range data {
		_, err := strconv.Atoi(strings.Split(key, "/")[1])
		require.Error(t, err, key)
	}
}

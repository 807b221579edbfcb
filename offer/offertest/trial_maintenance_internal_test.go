package offertest

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/transport/inproc"
)

// drawnFaults returns the faults of the first 200 seeds.
func drawnFaults(t *testing.T, opts ...Option) (all []inproc.Schedule) {
	c := New(t, append(opts, WithAgents(3, DefaultAgent))...)
	r := &trial{c: c, outcome: outcome{cfg: c.cfg}}
	r.conducts = []*conduct{{r: r, home: "scheduler-1"}}
	for r.cfg.seed = range uint64(200) {
		all = append(all, r.drawFaults())
	}
	return all
}

func TestMaintenanceOnlyAddsFaults(t *testing.T) {
	plain := drawnFaults(t)
	added := map[inproc.Kind]bool{}
	for seed, faults := range drawnFaults(t, WithMaintenance()) {
		require.Greater(t, len(faults), len(plain[seed]))

		rest := slices.DeleteFunc(faults, func(f inproc.Fault) bool {
			isNew := f.Kind == inproc.StopAgent || f.Kind == inproc.Maintenance || f.For > 15*time.Minute
			if isNew {
				added[f.Kind] = true
			}
			return isNew
		})
		require.Equal(t, plain[seed], rest)
	}
	require.Len(t, added, 5, "two kinds of maintenance, and three of outages")
}

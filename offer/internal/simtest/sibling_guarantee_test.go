package simtest_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// besideIdleGuarantee has 32 CPUs. Role eng/db is guaranteed 12 of them, and runs nothing.
func besideIdleGuarantee(t *testing.T, seed uint64, guarantee, limit string) *lab {
	l := newLab(t, seed, 4, 8)
	l.setQuota("eng", guarantee, limit)
	l.setQuota("eng/db", "cpus:12", "")
	l.join("ann", "eng/web", l.jobs(endless, 1, jobTime))
	return l
}

func TestLargeJobStartsBesideASiblingsUnusedGuarantee(t *testing.T) {
	seeds(t, func(seed uint64) {
		for _, limit := range []string{"", "cpus:28"} {
			l := besideIdleGuarantee(t, seed, "cpus:12", limit)
			l.run(4 * jobTime)

			large := l.jobs(1, 8, jobTime)
			l.join("bob", "eng/ml", large)
			l.run(4 * jobTime)
			require.Len(t, large.starts, 1, "seed %d, limit %q", seed, limit)
		}
	})
}

// The two departments share the 20 CPUs that the idle guarantee leaves.
func TestASiblingsUnusedGuaranteeTakesNothingFromARival(t *testing.T) {
	l := besideIdleGuarantee(t, 1, "cpus:16", "")
	rival := l.jobs(endless, 1, jobTime)
	l.join("eve", "ops", rival)

	l.run(4 * jobTime)
	require.InDelta(t, 10, l.meanOf(10*jobTime, rival)[0], .5)
}

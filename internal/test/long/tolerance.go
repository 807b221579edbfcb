package long

import (
	"fmt"
	"sync/atomic"
	"testing"
)

// A Tolerance is for a bound that most random cases meet, but not all, such as a share that depends on where tasks land. Pass it to the
// functions of package assert, in place of the test.
type Tolerance struct {
	t      testing.TB
	most   int64
	misses atomic.Int64
}

// Tolerate allows a number of misses: fixed with the default seed, and fresh with any other. Only other seeds need a margin for luck.
//
// State the measured rate of misses beside the call. Choose fresh so that luck exceeds it in less than one run of 1,000.
func Tolerate(t testing.TB, fixed, fresh int) *Tolerance {
	if IsFresh() {
		return &Tolerance{t: t, most: int64(fresh)}
	}
	return &Tolerance{t: t, most: int64(fixed)}
}

// Errorf counts a miss. It fails the test if there are too many.
func (tol *Tolerance) Errorf(format string, args ...any) {
	tol.t.Helper()

	text := fmt.Sprintf(format, args...)
	if n := tol.misses.Add(1); n > tol.most {
		tol.t.Errorf("miss %d, of at most %d: %s", n, tol.most, text)
	} else {
		tol.t.Logf("tolerated miss %d, of at most %d: %s", n, tol.most, text)
	}
}

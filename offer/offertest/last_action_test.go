package offertest_test

import (
	"errors"
	"flag"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

// rapidVerdict records what rapid says of a property.
type rapidVerdict struct {
	rapid.TB
	said strings.Builder
}

func (v *rapidVerdict) Errorf(format string, args ...any) { fmt.Fprintf(&v.said, format, args...) }
func (v *rapidVerdict) Logf(string, ...any)               {}
func (v *rapidVerdict) FailNow()                          {}

// The cluster reacts to the last action only when it settles in the cleanup.
func TestRapidShrinksAFailureOfTheLastAction(t *testing.T) {
	noFile := flag.Lookup("rapid.nofailfile").Value
	defer noFile.Set(noFile.String())
	require.NoError(t, noFile.Set("true"))

	type wrapper struct{ *rapid.T }
	verdict, last := &rapidVerdict{TB: t}, 0
	rapid.Check(verdict, func(t *rapid.T) {
		c := offertest.New(wrapper{t})

		var wrong error
		fleetOf(func(f *fleet) {
			f.updated = func(u msg.TaskStatus) {
				if u.State == msg.TaskFailed {
					wrong = errors.New("a task has failed")
				}
			}
		})(c)
		c.Always(func() error { return wrong })

		last = rapid.IntRange(0, 1000).Draw(t, "action")
		if last >= 2 {
			c.Fail("worker-1", "a crash")
		}
	})

	require.Contains(t, verdict.said.String(), "failed after")
	require.GreaterOrEqual(t, last, 2, "rapid ends with the case that it has shrunk")
}

package offertest

import (
	"testing"

	"github.com/proffer-go/proffer/internal/test/long"
)

var usersDefaultRuns = defaultRuns

// The manual's tests call CheckScheduler without options. They make all of its runs only if the level has all cases.
func init() {
	if !long.AllCases() {
		defaultRuns = 6
	}
}

// MakeAllDefaultRuns gives t the default that users have, at every level. It is for tests that a search finds a bug. t must not be parallel.
func MakeAllDefaultRuns(t *testing.T) {
	before := defaultRuns
	defaultRuns = usersDefaultRuns
	t.Cleanup(func() { defaultRuns = before })
}

// HurryWatchdog makes a minute of the watchdog pass in three seconds.
func HurryWatchdog() { lookInterval /= 20 }

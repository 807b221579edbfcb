package offertest

import "github.com/proffer-go/proffer/internal/test/long"

// The manual's tests call CheckScheduler without options. They make all of its runs only with the long tests.
func init() {
	if !long.AllCases() {
		defaultRuns = 6
	}
}

// HurryWatchdog makes a minute of the watchdog pass in three seconds.
func HurryWatchdog() { lookInterval /= 20 }

package offertest

import "os"

// The manual's tests call CheckScheduler without options. They make all of its runs only with the long tests.
func init() {
	if os.Getenv("PROFFER_TESTS") == "" {
		defaultRuns = 6
	}
}

// HurryWatchdog makes a minute of the watchdog pass in three seconds.
func HurryWatchdog() { lookInterval /= 20 }

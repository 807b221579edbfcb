//go:build !unix

package queue_test

import "time"

// cpuTime returns the time of the clock, in place of the cpu time of the process.
func cpuTime() time.Duration { return time.Duration(time.Now().UnixNano()) }

package cgroup

import "time"

// Used returns the peak memory of a group in bytes, and its processor time. Each is 0 if the group does not count it. dir may be "".
func Used(dir string) (peak int64, cpu time.Duration) {
	if dir == "" {
		return 0, 0
	}
	peak, _ = number(dir, "memory.peak") // an error: it has no controller for memory, or Linux is older than 5.19
	return peak, time.Duration(count(dir, "cpu.stat", "usage_usec")) * time.Microsecond
}

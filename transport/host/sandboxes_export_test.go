package host

// SetCrowded replaces the look at the free space until the test ends.
func SetCrowded(t interface{ Cleanup(func()) }, f func(dir string) bool) {
	was := crowded
	t.Cleanup(func() { crowded = was })
	crowded = f
}

// SetFull does the same for the look before a start.
func SetFull(t interface{ Cleanup(func()) }, f func(dir string) bool) {
	was := full
	t.Cleanup(func() { full = was })
	full = f
}

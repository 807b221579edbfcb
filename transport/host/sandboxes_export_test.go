package host

// SetCrowded replaces the look at the free space until the test ends.
func SetCrowded(t interface{ Cleanup(func()) }, f func(dir string) bool) {
	was := crowded
	t.Cleanup(func() { crowded = was })
	crowded = f
}

//go:build !unix

package reaper

// Survivors returns "".
func (*Process) Survivors() string { return "" }

// Survivors returns "".
func (*LastingProcess) Survivors() string { return "" }

// Survive returns false.
func Survive(string) bool { return false }

// Orphans returns nil.
func Orphans(string) map[string]string { return nil }

//go:build !linux

package sandbox

// Access control lists are used on Linux only.

func guests(string) []int          { return nil }
func setGuests(string, []int) bool { return false }

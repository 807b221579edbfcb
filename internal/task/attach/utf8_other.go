//go:build unix && !linux

package attach

// setUTF8 leaves the system's default.
func setUTF8(int) {}

//go:build !(linux || darwin || freebsd)

package dirs

// SpaceOf returns zero: space is not measured on this system.
func SpaceOf(string) Space { return Space{} }

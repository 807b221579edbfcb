//go:build !linux && !darwin

package runs

func freeBytes(string) (free uint64, known bool) { return 0, false }

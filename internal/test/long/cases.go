package long

import (
	"slices"
	"testing"
)

// Unless leaves a case of a table to the long tests, unless it is one of the quick ones.
func Unless(t testing.TB, name string, quick ...string) {
	t.Helper()
	if !slices.Contains(quick, name) {
		Only(t, "is one of many such cases")
	}
}

// OrFirst returns all cases if long tests are enabled, and the first n otherwise.
func OrFirst[T any](t testing.TB, n int, cases []T) []T {
	t.Helper()
	if asked(t) {
		return cases
	}
	return cases[:n]
}

// OnlyOrRace is like Only, but the test also runs with the race detector. Use it for a slow test with several goroutines.
func OnlyOrRace(t testing.TB, why string) {
	t.Helper()
	if Slowdown == 1 {
		Only(t, why)
	}
}

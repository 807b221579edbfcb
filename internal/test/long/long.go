// Package long keeps the default test run short, and equal for everybody. A test that needs more than about half a second of processor
// time has a small form in `go test ./...`, and its full form among the long tests.
//
// The variable PROFFER_TESTS chooses a level:
//
//	long-but-few    the slow tests and all golden histories too, but with the few random cases of the default run. .ci/run sets it
//	long            also all random cases, and the full sizes. .ci/run all sets it
//	long-and-more   also what is too slow even for that
//
// Random tests start from seed 1. RAPID_SEED=N chooses another seed, and RAPID_SEED=0 a fresh one each time.
//
// Go's test cache notices these variables only if a test calls a function of this package. So pass -count=1 when you set one.
package long

import (
	"flag"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	_ "pgregory.net/rapid" // its flags are set here
)

// Tests that import this package check each property with 10 cases instead of rapid's 100. The flag -rapid.checks and the variable
// RAPID_CHECKS override this.
func init() {
	if AllCases() || os.Getenv("RAPID_CHECKS") != "" {
		return
	}
	if err := flag.Set("rapid.checks", "10"); err != nil {
		panic(err)
	}
}

// Left to itself, rapid draws a fresh seed. Then a user would meet a new failure before the project's check does.
func init() {
	if os.Getenv("RAPID_SEED") != "" {
		return
	}
	if err := flag.Set("rapid.seed", "1"); err != nil {
		panic(err)
	}
}

// Tests allocate much and keep little, so they spend a fifth of their time in the garbage collector. The variable GOGC overrides this.
func init() {
	if os.Getenv("GOGC") == "" && onlyTests(os.Args[1:]) {
		debug.SetGCPercent(400)
	}
}

// onlyTests reports whether these arguments run tests and no benchmarks. Benchmarks must collect garbage as users' programs do. So must
// a test binary that plays a server.
func onlyTests(args []string) bool {
	has := func(prefix string) bool {
		return slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, prefix) })
	}
	return has("-test.") && !has("-test.bench")
}

// Only skips a slow test, unless long tests are enabled. why explains what makes the test slow.
func Only(t testing.TB, why string) {
	t.Helper()
	if !asked(t) {
		t.Skipf("PROFFER_TESTS=long runs this test, which %s", why)
	}
}

// OrRace skips a test that starts real daemons, and so has no small form. It runs with the long tests, and with the race detector.
func OrRace(t testing.TB) {
	t.Helper()
	if Slowdown == 1 {
		Only(t, "starts many processes")
	}
}

// Or returns the number of cases to try: all from the level long on, and some otherwise. For a fixed list, use OrFirst.
func Or(t testing.TB, all, some int) int {
	t.Helper()
	if asked(t) && AllCases() {
		return all
	}
	return some
}

// OrMore is like Or, for tests that are too slow even for .ci/run all. It returns all only with PROFFER_TESTS=long-and-more.
func OrMore(t testing.TB, all, some int) int {
	t.Helper()
	if asked(t) && os.Getenv("PROFFER_TESTS") == more {
		return all
	}
	return some
}

// AllCases reports whether random tests try all their cases. A test must call Only or Or before it, because of Go's test cache.
func AllCases() bool {
	level := os.Getenv("PROFFER_TESTS")
	return level != "" && level != few
}

const (
	few  = "long-but-few"
	more = "long-and-more"
)

// addVariablesToCacheKey reads the variables again, because Go's test cache does not see what a package reads during its initialization.
func addVariablesToCacheKey() {
	for _, name := range []string{"PROFFER_TESTS", "RAPID_SEED", "RAPID_CHECKS"} {
		_ = os.Getenv(name)
	}
}

func asked(t testing.TB) bool {
	t.Helper()
	addVariablesToCacheKey()

	switch value := os.Getenv("PROFFER_TESTS"); value {
	case "":
		return false
	case few, "long", more:
		return true
	default:
		t.Fatalf("PROFFER_TESTS=%s: set it to %s, long or %s, or leave it unset", value, few, more)
		return false
	}
}

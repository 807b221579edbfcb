// Package long keeps the tests short that everybody runs. `go test ./...` tries every rule, and every property with some
// cases. PROFFER_TESTS=long adds what takes long: more cases of each property, faults built into the code, large clusters.
// .ci/run sets it. PROFFER_TESTS=long-and-more adds what would take too long there, too. Only tests import this package.
package long

import (
	"flag"
	"os"
	"testing"

	_ "pgregory.net/rapid" // its flags are set here
)

// In packages whose tests import this one a property is tried with 20 cases, where rapid tries 100. Its own flag
// -rapid.checks and RAPID_CHECKS stand above that.
func init() {
	if os.Getenv("PROFFER_TESTS") != "" || os.Getenv("RAPID_CHECKS") != "" {
		return
	}
	if err := flag.Set("rapid.checks", "20"); err != nil {
		panic(err)
	}
}

// Only skips a test that takes long, unless long tests are asked for. why says what in it takes so long.
func Only(t testing.TB, why string) {
	t.Helper()
	if !asked(t) {
		t.Skipf("PROFFER_TESTS=long runs this test, which %s", why)
	}
}

// Or gives how many cases to try: all where long tests are asked for, else some.
func Or(t testing.TB, all, some int) int {
	t.Helper()
	if asked(t) {
		return all
	}
	return some
}

// OrMore is Or for what takes too long even for .ci/run: all are tried only with PROFFER_TESTS=long-and-more.
func OrMore(t testing.TB, all, some int) int {
	t.Helper()
	if asked(t) && os.Getenv("PROFFER_TESTS") == more {
		return all
	}
	return some
}

const more = "long-and-more"

func asked(t testing.TB) bool {
	t.Helper()
	switch value := os.Getenv("PROFFER_TESTS"); value {
	case "":
		return false
	case "long", more:
		return true
	default:
		t.Fatalf("PROFFER_TESTS=%s: set it to long or %s, or leave it unset", value, more)
		return false
	}
}

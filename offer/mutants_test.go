package offer_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/mutant"
)

// mutantSuite are the test files that mutants are held against, with a list of the others that these need: the worked
// examples, the tests of single rules, and the transcripts. The rest of the suite is left out for the sake of time.
var mutantSuite = []string{
	"stand_test.go", "worked_test.go", "worked_filters_test.go", "schedule_test.go", "gates_test.go", "quota_test.go",
	"granularity_test.go", "refusals_test.go", "updates_test.go", "ties_test.go", "keep_test.go", "backfill_test.go",
	"backfill_reserved_test.go", "script_test.go", "script_inverse_test.go",
}

// Every fault of testdata/mutants is found: each is a wrong version of one place that the tests of
// mutantSuite must fail with. The tests pass without it.
//
// docs/policies.md §1
func TestMutants(t *testing.T) {
	faults := mutant.Load(t, ".")
	long.Only(t, "builds the suite with faults")
	tests, err := filepath.Glob("*_test.go")
	require.NoError(t, err)
	faults.Without = slices.DeleteFunc(tests, func(name string) bool { return slices.Contains(mutantSuite, name) })
	run := func(t *testing.T, fault string) (string, error) {
		out, err := faults.Command(t, fault, []string{"test", "-c", "-vet=off", "."}, "-test.failfast", "-test.short").CombinedOutput()
		return string(out), err
	}
	t.Run("none", func(t *testing.T) {
		t.Parallel()
		out, err := run(t, "")
		require.NoError(t, err, "the suite fails without a mutant:\n%s", out)
	})
	for _, name := range faults.Names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out, err := run(t, name)
			require.Error(t, err, "this mutant survives")
			require.Contains(t, out, "--- FAIL: Test", "not by a test that failed: %v\n%s", err, out)
		})
	}
}

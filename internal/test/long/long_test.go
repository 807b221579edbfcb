package long_test

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// Long tests run where they are asked for, and the reason why one is skipped names how.
func TestSwitch(t *testing.T) {
	t.Setenv("PROFFER_TESTS", "")
	require.Equal(t, 2, long.Or(t, 10, 2))
	t.Run("skipped", func(t *testing.T) {
		defer func() { require.True(t, t.Skipped()) }()
		long.Only(t, "is an example")
		t.Error("it runs")
	})
	t.Setenv("PROFFER_TESTS", "long")
	require.Equal(t, 10, long.Or(t, 10, 2))
	long.Only(t, "is an example")
	require.Equal(t, 2, long.OrMore(t, 50, 2))
	t.Setenv("PROFFER_TESTS", "long-and-more")
	require.Equal(t, 10, long.Or(t, 10, 2))
	require.Equal(t, 50, long.OrMore(t, 50, 2))
	require.NotNil(t, flag.Lookup("rapid.checks"))
}

// Both levels run the long tests with their whole tables. Only the numbers of random cases differ.
func TestLevels(t *testing.T) {
	require.Contains(t, runAlone(t, "TestNumbers", "PROFFER_TESTS=long-but-few"), "2 cases, 10 checks, table [a b]")
	require.Contains(t, runAlone(t, "TestNumbers", "PROFFER_TESTS=long"), "10 cases, 100 checks, table [a b]")
}

// A result with few cases must not be reused for a run that asks for all. The go command makes its cache key from this log.
func TestGoCacheSeesTheVariables(t *testing.T) {
	file := filepath.Join(t.TempDir(), "log")
	out, err := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestNumbers$", "-test.testlogfile="+file).CombinedOutput()
	require.NoError(t, err, "%s", out)

	log, err := os.ReadFile(file)
	require.NoError(t, err)
	for _, name := range []string{"PROFFER_TESTS", "RAPID_SEED", "RAPID_CHECKS"} {
		require.Contains(t, string(log), "getenv "+name+"\n")
	}
}

// TestNumbers prints what TestLevels reads.
func TestNumbers(t *testing.T) {
	long.Only(t, "is a part of TestLevels")
	t.Logf("%d cases, %s checks, table %v", long.Or(t, 10, 2), flag.Lookup("rapid.checks").Value, long.OrFirst(t, 1, []string{"a", "b"}))
}

// runAlone runs a test in a new process, because rapid's flags are set at the start.
func runAlone(t *testing.T, test string, env ...string) string {
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+test+"$")
	cmd.Env = append(slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "RAPID_CHECKS=") }), env...)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}

func TestOneVariableChoosesAllSeeds(t *testing.T) {
	require.Contains(t, runAlone(t, "TestSeedsInUse", "PROFFER_TESTS=long", "RAPID_SEED=1"), "seed 1, seeds [0 1 2]")
	require.Contains(t, runAlone(t, "TestSeedsInUse", "PROFFER_TESTS=long", "RAPID_SEED=70"), "seed 70, seeds [70 71 72]")
	require.Contains(t, runAlone(t, "TestSeedsInUse", "PROFFER_TESTS=long-but-few", "RAPID_SEED=70"), "seed 70, seeds [0 1 2]")
	require.Contains(t, runAlone(t, "TestSeedsInUse", "PROFFER_TESTS=long", "RAPID_SEED=0"), "repeats these random numbers")
}

// TestSeedsInUse prints what TestOneVariableChoosesAllSeeds reads.
func TestSeedsInUse(t *testing.T) {
	long.Only(t, "is a part of TestOneVariableChoosesAllSeeds")
	t.Logf("seed %d, seeds %v", long.Seed(t), slices.Collect(long.Seeds(t, 3)))
}

func TestOnlyFreshSeedsGetAMargin(t *testing.T) {
	defer flag.Set("rapid.seed", flag.Lookup("rapid.seed").Value.String())

	for seed, want := range map[string]int{"1": 3, "70": 1} {
		require.NoError(t, flag.Set("rapid.seed", seed))

		counter := &failureCounter{TB: t}
		tolerance := long.Tolerate(counter, 0, 2)
		for range 3 {
			tolerance.Errorf("a miss")
		}
		require.Equal(t, want, counter.failures, "seed %s", seed)
	}
}

type failureCounter struct {
	testing.TB
	failures int
}

func (c *failureCounter) Errorf(string, ...any) { c.failures++ }

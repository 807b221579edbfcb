package simulate_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/mutant"
)

// Every fault of testdata/mutants is found: a soak, built with it, finds a seed that breaks an invariant. Without a fault it
// finds none. The line of a fault that begins with flags: has additional flags for the soak.
//
// docs/failures.md §1
func TestMutants(t *testing.T) {
	faults := mutant.Load(t, "../../..")
	long.Only(t, "builds a soak with faults")
	run := func(t *testing.T, program, fault string, args ...string) (out string, status int) {
		cmd := faults.Command(t, fault, []string{"build", program}, args...)
		told, _ := cmd.Output() // a mutant should end with a status above 0
		return string(told), cmd.ProcessState.ExitCode()
	}
	t.Run("none", func(t *testing.T) {
		out, status := run(t, "./testdata/soak", "", "--seeds", "4")
		require.Zero(t, status, out)
	})
	t.Run("the real command", func(t *testing.T) {
		t.Parallel()
		out, status := run(t, "../../../cmd/proffer", "ack-dropped-by-driver", "soak", "--first", "--no-shrink", "--seeds", "40")
		require.Equal(t, 1, status, out)
		require.Contains(t, out, "invariant \"")
	})
	for _, name := range faults.Names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var args []string
			for line := range strings.Lines(faults.Text(name)) {
				if flags, ok := strings.CutPrefix(line, "flags: "); ok {
					args = append(args, strings.Fields(flags)...)
				}
			}
			out, status := run(t, "./testdata/soak", name, args...)
			require.Equal(t, 1, status, "this mutant survives:\n%s", out)
			require.Contains(t, out, "invariant \"", out)
			t.Log(strings.SplitN(out, "\n", 2)[0])
		})
	}
}

package mutant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/mutant"
)

// Each program has its own fault and no other, although most share a build.
func TestProgramsHaveOnlyTheirFault(t *testing.T) {
	faults := mutant.Load(t, ".")
	long.Only(t, "builds programs")
	programs := map[string]bool{}
	for fault, want := range map[string]string{"": "2 30", "method": "-2 30", "sum": "2 60", "defer": "2 300", "constant": "2 60"} {
		cmd := faults.Command(t, fault, []string{"build", "./testdata/program"})
		out, err := cmd.Output()
		require.NoError(t, err)
		require.Equal(t, want, string(out), fault)
		programs[cmd.Path] = true
	}
	require.Len(t, programs, 2)
}

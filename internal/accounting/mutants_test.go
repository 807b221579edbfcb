package accounting

import (
	"testing"

	"github.com/proffer-go/proffer/internal/long"
	"github.com/proffer-go/proffer/internal/mutant"
)

// The tests of the books find every fault of testdata/mutants.
func TestMutants(t *testing.T) {
	faults := mutant.Load(t, "../..")
	long.Only(t, "builds the tests with faults")
	for _, name := range faults.Names {
		t.Run(name, func(t *testing.T) { faults.MustFail(t, name, ".", "TestBooks") })
	}
}

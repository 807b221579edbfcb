package runs

import (
	"cmp"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/mutant"
)

// The simulation finds every fault of testdata/mutants: TestMastersDie, or the test that its first line names. With
// PROFFER_TESTS=long-and-more, the test with real processes must find those whose first line says so.
func TestMutants(t *testing.T) {
	faults := mutant.Load(t, "../../..")
	long.Only(t, "builds the tests with faults")
	for _, name := range faults.Names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			text := faults.Text(name)
			found := func(pkg, test string) {
				out := faults.MustFail(t, name, pkg, test)
				require.Regexp(t, `has started \d+ times|is lost|are stored|is \{State|starts too early|overtakes|its share|starves|is idle`, out)
			}

			pkg := "."
			if strings.Contains(text, "of package batch") {
				pkg = "../../../offer/queue/batch"
			}
			found(pkg, cmp.Or(regexp.MustCompile(`\bTest\w+`).FindString(text), "TestMastersDie"))
			if strings.Contains(text, "Real processes") && long.OrMore(t, 1, 0) > 0 {
				found("../../command", "TestSubmittedRunsSurviveKills")
			}
		})
	}
}

package golden

import (
	"flag"
	"testing"

	"github.com/cockroachdb/datadriven"
)

// Advice ends the failure message of a test whose golden file can be regenerated.
const Advice = "If the change is intended, run this test with -update, read the diff, and give the reason in the commit."

// The flag -update is another name for datadriven's -rewrite, so that one flag serves all kinds of golden files.
var update = flag.Lookup("rewrite").Value

func init() { flag.Var(update, "update", "regenerate the golden files of the tests that run") }

// Update reports whether tests should regenerate their golden files. That never applies to recordings of Mesos, or to samples of
// released formats, which today's code must not define.
func Update() bool { return update.String() == "true" }

// Script is [datadriven.RunTest], with [Advice] after a failure.
func Script(t *testing.T, path string, command func(*testing.T, *datadriven.TestData) string) {
	t.Helper()
	defer func() {
		if t.Failed() && !Update() {
			t.Log(Advice)
		}
	}()

	datadriven.RunTest(t, path, command)
}

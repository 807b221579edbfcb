package offertest

import "errors"

// errAssertion ends a search. A test stays failed, so no later run could tell whether the assertion fails again.
var errAssertion = errors.New("your function has failed the test itself; if it returns an error instead, the failure is shrunk")

// assertions notices that a user's function fails the test itself, as testify does. The test's own message does not say which run it was.
// The zero value notices nothing.
type assertions struct {
	t       TB     // nil if it has no method Failed
	wasGood bool   // t had not failed when the search began
	report  string // of the run in which an assertion has failed
}

func watchAssertions(t TB) *assertions {
	a := &assertions{}
	ifImplemented(t, func() { a.wasGood, a.t = !t.Failed(), t })
	return a
}

// haveFailed reports whether the test has failed since the search began. So a search must hold its own errors back until it ends.
func (a *assertions) haveFailed() bool { return a.wasGood && a.t.Failed() }

// haveEnded is haveFailed for a deferred function. If the run has not returned, FailNow is ending the goroutine. That also shows in a test
// that had failed before.
func (a *assertions) haveEnded(returned bool) bool {
	if returned {
		return a.haveFailed()
	}
	return a.t != nil && a.t.Failed()
}

func (a *assertions) areReported() bool { return a.report != "" }

// printReport prints the report, if there is one. It does not end the test, which may expect the failure, or run on another goroutine.
func (a *assertions) printReport() {
	if a.areReported() {
		a.t.Helper()
		a.t.Errorf("%s", a.report)
	}
}

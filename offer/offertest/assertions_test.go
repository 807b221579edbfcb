package offertest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

// An assertion fails a test, and either returns or ends the goroutine.
type assertion func(r *recorder, holds bool)

var assertionsByName = map[string]assertion{
	"assert": func(r *recorder, holds bool) { assert.True(r, holds, "my assertion") },
	"require": func(r *recorder, holds bool) {
		if !holds {
			r.Fatalf("my assertion")
		}
	},
}

// reportAfterAssertion requires that the assertion fails only once, and returns the report that follows it.
func reportAfterAssertion(t *testing.T, check func(*recorder)) string {
	reports := recordCheck(t, "10", check).reports
	require.Len(t, reports, 2)
	require.Contains(t, reports[0], "my assertion")
	require.Contains(t, firstLine(reports[1]), "your function has failed the test itself")
	return reports[1]
}

// Wherever an assertion fails, the search stops, and its options repeat the run.
// docs/frameworks.md
func TestAnAssertionNamesTheRun(t *testing.T) {
	for place, adapt := range map[string]func(f *fleet, check func()){
		"want":      func(f *fleet, check func()) { f.want = func() error { check(); return nil } },
		"invariant": func(f *fleet, check func()) { f.c.Always(func() error { check(); return nil }) },
		"callback":  func(f *fleet, check func()) { f.updated = func(u msg.TaskStatus) { f.track(u); check() } },
	} {
		for name, assertThat := range assertionsByName {
			t.Run(place+"/"+name, func(t *testing.T) {
				search := func(opts ...offertest.Option) string {
					return reportAfterAssertion(t, func(r *recorder) {
						start := fleetOf(func(f *fleet) { adapt(f, func() { assertThat(r, f.launches <= f.size) }) })
						offertest.CheckScheduler(r, start, opts...)
					})
				}

				again, faults := repeat(t, search())
				require.Positive(t, faults)
				search(again...)
			})
		}
	}
}

// The same holds for a policy, also after another property has failed.
// docs/policies.md
func TestAnAssertionNamesTheHistory(t *testing.T) {
	for name, assertThat := range assertionsByName {
		t.Run(name, func(t *testing.T) {
			long.Unless(t, name, "require")
			search := func(r *recorder, p offer.Policy, more ...offertest.PolicyOption) {
				noSpot := offertest.EachOffer(func(d offertest.Decision) error {
					assertThat(r, d.Attribute(d.Agent, "spot") == "")
					return nil
				})
				offertest.CheckPolicyOn(r, func() offer.Policy { return p }, append(append(more, noSpot), spotOrNot...)...)
			}

			report := reportAfterAssertion(t, func(r *recorder) { search(r, nil) })
			require.Contains(t, report, "offertest.History(")
			reportAfterAssertion(t, func(r *recorder) { search(r, nil, offertest.History(strings.Split(report, "`")[1])) })

			r := recordCheck(t, "1", func(r *recorder) { search(r, prodAt(-1)) })
			require.Equal(t, 1, r.said(offertest.Fair))
			require.Len(t, r.reports, 3)

			report = reportAfterAssertion(t, func(r *recorder) {
				offertest.CheckPolicy(r, each(func(*offer.Cycle) { assertThat(r, false) }))
			})
			require.Contains(t, report, "offertest.ReplayPolicy(")
		})
	}
}

// threeMethods is like the test of the root package's Example, which users copy.
type threeMethods struct {
	testing.TB
	errors *int
}

func (threeMethods) Helper()                 {}
func (threeMethods) Name() string            { return "policy" }
func (t threeMethods) Errorf(string, ...any) { *t.errors++ }

// This policy causes a note, and has a property of its own. Neither needs another method.
func TestThreeMethodsAreEnough(t *testing.T) {
	long.Only(t, "plays all fixed histories")
	test := threeMethods{errors: new(0)}
	recordCheck(t, "1", func(*recorder) {
		offertest.CheckPolicyOn(test, noProdOnSpot, append(with(noneCheaper), spotOrNot...)...)
	})
	require.Zero(t, *test.errors)
}

// A test may expect its assertion to fail, or may wait for a check on another goroutine.
func TestACheckReturnsAfterAnAssertion(t *testing.T) {
	for name, check := range map[string]func(*recorder){
		"scheduler": func(r *recorder) {
			offertest.CheckScheduler(r, fleetOf(func(f *fleet) { f.updated = func(msg.TaskStatus) { r.Errorf("my assertion") } }))
		},
		"policy": func(r *recorder) { offertest.CheckPolicy(r, each(func(*offer.Cycle) { r.Errorf("my assertion") })) },
	} {
		returned := false
		recordCheck(t, "1", func(r *recorder) {
			check(r)
			returned = true
		})
		require.True(t, returned, name)
	}
}

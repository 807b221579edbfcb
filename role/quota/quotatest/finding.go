package quotatest

// smallTolerances are those that a report may suggest.
var smallTolerances = []float64{0.001, 0.01, 0.02, 0.05}

// A finding is a violated property, with its smallest counterexample.
type finding struct {
	property  property
	cluster   cluster
	violation *violation

	// The small tolerances that would allow all outcomes so far. The counterexample alone cannot tell: shrinking ends at a case that barely
	// fails, however gross the bug is.
	sufficient []float64
}

func newFinding(p property, smallest outcome, tolerance float64) *finding {
	f := &finding{
		property:   p,
		cluster:    smallest.cluster,
		violation:  p.violation(smallest, tolerance),
		sufficient: smallTolerances,
	}

	f.dropTolerancesViolatedBy(smallest)
	return f
}

func (f *finding) dropTolerancesViolatedBy(o outcome) {
	for len(f.sufficient) > 0 && f.property.violation(o, f.sufficient[0]) != nil {
		f.sufficient = f.sufficient[1:]
	}
}

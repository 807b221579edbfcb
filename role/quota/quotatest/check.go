package quotatest

// A Claim describes one queue. All its numbers are whole, and its maps are never nil.
//
// The keys of the maps are "cpu" and, in clusters with several resources, "memory" and "gpu". The names have no units. If your function
// treats small amounts as zero, multiply its arguments in your adapter, and divide its results.
type Claim struct {
	Name   string  // unique in the cluster
	Parent string  // the Name of an earlier Claim, or empty at the top; a tree has up to three levels
	Weight float64 // relative to the siblings, from 0 to 100

	Demand    map[string]float64 // all that the queue wants, which may exceed its limit or the cluster; only leaves have a demand
	Guarantee map[string]float64 // at least the sum of its children's guarantees, and at most its limit
	Limit     map[string]float64 // at most the limits above it; an unlisted resource is unlimited, and a limit of 0 forbids it
}

// TB is the subset of testing.TB that this package may use. *testing.T and *rapid.T implement it.
type TB interface {
	Helper()
	Logf(format string, args ...any)
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
}

type (
	amounts    = map[string]float64 // by resource
	result     = map[string]amounts // by queue
	divideFunc = func(total amounts, claims []Claim) result
)

// Check tests that divide has the properties in the package's overview. It fails the test once for each violated property, with a small
// counterexample, Go code that repeats it, and the names that [Skip] would take.
//
// divide gets the resources of a cluster, and its queues. It returns the amounts by queue name and resource, whole or not. A missing
// amount is 0 for a leaf, and the sum of its children for a parent. divide may change its arguments, and use its maps again.
//
// Check calls divide six times for each of 3,000 clusters, one call at a time. The clusters are the same in every run, so the verdict
// is too, unless divide itself is random. With a simple function, Check takes about a second of CPU time.
//
// The check ends early if divide panics, returns NaN or a negative amount, calls t.Fatal, or takes more than five seconds for one call.
// divide runs in another goroutine. Go cannot stop that goroutine, so a call that takes too long goes on after Check has returned.
func Check(t TB, divide func(total map[string]float64, claims []Claim) map[string]map[string]float64, options ...Option) {
	t.Helper()
	check(t, clusterCount, divide, options)
}

func check(t TB, count int, divide divideFunc, options []Option) {
	t.Helper()
	if divide == nil {
		t.Fatalf("quotatest: divide is nil; pass the function to test")
		return
	}

	chosen, err := newSettings(options)
	if err != nil {
		t.Fatalf("quotatest: %v", err)
		return
	}

	c := checker{settings: chosen, divide: divide, findings: map[string]*finding{}}
	for _, cluster := range generate(count, chosen.skipped) {
		c.try(cluster)
		if c.crashed != nil {
			break
		}
	}

	for _, p := range properties {
		if f := c.findings[p.name]; f != nil {
			t.Errorf("%s", f.report())
		}
	}
	if c.crashed != nil {
		t.Errorf("%s", c.crashed.crashReport())
	}
}

// A checker collects what one call of Check finds.
type checker struct {
	settings
	divide divideFunc

	findings map[string]*finding // by the name of the property
	crashed  *outcome            // it ends the check
}

// try divides one cluster, and records what is wrong with the outcome.
func (c *checker) try(cluster cluster) {
	got := run(c.divide, cluster)
	if got.crash != nil {
		smallest, stuck := shrink(c.divide, got, outcome.hasCrashed)
		c.crashed = &smallest
		if stuck != nil {
			c.crashed = stuck
		}
		return
	}

	for _, p := range properties {
		if c.skipped[p.name] || c.crashed != nil {
			continue
		}

		if f := c.findings[p.name]; f != nil {
			f.dropTolerancesViolatedBy(got)
			continue
		}
		if p.violation(got, c.tolerance) != nil {
			c.addFinding(p, got)
		}
	}
}

func (c *checker) addFinding(p property, first outcome) {
	violates := func(o outcome) bool { return p.violation(o, c.tolerance) != nil }
	smallest, stuck := shrink(c.divide, first, violates)
	c.crashed = stuck

	f := newFinding(p, smallest, c.tolerance)
	f.dropTolerancesViolatedBy(first)
	c.findings[p.name] = f
}

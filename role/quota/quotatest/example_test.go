package quotatest_test

import (
	"fmt"

	"github.com/proffer-go/proffer/role/quota/quotatest"
)

// A team is a queue of the scheduler under test.
type team struct {
	name          string
	weight, wants float64
	gets          float64
}

// fairShares is the function under test. It has a deliberate bug: what a modest team leaves over goes to nobody.
func fairShares(cpus float64, teams []*team) {
	var weights float64
	for _, t := range teams {
		weights += t.weight
	}

	for _, t := range teams {
		t.gets = min(t.wants, cpus*t.weight/weights)
	}
}

// divide is the adapter: it translates the claims, calls the function under test, and translates the result.
func divide(total map[string]float64, claims []quotatest.Claim) map[string]map[string]float64 {
	var teams []*team
	for _, c := range claims {
		teams = append(teams, &team{name: c.Name, weight: c.Weight, wants: c.Demand["cpu"]})
	}

	fairShares(total["cpu"], teams)

	got := map[string]map[string]float64{}
	for _, t := range teams {
		got[t.name] = map[string]float64{"cpu": t.gets}
	}
	return got
}

// Test a function that knows weights and demands, for one resource and one level of teams.
func ExampleCheck() {
	t := printer{} // in a test, pass your *testing.T
	quotatest.Check(t, divide, quotatest.Skip("guarantees", "limits", "tree", "several resources", "zero weights"))
	// Output:
	// no waste: q2 could use more, while the cluster has 1 cpu idle or given beyond demand
	// On a cluster of 2 cpu:
	//   q1: weight 1, demand nothing; gets 0 cpu
	//   q2: weight 1, demand 2 cpu; gets 1 cpu
	// To repeat it:
	//   type a = map[string]float64
	//   got := divide(a{"cpu": 2}, []quotatest.Claim{
	//     {Name: "q1", Parent: "", Weight: 1, Demand: a{}, Guarantee: a{}, Limit: a{}},
	//     {Name: "q2", Parent: "", Weight: 1, Demand: a{"cpu": 2}, Guarantee: a{}, Limit: a{}},
	//   })
	// If this is intended, pass one of these names to quotatest.Skip: "demands", "no waste".
}

// A printer stands in for *testing.T, and prints the failures.
type printer struct{}

func (printer) Helper()                           {}
func (printer) Logf(string, ...any)               {}
func (printer) Errorf(format string, args ...any) { fmt.Printf(format+"\n", args...) }
func (printer) Fatalf(format string, args ...any) { fmt.Printf(format+"\n", args...) }

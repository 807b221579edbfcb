package offertest_test

import (
	"fmt"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// leastLoadedFirst is a property for a Cost: no skipped agent has a smaller part of its cpus in use than the chosen one had.
func leastLoadedFirst(d offertest.Decision) error {
	load := func(total, free resource.Resources) float64 {
		return 1 - free.Quantity("cpus").Float()/total.Quantity("cpus").Float()
	}

	a := d.Allocator() // as it is after the cycle
	chosen, _ := a.Agent(d.Agent)
	if !chosen.Offered.Equal(d.Resources) {
		return nil // it has other offers too, so its load at the choice is unknown
	}

	for _, id := range d.Alternatives() {
		skipped, _ := a.Agent(id)
		if load(skipped.Total, skipped.Free) < load(chosen.Total, chosen.Free.Add(d.Resources)) {
			return fmt.Errorf("%s is less loaded", id)
		}
	}
	return nil
}

// headline is a test that prints only the first line of each failure.
type headline struct{ printing }

func (*headline) Errorf(format string, args ...any) {
	line, _, _ := strings.Cut(fmt.Sprintf(format, args...), "\n")
	fmt.Println(line)
}

// This Cost should spread the load. It has a deliberate bug: it counts free cpus, so it prefers a large, busy machine to a
// small, idle one.
func ExampleDecision_Alternatives() {
	t := &headline{} // in your own test, the *testing.T
	policy := offer.Ranking{Cost: func(g offer.Agent) float64 { return -g.Free().Quantity("cpus").Float() }}
	offertest.CheckPolicyOn(t, func() offer.Policy { return policy },
		offertest.Machines(1, "cpus:16"), offertest.Machines(1, "cpus:4"), offertest.EachOffer(leastLoadedFirst))
	// Output:
	// offertest: your property: offer 1 (cpus:1 of agent m1) to framework f1 of role other1: m2 is less loaded.
}

package offertest_test

import (
	"fmt"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// assetFairness counts the sum of a user's shares of all resources.
func assetFairness(held, total resource.Quantities) (sum float64) {
	for name, q := range held.All() {
		sum += float64(q) / float64(total.Get(name))
	}
	return sum
}

// cpusOnly ignores all other resources.
func cpusOnly(held, total resource.Quantities) float64 {
	return float64(held.Get("cpus")) / float64(total.Get("cpus"))
}

// Three policies side by side. To test one, call CheckFairness.
func ExampleFairness() {
	var table offertest.Verdicts
	compare := func(name string, cfg offer.Config) {
		verdicts, err := offertest.Fairness(name, func() offer.Config { return cfg })
		if err != nil {
			panic(err)
		}
		table = append(table, verdicts...)
	}
	compare("DRF", offer.Config{})
	compare("asset fairness", offer.Config{Share: assetFairness})
	compare("cpus only", offer.Config{Share: cpusOnly})
	fmt.Print(table)
	// Output:
	// property                  DRF   asset fairness   cpus only
	// sharing incentive         yes   no               no
	// envy-freeness             yes   yes              yes
	// strategy-proofness        yes   yes              yes
	// Pareto efficiency         yes   yes              yes
	// bottleneck fairness       yes   no               no
	// population monotonicity   yes   yes              yes
	// resource monotonicity     no    no               yes
}

package offer_test

import (
	"fmt"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
)

// A job may run on an a100 in the west, or anywhere in the east. Put such a list into queue.Job.Constraints.
func ExampleWhere() {
	constraints := append(
		offer.Where(map[string]string{"zone": "west", "gpu": "a100"}),
		offer.Where(map[string]string{"zone": "east"})...)

	match, _ := offer.NewMatch(constraints)
	for _, text := range []string{"zone:west;gpu:a100", "zone:west;gpu:t4", "zone:east", "gpu:a100"} {
		attributes, _ := resource.ParseAttributes(text)
		fmt.Println(text, match.Allows(offer.AgentSpec{Attributes: attributes}))
	}
	// Output:
	// zone:west;gpu:a100 true
	// zone:west;gpu:t4 false
	// zone:east true
	// gpu:a100 false
}

package explain

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/proffer-go/proffer/internal/test/long" // fixes the seed
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

var reachRoles = []role.Name{role.Default, "lab", "lab/ml", "lab/ml/ann", "lab/db", "labs", "web"}

func drawReservations(rt *rapid.T, label string) (sum resource.Resources) {
	for _, owner := range rapid.SliceOfN(rapid.SampledFrom(reachRoles), 0, 4).Draw(rt, label) {
		sum = sum.Add(resource.MustParse(fmt.Sprintf("cpus(%s):%d", owner, rapid.IntRange(1, 4).Draw(rt, "cpus"))))
	}
	return sum
}

// Roles share a cached reach. In whatever order they ask, each must get what it may use itself.
func TestACachedReachIsThatOfItsRole(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		w := inspected{freeResources: drawReservations(rt, "free"), usedResources: drawReservations(rt, "used")}
		w.Spec.Total = w.freeResources.Add(drawReservations(rt, "rest")) // it may lack what is used
		w.Services = drawReservations(rt, "services").Quantities()
		w.prepareReaches()

		for _, r := range rapid.Permutation(reachRoles).Draw(rt, "order") {
			require.Equal(rt, w.computeReach(r), *w.reachOf(r), "role %s", r)
		}
	})
}

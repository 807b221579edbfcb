package explain

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

var reachRoles = []role.Name{role.Default, "lab", "lab/ml", "lab/ml/ann", "lab/db", "labs", "web"}

func randomReservations(random *rand.Rand) (sum resource.Resources) {
	for range random.IntN(4) {
		owner := reachRoles[random.IntN(len(reachRoles))]
		sum = sum.Add(resource.MustParse(fmt.Sprintf("cpus(%s):%d", owner, 1+random.IntN(4))))
	}
	return sum
}

// Roles share a cached reach. In whatever order they ask, each must get what it may use itself.
func TestACachedReachIsThatOfItsRole(t *testing.T) {
	for seed := range long.Seeds(t, 300) {
		random := rand.New(rand.NewPCG(seed, 1))
		w := inspected{freeResources: randomReservations(random), usedResources: randomReservations(random)}
		w.Spec.Total = w.freeResources.Add(randomReservations(random)) // it may lack what is used
		w.Services = randomReservations(random).Quantities()
		w.prepareReaches()

		for _, i := range random.Perm(len(reachRoles)) {
			r := reachRoles[i]
			require.Equal(t, w.computeReach(r), *w.reachOf(r), "seed %d, role %s", seed, r)
		}
	}
}

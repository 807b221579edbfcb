package keep

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// ComparePlaces lets all shapes choose among all agents, and makes and ends claims at random meanwhile. It returns an error
// if a shape gets other places than by rating each agent itself. It counts the places that came from a shared list.
func (k *Keeper) ComparePlaces(random *rand.Rand) (shared int, err error) {
	var open amount.Set
	for g := range all(k.agents) {
		k.unclaim(g)
		open.Add(g.index)
	}

	agents := &k.memory.choice
	agents.begin(k, open)
	defer agents.end()

	for c := range all(k.clients) {
		for _, s := range c.shapes {
			if s.unit.IsZero() || len(agents.all()) == 0 {
				continue
			}

			claimed := k.tryAndClaim(s, agents.all(), random)
			below := randomBound(k.ownPlaces(s, agents.all(), noBound), random)

			found := k.placesFor(s, agents, below)
			got, want := slices.Collect(found.bestFirst), k.ownPlaces(s, agents.all(), below)
			if !slices.Equal(got, want) {
				return 0, fmt.Errorf("client %d, shape %s: got the places %v, want %v", c.index, s.Key, got, want)
			}
			shared += len(got) - len(found.own)

			if random.IntN(4) > 0 {
				k.unclaim(claimed)
			}
			agents.dropClaimed()
		}
	}
	return shared, nil
}

// tryAndClaim marks one of the agents as tried, and keeps the ready room of another, as keepReady would. It returns the latter.
func (k *Keeper) tryAndClaim(s *shape, agents []*agent, random *rand.Rand) *agent {
	s.tried.Add(agents[random.IntN(len(agents))].index)

	g := agents[random.IntN(len(agents))]
	fit, _ := k.gapOn(s, g)
	k.setClaim(s, g, fit)
	return g
}

func randomBound(list []place, random *rand.Rand) cost {
	if len(list) == 0 || random.IntN(2) == 0 {
		return noBound
	}
	return list[random.IntN(len(list))].cost
}

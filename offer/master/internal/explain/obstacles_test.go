package explain

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
)

func randomWorker(random *rand.Rand, id offer.AgentID) inspected {
	w := inspected{freeResources: randomReservations(random), usedResources: randomReservations(random)}
	w.Spec = offer.AgentSpec{ID: id, Total: w.freeResources.Add(w.usedResources)}
	w.total = w.Spec.Total.Quantities()
	w.free = w.freeResources.Quantities()
	w.hasReserved = !w.Spec.Total.Reserved().IsEmpty()

	if random.IntN(2) == 0 {
		w.Services = w.usedResources.Quantities()
	}
	if random.IntN(4) == 0 {
		w.WhyNot = "is closed"
		w.Ordered = random.IntN(2) == 0
	}
	return w
}

// readable returns the part of a survey that the answers for a job read.
func readable(found survey, members int) survey {
	found.allowed = min(found.allowed, 1)
	for _, count := range []*int{&found.empty, &found.usable, &found.offered, &found.free, &found.freeForOthers, &found.besideServices} {
		*count = min(*count, members)
	}

	if found.empty > 0 {
		found.nearest = nil
	}
	if found.besideServices == members {
		found.blocked = nil
		found.blockedRoom = resource.Quantities{}
	}
	return found
}

func TestSkippedWorkersChangeNoAnswer(t *testing.T) {
	for seed := range long.Seeds(t, 500) {
		random := rand.New(rand.NewPCG(seed, 1))
		owner := reachRoles[random.IntN(len(reachRoles))]
		unit := resource.MustParse(fmt.Sprint("cpus:", 1+random.IntN(4))).Quantities()
		s := offer.Shape{Unit: unit, Members: 1 + random.IntN(5), Apart: random.IntN(2) == 0}

		in := Inspector{workers: make([]inspected, 12)}
		var ofAll survey
		for i := range in.workers {
			in.workers[i] = randomWorker(random, offer.AgentID(fmt.Sprint("agent", i)))
			ofAll.add(&in.workers[i], owner, s)
		}

		require.Equal(t, readable(ofAll, s.Members), readable(*in.countWorkers(owner, s), s.Members), "seed %d", seed)
	}
}

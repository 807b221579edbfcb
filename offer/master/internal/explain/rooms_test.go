package explain

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

func randomRooms(random *rand.Rand) agentRooms {
	books := offer.AgentReport{Free: randomReservations(random), Offered: randomReservations(random), Allocated: randomReservations(random)}
	books.Total = books.Free.Add(randomReservations(random)) // it may lack what is offered or used

	a := &Agent{Services: randomReservations(random).Quantities()}
	return newAgentRooms(a, books, random.IntN(2) == 0)
}

// Claimants share a cached room. In whatever order they ask, each must get what it may use itself.
func TestACachedRoomIsThatOfItsClaimant(t *testing.T) {
	for seed := range long.Seeds(t, 300) {
		random := rand.New(rand.NewPCG(seed, 1))
		finder := roomFinder{agents: []agentRooms{randomRooms(random), randomRooms(random)}}

		for _, i := range random.Perm(2 * len(reachRoles)) {
			c := claimant{role: reachRoles[i/2], borrows: i%2 == 1}
			for at, cached := range finder.roomsOf(c) {
				require.Equal(t, finder.agents[at].computeRoom(c), cached, "seed %d, %+v", seed, c)
			}
		}
	}
}

func TestRolesWithoutAReservationOnAnAgentShareItsRoom(t *testing.T) {
	finder := roomFinder{agents: []agentRooms{randomRooms(rand.New(rand.NewPCG(1, 1)))}}
	roomOf := func(name role.Name) *room { return finder.roomsOf(claimant{role: name})[0] }

	require.Same(t, roomOf("ann"), roomOf("bob/web"))
}

package crowd

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The team's part is between one slot and two. Its service holds one, so it has never ended a job.
func TestAServiceDoesNotHoldUpTheCallsOfItsTeam(t *testing.T) {
	s := Story{Seed: 1, Workers: 1, CPUs: 16, WarmUp: 10 * time.Second, Measured: 10 * time.Second, Classes: []Class{
		{Name: "team/service", Tenants: 1, Takes: Forever, Calls: 1},
		{Name: "team/calls", Tenants: 1, Takes: time.Second, Every: 5 * time.Second, Arrives: 10 * time.Second},
		{Name: "flood", Tenants: 8, Takes: time.Second, Calls: 6},
	}}
	require.Less(t, play(t, s, OnQueue)[1].Wait(100), time.Second)

	// Now there are more roles than slots. The weight of the service's role is that of its team.
	s.Classes[0].Name = "team"
	s.Classes[0].Weight = 2
	s.Classes[1].Name = "team0/calls"
	s.Classes[2].Tenants = 20
	require.Less(t, play(t, s, OnQueue)[1].Wait(100), 5*time.Second)
}

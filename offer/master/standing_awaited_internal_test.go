package master

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/sets"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// withDisconnectedAgents returns the standings of a master whose agents each have a volume of each of these roles.
func withDisconnectedAgents(t testing.TB, count int, owners ...role.Name) *standings {
	var total resource.Resources
	for _, owner := range owners {
		volume, err := resource.New(resource.Resource{
			Name: "disk", Scalar: resource.Whole(10), Reservations: []resource.Reservation{{Type: resource.Static, Role: owner}},
			Disk: &resource.Disk{Persistence: &resource.Persistence{ID: "v"}, Volume: &resource.Volume{ContainerPath: "v", Mode: resource.ReadWrite}},
		})
		require.NoError(t, err)
		total = total.Add(volume)
	}

	s := &standings{books: &books{agents: map[offer.AgentID]*agent{}}, census: newWorkerCensus()}
	for i := range count {
		id := offer.AgentID(fmt.Sprint(i))
		s.agents[id] = &agent{total: total}
		s.noteAgent(id)
	}
	return s
}

func frameworkWithRoles(roles ...role.Name) *framework {
	return &framework{info: msg.FrameworkInfo{Roles: roles}, roles: sets.Of(roles)}
}

func TestAgentWithSeveralVolumesIsAwaitedOnce(t *testing.T) {
	hidden := withDisconnectedAgents(t, 3, "db", "logs").findHiddenVolumes()

	require.Equal(t, 3, hidden.agentsFor(frameworkWithRoles("db")))
	require.Equal(t, 3, hidden.agentsFor(frameworkWithRoles("db", "logs", "web")))
	require.Zero(t, hidden.agentsFor(frameworkWithRoles()))
}

// The cost must not be the product of disconnected agents and frameworks.
func BenchmarkAwaitedAgents(b *testing.B) {
	const agents, frameworks = 10000, 1000

	s := withDisconnectedAgents(b, agents, "db")
	service := frameworkWithRoles("db")

	for b.Loop() {
		hidden := s.findHiddenVolumes()
		for range frameworks {
			hidden.agentsFor(service)
		}
	}
}

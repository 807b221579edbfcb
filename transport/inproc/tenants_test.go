package inproc_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

func rolesNamed(prefix string, n int) (names []role.Name) {
	for i := range n {
		names = append(names, role.Name(fmt.Sprint(prefix, "-", i)))
	}
	return names
}

func (l *landlord) setRoles(own, tenants []role.Name) {
	l.info = taskmeta.WithRoles(l.info, own, tenants)
	l.changeRoles(0, 0)
}

func (l *landlord) rolesOnAgent() []role.Name {
	return l.cluster.Agent("agent-1").Frameworks()[0].Roles
}

func (l *landlord) rolesAfterRestart() []role.Name {
	l.cluster.Kill("master")
	l.cluster.RestartAgent("agent-1")
	l.cluster.Advance(time.Second)
	return l.rolesOnAgent()
}

func TestAgentStoresNoIdleTenant(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 200, 4)) {
		random := rand.New(rand.NewPCG(seed, 0))
		l := newLandlord(t, seed, 1, "agent-1")
		busy := l.info.Roles[0]
		l.launch()

		var own []role.Name
		for range 5 {
			own = rolesNamed("own", 5*random.IntN(3))
			l.setRoles(own, append(rolesNamed("idle", random.IntN(20)), busy))
			require.ElementsMatch(t, l.info.Roles, l.rolesOnAgent(), "seed %d", seed)
		}

		require.ElementsMatch(t, append(own, busy), l.rolesAfterRestart(), "seed %d", seed)
	}
}

func TestAgentStoresTheRolesOfAProgram(t *testing.T) {
	l := newLandlord(t, 1, 9, "agent-1")
	l.launch()
	require.ElementsMatch(t, l.info.Roles, l.rolesAfterRestart())

	l = newLandlord(t, 1, 9, "agent-1")
	l.launch()
	l.setRoles(nil, l.info.Roles)
	l.changeRoles(0, 1)
	require.Contains(t, l.rolesAfterRestart(), l.info.Roles[9], "the program has added it behind the tenants")
}

func TestMasterWithFewRolesAdmitsAnAgentOfManyTenants(t *testing.T) {
	l := newLandlord(t, 1, 1, "agent-1")
	own := slices.Clone(l.info.Roles)
	l.info.MinAllocatable = map[role.Name][]resource.Quantities{"many-7": nil}
	l.setRoles(own, rolesNamed("many", role.DefaultMaxRoles))
	l.launch()

	c := l.cluster
	c.Kill("master")
	c.Kill("scheduler-1")
	c.AddMaster(master.Config{Bounds: master.Bounds{Names: role.Bounds{Roles: role.DefaultMaxRoles}}})
	c.Advance(20 * time.Second)

	require.Len(t, c.Master().Tasks(), 1)
	require.ElementsMatch(t, append(own, "many-7"), c.Master().Frameworks()[0].Info.Roles)
	require.NoError(t, c.Check())
}

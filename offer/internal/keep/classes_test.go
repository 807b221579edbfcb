package keep_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// Each team has reservations, and so a class of its own. The agents fill two groups of 64, and a part of a third.
func TestSmallClassesShareOnePassOverTheAgents(t *testing.T) {
	const agents, teams = 150, 10
	team := func(i int) role.Name { return role.Name(fmt.Sprint("team", i%teams)) }

	s := newSite(t, v2())
	for i := range agents {
		total := parse("cpus:%d;gpus:1;cpus(%s):2", 1+i%7, team(i))
		s.ok(s.AddAgent(0, offer.AgentSpec{ID: agentID(i), Total: total}))
	}
	for i := range teams {
		s.addUser(team(i), parse("cpus:%d;gpus:1", 1+i), nil)
	}
	s.pollAt(time.Second)

	require.NoError(t, s.keeper.CompareWithPlainWay())
	require.Equal(t, 1, s.keeper.PassesOfCensus())
}

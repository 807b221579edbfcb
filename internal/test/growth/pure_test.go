//go:build unix

package growth_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

func team(i int) role.Name { return role.Name(fmt.Sprint("team-", i)) }

// admitBesideGuarantees lets each of n teams start one task within its guarantee, and one beyond it. Half of the cluster stays free.
func admitBesideGuarantees(t testing.TB, n int) func() {
	var list []quota.Config
	for i := range n {
		list = append(list, must(quota.Parse(string(team(i)), "cpus:1", "")))
	}

	free, need := resource.MustParseQuantities(fmt.Sprint("cpus:", 4*n)), resource.MustParseQuantities("cpus:1")
	quotas, shares := must(quota.Tree{}.Update(list, quota.Facts{Capacity: free})), drf.NewShares(free)

	return func() {
		for i := range 2 * n {
			name := list[i/2].Role
			require.NoError(t, quotas.Admit(name, need, free, shares.Held))
			require.NoError(t, shares.Grant(name, need))
			free = free.Sub(need)
		}
	}
}

// reservePorts reserves every second port of an agent, each for another team.
func reservePorts(_ testing.TB, n int) func() {
	total := resource.MustParse("ports:[10000-30000]")
	return func() {
		for i := range n {
			port := resource.MustParse(fmt.Sprintf("ports:[%d-%[1]d]", 10000+2*i))
			port = must(port.PushReservation(resource.Reservation{Type: resource.Dynamic, Role: team(i)}))
			total = must(reservation.Apply(total, reservation.Reserve{Resources: port}, reservation.Context{Operator: true}))
		}
	}
}

// replaceAgents replaces each of n agents within an hour. Twenty teams keep them full of tasks that never end.
func replaceAgents(t testing.TB, n int) func() {
	const tasksPerAgent = 4
	total, unit := resource.MustParse("cpus:8;mem:8192"), resource.MustParseQuantities("cpus:2;mem:1024")
	agentID := func(i int) offer.AgentID { return offer.AgentID(fmt.Sprint("agent-", i)) }

	a := must(offer.New(offer.Config{}))
	for i := range n {
		require.NoError(t, a.AddAgent(0, offer.AgentSpec{ID: agentID(i), Total: total}))
	}
	for i := range 20 {
		id := offer.FrameworkID(team(i))
		require.NoError(t, a.AddFramework(0, offer.FrameworkSpec{ID: id, Roles: []role.Name{team(i)}}))
		require.NoError(t, a.SetHint(0, id, team(i), &offer.Hint{Unit: unit, Count: n * tasksPerAgent}))
	}

	now := offer.Time(0).Add(10 * time.Second)
	useOffers(a, 0, now, unit)

	return func() {
		for i := range n {
			must(a.EvictAgent(now, agentID(i)))
			require.NoError(t, a.AddAgent(now, offer.AgentSpec{ID: agentID(n + i), Total: total}))

			next := now.Add(time.Hour / time.Duration(n))
			useOffers(a, now, next, unit)
			now = next
		}
	}
}

// useOffers runs the allocator until a time, and fills each offer with tasks of one size.
func useOffers(a *offer.Allocator, now, until offer.Time, unit resource.Quantities) {
	var batch offer.Batch
	for next, isSet := a.NextDeadline(); isSet && next <= until; next, isSet = a.NextDeadline() {
		now = max(now, next)
		batch.Reset()
		a.Poll(now, &batch)

		for _, o := range batch.Offers {
			left := o.Resources
			for task, fits := left.Fit(o.Role, unit); fits; task, fits = left.Fit(o.Role, unit) {
				left = must(left.Sub(task))
			}
			must(a.Answer(now, offer.Reply{Used: must(o.Resources.Sub(left))}, o.ID))
		}
	}
}

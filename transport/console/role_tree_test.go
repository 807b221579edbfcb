package console

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// tenant is a role whose tasks need one of 100 cpus each.
type tenant struct {
	name             role.Name
	weight           float64
	runs, waits      int // runs includes the roles below
	guarantee, limit string
}

func overviewOf(t *testing.T, q query, tenants ...tenant) overview {
	cpus := func(n int) resource.Resources { return resource.MustParse(fmt.Sprint("cpus:", n)) }

	f := &feed{books: newBooks(master.StateResult{})}
	f.books.agents["a"] = master.AgentReport{Total: cpus(100), Connected: true}
	f.books.frameworks["f"] = master.FrameworkReport{State: master.FrameworkConnected}
	f.roles.clients = map[clientKey]offer.ClientMetrics{}
	f.roles.waiting = map[clientKey]master.WaitingRow{}

	for _, x := range tenants {
		config, err := quota.Parse(string(x.name), x.guarantee, x.limit)
		require.NoError(t, err)

		f.roles.rows = append(f.roles.rows, offer.RoleReport{Role: x.name, Weight: cmp.Or(x.weight, 1), Allocated: cpus(x.runs).Quantities(),
			Share: float64(x.runs) / 100, Guarantee: config.Guarantees, Limit: config.Limits, Frameworks: []offer.FrameworkID{"f"}})
		f.roles.clients[clientKey{"f", x.name}] = offer.ClientMetrics{Hinted: true}
		f.roles.waiting[clientKey{"f", x.name}] = master.WaitingRow{Unit: cpus(1).Quantities(), Count: x.waits}
	}
	return f.overview(q)
}

func TestUseAboveALimitIsMarked(t *testing.T) {
	rows := overviewOf(t, query{limit: defaultRows},
		tenant{name: "eng", runs: 5, limit: "cpus:2;mem:64"}, tenant{name: "eng/web", runs: 5}, tenant{name: "ops", runs: 2, limit: "cpus:2"}).Roles.Rows

	require.Equal(t, map[string]float64{"cpus": 3}, rows[0].Excess)
	require.Empty(t, rows[1].Excess, "it has no limit")
	require.Empty(t, rows[2].Excess, "it is at its limit")
}

func TestFairShares(t *testing.T) {
	gold := tenant{name: "gold", weight: 3, waits: 200}

	for name, c := range map[string]struct {
		tenants []tenant
		percent []int
	}{
		"an idle role does not count":  {[]tenant{{name: "*"}, {name: "a", waits: 200}, gold}, []int{0, 25, 75}},
		"a small role leaves the rest": {[]tenant{{name: "a", runs: 4}, {name: "b", waits: 200}, gold}, []int{4, 24, 72}},
		"there is room for all":        {[]tenant{{name: "a", runs: 4}, {name: "b", weight: 3, runs: 2}}, []int{25, 75}},
		"a limit":                      {[]tenant{{name: "a", runs: 5, waits: 200, limit: "cpus:10"}, gold}, []int{10, 90}},
		"a limit, alone":               {[]tenant{{name: "a", waits: 200, limit: "cpus:10"}}, []int{10}},
		"a guarantee":                  {[]tenant{{name: "a", waits: 200, guarantee: "cpus:60"}, gold}, []int{60, 40}},
		"an idle parent":               {[]tenant{{name: "a", runs: 9}, {name: "a/x", runs: 9, waits: 200}, gold}, []int{25, 25, 75}},
		"a busy parent":                {[]tenant{{name: "a", waits: 200}, {name: "a/x", waits: 200}}, []int{100, 50}},
	} {
		for i, row := range overviewOf(t, query{limit: defaultRows}, c.tenants...).Roles.Rows {
			require.InDelta(t, c.percent[i], 100*row.Fair, 1e-6, "%s: %s", name, row.Role)
		}
	}
}

func TestRolesThatWaitComeFirst(t *testing.T) {
	tenants := []tenant{{name: "busy", runs: 50}, {name: "team"}, {name: "team/z", waits: 9}, {name: "zoe", waits: 2}}
	for i := range 30 {
		tenants = append(tenants, tenant{name: role.Name(fmt.Sprint("team/idle", i))})
	}
	shown := func(q query) (names []string) {
		for _, row := range overviewOf(t, q, tenants...).Roles.Rows {
			names = append(names, row.Role)
		}
		return names
	}

	require.Equal(t, []string{"team", "team/z", "zoe", "busy"}, shown(query{limit: 4}))
	require.Equal(t, []string{"team/idle29"}, shown(query{limit: 4, text: "29"}))

	all := overviewOf(t, query{limit: 1}, tenants...)
	require.Equal(t, 34, all.Roles.Total)
	require.Equal(t, 11, all.Waiting)
}

func TestFairSharesOfSeveralResources(t *testing.T) {
	ask := func(weight float64, cpus, gpus float64) claim {
		return claim{weight: weight, demand: part{cpus, gpus}, kept: part{0, 0}, most: everything}
	}
	reserved := claim{weight: 1, demand: part{0, 0}, kept: part{0.2, 0}, most: everything}

	// The gpus run out at a share of 0.5. Their users then hold 0.05 of the cpus each, which leaves 1 - 0.1 - 0.2 for the third.
	parts := divide(part{1, 1}, []claim{ask(1, 0.1, 1), ask(1, 0.1, 1), ask(1, 1, 0), reserved})

	for i, want := range []part{{0.05, 0.5}, {0.05, 0.5}, {0.7, 0}, {0.2, 0}} {
		require.InDeltaSlice(t, want, parts[i], 1e-6)
	}
}

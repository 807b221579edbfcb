package quota_test

import (
	"path"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/role/quota/quotatest"
)

// These tests run the loop of the first Example, which is the program of docs/own-scheduler.md.

type amounts = map[string]float64

// divideByLoop lets the loop start tasks of one CPU on one machine, until no team wants or may have another.
func divideByLoop(t *testing.T, total amounts, claims []quotatest.Claim) map[string]amounts {
	free := wholeCPUs(int(total["cpu"]))
	machine := resource.MustParse("cpus:" + free.Get("cpus").String())
	c := cluster{machines: []resource.Resources{machine}, free: free, shares: drf.NewShares(free)}

	roles := map[string]role.Name{}
	backlog := map[role.Name]float64{}
	var teams []role.Name
	var configs []quota.Config
	for _, claim := range claims {
		team := role.Name(path.Join(string(roles[claim.Parent]), claim.Name))
		roles[claim.Name] = team
		backlog[team] = claim.Demand["cpu"]
		teams = append(teams, team)

		configs = append(configs, quotaOfClaim(t, team, claim))
		require.NoError(t, c.shares.SetWeight(team, claim.Weight))
	}
	c.quotas = forced(t, configs...)

	task := wholeCPUs(1)
	c.serve(teams, task, func(team role.Name) bool {
		backlog[team]--
		return backlog[team] >= 0 && c.start(team, task) == nil
	})

	got := map[string]amounts{}
	for name, team := range roles { // each has its own entry
		got[name] = amounts{"cpu": c.shares.Held(team).Get("cpus").Float()}
	}
	return got
}

func quotaOfClaim(t *testing.T, team role.Name, claim quotatest.Claim) quota.Config {
	asText := func(a amounts) string {
		amount, isListed := a["cpu"]
		if !isListed {
			return ""
		}
		return "cpus:" + resource.Whole(int64(amount)).String()
	}
	return config(t, string(team), asText(claim.Guarantee), asText(claim.Limit))
}

func TestTheLoopPassesQuotatest(t *testing.T) {
	long.Only(t, "starts millions of tasks")

	divide := func(total amounts, claims []quotatest.Claim) map[string]amounts {
		return divideByLoop(t, total, claims)
	}
	quotatest.Check(t, divide, quotatest.Skip("several resources", "zero weights", "large"))
}

// By shares alone, a/spare would take the 20 spare CPUs while the share of a is still low, and a would end with 60.
func TestTheLoopGivesEqualDepartmentsEqualAmounts(t *testing.T) {
	all, forty := amounts{"cpu": 100}, amounts{"cpu": 40}
	got := divideByLoop(t, all, []quotatest.Claim{
		{Name: "a", Weight: 1, Guarantee: forty},
		{Name: "owner", Parent: "a", Weight: 1, Demand: all, Guarantee: forty},
		{Name: "spare", Parent: "a", Weight: 1, Demand: all},
		{Name: "b", Weight: 1, Demand: all, Guarantee: forty},
	})

	require.Equal(t, map[string]amounts{"a": {"cpu": 50}, "owner": {"cpu": 40}, "spare": {"cpu": 10}, "b": {"cpu": 50}}, got)
}

// The comment of drf.Shares.Compare names this limit: the loop looks only at a team's own guarantee.
func TestTheLoopServesNoMiddleRoleFirst(t *testing.T) {
	all, forty := amounts{"cpu": 100}, amounts{"cpu": 40}
	got := divideByLoop(t, all, []quotatest.Claim{
		{Name: "a", Weight: 1, Guarantee: forty},
		{Name: "middle", Parent: "a", Weight: 1, Guarantee: forty},
		{Name: "team", Parent: "middle", Weight: 1, Demand: all},
		{Name: "spare", Parent: "a", Weight: 1, Demand: all},
		{Name: "b", Weight: 1, Demand: all, Guarantee: forty},
	})

	require.Equal(t, amounts{"cpu": 60}, got["a"])
}

func TestTheLoopRanksByTheGuaranteesOfNeededResources(t *testing.T) {
	c := cluster{shares: &drf.Shares{}, quotas: forced(t, config(t, "web", "cpus:2;gpus:1", ""))}
	task := quantities(t, "cpus:1;mem:64")

	require.Equal(t, 0, c.rank("web", task), "memory needs no guarantee")
	require.Equal(t, 1, c.rank("db", task))

	require.NoError(t, c.shares.Grant("web", quantities(t, "cpus:2")))
	require.Equal(t, 1, c.rank("web", task), "unused GPUs are no claim to more CPUs")
}

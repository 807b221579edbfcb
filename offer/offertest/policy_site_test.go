package offertest_test

import (
	"cmp"
	"flag"
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/role"
)

var sites = flag.Int("sites", 0, "the number of random clusters for CheckPolicyOn")

var twoZones = []offertest.PolicyOption{
	offertest.Machines(3, "cpus:8;mem:8192", "zone:west"), offertest.Machines(2, "cpus:16;mem:8192", "zone:east;spot:yes"),
	offertest.Teams("prod", "dev"),
}

// randomSite returns a cluster with several zones, some spot machines, and a team prod. That of seed 0 is twoZones.
func randomSite(seed uint64) (options []offertest.PolicyOption) {
	if seed == 0 {
		return twoZones
	}
	random := rand.New(rand.NewPCG(seed, 0))
	kinds := []string{
		"cpus:1;mem:512", "cpus:8;mem:8192", "cpus:96;mem:786432;gpus:8", "cpus:4;mem:16384;gpus:1", "cpus:2.5", "slots:2", "gpus:4",
		"cpus:24;mem:24576;disk:409600;ports:[21000-24000];bugs:{a,b}", "cpus:4;mem:2048;cpus(dev):8;mem(dev):4096", "cpus(prod):4;mem(prod):512",
	}
	for i := range 2 + random.IntN(3) {
		attributes := []string{fmt.Sprint("zone:z", i), "spot:yes"}
		options = append(options, offertest.Machines([]int{1, 1, 2, 3, 20}[random.IntN(5)], kinds[random.IntN(len(kinds))], attributes[:1+i%2]...))
	}
	options = append(options, offertest.Teams("prod"))
	for range random.IntN(6) {
		teams := []role.Name{"dev", "*", "eng", "eng/web", "eng/ml/train", "eng/ml/test", "prod/canary"}
		options = append(options, offertest.Teams(teams[random.IntN(len(teams))]))
	}
	random.Shuffle(len(options), func(i, k int) { options[i], options[k] = options[k], options[i] })
	return options
}

func attributeOf(g offer.Agent, name string) string {
	a, _ := g.Attributes().First(name)
	return a.Raw()
}

func zonesInAMap(c *offer.Cycle) {
	zones := map[string][]offer.Agent{}
	for g := range c.Agents() {
		c.FillGuarantees(g)
		zones[attributeOf(g, "zone")] = append(zones[attributeOf(g, "zone")], g)
	}
	for _, g := range slices.Concat(slices.Collect(maps.Values(zones))...) {
		c.ShareOut(g)
	}
}

// forgetting returns a policy that does not share out some agents.
func forgetting(isForgotten func(offer.Agent) bool) offer.Policy {
	return withMistake(func(c *offer.Cycle, g offer.Agent) {
		if !isForgotten(g) {
			c.ShareOut(g)
		}
	})().Policy
}

func isSpot(g offer.Agent) bool { return attributeOf(g, "spot") == "yes" }

// prodAt gives the role prod a fixed rank. It respects turns, so only shares show the mistake.
func prodAt(rank float64) offer.Policy {
	return ranked{rank: func(cl offer.Client) float64 {
		if cl.Role() == "prod" {
			return rank
		}
		return fairRank(cl)
	}}
}

func checkOn(t *testing.T, p offer.Policy, options ...offertest.PolicyOption) *recorder {
	return recordCheck(t, fmt.Sprint(long.Or(t, 50, 10)), func(r *recorder) {
		offertest.CheckPolicyOn(r, func() offer.Policy { return p }, options...)
	})
}

// scriptOf returns the script in the code of a report, as the compiler reads it.
func scriptOf(t *testing.T, report string) string {
	_, code, _ := strings.Cut(report, "To repeat it:\n")
	code, _, _ = strings.Cut(code, "\n\n")
	call, err := parser.ParseExpr(code)
	require.NoError(t, err, report)
	script, err := types.Eval(token.NewFileSet(), nil, token.NoPos, types.ExprString(call.(*ast.CallExpr).Args[2]))
	require.NoError(t, err, report)
	return constant.StringVal(script.Value)
}

// A mistake behind a name of the site is found on any cluster. The printed code fails, too, and passes with a correct policy.
//
// docs/policies.md §1
func TestCheckPolicyOnFindsMistakes(t *testing.T) {
	long.Only(t, "plays all fixed histories")
	for mistake, x := range map[string]struct {
		policy offer.Policy
		breaks offertest.Property
	}{
		"zones in a map": {planner(zonesInAMap), offertest.Deterministic},
		"prod first":     {prodAt(-1), offertest.Fair},
		"prod last":      {prodAt(2), offertest.Fair},
		"no spot":        {forgetting(isSpot), offertest.Conserving},
	} {
		t.Run(mistake, func(t *testing.T) {
			for seed := range long.Seeds(t, cmp.Or(*sites, long.Or(t, 3, 1))) {
				r := checkOn(t, x.policy, randomSite(seed)...)
				require.Equal(t, 1, r.said(x.breaks), "seed %d", seed)
				report := r.about(x.breaks)
				require.NotRegexp(t, `\bP\d|\bf\d/`, report)
				require.Less(t, strings.Count(report, "\n"), 40, report)
				again := &recorder{}
				offertest.ReplayPolicy(again, each(x.policy.Plan), scriptOf(t, report), others(offertest.Properties(), x.breaks)...)
				require.Len(t, again.reports, 1, report)
				offertest.ReplayPolicy(t, offer.Pack, scriptOf(t, report))
			}
		})
	}
}

// Only a random history has a spot machine that is reserved.
//
// docs/policies.md §1
func TestCheckPolicyOnPlaysRandomHistories(t *testing.T) {
	long.Only(t, "is one of many whole checks")
	p := forgetting(func(g offer.Agent) bool { return isSpot(g) && !g.Total().Reserved().IsEmpty() })
	r := recordCheck(t, "40", func(r *recorder) { offertest.CheckPolicyOn(r, each(p.Plan), twoZones...) })
	require.Equal(t, []offertest.Property{offertest.Conserving}, r.failures())
	require.LessOrEqual(t, strings.Count(scriptOf(t, r.reports[0]), "\n"), 7)
}

// docs/policies.md §1
func TestCheckPolicyOnAcceptsCorrectPolicies(t *testing.T) {
	long.Only(t, "is one of many whole checks")
	needsAZone := forgetting(func(g offer.Agent) bool { return attributeOf(g, "zone") == "" })
	policies := []offer.Policy{needsAZone, offer.ByUnits(), nil, offer.Pack(), offer.Spread(), ranked{rank: fairRank}}
	for seed := range long.Seeds(t, cmp.Or(*sites, 3)) {
		for i, p := range policies {
			t.Run(fmt.Sprintf("policy%d/seed%d", i, seed), func(t *testing.T) { require.False(t, checkOn(t, p, randomSite(seed)...).Failed()) })
		}
	}
}

// docs/policies.md §1
func TestCheckPolicyOnLeavesOutProperties(t *testing.T) {
	long.Only(t, "is one of many whole checks")
	machine, prod := offertest.Machines(1, "cpus:4"), offertest.Teams("prod")
	require.Empty(t, checkOn(t, prodAt(-1), machine, prod, offertest.Fair).reports)
	r := checkOn(t, prodAt(-1), machine, prod, offertest.Turns)
	require.Contains(t, r.about(offertest.Fair), "`, offertest.Skip(offertest.Turns))\n")
}

// A panic is reported once, with its place. Odd attributes survive in the printed code.
//
// docs/policies.md §1
func TestCheckPolicyOnReportsAPanic(t *testing.T) {
	p := forgetting(func(g offer.Agent) bool { panic(g.Attributes().String()) })
	r := checkOn(t, p, offertest.Machines(1, "cpus:1", "model:Tesla V100 `é\"\\=%d", "slots:[1-2, 5-6]"))
	require.Len(t, r.reports, 1)
	require.Regexp(t, `(?s)^offertest: panic: model.*policy_site_test.go:\d+`, r.reports[0])
	again := &recorder{}
	offertest.ReplayPolicy(again, each(p.Plan), scriptOf(t, r.reports[0]))
	require.Len(t, again.reports, 1)
	require.Equal(t, strings.Split(r.reports[0], "\n")[0], strings.Split(again.reports[0], "\n")[0])
}

func TestCheckPolicyOnRefusesBadOptions(t *testing.T) {
	var many []role.Name
	for i := range 33 {
		many = append(many, role.Name(fmt.Sprint("team", i)))
	}
	for want, option := range map[string]offertest.PolicyOption{
		"there are no machines":  nil,
		"must be at least 1":     offertest.Machines(0, "cpus:4"),
		"at most 256":            offertest.Machines(257, "cpus:4"),
		`Machines(1, "cpus=4")`:  offertest.Machines(1, "cpus=4"),
		"needs an amount":        offertest.Machines(1, "ports:[1-9]"),
		"west":                   offertest.Machines(1, "cpus:4", "west"),
		"an argument of its own": offertest.Teams("prod,dev"),
		`Teams("a//b")`:          offertest.Teams("a//b"),
		"more than 32 teams":     offertest.Teams(many...),
		"does not check":         offertest.EnvyFreeness,
		"pass a function":        offertest.EachOffer(nil),
		"copy it from a report":  offertest.History(""),
	} {
		require.Contains(t, strings.Join(checkOn(t, nil, option).reports, ""), want)
	}
}

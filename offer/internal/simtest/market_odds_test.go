package simtest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// This file gives a market the features for which the shortcuts make exceptions.

func TestSkipsChangeNoOfferInVariedMarkets(t *testing.T) {
	usual := mix{
		length: 3 * time.Second, latency: 300 * time.Millisecond,
		agentCPUs: []float64{1, 2, 4, 8, 8, 12}, taskCPUs: []int{1, 1, 2, 2, 3, 4, 6}, taskMem: []int{0, 256, 1024, 4096},
		guarantees: []int{0, 0, 3, 6}, buyers: []int{4, 6, 10}, shapes: []int{1, 2, 3}, tasks: []int{0, 1, 1, 2, 6},
	}

	for _, test := range []struct {
		name       string
		moreAgents int
		odds       odds
	}{
		{"late hints", 0, odds{lateHint: 2, ownMinimum: 3, otherRules: 2, reserved: 2, noMemory: 6}},
		{"reservations", 0, odds{reserved: 1, gang: 4}},
		{"sub-roles", 0, odds{subGuarantee: 1, lateHint: 4, gang: 4}},
		{"lending", 0, odds{borrowed: 2, reserved: 3, gang: 3, lateHint: 6}},
		{"pools", 4, odds{pools: 1}},
		{"many agents", 24, odds{reserved: 2, otherRules: 2, backlog: 1}},
		{"failovers", 4, odds{failover: 1, subGuarantee: 2, pools: 4, reserved: 3, gang: 3, lateHint: 4}},
		{"trial offers", 0, odds{wrongHint: 3, lateHint: 3, ownMinimum: 3, reserved: 3, backlog: 2}},
	} {
		t.Run(test.name, func(t *testing.T) {
			x := usual
			x.moreAgents = test.moreAgents
			x.odds = test.odds

			misses := long.Tolerate(t, 0, 1) // for the gap at cycle.bar, which fewer than 1 of 5,000 markets meet
			for seed := range long.Seeds(t, long.OrMore(t, 1000, long.Or(t, 100, 2))) {
				assert.Equal(misses, playMarket(t, seed, x, true), playMarket(t, seed, x, false), "seed %d", seed)
			}
		})
	}
}

// odds say that one in so many has a feature; with 0, none has.
type odds struct {
	otherRules, pools, subGuarantee, failover      int // of the markets
	reserved, noMemory, borrowed                   int // of the agents
	lateHint, wrongHint, ownMinimum, gang, backlog int // of the buyers
}

func (m *market) happens(odds int) bool { return odds > 0 && m.oneIn(odds) }

// anyOf returns a minimum with these sets.
func anyOf(sets ...string) (minimum []resource.Quantities) {
	for _, set := range sets {
		minimum = append(minimum, resource.MustParse(set).Quantities())
	}
	return minimum
}

func (o odds) varyConfig(cfg *offer.Config) {
	number := int(cfg.Seed / 10) // marketConfig reads the last digit
	happens := func(odds int) bool { return odds > 0 && number%odds == 0 }
	ranking, _ := cfg.Policy.(offer.Ranking)

	if o.borrowed > 0 {
		cfg.Rules.Lend = time.Second
	}
	if happens(o.pools) {
		ranking.Allow = func(r role.Name, g offer.Agent) bool { return (lastByte(r)+lastByte(g.ID()))%3 != 0 }
		cfg.Policy = ranking
	}
	if !happens(o.otherRules) {
		return
	}

	switch number / o.otherRules % 4 {
	case 0:
		cfg.Rules.MinAllocatable = anyOf("cpus:2;mem:1024")
	case 1:
		cfg.Rules.MinAllocatable = anyOf("cpus:2", "mem:8192")
	case 2:
		cfg.Rules.PackTasks = false
	case 3:
		ranking.Cost = func(g offer.Agent) float64 { return float64(lastByte(g.ID()) % 3) }
		cfg.Policy = ranking
	}
}

// failOver lets the market begin after a failover. Some agents stay away, and room is withheld for the first half of its time.
func (m *market) failOver() {
	if !m.happens(m.mix.odds.failover) {
		return
	}

	m.setQuota()
	m.ok(m.a.Recover(m.now, pick(m.world, 13, 100), nil))
	m.after(m.mix.length/2, func() { m.a.NoLargeJobWaited(m.now) })
}

func (m *market) varyAgent(spec *offer.AgentSpec) {
	if m.happens(m.mix.odds.reserved) {
		part := pick(m.world, "cpus(%s):1", "cpus(%s):2;mem(%[1]s):2048", "cpus(%s):4;mem(%[1]s):4096", "disk(%s):100")
		spec.Total = spec.Total.Add(resource.MustParse(fmt.Sprintf(part, pick(m.world, marketRoles...))))
	}
	if m.happens(m.mix.odds.noMemory) {
		spec.Total = spec.Total.Filter(func(e resource.Resource) bool { return e.Name != "mem" })
	}
	if m.happens(m.mix.odds.borrowed) {
		cpus := min(spec.Total.Unreserved().NonRevocable().Quantity("cpus"), resource.Whole(pick[int64](m.world, 1, 2, 4)))
		spec.Used = borrowed(resource.MustParse(fmt.Sprint("cpus:", cpus)))
	}
}

// addBorrower adds a preemptible framework that wants no offers.
func (w *world) addBorrower() {
	roles := []role.Name{"spare"}
	w.ok(w.a.AddFramework(w.now, offer.FrameworkSpec{ID: "borrower", Roles: roles, Suppressed: roles, Capabilities: offer.Preemptible}))
}

// borrowed returns a task of that framework.
func borrowed(r resource.Resources) []offer.Use {
	return []offer.Use{{Framework: "borrower", Role: "spare", Resources: r}}
}

// guaranteeSubRoles replaces the quota of the role a. Its guarantee is then mostly meant for some of its sub-roles, one of which is idle.
func (m *market) guaranteeSubRoles() {
	if !m.happens(m.mix.odds.subGuarantee) {
		return
	}

	guarantee := func(name string, cpus int) quota.Config {
		q, err := quota.Parse(name, fmt.Sprint("cpus:", cpus), "")
		m.ok(err)
		return q
	}

	busy := pick(m.world, 0, 4)
	idle := pick(m.world, 0, 2)
	common := pick(m.world, 0, 0, 3)
	m.ok(m.a.SetQuota(m.now, []quota.Config{guarantee("a", busy+idle+common), guarantee("a/x", busy), guarantee("a/idle", idle)}, true))
}

func (m *market) varyBuyer(b *buyer, spec *offer.FrameworkSpec) {
	if m.happens(m.mix.odds.lateHint) {
		b.hintsAt = m.now.Add(pick(m.world, time.Second, day))
	}
	if m.happens(m.mix.odds.ownMinimum) {
		minimum := pick(m.world, anyOf(), anyOf("cpus:0.5"), anyOf("cpus:3"), anyOf("cpus:4", "mem:4096"))
		spec.MinAllocatable = map[role.Name][]resource.Quantities{b.role: minimum}
	}
	if m.happens(m.mix.odds.gang) {
		b.shapes[0].Members = 2
	}
	if m.happens(m.mix.odds.backlog) {
		b.backlog = 8
	}
	if m.happens(m.mix.odds.wrongHint) {
		b.omits = resource.MustParseQuantities("cpus:0.5")
	}
}

package offertest

import (
	"slices"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file checks that a policy fills all guarantees before it grants anything else.
//
// Headroom keeps the guaranteed amount free under any policy. So a late guarantee is lost only if what remains is below the minimum of an
// offer, as CPUs are without memory. Each script gives its team such a minimum, and can be met in any order of agents.

// guaranteeScripts lets each team claim a guarantee on these machines, beside a rival that accepts offers of any size.
func (s *site) guaranteeScripts(machines Script) (list []Script) {
	for _, pair := range machines.resourcePairs() {
		fitting := slices.DeleteFunc(slices.Clone(machines), func(machine Call) bool { return !pair.isOn(machine) })

		for i, team := range s.teams {
			c := guaranteeCase{site: s, resourcePair: pair, team: team, rival: s.teams[(i+1)%len(s.teams)]}
			list = append(list, c.scripts(fitting)...)
		}
	}

	slices.SortStableFunc(list, func(x, y Script) int { return len(x) - len(y) }) // for short reports: these scripts hardly shrink
	return list
}

// resourcePair names the resource that is guaranteed, and the other one that an offer needs. They are equal if a machine has only one.
type resourcePair struct{ guaranteed, other string }

// resourcePairs returns the first and the last resource of each machine, without repetitions. Usually those are cpus and mem.
func (s Script) resourcePairs() (pairs []resourcePair) {
	for _, needs := range s.needs() {
		if pair := (resourcePair{needs[0], needs[len(needs)-1]}); !slices.Contains(pairs, pair) {
			pairs = append(pairs, pair)
		}
	}
	return pairs
}

func (p resourcePair) isOn(machine Call) bool {
	has := plainAmounts(machine.Resources)
	return has.Get(p.guaranteed) > 0 && has.Get(p.other) > 0
}

// guaranteeCase builds the scripts for one team and one pair of resources.
type guaranteeCase struct {
	resourcePair
	site        *site
	team, rival role.Name
}

// scripts returns the scripts that suit the machines. Those with two machines come in both orders, because the policy chooses the first one.
func (c guaranteeCase) scripts(machines Script) []Script {
	hasTwoResources := c.guaranteed != c.other
	first, last := machines[0], machines[len(machines)-1]

	switch {
	case hasTwoResources && len(machines) == 1:
		return []Script{c.needsAll(machines)}
	case hasTwoResources:
		return []Script{c.needsAll(machines[:1]), c.needsAll(machines), c.besideLeftovers(first, last), c.besideLeftovers(last, first)}
	case len(machines) > 1:
		return []Script{c.besideFragment(first, last), c.besideFragment(last, first)}
	}
	return nil // on one machine with one resource, headroom alone meets the guarantee
}

// needsAll guarantees one resource of all machines. It is unmet if the rival gets the other resource of any machine first.
func (c guaranteeCase) needsAll(machines Script) Script {
	least := fraction(machines.leastOf(c.other), 1, 256)
	quota := guarantee(c.team, machines.sumOf(c.guaranteed))
	return c.script(machines, least, quota)
}

// besideLeftovers guarantees one resource of the idle machine, and limits the other. The busy machine has only the other one left. If that
// is shared out first, the team reaches its limit before it gets its guarantee.
func (c guaranteeCase) besideLeftovers(idle, busy Call) Script {
	machines := Script{idle, busy}
	limit := machines.leastOf(c.other)

	calls := guarantee(c.team, Script{idle}.sumOf(c.guaranteed))
	calls[len(calls)-1].Limit = amountsText(limit)
	calls = append(calls, charge(busy, c.site.framework(0, c.rival), Script{busy}.sumOf(c.guaranteed)))

	return c.script(machines, fraction(limit, 1, 256), calls)
}

// besideFragment lets the team use a part of the busy machine, and guarantees it the whole idle machine too, in one offer. The rest of
// the busy machine is too small for that, but counts as headroom. So the rival can break up the idle machine.
func (c guaranteeCase) besideFragment(idle, busy Call) Script {
	machines := Script{idle, busy}
	whole := Script{idle}.sumOf(c.guaranteed)
	fragment := fraction(machines.leastOf(c.guaranteed), 1, 2)
	used := Script{busy}.sumOf(c.guaranteed).Sub(fragment)

	calls := guarantee(c.team, whole.Add(used))
	calls = append(calls, charge(busy, c.site.framework(1, c.team), used))

	return c.script(machines, whole, calls)
}

// script adds the machines, the rival and the team, makes the calls, and checks the guarantee. least is the team's minimum offer size.
func (c guaranteeCase) script(machines Script, least resource.Quantities, calls Script) Script {
	claimant := c.site.framework(1, c.team)
	claimant.Least = amountsText(least)
	return slices.Concat(c.site.stage(machines, c.rival), Script{claimant}, calls, Script{{Do: "check-guarantees"}})
}

// sumOf returns how much of one resource the machines have together.
func (s Script) sumOf(name string) resource.Quantities {
	return resource.SumQuantities(resource.Quantity{Name: name, Amount: s.amounts().Get(name)})
}

// leastOf returns how much of one resource each of the machines has at least.
func (s Script) leastOf(name string) resource.Quantities {
	least := s.amounts().Get(name)
	for _, machine := range s {
		least = min(least, plainAmounts(machine.Resources).Get(name))
	}
	return resource.SumQuantities(resource.Quantity{Name: name, Amount: least})
}

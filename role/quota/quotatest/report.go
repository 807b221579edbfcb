package quotatest

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

func (f *finding) report() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n", f.property.name, f.violation.text)
	writeCluster(&b, f.cluster, f.violation.result)
	writeCode(&b, f.cluster)

	if len(f.sufficient) > 0 {
		fmt.Fprintf(&b, "If divide is inexact on purpose, pass quotatest.Tolerance(%v). That allows this in all clusters tried.\n", f.sufficient[0])
	}
	writeSkipAdvice(&b, appendNew(f.cluster.features(), f.property.name))
	return strings.TrimSuffix(b.String(), "\n")
}

func (o outcome) crashReport() string {
	var b strings.Builder
	fmt.Fprintf(&b, "divide %s\n", o.crash.text)
	writeCluster(&b, o.cluster, o.crash.result)
	writeCode(&b, o.cluster)
	writeSkipAdvice(&b, o.cluster.features())

	b.WriteString("The check ended here, so it may have missed other bugs.\n")
	if o.crash.stack != "" {
		fmt.Fprintf(&b, "The stack of the panic:\n%s", o.crash.stack)
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// writeCluster writes a line for each queue. got is nil if divide has not returned.
func writeCluster(b *strings.Builder, c cluster, got result) {
	fmt.Fprintf(b, "On a cluster of %s:\n", inWords(c.total))
	for _, claim := range c.claims {
		b.WriteString("  " + claim.Name)
		if claim.Parent != top {
			b.WriteString(" in " + claim.Parent)
		}

		fmt.Fprintf(b, ": weight %v", claim.Weight)
		if c.isLeaf(claim.Name) {
			b.WriteString(", demand " + inWords(claim.Demand))
		}
		if len(claim.Guarantee) > 0 {
			b.WriteString(", guarantee " + inWords(claim.Guarantee))
		}
		if len(claim.Limit) > 0 {
			b.WriteString(", limit " + inWords(claim.Limit))
		}

		given := c.relevant(got[claim.Name])
		isLeftOut := len(given) == 0 && !c.isLeaf(claim.Name)
		if got != nil && !isLeftOut {
			b.WriteString("; gets " + inWords(given))
		}
		b.WriteString("\n")
	}

	if keys := unknownKeys(c, got); len(keys) > 0 {
		fmt.Fprintf(b, "The check ignores these keys of the result, because they name no queue or resource: %s.\n", quoted(keys))
	}
}

// relevant returns the amounts of the resources that c has.
func (c cluster) relevant(a amounts) amounts {
	kept := amounts{}
	for _, resource := range c.resources() {
		if amount, isListed := a[resource]; isListed {
			kept[resource] = amount
		}
	}
	return kept
}

// unknownKeys finds a common mistake in adapters: the result has the scheduler's own names, such as "q1/q2" or "cpus".
func unknownKeys(c cluster, got result) []string {
	unknown := map[string]bool{}
	for name, a := range got { // the keys are sorted below
		if !slices.ContainsFunc(c.claims, func(claim Claim) bool { return claim.Name == name }) {
			unknown[name] = true
		}

		for resource := range a {
			if !slices.Contains(allResources, resource) {
				unknown[resource] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(unknown))
}

// writeCode writes the call as Go code. It lists empty maps too, because divide may write to them.
func writeCode(b *strings.Builder, c cluster) {
	b.WriteString("To repeat it:\n  type a = map[string]float64\n")
	fmt.Fprintf(b, "  got := divide(%s, []quotatest.Claim{\n", inGo(c.total))
	for _, claim := range c.claims {
		fmt.Fprintf(b, "    {Name: %q, Parent: %q, Weight: %v, Demand: %s, Guarantee: %s, Limit: %s},\n",
			claim.Name, claim.Parent, claim.Weight, inGo(claim.Demand), inGo(claim.Guarantee), inGo(claim.Limit))
	}
	b.WriteString("  })\n")
}

func writeSkipAdvice(b *strings.Builder, names []string) {
	if len(names) > 0 {
		fmt.Fprintf(b, "If this is intended, pass one of these names to quotatest.Skip: %s.\n", quoted(names))
	}
}

// inWords returns text such as "4 cpu + 1 gpu".
func inWords(a amounts) string {
	var parts []string
	for _, resource := range allResources {
		if amount, isListed := a[resource]; isListed {
			parts = append(parts, number(amount)+" "+resource)
		}
	}

	if len(parts) == 0 {
		return "nothing"
	}
	return strings.Join(parts, " + ")
}

// inGo returns code such as a{"cpu": 4, "gpu": 1}.
func inGo(a amounts) string {
	var parts []string
	for _, resource := range allResources {
		if amount, isListed := a[resource]; isListed {
			parts = append(parts, fmt.Sprintf("%q: %.0f", resource, amount))
		}
	}
	return "a{" + strings.Join(parts, ", ") + "}"
}

func (d *division) amount(units float64) string { return number(units) + " " + d.resource }

// number rounds to six decimals, which shows every difference above the noise.
func number(x float64) string {
	text := strconv.FormatFloat(x, 'f', 6, 64)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}

func quoted(names []string) string {
	var parts []string
	for _, name := range names {
		parts = append(parts, strconv.Quote(name))
	}
	return strings.Join(parts, ", ")
}

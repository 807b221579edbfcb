package offertest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/inproc"
)

// This file has the faults small-offers and full-cluster. They hide resources from a scheduler, as if other frameworks used them. The
// cluster stays as it is, so the test's checks see no foreign tasks.

// offerLimit is the argument of small-offers: the most that an offer has of one resource.
type offerLimit struct {
	name string
	most resource.Resources
}

// parseOfferLimit reads a text such as "mem:127" or "ports:[1-5,7-9]". A name alone means none of that resource.
func parseOfferLimit(text msg.Node) (offerLimit, error) {
	name, _, hasAmount := strings.Cut(string(text), ":")
	if !hasAmount {
		return offerLimit{name: name}, nil
	}

	most, err := resource.Parse(string(text))
	if err != nil {
		return offerLimit{}, err
	}
	if !most.Equal(most.Named(name)) {
		return offerLimit{}, fmt.Errorf("%s needs one resource without a role, such as mem:100", smallOffers)
	}
	return offerLimit{name, most}, nil
}

func (l offerLimit) word() msg.Node {
	if l.most.IsEmpty() {
		return msg.Node(l.name)
	}
	return msg.Node(strings.ReplaceAll(l.most.String(), " ", ""))
}

// cut returns what is left of offered. Dynamic reservations and volumes stay, because they may be the scheduler's own.
func (l offerLimit) cut(offered resource.Resources) resource.Resources {
	open := offered.Named(l.name).Filter(isOpenToOthers)
	excess, _ := open.Find(open.ToUnreserved().SubSaturating(l.most))
	return offered.SubSaturating(excess)
}

func isOpenToOthers(e resource.Resource) bool {
	return !e.IsDynamicallyReserved() && !e.IsPersistentVolume()
}

// shortage is an active fault of small offers, or of a full cluster.
type shortage struct {
	fault inproc.Fault
	limit offerLimit
	until offer.Time
}

// shortages has the active ones.
type shortages []shortage

// follow records that a fault of any kind begins or ends.
func (list *shortages) follow(f inproc.Fault, begins bool, now offer.Time) {
	if f.Kind != smallOffers && f.Kind != fullCluster {
		return
	}

	if begins {
		limit, _ := parseOfferLimit(f.A) // WithFaults has checked it
		*list = append(*list, shortage{f, limit, now.Add(f.For)})
		return
	}
	i := slices.IndexFunc(*list, func(s shortage) bool { return s.fault == f })
	*list = slices.Delete(*list, i, i+1)
}

// shrink returns an offer as its scheduler sees it, which may be empty. until is when more of it may be free, or 0 if nothing is hidden.
func (list shortages) shrink(o msg.Offer) (shown msg.Offer, until offer.Time) {
	for _, s := range list {
		var rest resource.Resources
		if s.fault.Kind == smallOffers {
			rest = s.limit.cut(o.Resources)
		}
		if rest.Equal(o.Resources) {
			continue
		}

		o.Resources, o.Idle = rest, false
		if until == 0 || s.until < until {
			until = s.until
		}
	}
	return o, until
}

// mayOffer reports whether a master could offer only this part of an offer to the framework. Schedulers may rely on the minimum sizes.
func (r *trial) mayOffer(info msg.FrameworkInfo, whole msg.Offer, part resource.Resources) bool {
	isBroken := func(group offer.ConstraintGroup) bool {
		return whole.Resources.ContainsQuantities(group.AtLeast) && !part.ContainsQuantities(group.AtLeast)
	}
	if part.IsEmpty() || slices.ContainsFunc(info.Constraints[whole.Role], isBroken) {
		return false
	}

	if own, ok := info.MinAllocatable[whole.Role]; ok {
		return len(own) == 0 || slices.ContainsFunc(own, part.ContainsQuantities)
	}
	return meetsMinimum(&r.rules, part, whole.Resources)
}

// shortages plans the shortages for the scheduler of a run without faults. A wrong test for a fit shows at its boundary value, so first
// come offers that are slightly too small for a launch. Then offers lack each resource.
func (o outcome) shortages() inproc.Schedule {
	faults := inproc.Schedule{{Kind: fullCluster, For: shortageTime}}
	add := func(limit offerLimit, launchedAt time.Duration) {
		word := limit.word()
		if !slices.ContainsFunc(faults, func(f inproc.Fault) bool { return f.A == word }) {
			at := max(launchedAt.Truncate(time.Second)-time.Minute, 0)
			faults = append(faults, inproc.Fault{At: at, Kind: smallOffers, A: word, For: shortageTime})
		}
	}

	for _, l := range o.launches[:min(len(o.launches), mostPlannedLaunches)] {
		agent, _ := o.cfg.agentOn(l.host)
		for _, limit := range limitsBelow(l.taken.Filter(isOpenToOthers).ToUnreserved(), agent.info.Resources) {
			add(limit, l.at)
		}
	}
	for _, a := range o.cfg.agents {
		for _, name := range a.info.Resources.Names() {
			add(offerLimit{name: name}, 0)
		}
	}
	return faults
}

// mostPlannedLaunches limits the launches whose boundary values are tried.
const mostPlannedLaunches = 50

// limitsBelow returns limits under which needs just does not fit. For ranges, one has a gap in the agent's total, and one is too short.
func limitsBelow(needs, total resource.Resources) (limits []offerLimit) {
	for _, name := range needs.Names() {
		least := leastOf(needs, name)
		if least.IsEmpty() {
			continue
		}

		if _, isRange := needs.Ranges(name); isRange {
			limits = append(limits, offerLimit{name, total.Named(name).ToUnreserved().SubSaturating(least)})
		}
		limits = append(limits, offerLimit{name, plainPart(needs, name).SubSaturating(least)})
	}
	return limits
}

// plainPart returns all that r has of a scalar or a range, as one entry without details such as a disk's source.
func plainPart(r resource.Resources, name string) resource.Resources {
	plain := resource.Resource{Name: name, Kind: r.Kinds()[name]}
	plain.Scalar, _ = r.Scalar(name)
	plain.Ranges, _ = r.Ranges(name)
	part, _ := resource.New(plain) // its values are those of valid resources
	return part
}

// leastOf returns the smallest usual part of a resource in needs: a hundredth of a cpu, one unit, or the last port. A set has none.
func leastOf(needs resource.Resources, name string) resource.Resources {
	text := name + ":1"
	ranges, isRange := needs.Ranges(name)
	switch {
	case isRange:
		text = fmt.Sprintf("%s:[%d-%[2]d]", name, ranges.Last())
	case name == "cpus":
		text = "cpus:0.01"
	case needs.Kinds()[name] != resource.KindScalar:
		return resource.Resources{}
	}

	least, _ := resource.Parse(text) // empty for a name that a line of WithFaults cannot express
	return least
}

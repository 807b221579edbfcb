package resource

import "github.com/proffer-go/proffer/role"

// Fit returns the part of r that a task of role n should take to cover need. If r has too little, it returns nothing and false. r may be
// the free resources of a machine, or an offer. The result keeps the reservations and the allocation role that it has in r, so subtract it
// from r when the task starts, and add exactly it back when the task ends.
//
// Fit takes the reservations of n first, then those of its ancestors, nearest first, and unreserved resources last. That leaves the most
// for other roles. It never takes the reservation of any other role.
//
// For ranges and sets, need has the number of members, rounded up, and Fit takes the lowest: a need of ports:2 is any two ports. Fit takes
// no volume, no mounted or other disk with a source, and nothing revocable. For those, or for a certain port, use [Resources.Find].
//
// Read a need with [ParseQuantities], as in "cpus:1;ports:2". Fit does not validate it: half a GPU fits, and a misspelt name never does.
// [NearPredefined] detects such names.
func (r Resources) Fit(n role.Name, need Quantities) (Resources, bool) {
	if !r.ContainsQuantities(need) { // most machines of a busy cluster end here, without an allocation
		return Resources{}, false
	}

	taken := make([]entry, 0, len(need.q))
	for _, want := range need.q {
		var ok bool
		if taken, ok = r.appendFit(taken, n, want); !ok {
			return Resources{}, false
		}
	}
	return Resources{e: canon(taken)}, true
}

// appendFit appends the entries with which role n covers want, and reports whether they are enough.
func (r Resources) appendFit(taken []entry, n role.Name, want Quantity) ([]entry, bool) {
	lo, hi := r.window(want.Name)
	lacking := want.Amount

	for owner := n; ; owner, _ = owner.Parent() {
		for i := lo; i < hi && lacking > 0; i++ {
			e := &r.e[i]
			isPlain := !e.m.disk && !e.m.revocable
			if e.m.owner == owner && isPlain {
				part := e.upTo(lacking)
				taken = append(taken, part)
				lacking -= part.quantity()
			}
		}

		isUnreserved := owner == ""
		if lacking <= 0 || isUnreserved {
			return taken, lacking <= 0
		}
	}
}

// upTo returns the part of a divisible entry that covers a positive amount, or all of e if it has less.
func (e *entry) upTo(amount Scalar) entry {
	if e.m.kind == KindScalar {
		return entry{m: e.m, n: min(e.n, int64(amount))}
	}

	members := (amount-1)/Whole(1) + 1
	return Item{e}.First(uint64(members)).e[0]
}

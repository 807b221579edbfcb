package queue

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role/quota"
)

// A ledger is a way to count what fills a guarantee.
type ledger int

const (
	present ledger = iota // team.use. It decides who comes first, and who may stop others
	firm                  // reservations, and jobs that cannot be stopped for a guarantee. It decides what stays free
	idle                  // only reservations. It decides whether a job can ever start
	ledgers
)

// account is the quota of a team.
type account struct {
	guarantee vec
	limit     vec // -1, or beyond its end: no limit
	reserved  vec // on active agents
	bound     vec // what jobs in the ledger firm hold, without what is in reserved

	unmet   [ledgers]vec // what is missing to meet its guarantee, and those below it
	below   [ledgers]vec // the sum of unmet of the children
	refused []*lane      // its limit allows no job of these lanes
	claims  []*claim     // those that keep a part of its limit; in the root: a part of the free resources
	keepers []*claim     // the claims of jobs that wait for its limit
}

// SetQuota sets guarantees and limits of roles. An empty quota.Config removes a role's quota. If one quota is invalid,
// it changes none. Running jobs stay, even if they exceed a new limit.
func (q *Queue) SetQuota(now offer.Time, cs ...quota.Config) error {
	var err error
	var list []string
	for _, c := range cs {
		err = cmp.Or(err, q.roomForRole(c.Role))
		for name := range c.Guarantees.All() {
			list = append(list, name)
		}
		for name := range c.Limits.All() {
			list = append(list, name)
		}
	}
	next, invalid := q.quota.Update(cs, quota.Facts{Force: true})
	if err = cmp.Or(err, invalid, q.names.roomFor(slices.Values(list))); err != nil {
		return fmt.Errorf("set quota: %w", err)
	}
	q.change(now)
	q.quota = next
	had := q.guarantees > 0
	for _, c := range cs {
		q.setQuota(q.teamFor(c.Role), c)
	}
	if has := q.guarantees > 0; has != had {
		q.recount()
	}
	for _, c := range cs {
		q.refresh(q.teamOf[c.Role])
		q.ease(q.teamOf[c.Role])
	}
	for _, p := range q.stops.promises {
		p.doubted = true
	}
	q.doubtClaims()
	q.hopeAgain()
	return nil
}

func (q *Queue) setQuota(t *team, c quota.Config) {
	if t.guarantee != nil {
		q.guarantees--
	}
	t.guarantee, t.limit = nil, nil
	for name, amount := range c.Guarantees.All() {
		t.guarantee.add(q.names.of(name), int64(amount))
	}
	if t.guarantee != nil {
		q.guarantees++
	}
	for name, amount := range c.Limits.All() {
		r := q.names.of(name)
		for len(t.limit) <= r {
			t.limit = append(t.limit, -1)
		}
		t.limit[r] = int64(amount)
	}
}

// recount computes the ledger firm anew. It is only kept while there are guarantees.
func (q *Queue) recount() {
	q.free[firm] = slices.Clone(q.free[idle])
	for _, g := range q.agents {
		if g != nil {
			g.bound = nil
		}
	}
	for _, t := range q.teams {
		t.bound = nil
	}
	if q.guarantees == 0 {
		return
	}
	for r := q.oldest; r != nil; r = r.next {
		q.bind(r, 1)
	}
	for _, p := range q.stops.promises {
		q.bind(p, 1)
	}
}

// lends reports whether jobs that can be stopped may use the unused guarantees of others.
func (q *Queue) lends() bool { return q.cfg.Reclaim&ForGuarantees != 0 }

// isBound reports whether the jobs of c must leave the guarantees of others free.
func (q *Queue) isBound(c *class) bool { return q.guarantees > 0 && (c.protected || !q.lends()) }

// book adds a run to the sums of its roles if sign is 1, and removes it if sign is -1.
func (q *Queue) book(r *run, sign int64) {
	j := r.job
	needs, n := j.needs(), sign*int64(j.count())
	for t := j.leaf; t != nil; t = t.parent {
		t.taken.addTimes(needs, n)
		if r.stopping {
			t.stopping.addTimes(needs, n)
		}
		if r.promised {
			t.promised.addTimes(needs, n)
		}
	}
	if q.guarantees > 0 {
		q.bind(r, sign)
		q.refresh(j.leaf.parent)
	}
}

// bind is the part of book for the ledger firm.
func (q *Queue) bind(r *run, sign int64) {
	if !q.isBound(r.job.class) {
		return
	}
	for i := range r.places {
		g := r.places[i].agent
		for _, p := range r.places[i].parts {
			at, top := int(p.at), q.root
			switch {
			case p.source == onDevice:
				continue
			case p.source == unreserved && r.promised: // counts in full, even if a stopping job still holds it
				q.free[firm].add(at, -sign*p.amount)
			case p.source == unreserved:
				before := max(g.empty.free.get(at)-g.bound.get(at), 0)
				if g.bound.add(at, sign*p.amount); g.active {
					q.free[firm].add(at, max(g.empty.free.get(at)-g.bound[at], 0)-before)
				}
			default:
				top = g.owners[p.source-1] // from there on, the reservation itself counts
			}
			for t := r.job.leaf.parent; t != top; t = t.parent {
				t.bound.add(at, sign*p.amount)
			}
		}
	}
}

// countAgent adds an active agent to the ledgers if sign is 1, and removes it if sign is -1.
func (q *Queue) countAgent(g *agent, sign int64) {
	q.free[idle].addTimes(g.empty.free, sign)
	for r, total := range g.empty.free {
		q.free[firm].add(r, sign*max(total-g.bound.get(r), 0))
	}
	for i, owner := range g.owners {
		for t := owner; t != q.root; t = t.parent {
			t.reserved.addTimes(g.empty.reserved[i], sign)
		}
		q.refresh(owner)
		q.ease(owner)
	}
}

// counted returns how much of resource r fills the guarantee of t.
func (t *team) counted(l ledger, r int) int64 {
	switch l {
	case present:
		return t.use(r)
	case firm:
		return t.bound.get(r) + t.reserved.get(r)
	}
	return t.reserved.get(r)
}

// refresh computes the unmet guarantees of t and the teams above it.
func (q *Queue) refresh(t *team) {
	for ; t != q.root; t = t.parent {
		width := max(len(t.guarantee), len(t.unmet[present]), len(t.below[present]))
		if width == 0 {
			continue
		}
		for l := range ledgers {
			t.unmet[l].widen(width)
			t.parent.below[l].widen(width)
			for r, old := range t.unmet[l] {
				unmet := min(max(t.guarantee.get(r)-t.counted(l, r), t.below[l].get(r)), huge)
				t.unmet[l][r] = unmet
				t.parent.below[l][r] += unmet - old
			}
		}
		t.checkLack()
	}
}

// missing returns the part of the unmet guarantee of t that any job below it may use.
func (t *team) missing(l ledger, r int) int64 { return t.unmet[l].get(r) - t.below[l].get(r) }

// checkLack updates lacks and needy.
func (t *team) checkLack() {
	lacks := false
	for r := range t.guarantee {
		lacks = lacks || t.waiting > 0 && t.missing(present, r) > 0
	}
	if lacks == t.lacks {
		return
	}
	n := -1
	if t.lacks = lacks; lacks {
		n = 1
	}
	for ; t != nil; t = t.parent {
		t.needy += n
	}
}

// fillsGuarantee reports whether a job of leaf t with these needs counts towards an unmet guarantee.
func (t *team) fillsGuarantee(needs vec) bool {
	for ; t != nil; t = t.parent {
		for r := range t.guarantee {
			if needs.get(r) > 0 && t.missing(present, r) > 0 {
				return true
			}
		}
	}
	return false
}

// guarantor returns the team within whose guarantee a job of leaf t is, or nil. It is the nearest role with a
// guarantee. The job must need something that this guarantee names, and the role must not exceed it with the job.
func (t *team) guarantor(d demand) *team {
	for t != nil && t.guarantee == nil {
		t = t.parent
	}
	if t == nil {
		return nil
	}
	named := false
	for r, amount := range t.guarantee {
		if amount == 0 {
			continue
		}
		if total := d.total(r); total > t.missing(present, r) || t.use(r) > amount {
			return nil
		} else if total > 0 {
			named = true
		}
	}
	if !named {
		return nil
	}
	return t
}

// allowance is an amount of one resource that quota lets a role take.
type allowance struct {
	team      *team // the role with the limit; the root for the free resources of the cluster
	resource  int
	amount    int64
	guarantee bool // the amount leaves room for the guarantees of other roles
}

// allowances appends all that restricts resource r for leaf t. bound is the result of isBound, and l is firm or idle.
func (q *Queue) allowances(list []allowance, t *team, r int, bound bool, l ledger) []allowance {
	mine := int64(0) // the unmet guarantees that t may use
	for t = t.parent; t != q.root; t = t.parent {
		if r < len(t.limit) && t.limit[r] >= 0 {
			left := t.limit[r]
			if l != idle {
				left -= t.taken.get(r)
			}
			list = append(list, allowance{t, r, left, false})
			if others := t.below[l].get(r); bound && others > mine {
				if l != idle && q.lends() {
					left = t.limit[r] - t.bound.get(r)
				}
				list = append(list, allowance{t, r, mine + max(left-others, 0), true})
			}
		}
		mine += t.missing(l, r)
	}
	// A promise may meet a guarantee before its room is free.
	if others := t.below[l].get(r); bound && (others > mine || l == firm && t.promised.get(r) > 0 && t.below[idle].get(r) > 0) {
		list = append(list, allowance{t, r, mine + max(q.free[l].get(r)-others, 0), true})
	}
	return list
}

// shortage returns the first allowance that is too small for a job of leaf t, limits first. Its team is nil if there
// is none.
func (q *Queue) shortage(t *team, c *class, d demand, l ledger) (short allowance) {
	if q.quota.Len() == 0 {
		return short
	}
	var buffer [4]allowance
	bound := q.isBound(c)
	for r, need := range d.needs() {
		if need == 0 {
			continue
		}
		for _, a := range q.allowances(buffer[:0], t, r, bound, l) {
			switch {
			case a.amount >= times(need, d.count()):
			case !a.guarantee:
				return a
			case short.team == nil || short.team == q.root && a.team != q.root:
				short = a
			}
		}
	}
	return short
}

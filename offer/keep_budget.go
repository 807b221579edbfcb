package offer

import (
	"time"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/keep"
)

// This file bounds what kept room costs. Nobody knows when tasks end, so nothing can be backfilled into it. If every job that needs most
// of the cluster emptied it at once, a busy cluster would fall behind, and all jobs would wait much longer, also the large ones.

const (
	mostWaiting = .2  // the share of the cluster that claims may keep until tasks end; beyond it, a shape keeps room for one job
	idleBudget  = .03 // the share of the cluster that the room beyond that may idle over time
)

// budget is the account of the idle room beyond mostWaiting.
type budget struct {
	debt float64 // in nanoseconds of the whole cluster
	rate float64 // the share that is idle since then
	at   Time
	// credit is the debt that is allowed: the longest lifetime of a task since the debt began. That is enough for several jobs in a row.
	credit time.Duration
}

func (b *budget) debtAt(now Time) float64 {
	return max(b.debt+float64((b.rate-idleBudget)*float64(now.Sub(b.at))), 0)
}

// chargeIdle accounts for the time since its last call, and measures the idle room again. It costs nothing while nobody else wants it.
func (a *Allocator) chargeIdle() {
	ks := &a.keeping
	b := budget{debt: ks.budget.debtAt(a.now), at: a.now, credit: max(ks.Usual(), keep.Shortest)}
	if b.debt > 0 {
		b.credit = max(b.credit, ks.budget.credit)
	}
	ks.budget = b
	if ks.waiting <= mostWaiting || a.order.Listed < 2 {
		return
	}
	var idle amount.Vec // only cpus: other resources are of no use without them
	for i := range ks.kept.All() {
		k := &ks.claims[i]
		_, s := a.shapeOf(k.want)
		kept := min(s.unit.Get(cpus)*int64(k.members), a.agents.list[i].free.All.Get(cpus))
		if k.ready < s.Members || s.isGang() {
			idle.Set(cpus, idle.Get(cpus)+kept)
		}
	}
	ks.budget.rate = a.order.ShareOf(&idle) * (1 - mostWaiting/ks.waiting)
}

// overdraft returns how long it takes until the budget allows more room to wait.
func (a *Allocator) overdraft() time.Duration {
	b := &a.keeping.budget
	over := b.debtAt(a.now) - float64(b.credit)
	return time.Duration(min(max(over/idleBudget, 0), float64(endOfTime/2)))
}

// mayAfford reports whether s may keep room for one more job until tasks end.
func (a *Allocator) mayAfford(c *client, s *shape) bool {
	switch {
	case a.keeping.waiting+s.size <= mostWaiting+tiny:
		return true
	case s.members >= s.Members:
		return false
	}
	return a.overdraft() == 0 || a.fitsGuarantee(c, s) // that much room is idle anyway
}

// spareFor returns for how many tasks s may keep room beyond the lacking ones. The allocator cannot see which tasks are long, and a
// gang waits for the slowest of its agents. So a guaranteed job that is late waits in twice as many places, and takes the first ones.
func (a *Allocator) spareFor(c *client, s *shape) int {
	if s.guessed || !s.mayClaim || a.waited(s) < a.keeping.Late() || !a.fitsGuarantee(c, s) {
		return 0
	}
	return s.Members
}

// fitsGuarantee reports whether a job of s fits whole into the unmet guarantee of the role of c, or of one above it.
func (a *Allocator) fitsGuarantee(c *client, s *shape) bool {
	for n := c.role; n != nil && a.quota.Count > 0; n = n.parent {
		named, fits := false, true
		for i := range s.unit.Len() {
			if q, job := a.quota.Account(n.index, i), s.unit.Get(i)*int64(s.Members); q.Guarantee > 0 && job > 0 {
				named, fits = true, fits && q.Consumed+job <= q.Guarantee
			}
		}
		if named && fits {
			return true
		}
	}
	return false
}

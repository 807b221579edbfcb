package offer

import (
	"github.com/proffer-go/proffer/offer/internal/keep"
	"github.com/proffer-go/proffer/offer/internal/next"
)

// backfill ends a cycle. It offers kept room to other jobs, one job at a time in the order of the shares (docs/large-tasks.md).
func (cy *cycle) backfill(b *keep.Backfill) {
	cy.beginJobs()
	cy.offerJobs(next.Who{Cycle: cy.number, Among: b.Borrowers}, func(c *client) bool {
		wait := c.waiting(nil)
		for i := range c.shapes {
			s := &c.shapes[i]
			otherLimit := len(c.offers) > 0 && c.offers[0].job != s.kind // its offers of one agent could not be used together
			if wait[i] < s.Members || otherLimit {
				continue
			}
			if b.Lend(c.index, i, func(l *keep.Loan) bool { return cy.offerJob(c, s, l.Agents(), l) }) {
				return true
			}
		}
		return false
	})
}

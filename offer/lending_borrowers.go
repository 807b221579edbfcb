package offer

import (
	"fmt"
	"math"
	"slices"

	"github.com/proffer-go/proffer/resource"
)

// This file opens the borrowers' books, passes calls on to them, and counts what they have borrowed.

// addBorrower is AddFramework for a borrower. Agents may have reported its tasks already; they leave the regular books.
func (l *lender) addBorrower(now Time, s FrameworkSpec, cfg Config) (err error) {
	switch {
	case s.ID == regularWork:
		err = fmt.Errorf("add framework %q: this id is reserved; choose another one: %w", s.ID, ErrSpec)
	case l.borrowers == nil:
		err = l.openBooks(now, s, cfg)
	default:
		err = l.borrowers.AddFramework(now, s)
	}
	if err != nil {
		return err
	}

	var hosts []*agent
	l.regular.handOver(s.ID, func(g *agent, u Use) {
		hosts = append(hosts, g)
		l.charge(g, u)
	})
	for _, g := range hosts {
		g.rest.peak = g.lendableUse()
		l.lendFreed(g, resource.Resources{})
		l.mirror(g, true)
	}
	return nil
}

// openBooks makes the borrowers' books, unless they refuse the first borrower.
func (l *lender) openBooks(now Time, first FrameworkSpec, cfg Config) error {
	bounds := cfg.Bounds.withDefaults()
	cfg.Bounds = withRoomForMirror(bounds) // its orders keep these bounds
	b, err := New(cfg)
	if err != nil {
		return err
	}

	b.lentBy = l
	b.scarcity.isOpen = !l.regular.hidesScarce()
	b.bounds = bounds
	b.bounds.Frameworks = min(bounds.Frameworks, math.MaxInt-1) + 1 // for regularWork
	if err := b.AddFramework(now, first); err != nil {
		return err
	}

	l.borrowers = b
	l.mirrorSettings(l.allRoles())
	for g := range l.regular.agents().all() {
		l.mirror(g, true)
	}
	return nil
}

// charge is Charge on the borrowers' books, without its checks. It is for use that the regular books have accepted.
func (l *lender) charge(g *agent, u Use) {
	b := l.borrowers
	twin := l.twin(g)
	c := b.ensureClient(b.ensureFramework(u.Framework), u.Role)
	b.charge(c, twin, b.sizes.Bundle(u.Resources))
	b.refill(twin)

	b.rescindOverdrawn(twin)
	for n := c.role; n != nil && b.quota.Count > 0; n = n.parent {
		b.enforceLimit(n)
	}
	b.changed(twin)
}

func (l *lender) setLending(g *agent, on bool) {
	g.noLending = !on
	if l.borrowers != nil {
		l.mirror(g, false)
		l.countLoans(g)
	}
}

func (l *lender) regularUseChanged(g *agent, grown bool) {
	switch {
	case l.borrowers == nil:
	case grown:
		l.noteStart(g)
		l.mirror(g, false)
	default:
		l.beginRest(g)
	}
}

// borrowedUseChanged is called for every use in the borrowers' books.
func (l *lender) borrowedUseChanged(u *use, grown bool) {
	if u.client.isMirror() {
		return
	}

	if grown {
		u.grown = l.now()
	}
	l.countLoans(l.regular.agents().get(u.agent.id))
}

// loansOn returns nil if borrowers use nothing of g. They hold reservations only if they began without Rules.Lend; those are pinned.
func (l *lender) loansOn(g *agent) *loans {
	var lent loans
	var all resource.Resources
	for _, u := range l.twin(g).uses {
		if !u.client.isMirror() {
			all = all.Add(u.b.Res)
			lent.latest = max(lent.latest, u.grown)
		}
	}
	if all.IsEmpty() {
		return nil
	}

	if !g.noLending {
		lent.sum = lendable(all)
	}
	lent.pinned = all.SubSaturating(lent.sum)
	lent.cpus = int64(lent.sum.Quantity("cpus"))
	return &lent
}

// countLoans updates g.loans.
func (l *lender) countLoans(g *agent) {
	was := g.loans
	g.loans = l.loansOn(g)
	l.lentAgents += oneIf(g.loans != nil) - oneIf(was != nil)

	if was.pins() || g.loans.pins() {
		l.regular.refill(g)
	}
}

// evict removes an agent from the borrowers' books, and returns what they used there.
func (l *lender) evict(g *agent) []Use {
	if l.borrowers == nil {
		return nil
	}

	ran, _ := l.borrowers.EvictAgent(l.now(), g.id) // each agent has a twin
	return slices.DeleteFunc(ran, func(u Use) bool { return u.Framework == regularWork })
}

// serve calls Poll, or a method like it, on the borrowers' books. Both books number their offers together, so it advances lastID.
func (l *lender) serve(poll func(*Allocator, Time, *Batch), lastID *OfferID, out *Batch) {
	b := l.borrowers
	if b == nil {
		return
	}

	l.reviewRests()
	b.sched.paused = l.regular.isPaused()

	b.offers.lastID = *lastID
	poll(b, l.now(), out)
	*lastID = b.offers.lastID
}

// nextDeadline returns when the lender has work for Poll.
func (l *lender) nextDeadline() (Time, bool) {
	if l.borrowers == nil {
		return 0, false
	}

	first := endOfTime
	if at, any := l.borrowers.NextDeadline(); any {
		first = at
	}
	if l.borrowers.sched.paused != l.regular.isPaused() {
		first = min(first, l.now())
	}
	if len(l.asking) > 0 {
		first = min(first, l.asking[0].until)
	}
	if len(l.resting) > 0 {
		first = min(first, l.resting[0].until)
	}
	return first, first < endOfTime
}

// fork turns a shallow copy of a lender into that of a new fork.
func (l *lender) fork(regular regularBooks) {
	l.regular = regular
	if l.borrowers == nil {
		return
	}

	l.resting = slices.Clone(l.resting)
	l.asking = slices.Clone(l.asking)
	l.borrowers = l.borrowers.Fork()
	l.borrowers.lentBy = l
}

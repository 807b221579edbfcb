package offer

import (
	"fmt"
	"iter"
	"maps"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/role"
)

// This file connects the allocator to its lender.

// useChanged tells the lender that u has grown or shrunk, in either books.
func (a *Allocator) useChanged(u *use, grown bool) {
	if a.servesBorrowers() {
		a.lentBy.borrowedUseChanged(u, grown)
	} else {
		a.lender.regularUseChanged(u.agent, grown)
	}
}

// SetAgentLending sets whether [Preemptible] frameworks may borrow an agent's resources ([Rules.Lend]). By default they may. Turn it off if
// you cannot preempt tasks there. Borrowers then lose their offers of the agent, and the resources that they still use there are not
// offered to others. It returns [ErrUnknownAgent] if the agent is not known.
func (a *Allocator) SetAgentLending(now Time, id AgentID, on bool) error {
	g := a.agents.get(id)
	if g == nil {
		return fmt.Errorf("set lending of agent %q: %w", id, ErrUnknownAgent)
	}

	a.advance(now)
	a.lender.setLending(g, on)
	if a.lender.borrowers != nil {
		a.rescindOverdrawn(g)
	}
	return nil
}

// lenderBooks implements regularBooks.
type lenderBooks struct{ a *Allocator }

func (b lenderBooks) agents() *table[AgentID, agent] { return &b.a.agents }
func (b lenderBooks) roles() iter.Seq[role.Name]     { return maps.Keys(b.a.roles.at) }
func (b lenderBooks) hasRole(r role.Name) bool       { return b.a.roles.get(r) != nil }
func (b lenderBooks) settings() *settings            { return &b.a.set }
func (b lenderBooks) sizes() *amount.Sizes           { return b.a.sizes }
func (b lenderBooks) hasFrameworks() bool            { return b.a.frameworks.len() > 0 }
func (b lenderBooks) isPaused() bool                 { return b.a.sched.paused }
func (b lenderBooks) hidesScarce() bool              { return b.a.HidesScarceAgents() }
func (b lenderBooks) setTime(now Time)               { b.a.now = now }

func (b lenderBooks) withholds() bool {
	return b.isPaused() || b.a.sched.hold.limits > 0 || b.a.keeper.IsRecovering()
}

func (b lenderBooks) awaitsService(g *agent) bool { return b.a.keeper.AwaitsService(g.index) }

func (b lenderBooks) whyNotOffered(id AgentID) string {
	_, why := b.a.explainAgent(id)
	return why
}

func (b lenderBooks) refill(g *agent) {
	b.a.refill(g)
	b.a.changed(g)
}

func (b lenderBooks) requestCycleFor(client int32) {
	if c := b.a.clients.list[client]; c != nil && c.listed() {
		b.a.requestFor(c)
	}
}

func (b lenderBooks) handOver(id FrameworkID, take func(*agent, Use)) {
	f := b.a.frameworks.get(id)
	if f == nil {
		return
	}

	b.a.chargeLate(f)
	for g := range b.a.agents.all() {
		for _, u := range g.allUses() {
			if u.Framework == id {
				take(g, u)
			}
		}
	}
	b.a.removeFramework(f)
}

func (b lenderBooks) allows(r role.Name, g *agent) bool { return !b.a.forbids(r, g) }
func (b lenderBooks) cost(g *agent) float64             { return b.a.costOf(g) }

func (b lenderBooks) packs() bool {
	a := b.a
	if fill, is := a.cfg.Policy.(byFill); is {
		return fill == Pack()
	}

	return a.hasFixedOrder() || a.rules.PackTasks && a.keeper != nil
}

func (b lenderBooks) unusedGuarantees() (byName [][]unusedGuarantee) {
	for name := range b.a.quota.Lacking().Len() {
		if list := b.unusedGuaranteesOf(name); len(list) > 0 {
			byName = append(byName, list)
		}
	}
	return byName
}

func (b lenderBooks) unusedGuaranteesOf(name int) (list []unusedGuarantee) {
	own := make([]int64, len(b.a.roles.list))
	for n := range b.a.roles.all() {
		need := b.a.quota.Account(n.index, name).Need
		own[n.index] += need
		if n.parent != nil {
			own[n.parent.index] -= need
		}
	}

	for n := range b.a.roles.all() {
		if own[n.index] > 0 {
			list = append(list, unusedGuarantee{n.name, name, own[n.index]})
		}
	}
	return list
}

package next

import (
	"encoding/hex"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/offer/internal/amount"
)

// This file has Rules.ByPrincipal. The order of a role's clients then has two levels: principals, and the clients of each. A client
// without a principal stands on the first level.

// team has the sums over the clients of one principal in one role.
type team struct {
	members, listed int32
	held            amount.Slim
}

type teamKey struct {
	role      int32
	principal string
}

// path returns the place of client c in the order of its role. Hexadecimal names have no slash, and keep their order.
func (o *Order) path(c int32) string {
	x := &o.clients[c]
	switch id := hex.EncodeToString([]byte(x.id)); {
	case !o.rules.ByPrincipal:
		return x.id
	case x.team == nil:
		return "f" + id
	default:
		return "p" + hex.EncodeToString([]byte(x.principal)) + "/" + id
	}
}

// joinTeam adds client c, which is not listed, to the team of a principal.
func (o *Order) joinTeam(c int32, principal string) {
	x := &o.clients[c]
	x.principal = principal
	if principal == "" || !o.rules.ByPrincipal {
		return
	}
	key := teamKey{x.role, principal}
	if o.teams[key] == nil {
		o.teams[key] = &team{}
	}
	held := x.held.View()
	x.team = o.teams[key]
	x.team.members++
	x.team.held.Add(&held)
}

// leaveTeam is the inverse of joinTeam.
func (o *Order) leaveTeam(c int32) {
	x := &o.clients[c]
	if x.team == nil {
		return
	}
	held := x.held.View()
	x.team.held.Sub(&held)
	if x.team.members--; x.team.members == 0 {
		delete(o.teams, teamKey{x.role, x.principal})
	}
	x.team = nil
}

// SetPrincipal changes the principal of client c.
func (o *Order) SetPrincipal(c int32, principal string) {
	x, listed := &o.clients[c], o.listed.Has(c)
	if !o.rules.ByPrincipal || x.principal == principal {
		return
	}
	if listed {
		o.List(c, false)
	}
	o.leaveTeam(c)
	o.joinTeam(c, principal)
	if order := o.roles[x.role].order; order != nil {
		held := x.held.View()
		must(order.Remove(drf.Client(c)))
		must(order.Add(drf.Client(c), o.path(c), false))
		must(order.Update(drf.Client(c), &nothing, &held))
	}
	if listed {
		o.List(c, true)
	}
}

// countListed records that client x is listed now, or with change −1 that it no longer is.
func (o *Order) countListed(x *client, change int32) {
	r := &o.roles[x.role]
	r.listed += change
	o.showRole(x.role, r.listed > 0)
	if x.team == nil {
		r.parties += change
		return
	}
	before := x.team.listed
	x.team.listed += change
	if before == 0 || x.team.listed == 0 {
		r.parties += change
	}
}

// partOfRole returns among how many equal parts of its role client c has one.
func (o *Order) partOfRole(c int32) float64 {
	x := &o.clients[c]
	parts := float64(max(o.roles[x.role].parties, 1))
	if x.team != nil {
		parts *= float64(max(x.team.listed, 1))
	}
	return parts
}

// HeldByUser returns what the principal of client c holds in its role, or else what c holds.
func (o *Order) HeldByUser(c int32) *amount.Slim {
	if x := &o.clients[c]; x.team != nil {
		return &x.team.held
	}
	return &o.clients[c].held
}

// HeldAgainst returns what counts for client c in a comparison with client d of the same role. That is all that its principal holds
// there, unless d has the same one.
func (o *Order) HeldAgainst(c, d int32) *amount.Slim {
	if o.clients[c].team == o.clients[d].team {
		return o.Held(c)
	}
	return o.HeldByUser(c)
}

// cloneTeams gives o teams of its own. It is a copy, and has clients of its own already.
func (o *Order) cloneTeams() {
	old := o.teams
	o.teams = make(map[teamKey]*team, len(old))
	for key, t := range old { // any order: each is copied alone
		o.teams[key] = &team{t.members, t.listed, t.held.Clone()}
	}
	for i := range o.clients {
		if x := &o.clients[i]; x.team != nil {
			x.team = o.teams[teamKey{x.role, x.principal}]
		}
	}
}

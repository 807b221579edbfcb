package master

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// readWaiting says why frameworks cannot start tasks.
func (m *Machine) readWaiting(c msg.GetWaiting) (Result, error) {
	if c.Framework == "" && c.Unit != nil {
		return nil, fmt.Errorf("%w: a unit without a framework; name the framework that needs it", ErrInvalid)
	}
	var rows []WaitingRow
	for _, f := range m.sortedFrameworks() {
		named := f.info.ID == c.Framework
		if named && len(f.info.Roles) == 0 {
			rows = append(rows, WaitingRow{Framework: f.info.ID, Never: true, Reason: "it has no roles, so it gets no offers; give it a role"})
		}
		for _, r := range f.info.Roles {
			h := *cmp.Or(f.hints[r], &offer.Hint{})
			if client, _ := m.alloc.ClientMetrics(f.info.ID, r); client.Suppressed { // then its last hint is out of date
				h.Count = 0
			}
			if named || c.Framework == "" && h.Count > 0 {
				rows = append(rows, WaitingRow{Framework: f.info.ID, Role: r, Unit: *cmp.Or(c.Unit, &h.Unit), Count: h.Count})
			}
		}
	}
	e := explainer{m: m, rooms: map[role.Name][]room{}, roles: map[role.Name]offer.RoleReport{}, questions: max(maxQuestions/max(len(rows), 1), 10)}
	for _, r := range m.alloc.Roles() {
		e.roles[r.Role] = r
	}
	for i, w := range rows {
		if w.Reason == "" {
			rows[i].Reason, rows[i].Never = e.explain(m.frameworks[w.Framework], w)
		}
	}
	return WaitingResult{rows}, nil
}

// maxQuestions limits how often one read asks the allocator about an agent, because the master does nothing else meanwhile.
const maxQuestions = 20_000

// explainer turns the allocator's reasons for single agents into one reason for the cluster.
type explainer struct {
	m         *Machine
	roles     map[role.Name]offer.RoleReport
	rooms     map[role.Name][]room
	questions int // for each row
}

// room is what a role may have of an agent.
type room struct {
	*agent
	total, unused, reserved resource.Quantities // reserved is the part of unused that is reserved
}

func (e *explainer) roomsOf(r role.Name) []room {
	if e.rooms[r] == nil {
		for _, a := range e.m.sortedAgents() {
			books, _ := e.m.alloc.Agent(a.info.ID)
			unused := books.Free.Add(books.Offered.Unallocate()).AllocatableTo(r)
			e.rooms[r] = append(e.rooms[r], room{a, books.Total.AllocatableTo(r).Quantities(), unused.Quantities(), unused.Reserved().Quantities()})
		}
	}
	return e.rooms[r]
}

// explain returns the reason for one row. Lasting reasons come before passing ones.
func (e *explainer) explain(f *framework, w WaitingRow) (reason string, never bool) {
	switch client, _ := e.m.alloc.ClientMetrics(w.Framework, w.Role); {
	case f.state != FrameworkConnected:
		return "its scheduler is not connected", false
	case client.Suppressed || f.hints[w.Role] != nil && w.Count == 0:
		return "it asks for no offers at the moment", false
	case len(e.m.agents) == 0:
		return "no agent has joined the master", false
	}
	for _, o := range sortedValues(f.offers, cmp.Compare[offer.OfferID]) {
		if o.Role == w.Role && o.Resources.Quantities().Contains(w.Unit) {
			return fmt.Sprintf("it has an offer of %s, and has not answered yet", o.Hostname), false
		}
	}
	rooms := e.roomsOf(w.Role)
	large := filtered(rooms, func(r room) bool { return r.total.Contains(w.Unit) })
	allHere := len(e.m.recovered)+e.m.unreachable.len() == 0
	if len(large) == 0 {
		return tooSmall(rooms, w), allHere
	}
	limit, never := e.atLimit(large, w)
	if never {
		return limit, true
	}
	// Agents with room come first: their reasons matter most, and not all may be asked about.
	slices.SortStableFunc(large, func(a, b room) int { return countIf(b.unused.Contains(w.Unit)) - countIf(a.unused.Contains(w.Unit)) })
	var withheld, busy, away, unfit string
	for _, r := range large[:min(len(large), e.questions)] {
		switch v := e.m.Explain(w.Framework, w.Role, r.info.ID); {
		case v.Gate == 0 && v.Offer.Quantities().Contains(w.Unit):
			return fmt.Sprintf("%s has room for it, and nothing prevents an offer", r.info.Hostname), false
		case !e.m.isOffered(r.agent):
			away = cmp.Or(away, fmt.Sprintf("%s is large enough, but %s", r.info.Hostname, e.m.whyNotOffered(r.info.ID)))
		case v.Gate == offer.GateConstraints:
			unfit = cmp.Or(unfit, "no agent that is large enough meets its constraints")
		case v.Gate == offer.GateScarce || v.Gate == offer.GateRegion:
			unfit = fmt.Sprintf("on %s: %s", r.info.Hostname, v.Reason)
		case !r.unused.Contains(w.Unit):
			busy = cmp.Or(busy, fmt.Sprintf("other tasks use the resources: it needs %s, and %s has only %s free", w.Unit, r.info.Hostname, lack(r.unused, w.Unit)))
		case withheld == "":
			withheld = e.withheld(r, w, v)
		}
	}
	if passing := cmp.Or(withheld, busy); passing != "" {
		return cmp.Or(limit, passing), false
	}
	byAmount := slices.ContainsFunc(f.info.Constraints[w.Role], func(g offer.ConstraintGroup) bool { return !g.AtLeast.IsEmpty() || g.ReservedOnly })
	return cmp.Or(away, unfit), away == "" && allHere && !byAmount && len(large) <= e.questions
}

// withheld says why the framework does not get an agent that has room for it.
func (e *explainer) withheld(r room, w WaitingRow, v offer.Verdict) string {
	books, _ := e.m.alloc.Agent(r.info.ID)
	switch {
	case !books.Free.AllocatableTo(w.Role).Quantities().Contains(w.Unit):
		return fmt.Sprintf("the free resources of %s are offered to a framework that has not answered yet", r.info.Hostname)
	case v.Gate == offer.GateKept: // the allocator's sentence names a framework that the reader may not be allowed to see
		return fmt.Sprintf("%s has room, but it is kept for a larger task that waits, too", r.info.Hostname)
	case (v.Gate == 0 || v.Gate == offer.GateHint || v.Gate == offer.GateHeadroom) && e.m.alloc.Metrics().Unmet > 0:
		return fmt.Sprintf("the free resources of %s are held back for the guarantees of other roles", r.info.Hostname)
	}
	return fmt.Sprintf("on %s: %s", r.info.Hostname, v.Reason)
}

// atLimit names the limit, of the role or of a role above it, that leaves no room for one task; "" if there is none.
func (e *explainer) atLimit(large []room, w WaitingRow) (reason string, never bool) {
	for _, r := range append([]role.Name{w.Role}, w.Role.Ancestors()...) {
		for name, limit := range e.roles[r].Limit.All() {
			need, reserved := w.Unit.Get(name), resource.Scalar(0)
			if need > max(limit, e.roles[w.Role.Top()].Reserved.Get(name)) {
				return fmt.Sprintf("it needs %s:%v, and role %q has a limit of %s:%v", name, need, r, name, limit), true
			}
			for _, a := range large { // reservations count for the limit already
				reserved = max(reserved, a.reserved.Get(name))
			}
			books, _ := e.m.alloc.QuotaMetrics(r, name)
			if reason == "" && (need > max(limit-books.Consumed, 0)+reserved || w.Unit.IsEmpty() && books.Consumed >= limit && reserved == 0) {
				reason = fmt.Sprintf("role %q is at its limit of %s:%v, and uses %s:%v", r, name, limit, name, books.Consumed)
			}
		}
	}
	return reason, false
}

// tooSmall says why no agent could hold one task, even if it were empty.
func tooSmall(rooms []room, w WaitingRow) string {
	best, missing := rooms[0], w.Unit.Len()+1
	for _, r := range rooms {
		if r.agent.total.Quantities().Contains(w.Unit) {
			return fmt.Sprintf("it needs %s, and reservations for other roles leave only %s of %s", w.Unit, lack(r.total, w.Unit), r.info.Hostname)
		}
		if n := w.Unit.Sub(r.total).Len(); n < missing || n == missing && w.Unit.Sub(best.total).Contains(w.Unit.Sub(r.total)) {
			best, missing = r, n
		}
	}
	return fmt.Sprintf("no agent is large enough: it needs %s, and %s has only %s", w.Unit, best.info.Hostname, lack(best.total, w.Unit))
}

// lack lists the amounts of has that are below those of need.
func lack(has, need resource.Quantities) (text string) {
	for name := range need.Sub(has).All() {
		if text != "" {
			text += ";"
		}
		text += fmt.Sprintf("%s:%v", name, has.Get(name))
	}
	return text
}

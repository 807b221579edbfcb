package console

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/admin"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// whatIfForm has what the form of a question starts from.
type whatIfForm struct {
	Role    string   `json:"role"`
	Present setting  `json:"present"` // of Role
	Roles   []string `json:"roles"`   // to choose from
	Agents  []string `json:"agents"`
}

func (f *feed) whatIfForm(q query) any {
	if !f.whole {
		return refusedView{Refused: errPartly.Error()}
	}

	var roles, agents []string
	for _, r := range f.roles.rows {
		roles = append(roles, string(r.Role))
	}
	for id := range f.books.agents { // any order: they are sorted
		agents = append(agents, f.books.place(id))
	}

	choices := func(all []string, typed string) []string {
		all = slices.DeleteFunc(all, func(name string) bool { return !strings.Contains(name, typed) })
		return cut(all, defaultRows, strings.Compare, itself).Rows
	}

	present, _ := findRole(f.roles.rows, role.Name(strings.TrimSpace(q.role)))
	return whatIfForm{Role: q.role, Present: settingOf(present), Roles: choices(roles, q.role), Agents: choices(agents, q.agent)}
}

// preview is the answer to a question.
type preview struct {
	At     int64           `json:"at"`
	Shares list[shareRow]  `json:"shares"` // those that change most come first
	Offers list[changeRow] `json:"offers"`
	Change *changePreview  `json:"change,omitempty"`
	Loss   *lossPreview    `json:"loss,omitempty"`
}

// changePreview is a change of a role that the page can make.
type changePreview struct {
	Role    role.Name `json:"role"`
	Unknown bool      `json:"unknown"` // nothing names the role yet
	Before  setting   `json:"before"`
	After   setting   `json:"after"`
	Call    any       `json:"call"` // the browser sends it as it is
	Refusal string    `json:"refusal,omitempty"`
}

// lossPreview has what is lost with an agent.
type lossPreview struct {
	Agent   offer.AgentID `json:"agent"`
	Place   string        `json:"place"`
	Tasks   int           `json:"tasks"`
	Volumes int           `json:"volumes"`
}

// shareRow has the fair share of a role, before and after a change.
type shareRow struct {
	Role   role.Name `json:"role"`
	Before fairShare `json:"before"`
	After  fairShare `json:"after"`
}

type fairShare struct {
	Share   float64            `json:"share"`
	Amounts map[string]float64 `json:"amounts"`
}

// changeRow is a framework whose offers on one agent would change.
type changeRow struct {
	Framework string             `json:"framework"`
	Name      string             `json:"name"`
	Role      string             `json:"role"`
	Agent     string             `json:"agent"`
	Before    map[string]float64 `json:"before"`
	After     map[string]float64 `json:"after"`
}

// whatIf answers a question. It changes only a copy of the allocator.
func (c *Console) whatIf(w http.ResponseWriter, r *http.Request) {
	f, err := c.watch(mesosv1.Principal(r.Context()))
	if err != nil {
		answer(w, nil, http.StatusServiceUnavailable, err)
		return
	}
	defer c.leave(f)

	if err := f.await(r.Context()); err != nil {
		answer(w, nil, http.StatusServiceUnavailable, err)
		return
	}

	p, err := f.whatIf(r.Context(), r.URL.Query())
	if errors.Is(err, errPartly) {
		answer(w, nil, http.StatusForbidden, err)
	} else {
		answer(w, p, http.StatusBadRequest, err)
	}
}

func (f *feed) whatIf(ctx context.Context, form url.Values) (p preview, err error) {
	a, done, err := f.allocator(ctx)
	if err != nil {
		return p, err
	}
	defer done()

	visible, err := f.node.Ask(ctx, f.principal, msg.GetRoles{})
	if err != nil {
		return p, err
	}
	roles := visible.(master.RolesResult).Roles

	q, open, err := f.readQuestion(form, a)
	if err != nil {
		return p, err
	}

	if p.Change, err = q.previewChange(roles, a.Roles()); err != nil {
		return p, err
	}

	changes, err := q.changedOffers(a, open) // slow, so without the lock
	if err != nil {
		return p, err
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	if f.books == nil {
		return p, errors.New(f.problem)
	}

	p.Offers = cut(changes, defaultRows, compareChanges, f.books.changeRow)
	if q.lost != "" {
		p.Loss = &lossPreview{q.lost, f.books.place(q.lost), f.books.running[q.lost], len(f.roles.volumes[q.lost])}
	}

	before := f.presentScene()
	before.roles = roles
	p.Shares = f.changedShares(before, f.books.sceneAfter(before, q))
	p.At = time.Now().UnixMilli()
	return p, nil
}

// readQuestion is parseQuestion under the lock. It also returns the open offers.
func (f *feed) readQuestion(form url.Values, a *offer.Allocator) (q question, open []offer.OfferID, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.books == nil {
		return q, nil, errors.New(f.problem)
	}

	q, err = f.books.parseQuestion(form, a)
	return q, f.books.numbers(), err
}

// previewChange returns nil for a question about an agent.
func (q question) previewChange(visible, all []offer.RoleReport) (*changePreview, error) {
	if q.call == nil {
		return nil, nil
	}

	_, isVisible := findRole(visible, q.before.Role)
	if _, exists := findRole(all, q.before.Role); exists && !isVisible {
		return nil, errPartly
	}

	p := &changePreview{Role: q.before.Role, Unknown: !isVisible, Before: settingOf(q.before), After: settingOf(q.after), Call: q.call}
	if q.refusal != nil {
		p.Refusal = q.refusal.Error()
	}
	return p, nil
}

// changedOffers first rescinds the open offers of a, so that all resources without a task are offered again.
func (q question) changedOffers(a *offer.Allocator, open []offer.OfferID) ([]offer.Change, error) {
	now := offer.Time(time.Now().UnixNano())
	for _, id := range open {
		if _, isOpen := a.Outstanding(id); isOpen {
			if err := a.Withdraw(now, id); err != nil {
				return nil, err
			}
		}
	}

	diff, err := a.WhatIf(now, func(a *offer.Allocator) error { return q.try(now, a) })
	return diff.Changes, err
}

func compareChanges(x, y offer.Change) int {
	return cmp.Or(cmp.Compare(x.Role, y.Role), cmp.Compare(x.Framework, y.Framework), compareIDs(string(x.Agent), string(y.Agent)))
}

func (b *books) changeRow(x offer.Change) changeRow {
	row := changeRow{Framework: string(x.Framework), Name: b.frameworks[x.Framework].Info.Name, Role: string(x.Role), Agent: "the new agent",
		Before: scalarsOf(x.Before), After: scalarsOf(x.After)}
	if x.Agent != newAgent {
		row.Agent = b.place(x.Agent)
	}
	return row
}

// sceneAfter applies a question to a scene. The tasks of a lost agent stay in the demand of their roles.
func (b *books) sceneAfter(before scene, q question) scene {
	total, usable := maps.Clone(before.total), maps.Clone(before.usable)
	total.plus(amountsOf(q.added))
	usable.plus(amountsOf(q.added))
	for _, lost := range b.fillsOf(q.lost) {
		total.add(lost.Name, -lost.Total)
		usable.add(lost.Name, lost.Closed-lost.Total)
	}

	after := scene{supply: newSupply(total, usable), roles: q.applyTo(before.roles, b.agents[q.lost].Total)}

	agentsBefore, agentsAfter := []resource.Resources{}, []resource.Resources{q.added}
	for id, a := range b.agents { // any order: one is enough
		agentsBefore = append(agentsBefore, a.Total)
		if id != q.lost && b.stateOf(id) == admin.Active {
			agentsAfter = append(agentsAfter, a.Total)
		}
	}

	// The master knows more causes than sizes and limits. Its word counts, unless the question changes these.
	after.canStart = func(name role.Name, tasks master.WaitingKind) bool {
		if !tasks.Never {
			return q.lost == "" || fitsOne(agentsAfter, name, tasks.Unit)
		}

		fitsBefore := fitsOne(agentsBefore, name, tasks.Unit) && isWithinLimits(before.roles, name, tasks.Unit)
		return !fitsBefore && fitsOne(agentsAfter, name, tasks.Unit) && isWithinLimits(after.roles, name, tasks.Unit)
	}
	return after
}

func fitsOne(agents []resource.Resources, name role.Name, unit resource.Quantities) bool {
	return slices.ContainsFunc(agents, func(total resource.Resources) bool { return total.AllocatableTo(name).ContainsQuantities(unit) })
}

func isWithinLimits(roles []offer.RoleReport, name role.Name, unit resource.Quantities) bool {
	return !slices.ContainsFunc(roles, func(r offer.RoleReport) bool { return name.IsWithin(r.Role) && !r.Limit.ContainsQuantities(unit) })
}

// applyTo returns the roles after the change. lost has the resources of a lost agent.
func (q question) applyTo(roles []offer.RoleReport, lost resource.Resources) []offer.RoleReport {
	roles = slices.Clone(roles)
	if _, exists := findRole(roles, q.after.Role); !exists && q.after.Role != "" {
		roles = append(roles, q.after)
	}

	lostReservations, addedReservations := lost.Reservations(), q.added.Reservations()
	for i := range roles {
		r := &roles[i]
		if r.Role == q.after.Role {
			r.Weight, r.Guarantee, r.Limit = q.after.Weight, q.after.Guarantee, q.after.Limit
		}

		r.Reserved = r.Reserved.Sub(reservedBelow(lostReservations, r.Role)).Add(reservedBelow(addedReservations, r.Role))
	}
	return roles
}

func reservedBelow(reservations map[role.Name]resource.Resources, name role.Name) (sum resource.Quantities) {
	for owner, reserved := range reservations { // any order: it adds
		if owner.IsWithin(name) {
			sum = sum.Add(reserved.ScalarQuantities())
		}
	}
	return sum
}

func (f *feed) changedShares(before, after scene) list[shareRow] {
	earlier := map[role.Name]fairShare{}
	for _, n := range f.roleTree(before).descendants(byName) {
		earlier[n.Role] = before.fairShare(n.fair)
	}

	var rows []shareRow
	for _, n := range f.roleTree(after).descendants(byName) {
		rows = append(rows, shareRow{Role: n.Role, Before: earlier[n.Role], After: after.fairShare(n.fair)})
	}

	change := func(r shareRow) float64 { return math.Abs(r.After.Share - r.Before.Share) }
	order := func(x, y shareRow) int { return cmp.Or(cmp.Compare(change(y), change(x)), cmp.Compare(x.Role, y.Role)) }
	return cut(rows, defaultRows, order, itself)
}

// fairShare rounds p, to drop the error of the search.
func (s supply) fairShare(p part) fairShare {
	fair := fairShare{Share: math.Round(p.share()*1e9) / 1e9, Amounts: map[string]float64{}}
	for i, name := range s.names {
		if amount := math.Round(p[i]*s.total[name].Float()*10) / 10; amount > 0 {
			fair.Amounts[name] = amount
		}
	}
	return fair
}

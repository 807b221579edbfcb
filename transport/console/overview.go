package console

import (
	"cmp"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

type overview struct {
	Roles   list[roleRow] `json:"roles"`
	Failed  list[taskRow] `json:"failed"`  // the latest failed tasks
	Waiting int           `json:"waiting"` // tasks, by the hints
}

// roleRow is a role together with all roles below it. Shares are dominant shares, from 0 to 1.
type roleRow struct {
	Role       string             `json:"role"`
	Depth      int                `json:"depth"`
	Weight     float64            `json:"weight"`
	Share      float64            `json:"share"`   // as proffer roles prints it: with offers and idle reservations, and without Borrowed
	Used       float64            `json:"used"`    // the share of regular tasks
	Offered    float64            `json:"offered"` // Used, with offers
	Fair       float64            `json:"fair"`    // 0: it asks for nothing
	Allocated  map[string]float64 `json:"allocated"`
	Reserved   map[string]float64 `json:"reserved"`
	Guarantee  map[string]float64 `json:"guarantee"`
	Limit      map[string]float64 `json:"limit"`
	Excess     map[string]float64 `json:"excess,omitempty"` // what Allocated has above Limit
	Frameworks int                `json:"frameworks"`
	Declining  int                `json:"declining"` // frameworks without a hint that declined offers; they may wait for larger ones
	Waiting    list[clientRow]    `json:"waiting"`   // the longest wait first
	Users      list[userRow]      `json:"users"`     // of the role itself, the largest share first

	Borrowed    map[string]float64 `json:"borrowed,omitempty"` // the part of Allocated that preemptible work has
	WithLoans   float64            `json:"withLoans"`          // the share of all tasks
	Preemptions uint64             `json:"preemptions,omitempty"`
}

// userRow has what the tasks of one user hold in a role.
type userRow struct {
	Name      string             `json:"name"`
	Share     float64            `json:"share"`
	Allocated map[string]float64 `json:"allocated"`
}

const (
	maxClients = 5  // of a role
	maxUsers   = 20 // of a role
	maxFailed  = 5
)

func (f *feed) overview(q query) overview {
	o := overview{Failed: f.taskRows(query{state: taskFailed, limit: maxFailed})}
	for client, w := range f.roles.waiting { // any order: it is a sum
		if f.books.frameworks[client.framework].State == master.FrameworkConnected {
			o.Waiting += w.Count
		}
	}

	present := f.presentScene()
	shown, matching := f.roleTree(present).find(q)
	users := f.books.usersByRole(present.total)
	o.Roles = list[roleRow]{Rows: []roleRow{}, Total: matching}
	for _, r := range shown {
		o.Roles.Rows = append(o.Roles.Rows, f.roleRow(r, users[r.Role], present.supply))
	}
	return o
}

func (f *feed) roleRow(r *roleNode, users []userRow, s supply) roleRow {
	if len(users) == 1 && users[0].Name == "" { // its row would only repeat that of the role
		users = nil
	}

	regular := r.Allocated.Sub(r.Borrowed)
	return roleRow{
		Role:        string(r.Role),
		Depth:       strings.Count(string(r.Role), "/"),
		Weight:      r.Weight,
		Share:       r.Share,
		Used:        dominant(regular, s.total),
		Offered:     dominant(regular.Add(r.Offered), s.total),
		Fair:        s.fairShare(r.fair).Share,
		Allocated:   quantities(r.Allocated),
		Reserved:    quantities(r.Reserved),
		Guarantee:   quantities(r.Guarantee),
		Limit:       limits(r.Limit),
		Excess:      excess(r.Allocated, r.Limit),
		Frameworks:  len(r.Frameworks),
		Declining:   r.declining,
		Waiting:     cut(r.waiting, maxClients, compareClients, itself),
		Users:       cut(users, maxUsers, compareUsers, itself),
		Borrowed:    quantities(r.Borrowed),
		WithLoans:   dominant(r.Allocated, s.total),
		Preemptions: f.roles.preemptions[r.Role],
	}
}

// excess returns the use above a limit. Tasks outlive a lowered limit, and under Mesos's rules a limit does not bind sub-roles.
func excess(used resource.Quantities, limits resource.Limits) map[string]float64 {
	above := map[string]float64{}
	for name, limit := range limits.All() {
		if amount := used.Get(name); amount > limit {
			above[name] = (amount - limit).Float()
		}
	}
	return above
}

func compareUsers(x, y userRow) int {
	return cmp.Or(cmp.Compare(y.Share, x.Share), cmp.Compare(x.Name, y.Name))
}

// usersByRole returns the users whose tasks hold resources, in any order.
func (b *books) usersByRole(total amounts) map[role.Name][]userRow {
	type member struct {
		role role.Name
		name string
	}
	type place struct {
		member
		agent offer.AgentID
	}

	held := map[member]resource.Quantities{}
	shared := map[place]resource.Resources{} // each volume counts once
	for _, t := range b.tasks {
		if !holds(t) {
			continue
		}

		m := member{t.Role, cmp.Or(b.frameworks[t.Framework].Info.Principal, t.User)}
		held[m] = held[m].Add(t.Resources.NonShared().ScalarQuantities())
		if volumes := t.Resources.Shared(); !volumes.IsEmpty() {
			where := place{m, t.Agent}
			shared[where] = shared[where].Add(volumes)
		}
	}

	for where, volumes := range shared {
		held[where.member] = held[where.member].Add(volumes.ScalarQuantities())
	}

	rows := map[role.Name][]userRow{}
	for m, q := range held {
		rows[m.role] = append(rows[m.role], userRow{m.name, dominant(q, total), quantities(q)})
	}
	return rows
}

// dominant returns the dominant share of q: the largest share of any resource in total.
func dominant(q resource.Quantities, total amounts) (share float64) {
	for name, n := range q.All() {
		if total[name] > 0 {
			share = max(share, n.Float()/total[name].Float())
		}
	}
	return share
}

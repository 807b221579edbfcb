package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

type overview struct {
	Roles  list[roleRow] `json:"roles"`
	Failed list[taskRow] `json:"failed"` // the latest failed tasks
	Sample int64         `json:"sample"` // time of the latest sample of the history
}

// roleRow is a role together with all roles below it. Shares are dominant shares, from 0 to 1.
type roleRow struct {
	Role       string             `json:"role"`
	Depth      int                `json:"depth"`
	Weight     float64            `json:"weight"`
	Share      float64            `json:"share"`   // used
	Offered    float64            `json:"offered"` // used and offered
	Fair       float64            `json:"fair"`    // 0: it asks for nothing
	Allocated  map[string]float64 `json:"allocated"`
	Reserved   map[string]float64 `json:"reserved"`
	Guarantee  map[string]float64 `json:"guarantee"`
	Limit      map[string]float64 `json:"limit"`
	Frameworks int                `json:"frameworks"`
	Declining  int                `json:"declining"` // frameworks without a hint that declined offers; they may wait for larger ones
	Waiting    list[clientRow]    `json:"waiting"`   // the longest wait first
	Users      list[userRow]      `json:"users"`     // of the role itself, the largest share first

	Borrowed    map[string]float64 `json:"borrowed,omitempty"` // the part of Allocated that preemptible work has
	Regular     float64            `json:"regular"`            // Share without that
	Preemptions uint64             `json:"preemptions,omitempty"`
}

// userRow has what the tasks of one user hold in a role.
type userRow struct {
	Name      string             `json:"name"`
	Share     float64            `json:"share"`
	Allocated map[string]float64 `json:"allocated"`
}

const (
	maxRoles   = 500
	maxClients = 5  // of a role
	maxUsers   = 20 // of a role
	maxFailed  = 5
)

func (f *feed) overview(sample int64) overview {
	total := amounts{}
	for _, a := range f.books.agents {
		for name, q := range a.Total.ScalarQuantities().All() {
			total.add(name, q)
		}
	}
	rows := slices.Clone(f.roles.rows)
	fair := fairShares(rows)
	waiting, declining := map[role.Name][]clientRow{}, map[role.Name]int{}
	for k := range f.roles.clients {
		if c := f.client(k); c.waits() {
			waiting[k.role] = append(waiting[k.role], c)
		} else if c.State == clientDeclined {
			declining[k.role]++
		}
	}
	o, users := overview{Sample: sample}, f.books.usersByRole(total)
	o.Roles = cut(rows, maxRoles, func(x, y offer.RoleReport) int { return compareInTree(x.Role, y.Role) }, func(r offer.RoleReport) roleRow {
		row := roleRow{Role: string(r.Role), Depth: strings.Count(string(r.Role), "/"), Weight: r.Weight, Share: dominant(r.Allocated, total),
			Offered: dominant(r.Allocated.Add(r.Offered), total), Fair: fair[r.Role], Allocated: quantities(r.Allocated),
			Reserved: quantities(r.Reserved), Guarantee: quantities(r.Guarantee), Limit: limits(r.Limit), Frameworks: len(r.Frameworks),
			Declining: declining[r.Role], Borrowed: quantities(r.Borrowed), Regular: dominant(r.Allocated.Sub(r.Borrowed), total),
			Preemptions: f.roles.preemptions[r.Role]}
		row.Waiting = cut(waiting[r.Role], maxClients, compareClients, func(c clientRow) clientRow { return c })
		row.Users = cut(users[r.Role], maxUsers, func(x, y userRow) int {
			return cmp.Or(cmp.Compare(y.Share, x.Share), cmp.Compare(x.Name, y.Name))
		}, func(u userRow) userRow { return u })
		return row
	})
	o.Failed = f.books.taskRows(query{state: taskFailed, limit: maxFailed})
	return o
}

// usersByRole returns the users whose tasks hold resources, in any order.
func (b *books) usersByRole(total amounts) map[role.Name][]userRow {
	type member struct {
		role role.Name
		name string
	}
	held := map[member]resource.Quantities{}
	for _, t := range b.tasks {
		if holds(t) {
			m := member{t.Role, cmp.Or(b.frameworks[t.Framework].Info.Principal, t.User)}
			held[m] = held[m].Add(t.Resources.ScalarQuantities())
		}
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

// fairShares divides the cluster by weight among the active roles, at each level of the tree. A role is active if it wants or has resources.
func fairShares(rows []offer.RoleReport) map[role.Name]float64 {
	active := map[role.Name]bool{}
	for _, r := range rows {
		if len(r.Frameworks) > 0 || !r.Allocated.IsEmpty() {
			for name := r.Role; name != ""; name = above(name) {
				active[name] = true
			}
		}
	}
	weights := map[role.Name]float64{} // of the active roles below a role
	for _, r := range rows {
		if active[r.Role] {
			weights[above(r.Role)] += r.Weight
		}
		if len(r.Frameworks) > 0 { // the role's own frameworks share with the roles below it
			weights[r.Role]++
		}
	}
	fair := map[role.Name]float64{"": 1}
	slices.SortFunc(rows, func(x, y offer.RoleReport) int { return compareInTree(x.Role, y.Role) }) // a role comes before the roles below it
	for _, r := range rows {
		if active[r.Role] {
			fair[r.Role] = fair[above(r.Role)] * r.Weight / weights[above(r.Role)]
		}
	}
	return fair
}

// above returns the parent of a role, or "" if it has none.
func above(r role.Name) role.Name {
	i := strings.LastIndexByte(string(r), '/')
	return r[:max(i, 0)]
}

// compareInTree sorts each role before the roles below it, and these before its next sibling.
func compareInTree(x, y role.Name) int {
	return slices.Compare(strings.Split(string(x), "/"), strings.Split(string(y), "/"))
}

package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// fewRoles is the largest number of roles that are simply sorted by name. They fit on a screen, and their rows should not jump.
const fewRoles = 12

// roleNode is a role in the overview. Shares are dominant shares, from 0 to 1.
type roleNode struct {
	offer.RoleReport
	children []*roleNode

	// Of its own frameworks:
	waiting   []clientRow
	declining int
	asksFor   float64 // the share that they want in addition

	// With the roles below it:
	share        float64
	waitingTasks int // a framework without a hint counts as one
	fair         float64
}

// roleTree returns a root above all roles that the viewer may see.
func (f *feed) roleTree(total amounts) *roleNode {
	nodes := make(map[role.Name]*roleNode, len(f.roles.rows))
	for _, report := range f.roles.rows {
		nodes[report.Role] = f.roleNode(report, total)
	}

	root := &roleNode{fair: 1}
	for _, report := range f.roles.rows {
		parent := cmp.Or(nodes[above(report.Role)], root)
		parent.children = append(parent.children, nodes[report.Role])
	}

	root.addUpWaiting()
	root.shareOut(total)
	return root
}

func (f *feed) roleNode(report offer.RoleReport, total amounts) *roleNode {
	n := &roleNode{RoleReport: report, share: dominant(report.Allocated, total)}

	for _, id := range report.Frameworks {
		key := clientKey{id, report.Role}
		if _, visible := f.roles.clients[key]; !visible {
			n.asksFor = everything
			continue
		}

		client := f.client(key)
		if client.waits() {
			n.waiting = append(n.waiting, client)
			n.waitingTasks += max(client.Tasks, 1)
		} else if client.State == clientDeclined {
			n.declining++
		}
		n.asksFor += client.asksFor(f.roles.waiting[key].Unit, total)
	}
	return n
}

// asksFor returns the share that the waiting tasks of c need, if each needs unit.
func (c clientRow) asksFor(unit resource.Quantities, total amounts) float64 {
	switch {
	case c.State == clientAway || c.State == clientContent:
		return 0
	case c.Tasks == 0: // it gives no hint
		return everything
	}
	return float64(c.Tasks) * dominant(unit, total)
}

func (n *roleNode) addUpWaiting() int {
	for _, child := range n.children {
		n.waitingTasks += child.addUpWaiting()
	}
	return n.waitingTasks
}

// descendants returns the roles below n, each before its children. Siblings have the given order.
func (n *roleNode) descendants(order func(x, y *roleNode) int) (all []*roleNode) {
	for _, child := range slices.SortedFunc(slices.Values(n.children), order) {
		all = append(all, child)
		all = append(all, child.descendants(order)...)
	}
	return all
}

// find returns the roles to show for q, in the order of the tree, and the number of all that match. It prefers roles that wait.
func (n *roleNode) find(q query) (shown []*roleNode, total int) {
	all := n.descendants(byUrgency)
	if len(all) <= fewRoles {
		all = n.descendants(byName)
	}

	all = slices.DeleteFunc(all, func(r *roleNode) bool { return !q.finds(string(r.Role)) })
	if len(all) <= q.limit {
		return all, len(all)
	}

	last := first(all, q.limit, byUrgency)[q.limit-1]
	return slices.DeleteFunc(all, func(r *roleNode) bool { return byUrgency(r, last) > 0 }), len(all)
}

// byUrgency sorts by waiting tasks, and then by share. A role comes before its children, because its figures include theirs.
func byUrgency(x, y *roleNode) int {
	return cmp.Or(cmp.Compare(y.waitingTasks, x.waitingTasks), cmp.Compare(y.share, x.share), byName(x, y))
}

func byName(x, y *roleNode) int { return cmp.Compare(x.Role, y.Role) }

// above returns the parent of a role, or "" if it has none.
func above(r role.Name) role.Name {
	i := strings.LastIndexByte(string(r), '/')
	return r[:max(i, 0)]
}

package console

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/role"
)

// fewRoles is the largest number of roles that are simply sorted by name. They fit on a screen, and their rows should not jump.
const fewRoles = 12

// roleNode is a role in the overview.
type roleNode struct {
	offer.RoleReport
	children []*roleNode

	// Of its own frameworks:
	waiting   []clientRow
	declining int
	asksFor   []master.WaitingKind // the regular tasks that wait for resources, and could get them
	takesAll  bool                 // one gives no hint

	// With the roles below it:
	waitingTasks int // a framework without a hint counts as one
	fair         part
}

// A scene is a cluster to divide: the present one, or that of a question.
type scene struct {
	supply
	roles    []offer.RoleReport
	canStart func(role.Name, master.WaitingKind) bool
}

func (f *feed) presentScene() scene {
	return scene{
		supply:   f.books.supply(),
		roles:    f.roles.rows,
		canStart: func(_ role.Name, tasks master.WaitingKind) bool { return !tasks.Never },
	}
}

// roleTree returns a root above all roles of a scene.
func (f *feed) roleTree(s scene) *roleNode {
	nodes := make(map[role.Name]*roleNode, len(s.roles))
	for _, report := range s.roles {
		nodes[report.Role] = f.roleNode(report, s)
	}

	root := &roleNode{fair: s.partOf(maps.All(s.usable))}
	for _, report := range s.roles {
		parent := cmp.Or(nodes[above(report.Role)], root)
		parent.children = append(parent.children, nodes[report.Role])
	}

	root.addUpWaiting()
	root.shareOut(s.supply)
	return root
}

func (f *feed) roleNode(report offer.RoleReport, s scene) *roleNode {
	n := &roleNode{RoleReport: report}

	for _, id := range report.Frameworks {
		key := clientKey{id, report.Role}
		metrics, visible := f.roles.clients[key]
		if !visible {
			n.takesAll = true
			continue
		}

		client := f.client(key)
		if client.waits() {
			n.waiting = append(n.waiting, client)
			n.waitingTasks += max(client.Tasks, 1)
		} else if client.State == clientDeclined {
			n.declining++
		}

		switch {
		case client.State == clientAway, metrics.Suppressed, f.borrows(id):
		case !metrics.Hinted:
			n.takesAll = n.takesAll || !client.Never
		default:
			for _, tasks := range kindsOf(f.roles.waiting[key]) {
				if s.canStart(report.Role, tasks) {
					n.asksFor = append(n.asksFor, tasks)
				}
			}
		}
	}
	return n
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
	return cmp.Or(cmp.Compare(y.waitingTasks, x.waitingTasks), cmp.Compare(y.Share, x.Share), byName(x, y))
}

func byName(x, y *roleNode) int { return cmp.Compare(x.Role, y.Role) }

// above returns the parent of a role, or "" if it has none.
func above(r role.Name) role.Name {
	i := strings.LastIndexByte(string(r), '/')
	return r[:max(i, 0)]
}

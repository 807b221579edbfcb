package pool

import (
	"log/slog"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/internal/protocol/quotanames"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// quotaNames finds quota on a name such as cpu, where the agents have cpus. Any name is valid, and quota may precede the agents, so
// such a name stays in doubt until an agent has one of the two. The queue bounds the number of names and roles.
type quotaNames struct {
	doubtful map[string]map[role.Name]bool // the roles whose quota has each name
	settled  map[string]bool               // an agent has had the name, or the warning was given
}

// misspelling is a warning that is logged after the pool is unlocked.
type misspelling struct {
	role role.Name
	name string
}

func newQuotaNames() quotaNames {
	return quotaNames{doubtful: map[string]map[role.Name]bool{}, settled: map[string]bool{}}
}

// refuseMisspelt returns an error for a name that the present agents show to be misspelt.
func refuseMisspelt(q *queue.Queue, configs []quota.Config) error {
	anyHas := func(name string) bool {
		return slices.ContainsFunc(q.Agents(), func(s queue.AgentStatus) bool { return !s.Agent.Total.Named(name).IsEmpty() })
	}

	for _, c := range configs {
		for _, name := range quotanames.Doubtful(c) {
			if !anyHas(name) && anyHas(resource.NearPredefined(name)) {
				return quotanames.Refusal(c, name)
			}
		}
	}
	return nil
}

// noteQuota is called when q has accepted configs.
func (n *quotaNames) noteQuota(q *queue.Queue, configs []quota.Config) []misspelling {
	for _, c := range configs {
		n.forget(c.Role)
		for _, name := range quotanames.Doubtful(c) {
			n.add(c.Role, name)
		}
	}
	if len(n.doubtful) == 0 {
		return nil
	}

	var totals []resource.Resources
	for _, status := range q.Agents() {
		totals = append(totals, status.Agent.Total)
	}
	return n.noteAgents(totals...)
}

func (n *quotaNames) forget(owner role.Name) {
	for name, owners := range n.doubtful { // any order: each name is independent
		delete(owners, owner)
		if len(owners) == 0 {
			delete(n.doubtful, name)
		}
	}
}

func (n *quotaNames) add(owner role.Name, name string) {
	if n.settled[name] {
		return
	}

	if n.doubtful[name] == nil {
		n.doubtful[name] = map[role.Name]bool{}
	}
	n.doubtful[name][owner] = true
}

// noteAgents settles the names that these agents decide. Earlier agents need no look: they would have settled them.
func (n *quotaNames) noteAgents(totals ...resource.Resources) (found []misspelling) {
	anyHas := func(name string) bool {
		return slices.ContainsFunc(totals, func(total resource.Resources) bool { return !total.Named(name).IsEmpty() })
	}

	for _, name := range slices.Sorted(maps.Keys(n.doubtful)) {
		switch {
		case anyHas(name):
		case anyHas(resource.NearPredefined(name)):
			owners := slices.Collect(maps.Keys(n.doubtful[name]))
			found = append(found, misspelling{role: slices.Min(owners), name: name})
		default:
			continue
		}

		delete(n.doubtful, name)
		n.settled[name] = true
	}
	return found
}

func logMisspellings(found []misspelling) {
	for _, m := range found {
		slog.Warn("pool: a quota names a resource that no agent has, so that part has no effect",
			"role", m.role, "resource", m.name, "cure", "write "+resource.NearPredefined(m.name))
	}
}

package console

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/admin"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A fill divides one resource of an agent, or of the cluster. Used, Offered, Idle, Closed and Free add up to Total.
type fill struct {
	Name    string          `json:"name"`
	Total   resource.Scalar `json:"total"`
	Used    resource.Scalar `json:"used"`
	Offered resource.Scalar `json:"offered"`
	Idle    resource.Scalar `json:"idle"`   // reserved, but neither used nor offered
	Closed  resource.Scalar `json:"closed"` // it would be free if its agent took tasks
	Free    resource.Scalar `json:"free"`

	Over     resource.Scalar `json:"over,omitempty"`     // what tasks hold beyond Total, until preempted ones have ended
	Borrowed resource.Scalar `json:"borrowed,omitempty"` // only in the cluster's fills
}

func (f *fill) add(other fill) {
	f.Total += other.Total
	f.Used += other.Used
	f.Offered += other.Offered
	f.Idle += other.Idle
	f.Closed += other.Closed
	f.Free += other.Free
	f.Over += other.Over
}

func compareFills(x, y fill) int { return compareNames(x.Name, y.Name) }

// fillsOf returns the fills of a registered agent, in any order.
func (b *books) fillsOf(id offer.AgentID) (fills []fill) {
	total, used, offered := newUse(), cmp.Or(b.used[id], nothing), cmp.Or(b.offered[id], nothing)
	total.add(id, b.agents[id].Total, 1)
	takesTasks := b.stateOf(id) == admin.Active

	for name, left := range total.all {
		take := func(amount resource.Scalar) resource.Scalar {
			amount = max(min(amount, left), 0)
			left -= amount
			return amount
		}

		f := fill{Name: name, Total: left}
		f.Used = take(used.all[name])
		f.Offered = take(offered.all[name])
		f.Idle = take(total.reserved[name] - used.reserved[name] - offered.reserved[name])
		f.Over = used.all[name] - f.Used

		if takesTasks {
			f.Free = left
		} else {
			f.Closed = left
		}
		fills = append(fills, f)
	}
	return fills
}

// fills adds up all agents.
func (b *books) fills() []fill {
	sums := map[string]*fill{}
	for id := range b.agents { // any order: it adds
		for _, f := range b.fillsOf(id) {
			if sums[f.Name] == nil {
				sums[f.Name] = &fill{Name: f.Name}
			}
			sums[f.Name].add(f)
		}
	}

	fills := []fill{}
	for _, name := range slices.SortedFunc(maps.Keys(sums), compareNames) {
		fills = append(fills, *sums[name])
	}
	return fills
}

func (b *books) supply() supply {
	total, usable := amounts{}, amounts{}
	for _, f := range b.fills() {
		total.add(f.Name, f.Total)
		usable.add(f.Name, f.Total-f.Closed)
	}
	return newSupply(total, usable)
}

// stateOf returns the state of any agent, as proffer agents names it.
func (b *books) stateOf(id offer.AgentID) string {
	a, isRegistered := b.agents[id]
	if !isRegistered {
		return b.away[id].state
	}

	isUsed := b.running[id] > 0 || len(cmp.Or(b.used[id], nothing).all) > 0
	return admin.AgentState(a, isUsed)
}

// agentIDs returns the agents in all states, in any order.
func (b *books) agentIDs() []offer.AgentID {
	return slices.AppendSeq(slices.Collect(maps.Keys(b.agents)), maps.Keys(b.away))
}

// shortID returns the end of an agent's id, which the commands accept, too.
func shortID(id offer.AgentID) string { return string(id)[strings.LastIndexByte(string(id), '-')+1:] }

// place returns a readable name of an agent: its host, and the end of its id.
func (b *books) place(id offer.AgentID) string {
	if host := b.hostOf(id); host != "" {
		return host + " " + shortID(id)
	}
	return shortID(id)
}

// inTrouble stands beside the states of agents. An agent in any state can have a trouble.
const inTrouble = "trouble"

// agentGroup has the agents of one state.
type agentGroup struct {
	Count int    `json:"count"`
	Only  string `json:"only,omitempty"` // the place of the agent, if there is only one
}

func (f *feed) groupAgents() map[string]agentGroup {
	groups := map[string]agentGroup{}
	add := func(state string, id offer.AgentID) {
		g := agentGroup{Count: groups[state].Count + 1}
		if g.Count == 1 {
			g.Only = f.books.place(id)
		}
		groups[state] = g
	}

	for _, id := range f.books.agentIDs() {
		add(f.books.stateOf(id), id)
		if f.roles.troubles[id] != "" {
			add(inTrouble, id)
		}
	}
	return groups
}

type agentRow struct {
	ID         string        `json:"id"`
	Host       string        `json:"host"`
	State      string        `json:"state"`
	Trouble    string        `json:"trouble,omitempty"`
	Maintained bool          `json:"maintained,omitempty"` // that is planned
	Resources  []fill        `json:"resources,omitempty"`  // none unless it is registered
	ForRoles   []reservedRow `json:"forRoles,omitempty"`
	Tasks      int           `json:"tasks"`
	Attributes string        `json:"attributes,omitempty"`
	Functions  []string      `json:"functions,omitempty"`
}

// agentRows returns the agents that need attention first, and the gone ones last.
func (f *feed) agentRows(q query) list[agentRow] {
	type entry struct {
		id   offer.AgentID
		host string
		rank int
	}

	var found []entry
	for _, id := range f.books.agentIDs() {
		host, state, hasTrouble := f.books.hostOf(id), f.books.stateOf(id), f.roles.troubles[id] != ""
		inState := q.state == "" || q.state == state || q.state == inTrouble && hasTrouble
		if !inState || !q.finds(string(id), host, state, f.books.agents[id].Info.Attributes.String()) {
			continue
		}

		e := entry{id: id, host: host}
		if state == admin.Gone {
			e.rank = 2
		} else if state == admin.Active && !hasTrouble {
			e.rank = 1
		}
		found = append(found, e)
	}

	order := func(x, y entry) int {
		return cmp.Or(cmp.Compare(x.rank, y.rank), cmp.Compare(x.host, y.host), compareIDs(string(x.id), string(y.id)))
	}
	return cut(found, q.limit, order, func(e entry) agentRow { return f.agentRow(e.id) })
}

func (f *feed) agentRow(id offer.AgentID) agentRow {
	b := f.books
	row := agentRow{ID: string(id), Host: b.hostOf(id), State: b.stateOf(id)}

	a, isRegistered := b.agents[id]
	if !isRegistered {
		return row
	}

	row.Trouble = f.roles.troubles[id]
	row.Maintained = !a.Window.IsZero()
	row.Resources = slices.SortedFunc(slices.Values(b.fillsOf(id)), compareFills)
	row.ForRoles = reservedRows(a.Total)
	row.Tasks = b.running[id]
	row.Functions, row.Attributes = taskmeta.SplitAttributes(a.Info.Attributes)
	return row
}

// reservedRow has the reservations of one role on an agent.
type reservedRow struct {
	Role    string             `json:"role"`
	Amounts map[string]float64 `json:"amounts"` // without the volumes
	Sets    []string           `json:"sets,omitempty"`
	Volumes int                `json:"volumes,omitempty"`
}

func reservedRows(total resource.Resources) (rows []reservedRow) {
	byRole := map[role.Name]resource.Resources{}
	for x := range total.Items() {
		if x.IsReserved() {
			byRole[x.Owner()] = byRole[x.Owner()].Add(x.Resources())
		}
	}

	for _, name := range slices.Sorted(maps.Keys(byRole)) {
		plain := byRole[name].Filter(func(r resource.Resource) bool { return !r.IsPersistentVolume() })
		rows = append(rows, reservedRow{string(name), scalarsOf(plain), setsOf(plain), byRole[name].PersistentVolumes().Len()})
	}
	return rows
}

type volumeRow struct {
	admin.Volume
	Agent offer.AgentID `json:"agent"`
	Host  string        `json:"host"`
	State string        `json:"state"` // of its agent
}

// volumeRows returns the volumes of the registered agents, sorted by role.
func (f *feed) volumeRows(q query) list[volumeRow] {
	var found []volumeRow
	for id, volumes := range f.roles.volumes { // any order: they are sorted
		for _, v := range volumes {
			row := volumeRow{Volume: v, Agent: id, Host: f.books.hostOf(id), State: f.books.stateOf(id)}
			if (q.agent == "" || q.agent == string(id)) && q.finds(v.ID, string(v.Role), row.Host) {
				found = append(found, row)
			}
		}
	}

	order := func(x, y volumeRow) int {
		return cmp.Or(cmp.Compare(x.Role, y.Role), cmp.Compare(x.ID, y.ID), cmp.Compare(x.Host, y.Host), cmp.Compare(x.Agent, y.Agent))
	}
	return cut(found, q.limit, order, itself)
}

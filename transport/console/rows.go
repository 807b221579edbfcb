package console

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

type agentRow struct {
	ID         string             `json:"id"`
	Host       string             `json:"host"`
	State      string             `json:"state"` // "" it is offered
	Trouble    string             `json:"trouble,omitempty"`
	Total      map[string]float64 `json:"total"`
	Used       map[string]float64 `json:"used"`
	Offered    map[string]float64 `json:"offered"`
	Reserved   map[string]float64 `json:"reserved"`
	Idle       map[string]float64 `json:"idle"`
	ForRoles   []reservedRow      `json:"forRoles,omitempty"`
	Tasks      int                `json:"tasks"`
	Attributes string             `json:"attributes,omitempty"`
	Functions  []string           `json:"functions,omitempty"`
	Since      int64              `json:"since,omitempty"`
}

// agentRows returns agents that are not registered first, then the others by host.
func (b *books) agentRows(q query) list[agentRow] {
	type entry struct{ id, host, away string }
	var found []entry
	for id, a := range b.agents {
		if q.finds(string(id), a.Info.Hostname, a.Info.Attributes.String()) {
			found = append(found, entry{string(id), a.Info.Hostname, ""})
		}
	}
	for id, a := range b.away {
		if q.finds(string(id), a.host, a.why) {
			found = append(found, entry{string(id), a.host, a.why})
		}
	}
	return cut(found, q.limit, func(x, y entry) int {
		return cmp.Or(-cmp.Compare(x.away, y.away), cmp.Compare(x.host, y.host), compareIDs(x.id, y.id))
	}, func(e entry) agentRow {
		if e.away != "" {
			return agentRow{ID: e.id, Host: e.host, State: e.away}
		}
		id := offer.AgentID(e.id)
		a, s := b.agents[id], b.sums(id)
		functions, attributes := taskmeta.SplitAttributes(a.Info.Attributes)
		return agentRow{ID: e.id, Host: e.host, State: agentState(a), Total: s.total.all.numbers(), Used: s.used.all.numbers(),
			Offered: s.offered.all.numbers(), Reserved: s.total.reserved.numbers(), Idle: s.idle.numbers(), Tasks: b.running[id],
			ForRoles: reservedRows(a.Total), Attributes: attributes, Functions: functions, Since: millis(a.Registered),
			Trouble: strings.Trim(a.Health.Sick+"\n"+a.Health.Trouble, "\n")}
	})
}

// reservedRow has the reservations of one role on an agent.
type reservedRow struct {
	Role    string             `json:"role"`
	Amounts map[string]float64 `json:"amounts"`
	Sets    []string           `json:"sets,omitempty"`
}

func reservedRows(total resource.Resources) (rows []reservedRow) {
	byRole := map[role.Name]resource.Resources{}
	for x := range total.Items() {
		if x.IsReserved() {
			byRole[x.Owner()] = byRole[x.Owner()].Add(x.Resources())
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byRole)) {
		rows = append(rows, reservedRow{string(name), scalarsOf(byRole[name]), setsOf(byRole[name])})
	}
	return rows
}

func agentState(a master.AgentReport) string {
	switch {
	case !a.Connected:
		return "disconnected"
	case a.Drain != nil:
		return a.Drain.String()
	case a.Deactivated:
		return "deactivated"
	case a.Health.Sick != "":
		return "sick"
	case !a.Window.IsZero():
		return "to be maintained"
	}
	return ""
}

// compareIDs sorts ids that end with a number by this number.
func compareIDs(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }

type taskRow struct {
	ID        string             `json:"id"`
	Name      string             `json:"name"`
	Function  string             `json:"function,omitempty"`
	Framework string             `json:"framework"`
	By        string             `json:"by"` // the framework's name
	User      string             `json:"user"`
	Command   string             `json:"command,omitempty"` // only addPrivateParts sets it, and Message
	Role      string             `json:"role"`
	Agent     string             `json:"agent"`
	Host      string             `json:"host"`
	State     string             `json:"state"`
	Group     string             `json:"group"`
	Reason    string             `json:"reason,omitempty"`
	Message   string             `json:"message,omitempty"`
	Healthy   *bool              `json:"healthy,omitempty"`
	Resources map[string]float64 `json:"resources"`
	Sets      []string           `json:"sets,omitempty"`
	Launched  int64              `json:"launched"`
	Changed   int64              `json:"changed"`

	task *master.TaskReport
}

// taskRows returns tasks, the latest change first.
func (b *books) taskRows(q query) list[taskRow] {
	var found []*master.TaskReport
	for t := range b.allTasks() {
		if q.state != "" && groupOf(t) != q.state || q.framework != "" && string(t.Framework) != q.framework ||
			q.agent != "" && string(t.Agent) != q.agent || q.role != "" && string(t.Role) != q.role || q.task != "" && string(t.ID) != q.task {
			continue
		}
		if q.text == "" || q.finds(string(t.ID), t.Name, b.functionOf(t), t.User, string(t.Role), b.frameworks[t.Framework].Info.Name, b.hostOf(t.Agent)) {
			found = append(found, t)
		}
	}
	return cut(found, q.limit, laterChange, b.taskRow)
}

func (b *books) functionOf(t *master.TaskReport) string {
	executor := b.executors[msg.ExecutorRef{Framework: t.Framework, Agent: t.Agent, Executor: t.Executor}]
	return taskmeta.FunctionName(t.Executor, executor.Info)
}

func laterChange(x, y *master.TaskReport) int {
	if c := cmp.Compare(changed(y), changed(x)); c != 0 { // comparing ids is slow, and rarely needed
		return c
	}
	return cmp.Or(-compareIDs(string(x.ID), string(y.ID)), cmp.Compare(x.Framework, y.Framework), cmp.Compare(x.Agent, y.Agent))
}

func changed(t *master.TaskReport) offer.Time {
	return max(t.Launched, t.Forwarded.Time, t.Unreachable)
}

// taskRow returns the row of a task for every viewer who may list it. See addPrivateParts.
func (b *books) taskRow(whole *master.TaskReport) taskRow {
	t := new(whole.Public())
	r := taskRow{ID: string(t.ID), Name: t.Name, Framework: string(t.Framework), By: b.frameworks[t.Framework].Info.Name, Role: string(t.Role),
		Agent: string(t.Agent), Host: b.hostOf(t.Agent), State: t.State.String(), Group: groupOf(t), Resources: scalarsOf(t.Resources),
		Launched: millis(t.Launched), Changed: millis(changed(t)), User: t.User, Sets: setsOf(t.Resources), Function: b.functionOf(t), task: whole}
	if t.Forwarded.Task != "" {
		r.Reason = string(t.Forwarded.Reason)
		r.Healthy = healthOf(t)
	}
	if t.Forwarded.Preempted() {
		r.State = "PREEMPTED"
	}
	return r
}

// healthOf returns the result of a task's health check. The last update may be from before a kill, or from an older agent, and so may
// call a task healthy that is ending.
func healthOf(t *master.TaskReport) *bool {
	healthy := t.Forwarded.Healthy
	isEnding := t.Killing || t.State != msg.TaskRunning
	if isEnding && healthy != nil && *healthy {
		return nil
	}
	return healthy
}

type frameworkRow struct {
	ID         string             `json:"id"`
	Name       string             `json:"name"`
	User       string             `json:"user"`
	State      string             `json:"state"`
	Roles      []clientRow        `json:"roles"`
	MoreRoles  int                `json:"moreRoles,omitempty"` // that Roles leaves out
	Held       map[string]float64 `json:"held"`
	Tasks      int                `json:"tasks"`
	Offers     int                `json:"offers"`
	Registered int64              `json:"registered"`
	TimeLimit  float64            `json:"time_limit,omitempty"` // of a proffer run, in seconds

	Preemptible bool `json:"preemptible,omitempty"`
}

// clientRow is a framework in one role.
type clientRow struct {
	Framework string `json:"framework"`
	Name      string `json:"name"`
	Role      string `json:"role"`
	State     string `json:"state"` // one of the states below
	Offers    int    `json:"offers"`
	Since     int64  `json:"since"`            // of its last offer, or since when it asks for one
	Tasks     int    `json:"tasks,omitempty"`  // that wait, by its hint
	Reason    string `json:"reason,omitempty"` // why it waits
	Never     bool   `json:"never,omitempty"`  // waiting does not help
}

// The states of a framework in a role.
const (
	clientAway     = "away"     // disconnected
	clientContent  = "content"  // it wants no offers
	clientDecides  = "decides"  // it has offers
	clientLimit    = "limit"    // its role is at its limit
	clientDeclined = "declined" // it declined offers recently
	clientWaits    = "waits"
)

func (f *feed) client(k clientKey) clientRow {
	c, fw := f.roles.clients[k], f.books.frameworks[k.framework]
	r := clientRow{Framework: string(k.framework), Name: fw.Info.Name, Role: string(k.role), State: clientWaits, Offers: c.Outstanding, Since: millis(c.Since)}
	why := f.roles.waiting[k]
	switch {
	case fw.State != master.FrameworkConnected:
		r.State = clientAway
	case c.Suppressed, c.Hinted && why.Count == 0:
		r.State = clientContent
	case c.Hinted && !c.AtLimit: // its tasks wait, whatever it does with offers
	case c.Outstanding > 0 && !c.Hinted:
		r.State = clientDecides
	case c.AtLimit:
		r.State = clientLimit
	case c.Filters > 0:
		r.State = clientDeclined
	}
	if r.waits() {
		r.Tasks, r.Reason, r.Never = why.Count, why.Reason, why.Never
	}
	return r
}

func (c clientRow) waits() bool { return c.State == clientWaits || c.State == clientLimit }

// frameworkRows returns frameworks, sorted by name.
func (f *feed) frameworkRows(q query) list[frameworkRow] {
	b := f.books
	tasks, offers := map[offer.FrameworkID]int{}, map[offer.FrameworkID]int{}
	for _, t := range b.tasks {
		if holds(t) {
			tasks[t.Framework]++
		}
	}
	for _, o := range b.offers {
		offers[o.Framework]++
	}
	var found []msg.FrameworkInfo
	for _, fw := range b.frameworks {
		if q.finds(string(fw.Info.ID), fw.Info.Name, fw.Info.User) {
			found = append(found, fw.Info)
		}
	}
	return cut(found, q.limit, func(x, y msg.FrameworkInfo) int {
		return cmp.Or(cmp.Compare(x.Name, y.Name), compareIDs(string(x.ID), string(y.ID)))
	}, func(i msg.FrameworkInfo) frameworkRow {
		r := frameworkRow{ID: string(i.ID), Name: i.Name, User: i.User, State: b.frameworks[i.ID].State.String(), Roles: []clientRow{},
			Held: cmp.Or(b.held[i.ID], nothing).all.numbers(), Tasks: tasks[i.ID], Offers: offers[i.ID],
			Registered: millis(b.frameworks[i.ID].Registered), TimeLimit: taskmeta.TimeLimitOf(i).Seconds(), Preemptible: i.Preemptible()}
		for _, name := range i.Roles {
			r.Roles = append(r.Roles, f.client(clientKey{i.ID, name}))
		}
		if len(r.Roles) > fewRoles {
			r.MoreRoles = len(r.Roles) - fewRoles
			r.Roles = first(r.Roles, fewRoles, compareClients)
		}
		return r
	})
}

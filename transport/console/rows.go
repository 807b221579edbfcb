package console

import (
	"cmp"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/admin"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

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
	Cause     string             `json:"cause,omitempty"` // in the page's own words; it comes before Message
	Message   string             `json:"message,omitempty"`
	Healthy   *bool              `json:"healthy,omitempty"`
	Resources map[string]float64 `json:"resources"`
	Sets      []string           `json:"sets,omitempty"`
	Volumes   []admin.Volume     `json:"volumes,omitempty"`
	Borrows   bool               `json:"borrows,omitempty"`
	Launched  int64              `json:"launched"`
	Changed   int64              `json:"changed"`

	task *master.TaskReport
}

// taskRows returns tasks, the latest change first.
func (f *feed) taskRows(q query) list[taskRow] {
	b := f.books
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

	rows := cut(found, q.limit, laterChange, b.taskRow)
	f.markLending(rows.Rows)
	return rows
}

// shorten cuts the messages in a list. The page of a task has the whole text.
func shorten(rows []taskRow) {
	const most = 200 // bytes

	for i, row := range rows {
		line, _, _ := strings.Cut(row.Message, "\n")
		if len(line) > most {
			line = strings.ToValidUTF8(line[:most], "")
		}
		if line != strings.TrimSpace(row.Message) && line != row.Message {
			rows[i].Message = line + " …"
		}
	}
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
	r.Volumes = admin.Volumes(t.Resources, t.Resources)
	if t.Forwarded.Task != "" {
		r.Cause = causeOf(t)
		r.Reason = string(t.Forwarded.Reason)
		r.Healthy = healthOf(t)
	}
	if t.Forwarded.Preempted() {
		r.State = "PREEMPTED"
	}
	return r
}

// healthOf returns the result of a task's health check. The last update may be from before a kill, and so may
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

	Kinds []kindRow `json:"kinds,omitempty"` // of the waiting tasks, if there are several
}

// kindRow has waiting tasks that need the same.
type kindRow struct {
	First  string             `json:"first,omitempty"` // the id of the earliest job, if its scheduler runs in this process
	Needs  map[string]float64 `json:"needs"`
	Tasks  int                `json:"tasks"`
	Reason string             `json:"reason"`
	Never  bool               `json:"never,omitempty"`
}

// maxKinds limits the kinds of one framework in a role.
const maxKinds = 5

// kindsOf also has an entry if all tasks are of one kind.
func kindsOf(w master.WaitingRow) []master.WaitingKind {
	if len(w.Kinds) > 0 {
		return w.Kinds
	}
	return []master.WaitingKind{{Unit: w.Unit, Count: w.Count, Reason: w.Reason, Never: w.Never}}
}

// kindRows prefers the word of the scheduler to that of the master, and the kinds that cannot start, because they need an operator.
func (f *feed) kindRows(key clientKey) (rows []kindRow) {
	all := f.roles.jobs[key]
	if all == nil {
		for _, k := range f.roles.waiting[key].Kinds {
			all = append(all, kindRow{Needs: quantities(k.Unit), Tasks: k.Count, Reason: k.Reason, Never: k.Never})
		}
	}

	for _, never := range []bool{true, false} {
		for _, k := range all {
			if k.Never == never && len(rows) < maxKinds {
				rows = append(rows, k)
			}
		}
	}
	return rows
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
	case (c.Suppressed || c.Hinted) && why.Count == 0:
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
		r.Kinds = f.kindRows(k)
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

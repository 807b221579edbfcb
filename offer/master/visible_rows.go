package master

import (
	"cmp"
	"maps"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// visible returns the part of a read's answer that its caller may see (docs/http.md §2).
func (m *Machine) visible(r Result, principal string) Result {
	if m.cfg.Authorize == nil {
		return r
	}
	v := viewer{m, principal, map[Request]bool{}}
	switch r := r.(type) {
	case StateResult:
		return StateResult{v.tasks(r.Tasks), v.executors(r.Executors), v.frameworks(r.Frameworks), v.agents(r.Agents)}
	case TasksResult:
		return v.tasks(r)
	case ExecutorsResult:
		return v.executors(r)
	case FrameworksResult:
		return v.frameworks(r)
	case AgentsResult:
		return v.agents(r)
	case OperationsResult:
		return OperationsResult{filtered(r.Operations, v.seesOperation)}
	case RolesResult:
		r.Roles = filtered(r.Roles, func(x offer.RoleReport) bool { return v.seesRole(x.Role) })
		maps.DeleteFunc(r.Consumed, func(x role.Name, _ resource.Quantities) bool { return !v.seesRole(x) })
		return r
	case WaitingResult:
		return WaitingResult{filtered(r.Frameworks, func(w WaitingRow) bool { return v.seesFramework(m.frameworks[w.Framework].info) })}
	case WeightsResult:
		return WeightsResult{filtered(r.Weights, func(w role.Weight) bool { return v.seesRole(w.Role) })}
	case QuotaResult:
		return QuotaResult{filtered(r.Configs, func(q quota.Config) bool { return v.sees(Request{Role: q.Role, Call: msg.GetQuota{}}) })}
	}
	return r
}

// viewer is the caller of a read. It asks each question once, however many rows there are.
type viewer struct {
	m         *Machine
	principal string
	answers   map[Request]bool
}

func (v *viewer) sees(r Request) bool {
	r.Action, r.Principal = cmp.Or(r.Action, View), v.principal
	allowed, known := v.answers[r]
	if !known {
		allowed = v.m.allow(r) == nil
		v.answers[r] = allowed
	}
	return allowed
}

func (v *viewer) seesRole(r role.Name) bool { return v.sees(Request{Role: r, Call: msg.GetRoles{}}) }

func (v *viewer) seesFramework(f msg.FrameworkInfo) bool {
	return v.sees(Request{Framework: f.ID, User: f.User, Call: msg.GetFrameworks{}})
}

// seesPart reports whether the caller may see a row of call that belongs to a framework. user is the row's user; "" means the
// framework's.
func (v *viewer) seesPart(id offer.FrameworkID, user string, call msg.OperatorCall) bool {
	info := msg.FrameworkInfo{ID: id}
	if f := v.m.frameworks[id]; f != nil {
		info = f.info
	} else if c, ok := v.m.completed.get(id); ok {
		info = c.report.Info
	}
	return v.seesFramework(info) && v.sees(Request{Framework: id, User: cmp.Or(user, info.User), Call: call})
}

func (v *viewer) seesTask(t TaskReport) bool {
	user := t.User
	if v.m.uncorrected() {
		user = cmp.Or(t.Details, &TaskDetails{}).User
	}
	return v.seesPart(t.Framework, user, msg.GetTasks{})
}

func (v *viewer) seesExecutor(e ExecutorReport) bool {
	user := ""
	if e.Info.Command != nil {
		user = e.Info.Command.User
	}
	return v.seesPart(e.Info.Framework, user, msg.GetExecutors{})
}

func (v *viewer) seesOperation(o OperationReport) bool {
	touched, _ := reservation.Permissions(o.Op) // no error is possible: it was valid when it was made
	for _, p := range touched {
		if !v.seesRole(p.Role) {
			return false
		}
	}
	return true
}

func (v *viewer) tasks(r TasksResult) TasksResult {
	return TasksResult{v.taskRows(r.Tasks), v.taskRows(r.Unreachable), v.taskRows(r.Completed)}
}

// taskRows returns the tasks that the caller may see. A command can have secrets, like output, so the same rule protects both.
func (v *viewer) taskRows(all []TaskReport) []TaskReport {
	seen := filtered(all, v.seesTask)
	for i, t := range seen {
		if t.Command != "" && !v.sees(Request{Action: AccessSandbox, Framework: t.Framework, User: t.User}) {
			seen[i].Command = ""
		}
	}
	return seen
}

func (v *viewer) executors(r ExecutorsResult) ExecutorsResult {
	return ExecutorsResult{filtered(r.Executors, v.seesExecutor)}
}

func (v *viewer) frameworks(r FrameworksResult) FrameworksResult {
	return FrameworksResult{
		Frameworks: filtered(r.Frameworks, func(f FrameworkRow) bool { return v.seesFramework(f.Info) }),
		Completed:  filtered(r.Completed, func(f FrameworkReport) bool { return v.seesFramework(f.Info) }),
	}
}

// agents returns all agents, without the reservations for roles that the caller may not see.
func (v *viewer) agents(r AgentsResult) AgentsResult {
	r.Agents = mapped(r.Agents, func(a AgentRow) AgentRow {
		a.Info.Resources, a.Total = v.resources(a.Info.Resources), v.resources(a.Total)
		a.Allocated, a.Offered = v.resources(a.Allocated), v.resources(a.Offered)
		a.Trouble = v.trouble(a)
		return a
	})
	r.Recovered = mapped(r.Recovered, func(a RecoveredRow) RecoveredRow {
		a.Info.Resources = v.resources(a.Info.Resources)
		return a
	})
	return r
}

func (v *viewer) resources(all resource.Resources) resource.Resources {
	return all.Filter(func(r resource.Resource) bool {
		for _, reserved := range r.Reservations {
			if !v.seesRole(reserved.Role) {
				return false
			}
		}
		return true
	})
}

// filtered returns the elements of xs for which keep returns true.
func filtered[X any](xs []X, keep func(X) bool) (kept []X) {
	for _, x := range xs {
		if keep(x) {
			kept = append(kept, x)
		}
	}
	return kept
}

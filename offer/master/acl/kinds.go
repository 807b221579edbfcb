package acl

import (
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// kind is a kind of request with its own list of rules.
type kind struct {
	list    string // name of the list
	objects string // the second field of its rules; the first is principals
	action  master.Action
	call    msg.OperatorCall // of master.View: the read, or for rows the read that lists only these rows
}

// kinds lists all kinds. Requests without a kind are always allowed: reading the master's version and the leader, and starting any
// other read.
var kinds = []kind{
	{"register_frameworks", "roles", master.RegisterFramework, nil},
	{"run_tasks", "users", master.RunTask, nil},
	{"teardown_frameworks", "framework_principals", master.TeardownFramework, nil},
	{"reserve_resources", "roles", master.ReserveResources, nil},
	{"unreserve_resources", "reserver_principals", master.UnreserveResources, nil},
	{"create_volumes", "roles", master.CreateVolume, nil},
	{"destroy_volumes", "creator_principals", master.DestroyVolume, nil},
	{"resize_volumes", "roles", master.ResizeVolume, nil},
	{"update_weights", "roles", master.UpdateWeight, nil},
	{"update_quotas", "roles", master.UpdateQuota, nil},

	{"get_quotas", "roles", master.View, msg.GetQuota{}},
	{"view_roles", "roles", master.View, msg.GetRoles{}},
	{"view_frameworks", "users", master.View, msg.GetFrameworks{}},
	{"view_executors", "users", master.View, msg.GetExecutors{}},
	{"view_tasks", "users", master.View, msg.GetTasks{}},
	{"view_flags", "flags", master.View, msg.GetFlags{}},
	{"get_endpoints", "paths", master.View, msg.GetMetrics{}},
	{"get_maintenance_schedules", "machines", master.View, msg.GetMaintenanceSchedule{}},
	{"get_maintenance_statuses", "machines", master.View, msg.GetMaintenanceStatus{}},

	{"register_agents", "agents", master.RegisterAgent, nil},
	{"deactivate_agents", "agents", master.DeactivateAgent, nil},
	{"reactivate_agents", "agents", master.ReactivateAgent, nil},
	{"drain_agents", "agents", master.DrainAgent, nil},
	{"mark_agents_gone", "agents", master.MarkAgentGone, nil},
	{"update_maintenance_schedules", "machines", master.UpdateMaintenance, nil},
	{"start_maintenances", "machines", master.StartMaintenance, nil},
	{"stop_maintenances", "machines", master.StopMaintenance, nil},

	{"access_sandboxes", "users", AccessSandbox, nil},
}

// AccessSandbox is the action that agents check before they show files of tasks. User is the user that the task runs as. If it
// is "", the user is unknown, and only principals that may read the files of all users are allowed.
const AccessSandbox = master.AccessSandbox

// objectOf returns the object of a request, by the second field of its rules. Fields that are missing here accept only the types
// ANY and NONE.
var objectOf = map[string]func(master.Request) string{
	"roles":                func(r master.Request) string { return string(r.Role) },
	"users":                func(r master.Request) string { return r.User },
	"framework_principals": func(r master.Request) string { return r.Owner },
	"reserver_principals":  func(r master.Request) string { return r.Owner },
	"creator_principals":   func(r master.Request) string { return r.Owner },
	"paths":                func(master.Request) string { return metricsPath },
}

// metricsPath is where metrics are read over HTTP.
const metricsPath = "/metrics/snapshot"

// ofRows reports whether rules of this kind decide about each row of an answer.
func (k kind) ofRows() bool {
	return k.action == master.View && (k.objects == "roles" || k.objects == "users")
}

// judges reports whether r is a request of this kind.
func (k kind) judges(r master.Request) bool {
	if k.action != master.View {
		return k.action == r.Action
	}
	aboutRow := r.Role != "" || r.Framework != ""
	return r.Action == master.View && r.Call == k.call && k.ofRows() == aboutRow
}

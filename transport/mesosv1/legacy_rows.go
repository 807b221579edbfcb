package mesosv1

import (
	"cmp"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// The functions of this file list the fields of legacy documents (mesosv1/clients.md). Ids are plain strings there, and
// resources are sums.

// rows is a list that is written even if it is empty, because some clients need it.
func rows[T any](o *wire.Object, name string, v []T, f func(*wire.Object, *T)) {
	if len(v) == 0 {
		none(o, name)
		return
	}
	wire.List(o, name, &v, f)
}

// words is such a list of strings.
func words[S ~string](o *wire.Object, name string, v []S) {
	if len(v) == 0 {
		none(o, name)
		return
	}
	wire.Texts(o, name, &v)
}

// none is an empty list.
func none(o *wire.Object, name string) {
	wire.Own(o, name, wire.Must, true, nil, func() ([]byte, error) { return []byte("[]"), nil })
}

func legacySlave(o *wire.Object, a *master.AgentRow) {
	wire.Text(o, "id", &a.Info.ID, wire.Must)
	wire.Text(o, "hostname", &a.Info.Hostname, wire.Must)
	// An agent without an address runs in the master's program. mesos-dns refuses a document without a pid.
	info, version, active := a.Info, wire.MesosVersion, wire.IsActive(a.AgentReport)
	info.Port = cmp.Or(info.Port, 5051)
	info.IP = cmp.Or(info.IP, o.Form.Master.IP)
	pid := wire.AgentPID(info)
	wire.Text(o, "pid", &pid, wire.Must)
	wire.Number(o, "port", &info.Port, wire.Must)
	wire.Message(o, "attributes", wire.Must, func(o *wire.Object) { legacyAttributes(o, a.Info.Attributes) })
	wire.Domain(o, &a.Info.Domain)
	wire.Seconds(o, "registered_time", &a.Registered, wire.Must)
	wire.Seconds(o, "reregistered_time", &a.Reregistered, wire.May)
	sums(o, "resources", a.Total)
	sums(o, "used_resources", a.Allocated)
	sums(o, "offered_resources", a.Offered)
	sums(o, "unreserved_resources", a.Total.Unreserved())
	reserved := a.Total.Reservations()
	wire.Message(o, "reserved_resources", wire.Must, func(o *wire.Object) {
		for _, r := range slices.Sorted(maps.Keys(reserved)) {
			sums(o, string(r), reserved[r])
		}
	})
	wire.Message(o, "reserved_resources_full", wire.Must, func(o *wire.Object) {
		for _, r := range slices.Sorted(maps.Keys(reserved)) {
			full(o, string(r), reserved[r])
		}
	})
	full(o, "unreserved_resources_full", a.Total.Unreserved())
	full(o, "used_resources_full", a.Allocated)
	full(o, "offered_resources_full", a.Offered)
	wire.Flag(o, "active", &active)
	wire.Flag(o, "deactivated", &a.Deactivated)
	wire.Text(o, "version", &version, wire.Must)
	words(o, "capabilities", wire.AgentCapabilities(a.Capabilities))
	if a.Drain != nil {
		wire.Message(o, "drain_info", wire.May, func(o *wire.Object) { wire.DrainInfo(o, a.Drain) })
	}
}

// legacyAttributes writes attributes by name. If several have the same name, it writes the first.
func legacyAttributes(o *wire.Object, all resource.Attributes) {
	for a := range all.All() {
		if first, _ := all.First(a.Name); !first.Equal(a) {
			continue
		}
		value := a.Raw()
		if a.Kind == resource.KindScalar {
			wire.Scalar(o, a.Name, &a.Scalar)
		} else {
			wire.Text(o, a.Name, &value, wire.Must)
		}
	}
}

// sums writes the sums of resources by name.
func sums(o *wire.Object, name string, r resource.Resources) {
	wire.Message(o, name, wire.Must, func(o *wire.Object) {
		amounts(o, r.NonRevocable().ScalarQuantities())
		for name, amount := range r.Revocable().ScalarQuantities().All() {
			wire.Scalar(o, name+"_revocable", &amount)
		}
		for _, name := range r.Names() {
			value := ""
			if v, ok := r.Ranges(name); ok {
				value = v.String()
			} else if v, ok := r.Set(name); ok {
				value = v.String()
			}
			wire.Text(o, name, &value, wire.May)
		}
	})
}

// amounts lists the fields of scalars. The common names are always written.
func amounts(o *wire.Object, q resource.Quantities) {
	common := []string{"cpus", "gpus", "mem", "disk"}
	for _, name := range common {
		amount := q.Get(name)
		wire.Scalar(o, name, &amount)
	}
	for name, amount := range q.All() {
		if !slices.Contains(common, name) {
			wire.Scalar(o, name, &amount)
		}
	}
}

// full is a list of resources that is written even if it is empty.
func full(o *wire.Object, name string, r resource.Resources) {
	if r.IsEmpty() {
		none(o, name)
		return
	}
	wire.Resources(o, name, &r)
}

func legacyFrameworkFields(o *wire.Object, f *legacyFramework) {
	legacyFrameworkInfo(o, &f.FrameworkRow)
	rows(o, "tasks", f.tasks, legacyTask)
	rows(o, "unreachable_tasks", f.unreachable, legacyTask)
	rows(o, "completed_tasks", f.finished, legacyTask)
	rows(o, "executors", f.executors, legacyExecutor)
	rows(o, "offers", f.Offers, func(o *wire.Object, x *msg.Offer) {
		wire.Text(o, "id", &x.ID, wire.Must)
		wire.Text(o, "framework_id", &x.Framework, wire.Must)
		wire.Text(o, "slave_id", &x.Agent, wire.Must)
		sums(o, "resources", x.Resources)
		wire.Message(o, "allocation_info", wire.Must, func(o *wire.Object) { wire.Text(o, "role", &x.Role, wire.Must) })
	})
}

// legacyFrameworkInfo lists the fields of a framework. It has no pid, because only frameworks without HTTP have one, and mesos-dns refuses a
// document with an empty one.
func legacyFrameworkInfo(o *wire.Object, f *master.FrameworkRow) {
	info := &f.Info
	wire.Text(o, "id", &info.ID, wire.Must)
	wire.Text(o, "name", &info.Name, wire.Must)
	wire.Text(o, "user", &info.User, wire.Must)
	wire.Text(o, "hostname", &info.Hostname, wire.Must)
	wire.Text(o, "webui_url", &info.WebUIURL, wire.Must)
	wire.Text(o, "principal", &info.Principal, wire.May)
	if info.Capabilities.MultiRole || len(info.Roles) != 1 {
		words(o, "roles", info.Roles)
	} else {
		wire.Text(o, "role", &info.Roles[0], wire.Must)
	}
	var capabilities []string
	for _, c := range wire.CapabilitiesOf(&info.Capabilities) {
		if *c.On {
			capabilities = append(capabilities, c.Name)
		}
	}
	words(o, "capabilities", capabilities)
	connected, recovered := f.State == master.FrameworkConnected, f.State == master.FrameworkRecovered
	wire.Flag(o, "active", &connected)
	wire.Flag(o, "connected", &connected)
	wire.Flag(o, "recovered", &recovered)
	wire.Flag(o, "checkpoint", &info.Checkpoint)
	wire.Seconds(o, "failover_timeout", &info.FailoverTimeout, wire.Must)
	wire.Seconds(o, "registered_time", &f.Registered, wire.Must)
	if f.Subscribed != f.Registered {
		wire.Seconds(o, "reregistered_time", &f.Subscribed, wire.May)
	}
	wire.Seconds(o, "unregistered_time", &f.Removed, wire.Must)
	sums(o, "used_resources", f.Allocated)
	sums(o, "offered_resources", f.Offered)
	sums(o, "resources", f.Allocated.Add(f.Offered))
	legacyLabels(o, info.Labels)
}

func legacyExecutor(o *wire.Object, e *master.ExecutorReport) {
	wire.Text(o, "executor_id", &e.Info.ID, wire.Must)
	wire.Text(o, "name", &e.Info.Name, wire.Must)
	wire.Text(o, "framework_id", &e.Info.Framework, wire.Must)
	wire.Text(o, "slave_id", &e.Agent, wire.Must)
	wire.Text(o, "role", &e.Role, wire.May)
	wire.Pointer(o, "command", &e.Info.Command, wire.CommandInfo)
	sums(o, "resources", e.Info.Resources)
	legacyLabels(o, e.Info.Labels)
}

func legacyTask(o *wire.Object, t *master.TaskReport) {
	wire.Text(o, "id", &t.ID, wire.Must)
	wire.Text(o, "name", &t.Name, wire.Must)
	wire.Text(o, "framework_id", &t.Framework, wire.Must)
	wire.Text(o, "executor_id", &t.Executor, wire.Must)
	wire.Text(o, "slave_id", &t.Agent, wire.Must)
	wire.State(o, "state", &t.State, wire.TaskStates, wire.Must)
	wire.Text(o, "role", &t.Role, wire.Must)
	sums(o, "resources", t.Resources)
	rows(o, "statuses", wire.StatusesOf(t), legacyStatus)
	legacyLabels(o, t.Labels)
	d := *cmp.Or(t.Details, &master.TaskDetails{})
	wire.Text(o, "user", &d.User, wire.May)
	wire.Opaque(o, "discovery", &d.Discovery)
	wire.Opaque(o, "container", &d.Container)
	wire.Pointer(o, "health_check", &d.HealthCheck, wire.HealthCheck)
	wire.Limits(o, "limits", &d.Limits, &d.Unlimited)
}

func legacyStatus(o *wire.Object, s *msg.TaskStatus) {
	wire.State(o, "state", &s.State, wire.TaskStates, wire.Must)
	wire.Seconds(o, "timestamp", &s.Time, wire.Must)
	wire.Truth(o, "healthy", &s.Healthy)
	legacyLabels(o, s.Labels)
	wire.Message(o, "container_status", wire.Must, func(o *wire.Object) {
		wire.ID(o, "container_id", &s.Container, wire.May)
		wire.List(o, "network_infos", &s.Networks, wire.NetworkInfo)
	})
}

// legacyLabels is a list of labels without the object around it.
func legacyLabels(o *wire.Object, v []resource.Label) {
	if len(v) > 0 {
		wire.List(o, "labels", &v, func(o *wire.Object, l *resource.Label) {
			wire.Text(o, "key", &l.Key, wire.Must)
			wire.Optional(o, "value", &l.Value)
		})
	}
}

package wire

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
)

// The functions of this file list the fields of agents, frameworks, executors and tasks as operators see them.

// extended reports whether the fields that only Proffer has are read or written. Strict clients of Mesos would refuse them.
func (o *Object) extended() bool { return o.reading || o.Form.Extended }

func agentRow(o *Object, a *master.AgentRow) {
	Message(o, "agent_info", Must, func(o *Object) { AgentInfo(o, &a.Info) })
	active, version, pid := IsActive(a.AgentReport), MesosVersion, AgentPID(a.Info)
	Flag(o, "active", &active)
	Text(o, "version", &version, May)
	Text(o, "pid", &pid, May)
	TimeInfo(o, "registered_time", &a.Registered, May)
	TimeInfo(o, "reregistered_time", &a.Reregistered, May)
	Resources(o, "total_resources", &a.Total)
	Resources(o, "allocated_resources", &a.Allocated)
	Resources(o, "offered_resources", &a.Offered)
	capabilities := AgentCapabilities(a.Capabilities)
	List(o, "capabilities", &capabilities, func(o *Object, name *string) { Text(o, "type", name, May) })
	Flag(o, "deactivated", &a.Deactivated)
	Pointer(o, "drain_info", &a.Drain, DrainInfo)
	TimeInfo(o, "estimated_drain_start_time", &a.DrainSince, May)
	if o.extended() {
		Flag(o, "tls", &a.Info.TLS)
		Text(o, "trouble", &a.Trouble, May)
		Text(o, "sick", &a.Health.Sick, May)
	}
	if o.reading {
		a.Connected = active || a.Health.Sick != ""
		_, hostPort, _ := strings.Cut(pid, "@")
		a.Info.IP, _, _ = net.SplitHostPort(hostPort) // "" if there is no pid
		a.Capabilities.ResourceProvider = slices.Contains(capabilities, "RESOURCE_PROVIDER")
		a.Capabilities.OperationFeedback = slices.Contains(capabilities, "AGENT_OPERATION_FEEDBACK")
		a.Capabilities.TaskResourceLimits = slices.Contains(capabilities, "TASK_RESOURCE_LIMITS")
	}
}

// IsActive reports whether the master offers the free resources of an agent.
func IsActive(a master.AgentReport) bool {
	return a.Connected && !a.Deactivated && a.Drain == nil && a.Health.Sick == ""
}

// AgentPID returns the address of an agent in the format of libprocess, or "" if it is unknown.
func AgentPID(a msg.AgentInfo) string {
	if a.Port == 0 || a.IP == "" {
		return ""
	}
	return "slave(1)@" + Address{IP: a.IP, Port: a.Port}.String()
}

func AgentCapabilities(c msg.AgentCapabilities) []string {
	names := []string{"MULTI_ROLE", "HIERARCHICAL_ROLE", "RESERVATION_REFINEMENT", "RESIZE_VOLUME", "AGENT_DRAINING"}
	for _, x := range []struct {
		name string
		on   bool
	}{
		{"RESOURCE_PROVIDER", c.ResourceProvider}, {"AGENT_OPERATION_FEEDBACK", c.OperationFeedback},
		{"TASK_RESOURCE_LIMITS", c.TaskResourceLimits},
	} {
		if x.on {
			names = append(names, x.name)
		}
	}
	return names
}

func DrainInfo(o *Object, d *registry.Drain) {
	state := "DRAINING"
	if d.Drained {
		state = "DRAINED"
	}
	Text(o, "state", &state, Must)
	Message(o, "config", Must, func(o *Object) {
		span(o, "max_grace_period", &d.MaxGrace)
		Flag(o, "mark_gone", &d.MarkGone)
	})
	if o.reading {
		d.Drained = state == "DRAINED"
	}
}

func AgentInfo(o *Object, a *msg.AgentInfo) {
	Text(o, "hostname", &a.Hostname, Must)
	ID(o, "id", &a.ID, May)
	Number(o, "port", &a.Port, May)
	Resources(o, "resources", &a.Resources)
	attributes(o, "attributes", &a.Attributes)
	Domain(o, &a.Domain)
}

func frameworkRow(o *Object, f *master.FrameworkRow) {
	Message(o, "framework_info", Must, func(o *Object) { FrameworkView(o, &f.Info) })
	connected, recovered := f.State == master.FrameworkConnected, f.State == master.FrameworkRecovered
	active := connected
	Flag(o, "active", &active)
	Flag(o, "connected", &connected)
	Flag(o, "recovered", &recovered)
	TimeInfo(o, "registered_time", &f.Registered, May)
	if o.reading {
		f.State, f.Subscribed = frameworkState(connected, recovered), f.Registered
	}
	if o.reading || f.Subscribed != f.Registered {
		TimeInfo(o, "reregistered_time", &f.Subscribed, May)
	}
	TimeInfo(o, "unregistered_time", &f.Removed, May)
	List(o, "offers", &f.Offers, offerFields)
	List(o, "inverse_offers", &f.InverseOffers, inverseOffer)
	Resources(o, "allocated_resources", &f.Allocated)
	Resources(o, "offered_resources", &f.Offered)

	shown := f.Info.Constraints
	if !o.extended() {
		shown = onlyAttributes(shown)
	}
	Own(o, "offer_constraints", May, len(shown) > 0, f.Info.Constraints.UnmarshalJSON, shown.MarshalJSON)
}

// onlyAttributes returns the part of the constraints that Mesos has, too.
func onlyAttributes(all offer.Constraints) offer.Constraints {
	plain := maps.Clone(all)
	for name, groups := range all { // in any order: the result is a map
		plain[name] = make([]offer.ConstraintGroup, len(groups))
		for i, group := range groups {
			plain[name][i].Attributes = group.Attributes
		}
	}

	return plain
}

func frameworkState(connected, recovered bool) master.FrameworkState {
	switch {
	case connected:
		return master.FrameworkConnected
	case recovered:
		return master.FrameworkRecovered
	}
	return master.FrameworkDisconnected
}

// FrameworkView lists the fields of a framework's description. A framework in Go may have several roles without the capability for it.
func FrameworkView(o *Object, f *msg.FrameworkInfo) {
	if !o.reading {
		shown := *f
		shown.Capabilities.MultiRole = f.Capabilities.MultiRole || len(f.Roles) != 1
		f = &shown
	}
	frameworkInfo(o, f)
}

func TaskRow(o *Object, t *master.TaskReport) {
	Text(o, "name", &t.Name, Must)
	ID(o, "task_id", &t.ID, Must)
	ID(o, "framework_id", &t.Framework, Must)
	ID(o, "executor_id", &t.Executor, May)
	ID(o, "agent_id", &t.Agent, Must)
	State(o, "state", &t.State, TaskStates, Must)
	Resources(o, "resources", &t.Resources)

	var statuses []msg.TaskStatus
	if !o.Form.Brief || saysMoreThanState(&t.Forwarded) {
		statuses = StatusesOf(t)
	}
	List(o, "statuses", &statuses, taskStatus)
	if len(statuses) > 0 {
		latest := statuses[len(statuses)-1]
		State(o, "status_update_state", &latest.State, TaskStates, May)
		uuid(o, "status_update_uuid", &latest.UUID, May)
		if o.reading {
			t.Forwarded = latest
		}
	}
	labels(o, "labels", &t.Labels)
	d := *cmp.Or(t.Details, &master.TaskDetails{})
	Text(o, "user", &d.User, May)
	Opaque(o, "container", &d.Container)
	Opaque(o, "discovery", &d.Discovery)
	Pointer(o, "health_check", &d.HealthCheck, HealthCheck)
	killPolicy(o, &d.Kill)
	Limits(o, "limits", &d.Limits, &d.Unlimited)
	if o.reading {
		t.Details = &d
		for r := range t.Resources.All() {
			t.Role = r.AllocationRole
		}
	}
	if o.extended() {
		Text(o, "role", &t.Role, May)
		Text(o, "runs_as", &t.User, May)
		if !o.Form.NoCommands {
			Text(o, "command_line", &t.Command, May)
		}
		TimeInfo(o, "launched_time", &t.Launched, May)
	}
}

// saysMoreThanState reports whether a list of tasks may show something of s.
func saysMoreThanState(s *msg.TaskStatus) bool {
	hasTexts := s.Message != "" || s.Reason != ""
	hasDetails := len(s.Labels) > 0 || len(s.Data) > 0 || s.Healthy != nil
	return hasTexts || hasDetails || s.State.Terminal()
}

// StatusesOf returns a list with the latest status of a task. A master does not keep older ones.
func StatusesOf(t *master.TaskReport) []msg.TaskStatus {
	if t.Forwarded.Task == "" {
		return nil
	}
	return []msg.TaskStatus{t.Forwarded}
}

package mesosv1

import (
	"cmp"
	"net"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
)

// The functions of this file list the fields of agents, frameworks, executors and tasks as operators see them.

func agentRow(o *object, a *master.AgentRow) {
	message(o, "agent_info", must, func(o *object) { agentInfo(o, &a.Info) })
	active, version, pid := isActive(a.AgentReport), apiVersion, agentPID(a.Info)
	flag(o, "active", &active)
	text(o, "version", &version, may)
	text(o, "pid", &pid, may)
	timeInfo(o, "registered_time", &a.Registered, may)
	timeInfo(o, "reregistered_time", &a.Reregistered, may)
	resources(o, "total_resources", &a.Total)
	resources(o, "allocated_resources", &a.Allocated)
	resources(o, "offered_resources", &a.Offered)
	capabilities := agentCapabilities(a.Capabilities)
	list(o, "capabilities", &capabilities, func(o *object, name *string) { text(o, "type", name, may) })
	flag(o, "deactivated", &a.Deactivated)
	pointer(o, "drain_info", &a.Drain, drainInfo)
	timeInfo(o, "estimated_drain_start_time", &a.DrainSince, may)
	if o.reading {
		a.Connected = active
		_, hostPort, _ := strings.Cut(pid, "@")
		a.Info.IP, _, _ = net.SplitHostPort(hostPort) // "" if there is no pid
		a.Capabilities.ResourceProvider = slices.Contains(capabilities, "RESOURCE_PROVIDER")
		a.Capabilities.OperationFeedback = slices.Contains(capabilities, "AGENT_OPERATION_FEEDBACK")
		a.Capabilities.TaskResourceLimits = slices.Contains(capabilities, "TASK_RESOURCE_LIMITS")
	}
}

// isActive reports whether the master offers the free resources of an agent.
func isActive(a master.AgentReport) bool { return a.Connected && !a.Deactivated && a.Drain == nil }

// agentPID returns the address of an agent in the format of libprocess, or "" if it is unknown.
func agentPID(a msg.AgentInfo) string {
	if a.Port == 0 || a.IP == "" {
		return ""
	}
	return "slave(1)@" + address{IP: a.IP, Port: a.Port}.String()
}

func agentCapabilities(c msg.AgentCapabilities) []string {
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

func drainInfo(o *object, d *registry.Drain) {
	state := "DRAINING"
	if d.Drained {
		state = "DRAINED"
	}
	text(o, "state", &state, must)
	message(o, "config", must, func(o *object) {
		span(o, "max_grace_period", &d.MaxGrace)
		flag(o, "mark_gone", &d.MarkGone)
	})
	if o.reading {
		d.Drained = state == "DRAINED"
	}
}

func agentInfo(o *object, a *msg.AgentInfo) {
	text(o, "hostname", &a.Hostname, must)
	id(o, "id", &a.ID, may)
	number(o, "port", &a.Port, may)
	resources(o, "resources", &a.Resources)
	attributes(o, "attributes", &a.Attributes)
	domain(o, &a.Domain)
}

func frameworkRow(o *object, f *master.FrameworkRow) {
	message(o, "framework_info", must, func(o *object) { frameworkView(o, &f.Info) })
	connected, recovered := f.State == master.FrameworkConnected, f.State == master.FrameworkRecovered
	active := connected
	flag(o, "active", &active)
	flag(o, "connected", &connected)
	flag(o, "recovered", &recovered)
	timeInfo(o, "registered_time", &f.Registered, may)
	if o.reading {
		f.State, f.Subscribed = frameworkState(connected, recovered), f.Registered
	}
	if o.reading || f.Subscribed != f.Registered {
		timeInfo(o, "reregistered_time", &f.Subscribed, may)
	}
	timeInfo(o, "unregistered_time", &f.Removed, may)
	list(o, "offers", &f.Offers, offerFields)
	list(o, "inverse_offers", &f.InverseOffers, inverseOffer)
	resources(o, "allocated_resources", &f.Allocated)
	resources(o, "offered_resources", &f.Offered)
	own(o, "offer_constraints", may, len(f.Info.Constraints) > 0, f.Info.Constraints.UnmarshalJSON, f.Info.Constraints.MarshalJSON)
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

// frameworkView lists the fields of a framework's description. A framework in Go may have several roles without the capability for it.
func frameworkView(o *object, f *msg.FrameworkInfo) {
	if !o.reading {
		shown := *f
		shown.Capabilities.MultiRole = f.Capabilities.MultiRole || len(f.Roles) != 1
		f = &shown
	}
	frameworkInfo(o, f)
}

func taskRow(o *object, t *master.TaskReport) {
	text(o, "name", &t.Name, must)
	id(o, "task_id", &t.ID, must)
	id(o, "framework_id", &t.Framework, must)
	id(o, "executor_id", &t.Executor, may)
	id(o, "agent_id", &t.Agent, must)
	state(o, "state", &t.State, taskStates, must)
	resources(o, "resources", &t.Resources)
	statuses := statusesOf(t)
	list(o, "statuses", &statuses, taskStatus)
	if len(statuses) > 0 {
		latest := statuses[len(statuses)-1]
		state(o, "status_update_state", &latest.State, taskStates, may)
		uuid(o, "status_update_uuid", &latest.UUID, may)
		if o.reading {
			t.Forwarded = latest
		}
	}
	labels(o, "labels", &t.Labels)
	d := *cmp.Or(t.Details, &master.TaskDetails{})
	text(o, "user", &d.User, may)
	opaque(o, "container", &d.Container)
	opaque(o, "discovery", &d.Discovery)
	pointer(o, "health_check", &d.HealthCheck, healthCheck)
	killPolicy(o, &d.Kill)
	limits(o, "limits", &d.Limits, &d.Unlimited)
	if o.reading {
		t.Details = &d
		for r := range t.Resources.All() {
			t.Role = r.AllocationRole
		}
	}
}

// statusesOf returns a list with the latest status of a task. A master does not keep older ones.
func statusesOf(t *master.TaskReport) []msg.TaskStatus {
	if t.Forwarded.Task == "" {
		return nil
	}
	return []msg.TaskStatus{t.Forwarded}
}

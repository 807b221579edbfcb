package wire

import (
	"fmt"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
)

// names returns the names of the values of T, from 0 on.
func names[T interface {
	~uint8
	fmt.Stringer
}](last T) []string {
	var list []string
	for x := T(0); x <= last; x++ {
		list = append(list, x.String())
	}
	return list
}

var (
	TaskStates      = names(msg.TaskUnknown)
	operationStates = names(msg.OperationUnknown)
	sources         = names(msg.SourceExecutor)
	// reasons are all reasons that clients know. mesos-go ends a stream that has another one.
	reasons = strings.Fields(`COMMAND_EXECUTOR_FAILED EXECUTOR_TERMINATED EXECUTOR_UNREGISTERED FRAMEWORK_REMOVED GC_ERROR
		INVALID_FRAMEWORKID INVALID_OFFERS MASTER_DISCONNECTED CONTAINER_LIMITATION_MEMORY RECONCILIATION AGENT_DISCONNECTED
		AGENT_REMOVED AGENT_RESTARTED AGENT_UNKNOWN TASK_INVALID TASK_UNAUTHORIZED TASK_UNKNOWN CONTAINER_PREEMPTED
		RESOURCES_UNKNOWN CONTAINER_LIMITATION CONTAINER_LIMITATION_DISK CONTAINER_LAUNCH_FAILED CONTAINER_UPDATE_FAILED
		EXECUTOR_REGISTRATION_TIMEOUT EXECUTOR_REREGISTRATION_TIMEOUT TASK_GROUP_INVALID TASK_GROUP_UNAUTHORIZED
		IO_SWITCHBOARD_EXITED TASK_CHECK_STATUS_UPDATED TASK_HEALTH_CHECK_STATUS_UPDATED TASK_KILLED_DURING_LAUNCH
		AGENT_REMOVED_BY_OPERATOR AGENT_REREGISTERED MAX_COMPLETION_TIME_REACHED AGENT_DRAINING`)
)

// State is an enum whose names are numbered from 0.
func State[T ~uint8](o *Object, name string, v *T, known []string, n need) {
	s := ""
	if !o.reading {
		if int(*v) >= len(known) {
			return
		}
		s = known[*v]
	}
	enum(o, name, &s, known, n)
	if o.reading && s != "" {
		*v = T(slices.Index(known, s))
	}
}

func taskStatus(o *Object, s *msg.TaskStatus) {
	ID(o, "task_id", &s.Task, Must)
	State(o, "state", &s.State, TaskStates, Must)
	State(o, "source", &s.Source, sources, May)
	reason(o, &s.Reason)
	Text(o, "message", &s.Message, May)
	Blob(o, "data", &s.Data, May)
	ID(o, "agent_id", &s.Agent, May)
	ID(o, "executor_id", &s.Executor, May)
	uuid(o, "uuid", &s.UUID, May)
	Seconds(o, "timestamp", &s.Time, May)
	Truth(o, "healthy", &s.Healthy)
	Pointer(o, "check_status", &s.Check, checkStatus)
	labels(o, "labels", &s.Labels)
	if o.reading || s.Container != "" || len(s.Networks) > 0 {
		Message(o, "container_status", May, func(o *Object) {
			ID(o, "container_id", &s.Container, May)
			List(o, "network_infos", &s.Networks, NetworkInfo)
		})
	}
	if o.reading || !s.Limitation.IsEmpty() {
		Message(o, "limitation", May, func(o *Object) { Quantities(o, "resources", &s.Limitation) })
	}
	if o.reading || s.UnreachableTime != 0 {
		Message(o, "unreachable_time", May, func(o *Object) { Number(o, "nanoseconds", &s.UnreachableTime, Must) })
	}
}

func NetworkInfo(o *Object, n *msg.NetworkInfo) {
	Text(o, "name", &n.Name, May)
	List(o, "ip_addresses", &n.IPs, func(o *Object, ip *string) {
		protocol := "IPv4"
		if strings.Contains(*ip, ":") {
			protocol = "IPv6"
		}
		Text(o, "protocol", &protocol, May)
		Text(o, "ip_address", ip, May)
	})
}

func reason(o *Object, r *msg.Reason) {
	const prefix = "REASON_"
	name := ""
	if slices.Contains(reasons, string(*r)) {
		name = prefix + string(*r)
	}
	Text(o, "reason", &name, May)
	if o.reading {
		*r = msg.Reason(strings.TrimPrefix(name, prefix))
		if !slices.Contains(reasons, string(*r)) {
			*r = ""
		}
	}
}

// Truth is a bool that may be unset.
func Truth(o *Object, name string, v **bool) {
	if o.reading {
		if o.Get(name, May) == nil {
			return
		}
		*v = new(bool)
	}
	if *v != nil {
		Flag(o, name, *v)
	}
}

// uuid is 16 bytes.
func uuid(o *Object, name string, v *msg.UUID, n need) {
	var b []byte
	if !v.IsZero() {
		b = v[:]
	} else if !o.reading && n == Must {
		o.fail("%s is zero: only acknowledge a status that has a uuid", name)
	}
	Blob(o, name, &b, n)
	if !o.reading || o.err != nil || len(b) == 0 && n == May {
		return
	}
	if len(b) != len(v) {
		o.at(name, -1, func() { o.fail("%d bytes; a uuid has 16", len(b)) })
		return
	}
	*v = msg.UUID(b)
}

func checkStatus(o *Object, s *msg.CheckStatus) {
	kind := ""
	if s.Kind != msg.CheckUnknown {
		kind = s.Kind.String()
	}
	enum(o, "type", &kind, checkKinds, May)
	if o.reading {
		s.Kind = msg.CheckKind(slices.Index(checkKinds, kind) + 1)
	}
	result(o, "command", "exit_code", &s.ExitCode, s.Kind == msg.CheckCommand, Number[int])
	result(o, "http", "status_code", &s.HTTPStatus, s.Kind == msg.CheckHTTP, Number[int])
	result(o, "tcp", "succeeded", &s.Connected, s.Kind == msg.CheckTCP, func(o *Object, name string, v *bool, _ need) { Flag(o, name, v) })
}

// result is the result of a check. The object for the check's kind is written even if there is no result yet.
func result[T any](o *Object, kind, name string, v **T, its bool, f func(*Object, string, *T, need)) {
	if !o.reading && !its {
		return
	}
	Message(o, kind, May, func(o *Object) {
		if o.reading && o.Get(name, May) != nil {
			*v = new(T)
		}
		if *v != nil {
			f(o, name, *v, Must)
		}
	})
}

func operationStatus(o *Object, s *msg.OperationStatus) {
	ID(o, "operation_id", &s.Operation, May)
	State(o, "state", &s.State, operationStates, Must)
	Text(o, "message", &s.Message, May)
	ID(o, "agent_id", &s.Agent, May)
	if o.reading || !s.UUID.IsZero() {
		Message(o, "uuid", May, func(o *Object) { uuid(o, "value", &s.UUID, Must) })
	}
}

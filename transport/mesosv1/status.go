package mesosv1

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
	taskStates      = names(msg.TaskUnknown)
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

// state is an enum whose names are numbered from 0.
func state[T ~uint8](o *object, name string, v *T, known []string, n need) {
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

func taskStatus(o *object, s *msg.TaskStatus) {
	id(o, "task_id", &s.Task, must)
	state(o, "state", &s.State, taskStates, must)
	state(o, "source", &s.Source, sources, may)
	reason(o, &s.Reason)
	text(o, "message", &s.Message, may)
	blob(o, "data", &s.Data, may)
	id(o, "agent_id", &s.Agent, may)
	id(o, "executor_id", &s.Executor, may)
	uuid(o, "uuid", &s.UUID, may)
	seconds(o, "timestamp", &s.Time, may)
	truth(o, "healthy", &s.Healthy)
	pointer(o, "check_status", &s.Check, checkStatus)
	labels(o, "labels", &s.Labels)
	if o.reading || s.Container != "" || len(s.Networks) > 0 {
		message(o, "container_status", may, func(o *object) {
			id(o, "container_id", &s.Container, may)
			list(o, "network_infos", &s.Networks, networkInfo)
		})
	}
	if o.reading || !s.Limitation.IsEmpty() {
		message(o, "limitation", may, func(o *object) { quantities(o, "resources", &s.Limitation) })
	}
	if o.reading || s.UnreachableTime != 0 {
		message(o, "unreachable_time", may, func(o *object) { number(o, "nanoseconds", &s.UnreachableTime, must) })
	}
}

func networkInfo(o *object, n *msg.NetworkInfo) {
	text(o, "name", &n.Name, may)
	list(o, "ip_addresses", &n.IPs, func(o *object, ip *string) {
		protocol := "IPv4"
		if strings.Contains(*ip, ":") {
			protocol = "IPv6"
		}
		text(o, "protocol", &protocol, may)
		text(o, "ip_address", ip, may)
	})
}

func reason(o *object, r *msg.Reason) {
	const prefix = "REASON_"
	name := ""
	if slices.Contains(reasons, string(*r)) {
		name = prefix + string(*r)
	}
	text(o, "reason", &name, may)
	if o.reading {
		*r = msg.Reason(strings.TrimPrefix(name, prefix))
		if !slices.Contains(reasons, string(*r)) {
			*r = ""
		}
	}
}

// truth is a bool that may be unset.
func truth(o *object, name string, v **bool) {
	if o.reading {
		if o.get(name, may) == nil {
			return
		}
		*v = new(bool)
	}
	if *v != nil {
		flag(o, name, *v)
	}
}

// uuid is 16 bytes.
func uuid(o *object, name string, v *msg.UUID, n need) {
	var b []byte
	if !v.IsZero() {
		b = v[:]
	} else if !o.reading && n == must {
		o.fail("%s is zero: only acknowledge a status that has a uuid", name)
	}
	blob(o, name, &b, n)
	if !o.reading || o.err != nil || len(b) == 0 && n == may {
		return
	}
	if len(b) != len(v) {
		o.at(name, -1, func() { o.fail("%d bytes; a uuid has 16", len(b)) })
		return
	}
	*v = msg.UUID(b)
}

func checkStatus(o *object, s *msg.CheckStatus) {
	kind := ""
	if s.Kind != msg.CheckUnknown {
		kind = s.Kind.String()
	}
	enum(o, "type", &kind, checkKinds, may)
	if o.reading {
		s.Kind = msg.CheckKind(slices.Index(checkKinds, kind) + 1)
	}
	result(o, "command", "exit_code", &s.ExitCode, s.Kind == msg.CheckCommand, number[int])
	result(o, "http", "status_code", &s.HTTPStatus, s.Kind == msg.CheckHTTP, number[int])
	result(o, "tcp", "succeeded", &s.Connected, s.Kind == msg.CheckTCP, func(o *object, name string, v *bool, _ need) { flag(o, name, v) })
}

// result is the result of a check. The object for the check's kind is written even if there is no result yet.
func result[T any](o *object, kind, name string, v **T, its bool, f func(*object, string, *T, need)) {
	if !o.reading && !its {
		return
	}
	message(o, kind, may, func(o *object) {
		if o.reading && o.get(name, may) != nil {
			*v = new(T)
		}
		if *v != nil {
			f(o, name, *v, must)
		}
	})
}

func operationStatus(o *object, s *msg.OperationStatus) {
	id(o, "operation_id", &s.Operation, may)
	state(o, "state", &s.State, operationStates, must)
	text(o, "message", &s.Message, may)
	id(o, "agent_id", &s.Agent, may)
	if o.reading || !s.UUID.IsZero() {
		message(o, "uuid", may, func(o *object) { uuid(o, "value", &s.UUID, must) })
	}
}

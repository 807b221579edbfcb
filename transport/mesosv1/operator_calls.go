package mesosv1

import (
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// operatorKind is one type of operators' calls. The field of the call and the field of the answer have the type's name in lower case. Both
// functions either read the field and return its value, or write the given value.
type operatorKind struct {
	of     reflect.Type // of the call, or of the operation of a msg.ChangeAgent; nil: Client.Ask does not make it
	call   func(o *object, field string, call msg.OperatorCall) msg.OperatorCall
	answer func(o *object, field string, r master.Result) master.Result // nil: the call changes something, and its answer is empty
}

// reads returns the kind of a call whose answer is an R. f lists the fields of the answer.
func reads[R master.Result](call msg.OperatorCall, f func(*object, *R)) operatorKind {
	return operatorKind{
		of:   reflect.TypeOf(call),
		call: func(*object, string, msg.OperatorCall) msg.OperatorCall { return call },
		answer: func(o *object, field string, r master.Result) master.Result {
			x, _ := r.(R)
			message(o, field, must, func(o *object) { f(o, &x) })
			return x
		},
	}
}

// writes returns the kind of a call C that changes something. f lists the fields of the call. The answer has no content.
func writes[C msg.OperatorCall](f func(*object, *C)) operatorKind {
	return operatorKind{of: reflect.TypeFor[C](), call: func(o *object, field string, call msg.OperatorCall) msg.OperatorCall {
		c, _ := call.(C)
		message(o, field, must, func(o *object) { f(o, &c) })
		return c
	}}
}

// changesAgent returns the kind of a call for an operation on an agent's resources. f lists the fields of the operation.
func changesAgent[O reservation.Op](f func(*object, *O)) operatorKind {
	k := writes(func(o *object, c *msg.ChangeAgent) {
		op, _ := c.Op.(O)
		id(o, "agent_id", &c.Agent, must)
		f(o, &op)
		c.Op = op
	})
	k.of = reflect.TypeFor[O]()
	return k
}

// operatorCalls are the supported calls of docs/http.md §1.
var operatorCalls = map[string]operatorKind{
	"GET_HEALTH":               reads(msg.GetHealth{}, func(o *object, r *master.HealthResult) { flag(o, "healthy", &r.Healthy) }),
	"GET_FLAGS":                reads(msg.GetFlags{}, func(o *object, r *master.FlagsResult) { list(o, "flags", &r.Flags, flagRow) }),
	"GET_VERSION":              reads(msg.GetVersion{}, versionResult),
	"GET_METRICS":              getMetrics(),
	"GET_MASTER":               reads(msg.GetMaster{}, masterResult),
	"GET_STATE":                reads(msg.GetState{}, stateResult),
	"GET_AGENTS":               reads(msg.GetAgents{}, agentsResult),
	"GET_FRAMEWORKS":           reads(msg.GetFrameworks{}, frameworksResult),
	"GET_EXECUTORS":            reads(msg.GetExecutors{}, executorsResult),
	"GET_TASKS":                reads(msg.GetTasks{}, tasksResult),
	"GET_OPERATIONS":           reads(msg.GetOperations{}, func(o *object, r *master.OperationsResult) { list(o, "operations", &r.Operations, operationRow) }),
	"GET_ROLES":                reads(msg.GetRoles{}, func(o *object, r *master.RolesResult) { list(o, "roles", &r.Roles, roleRow) }),
	"GET_WEIGHTS":              reads(msg.GetWeights{}, func(o *object, r *master.WeightsResult) { list(o, "weight_infos", &r.Weights, weight) }),
	"GET_QUOTA":                reads(msg.GetQuota{}, quotaResult),
	"GET_MAINTENANCE_STATUS":   reads(msg.GetMaintenanceStatus{}, maintenanceResult),
	"GET_MAINTENANCE_SCHEDULE": reads(msg.GetMaintenanceSchedule{}, func(o *object, r *master.MaintenanceScheduleResult) { schedule(o, &r.Windows) }),

	"SUBSCRIBE": {call: func(*object, string, msg.OperatorCall) msg.OperatorCall { return msg.SubscribeEvents{} }},

	"UPDATE_WEIGHTS":              writes(func(o *object, c *msg.UpdateWeights) { list(o, "weight_infos", &c.Weights, weight) }),
	"UPDATE_QUOTA":                writes(updateQuota),
	"TEARDOWN":                    writes(func(o *object, c *msg.TeardownFramework) { id(o, "framework_id", &c.Framework, must) }),
	"UPDATE_MAINTENANCE_SCHEDULE": writes(func(o *object, c *msg.UpdateMaintenance) { schedule(o, &c.Windows) }),
	"START_MAINTENANCE":           writes(func(o *object, c *msg.StartMaintenance) { list(o, "machines", &c.Machines, machineID) }),
	"STOP_MAINTENANCE":            writes(func(o *object, c *msg.StopMaintenance) { list(o, "machines", &c.Machines, machineID) }),
	"DRAIN_AGENT":                 writes(drainAgent),
	"DEACTIVATE_AGENT":            writes(func(o *object, c *msg.DeactivateAgent) { id(o, "agent_id", &c.Agent, must) }),
	"REACTIVATE_AGENT":            writes(func(o *object, c *msg.ReactivateAgent) { id(o, "agent_id", &c.Agent, must) }),
	"MARK_AGENT_GONE":             writes(func(o *object, c *msg.MarkAgentGone) { id(o, "agent_id", &c.Agent, must) }),

	"RESERVE_RESOURCES":   changesAgent(reserve),
	"UNRESERVE_RESOURCES": changesAgent(unreserve),
	"CREATE_VOLUMES":      changesAgent(createVolumes),
	"DESTROY_VOLUMES":     changesAgent(destroyVolumes),
	"GROW_VOLUME":         changesAgent(growVolume),
	"SHRINK_VOLUME":       changesAgent(shrinkVolume),
}

// unservedCalls are calls of Mesos that Proffer does not have.
var unservedCalls = []string{"UNKNOWN", "GET_LOGGING_LEVEL", "SET_LOGGING_LEVEL", "LIST_FILES", "READ_FILE", "SET_QUOTA", "REMOVE_QUOTA"}

// operatorCall is an operator's request.
type operatorCall struct {
	operatorKind
	kind string
	call msg.OperatorCall
}

// callOf returns the request for a call. If the API has no such call, the error wraps ErrMalformed.
func callOf(call msg.OperatorCall) (operatorCall, error) {
	of := reflect.TypeOf(call)
	if c, ok := call.(msg.ChangeAgent); ok {
		of = reflect.TypeOf(c.Op)
		if r, ok := c.Op.(reservation.Resize); ok && r.Grow.IsEmpty() {
			return operatorCall{operatorCalls["SHRINK_VOLUME"], "SHRINK_VOLUME", call}, nil
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(operatorCalls)) { // GROW_VOLUME comes before SHRINK_VOLUME
		if k := operatorCalls[kind]; k.of != nil && k.of == of {
			return operatorCall{k, kind, call}, nil
		}
	}
	return operatorCall{}, fmt.Errorf("%w: the API has no call for %T", ErrMalformed, call)
}

func decodeOperatorCall(content string, b []byte) (c operatorCall, err error) {
	err = decodeAs(content, "master.Call", b, func(o *object) {
		if text(o, "type", &c.kind, must); o.err != nil {
			return
		}
		known := false
		if c.operatorKind, known = operatorCalls[c.kind]; known {
			c.call = c.operatorKind.call(o, strings.ToLower(c.kind), nil)
		} else if !slices.Contains(unservedCalls, c.kind) {
			o.fail("the type %.40q is not one of %s", c.kind, strings.Join(slices.Sorted(maps.Keys(operatorCalls)), ", "))
		}
	})
	if err == nil && c.call == nil {
		err = refuse(http.StatusNotImplemented, "This master does not serve the call %s", c.kind)
	}
	return c, err
}

// encode writes c.
func (c *operatorCall) encode(content string) ([]byte, error) {
	return encodeAs("master.Call", nil, form{content: content}, func(o *object) {
		text(o, "type", &c.kind, must)
		c.operatorKind.call(o, strings.ToLower(c.kind), c.call)
	})
}

// encodeAnswer writes the answer to c.
func (c *operatorCall) encodeAnswer(how form, r master.Result) ([]byte, error) {
	return encodeAs("master.Response", nil, how, func(o *object) {
		text(o, "type", &c.kind, must)
		c.answer(o, strings.ToLower(c.kind), r)
	})
}

// decodeAnswer reads the answer to c.
func (c *operatorCall) decodeAnswer(content string, b []byte) (r master.Result, err error) {
	err = decodeAs(content, "master.Response", b, func(o *object) { r = c.answer(o, strings.ToLower(c.kind), nil) })
	return r, err
}

// getMetrics is the kind of GET_METRICS. Its field is required, but the timeout in it is ignored, because the metrics are always available.
func getMetrics() operatorKind {
	k := reads(msg.GetMetrics{}, func(o *object, r *master.MetricsResult) { list(o, "metrics", &r.Metrics, metric) })
	k.call = func(o *object, field string, _ msg.OperatorCall) msg.OperatorCall {
		message(o, field, must, func(o *object) { span(o, "timeout", new(time.Duration)) })
		return msg.GetMetrics{}
	}
	return k
}

func weight(o *object, w *role.Weight) {
	double(o, "weight", &w.Weight)
	text(o, "role", &w.Role, may)
}

func updateQuota(o *object, c *msg.UpdateQuota) {
	flag(o, "force", &c.Force)
	list(o, "quota_configs", &c.Configs, quotaConfig)
}

func quotaConfig(o *object, c *quota.Config) {
	text(o, "role", &c.Role, must)
	amountsByName(o, "guarantees", !c.Guarantees.IsEmpty(), &c.Guarantees)
	amountsByName(o, "limits", c.Limits.Len() > 0, &c.Limits)
}

func schedule(o *object, v *[]msg.MaintenanceWindow) {
	message(o, "schedule", must, func(o *object) { windows(o, v) })
}

func windows(o *object, v *[]msg.MaintenanceWindow) {
	list(o, "windows", v, func(o *object, w *msg.MaintenanceWindow) {
		list(o, "machine_ids", &w.Machines, machineID)
		unavailability(o, &w.Window, must)
	})
}

func machineID(o *object, m *msg.MachineID) {
	text(o, "hostname", &m.Hostname, may)
	text(o, "ip", &m.IP, may)
}

func drainAgent(o *object, c *msg.DrainAgent) {
	id(o, "agent_id", &c.Agent, must)
	if o.reading || c.MaxGrace > 0 {
		message(o, "max_grace_period", may, func(o *object) {
			seconds, nanos := c.MaxGrace/time.Second, c.MaxGrace%time.Second
			number(o, "seconds", &seconds, may)
			number(o, "nanos", &nanos, may)
			for _, m := range o.members { // if a wrong name were ignored, all tasks would be killed at once
				if name := string(m.name); name != "seconds" && name != "nanos" {
					o.fail(`unknown field %.40q; write this duration like {"seconds": 60}`, name)
				}
			}
			if seconds < 0 || nanos < 0 || nanos >= 1e9 {
				o.fail("%d seconds and %d nanoseconds are not a valid grace period", seconds, nanos)
			}
			c.MaxGrace = max(min(seconds, 1e9)*time.Second+nanos, 1) // 0 means no limit
		})
	}
	flag(o, "mark_gone", &c.MarkGone)
}

package wire

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// operatorKind is one type of operators' calls. The field of the call and the field of the answer have the type's name in lower case. Both
// functions either read the field and return its value, or write the given value.
type operatorKind struct {
	of     reflect.Type // of the call, or of the operation of a msg.ChangeAgent; nil: Client.Ask does not make it
	call   func(o *Object, field string, call msg.OperatorCall) msg.OperatorCall
	Answer func(o *Object, field string, r master.Result) master.Result // nil: the call changes something, and its answer is empty
}

// reads returns the kind of a call whose answer is an R. f lists the fields of the answer.
func reads[R master.Result](call msg.OperatorCall, f func(*Object, *R)) operatorKind {
	return operatorKind{
		of:   reflect.TypeOf(call),
		call: func(*Object, string, msg.OperatorCall) msg.OperatorCall { return call },
		Answer: func(o *Object, field string, r master.Result) master.Result {
			x, _ := r.(R)
			Message(o, field, Must, func(o *Object) { f(o, &x) })
			return x
		},
	}
}

// writes returns the kind of a call C that changes something. f lists the fields of the call. The answer has no content.
func writes[C msg.OperatorCall](f func(*Object, *C)) operatorKind {
	return operatorKind{of: reflect.TypeFor[C](), call: func(o *Object, field string, call msg.OperatorCall) msg.OperatorCall {
		c, _ := call.(C)
		Message(o, field, Must, func(o *Object) { f(o, &c) })
		return c
	}}
}

// changesAgent returns the kind of a call for an operation on an agent's resources. f lists the fields of the operation.
func changesAgent[O reservation.Op](f func(*Object, *O)) operatorKind {
	k := writes(func(o *Object, c *msg.ChangeAgent) {
		op, _ := c.Op.(O)
		ID(o, "agent_id", &c.Agent, Must)
		f(o, &op)
		c.Op = op
	})
	fields := k.call
	k.of = reflect.TypeFor[O]()
	k.call = func(o *Object, field string, call msg.OperatorCall) msg.OperatorCall {
		c := fields(o, field, call).(msg.ChangeAgent)
		if o.reading || c.Wait {
			Flag(o, "wait", &c.Wait)
		}
		return c
	}
	return k
}

// operatorCalls are the supported calls of the operator API.
var operatorCalls = map[string]operatorKind{
	"GET_HEALTH":               reads(msg.GetHealth{}, func(o *Object, r *master.HealthResult) { Flag(o, "healthy", &r.Healthy) }),
	"GET_FLAGS":                reads(msg.GetFlags{}, func(o *Object, r *master.FlagsResult) { List(o, "flags", &r.Flags, FlagRow) }),
	"GET_VERSION":              reads(msg.GetVersion{}, VersionResult),
	"GET_METRICS":              getMetrics(),
	"GET_MASTER":               reads(msg.GetMaster{}, masterResult),
	"GET_STATE":                getState(),
	"GET_AGENTS":               reads(msg.GetAgents{}, agentsResult),
	"GET_FRAMEWORKS":           reads(msg.GetFrameworks{}, frameworksResult),
	"GET_EXECUTORS":            reads(msg.GetExecutors{}, executorsResult),
	"GET_TASKS":                reads(msg.GetTasks{}, tasksResult),
	"GET_OPERATIONS":           reads(msg.GetOperations{}, func(o *Object, r *master.OperationsResult) { List(o, "operations", &r.Operations, operationRow) }),
	"GET_ROLES":                reads(msg.GetRoles{}, rolesResult),
	"GET_WEIGHTS":              reads(msg.GetWeights{}, func(o *Object, r *master.WeightsResult) { List(o, "weight_infos", &r.Weights, weight) }),
	"GET_WAITING":              getWaiting(),
	"GET_QUOTA":                reads(msg.GetQuota{}, quotaResult),
	"GET_MAINTENANCE_STATUS":   reads(msg.GetMaintenanceStatus{}, maintenanceResult),
	"GET_MAINTENANCE_SCHEDULE": reads(msg.GetMaintenanceSchedule{}, func(o *Object, r *master.MaintenanceScheduleResult) { schedule(o, &r.Windows) }),

	"SUBSCRIBE": {call: func(*Object, string, msg.OperatorCall) msg.OperatorCall { return msg.SubscribeEvents{} }},

	"UPDATE_WEIGHTS":              writes(func(o *Object, c *msg.UpdateWeights) { List(o, "weight_infos", &c.Weights, weight) }),
	"UPDATE_QUOTA":                writes(updateQuota),
	"TEARDOWN":                    writes(teardown),
	"UPDATE_MAINTENANCE_SCHEDULE": writes(func(o *Object, c *msg.UpdateMaintenance) { schedule(o, &c.Windows) }),
	"START_MAINTENANCE":           writes(func(o *Object, c *msg.StartMaintenance) { List(o, "machines", &c.Machines, MachineID) }),
	"STOP_MAINTENANCE":            writes(func(o *Object, c *msg.StopMaintenance) { List(o, "machines", &c.Machines, MachineID) }),
	"DRAIN_AGENT":                 writes(drainAgent),
	"DEACTIVATE_AGENT":            writes(func(o *Object, c *msg.DeactivateAgent) { ID(o, "agent_id", &c.Agent, Must) }),
	"REACTIVATE_AGENT":            writes(func(o *Object, c *msg.ReactivateAgent) { ID(o, "agent_id", &c.Agent, Must) }),
	"MARK_AGENT_GONE":             writes(func(o *Object, c *msg.MarkAgentGone) { ID(o, "agent_id", &c.Agent, Must) }),

	"RESERVE_RESOURCES":   changesAgent(reserve),
	"UNRESERVE_RESOURCES": changesAgent(unreserve),
	"CREATE_VOLUMES":      changesAgent(createVolumes),
	"DESTROY_VOLUMES":     changesAgent(destroyVolumes),
	"GROW_VOLUME":         changesAgent(growVolume),
	"SHRINK_VOLUME":       changesAgent(shrinkVolume),
}

// unservedCalls are calls of Mesos that Proffer does not have.
var unservedCalls = []string{"UNKNOWN", "GET_LOGGING_LEVEL", "SET_LOGGING_LEVEL", "LIST_FILES", "READ_FILE", "SET_QUOTA", "REMOVE_QUOTA"}

// exactCalls are the calls in which an absent field removes something: quota, a schedule, or the time that tasks have to end.
var exactCalls = []string{"UPDATE_QUOTA", "UPDATE_MAINTENANCE_SCHEDULE", "START_MAINTENANCE", "STOP_MAINTENANCE", "DRAIN_AGENT"}

// OperatorCall is an operator's request.
type OperatorCall struct {
	operatorKind
	Kind     string
	Call     msg.OperatorCall // nil: one of unservedCalls
	Extended bool             // the answer is to have the fields that only Proffer knows
	Brief    bool             // see Form.Brief; only in JSON
}

// CallOf returns the request for a call. If the API has no such call, the error wraps ErrMalformed.
func CallOf(call msg.OperatorCall) (OperatorCall, error) {
	of := reflect.TypeOf(call)
	if c, ok := call.(msg.ChangeAgent); ok {
		of = reflect.TypeOf(c.Op)
		if r, ok := c.Op.(reservation.Resize); ok && r.Grow.IsEmpty() {
			return OperatorCall{operatorKind: operatorCalls["SHRINK_VOLUME"], Kind: "SHRINK_VOLUME", Call: call, Extended: false}, nil
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(operatorCalls)) { // GROW_VOLUME comes before SHRINK_VOLUME
		if k := operatorCalls[kind]; k.of != nil && k.of == of {
			return OperatorCall{operatorKind: k, Kind: kind, Call: call, Extended: k.Answer != nil}, nil
		}
	}
	return OperatorCall{}, fmt.Errorf("%w: the API has no call for %T", ErrMalformed, call)
}

func DecodeOperatorCall(content string, b []byte) (c OperatorCall, err error) {
	err = DecodeRequest(content, "master.Call", b, func(o *Object) {
		Text(o, "type", &c.Kind, Must)
		if o.err != nil {
			return
		}
		known := false
		if c.operatorKind, known = operatorCalls[c.Kind]; known {
			c.Call = c.operatorKind.call(o, strings.ToLower(c.Kind), nil)
			Flag(o, "extended", &c.Extended)
			Flag(o, "brief", &c.Brief)
		} else if !slices.Contains(unservedCalls, c.Kind) {
			o.fail("the type %.40q is not one of %s", c.Kind, strings.Join(slices.Sorted(maps.Keys(operatorCalls)), ", "))
		}
	})
	if c.Answer == nil && c.of != nil && !errors.Is(err, errGraceForm) { // a wrong name is the likely cause of any other error, too
		if wrong := CheckSpelling(content, "master.Call", b, slices.Contains(exactCalls, c.Kind)); wrong != nil {
			return c, wrong
		}
	}
	return c, err
}

// Encode writes c.
func (c *OperatorCall) Encode(content string) ([]byte, error) {
	return EncodeAs("master.Call", nil, Form{Content: content}, func(o *Object) {
		Text(o, "type", &c.Kind, Must)
		c.operatorKind.call(o, strings.ToLower(c.Kind), c.Call)
		if c.Extended {
			Flag(o, "extended", &c.Extended)
		}
		if c.Brief && content == JSON {
			Flag(o, "brief", &c.Brief)
		}
	})
}

// EncodeAnswer writes the answer to c.
func (c *OperatorCall) EncodeAnswer(how Form, r master.Result) ([]byte, error) {
	how.Extended = c.Extended
	how.Brief = c.Brief
	return EncodeAs("master.Response", nil, how, func(o *Object) {
		Text(o, "type", &c.Kind, Must)
		c.Answer(o, strings.ToLower(c.Kind), r)
	})
}

// DecodeAnswer reads the answer to c.
func (c *OperatorCall) DecodeAnswer(content string, b []byte) (r master.Result, err error) {
	err = DecodeAs(content, "master.Response", b, func(o *Object) { r = c.Answer(o, strings.ToLower(c.Kind), nil) })
	return r, err
}

// getMetrics is the kind of GET_METRICS. Its field is required, but the timeout in it is ignored, because the metrics are always available.
func getMetrics() operatorKind {
	k := reads(msg.GetMetrics{}, func(o *Object, r *master.MetricsResult) { List(o, "metrics", &r.Metrics, Metric) })
	k.call = func(o *Object, field string, _ msg.OperatorCall) msg.OperatorCall {
		Message(o, field, Must, func(o *Object) { span(o, "timeout", new(time.Duration)) })
		return msg.GetMetrics{}
	}
	return k
}

// getState is the kind of GET_STATE. Only Proffer has its filter.
func getState() operatorKind {
	k := reads(msg.GetState{}, stateResult)
	k.call = func(o *Object, _ string, call msg.OperatorCall) msg.OperatorCall {
		c, _ := call.(msg.GetState)
		Pointer(o, "only", &c.Only, func(o *Object, f *msg.TaskFilter) {
			ID(o, "framework_id", &f.Framework, May)
			ID(o, "agent_id", &f.Agent, May)
			Text(o, "role", &f.Role, May)
			Text(o, "user", &f.User, May)
			Text(o, "name", &f.Name, May)
			Flag(o, "current", &f.Current)
		})
		return c
	}
	return k
}

// getWaiting is the kind of GET_WAITING, which only Proffer has.
func getWaiting() operatorKind {
	k := reads(msg.GetWaiting{}, func(o *Object, r *master.WaitingResult) { List(o, "frameworks", &r.Frameworks, waitingRow) })
	k.call = func(o *Object, field string, call msg.OperatorCall) msg.OperatorCall {
		c, _ := call.(msg.GetWaiting)
		Message(o, field, May, func(o *Object) {
			ID(o, "framework_id", &c.Framework, May)
			unit := *cmp.Or(c.Unit, &resource.Quantities{})
			amountsByName(o, "unit", !unit.IsEmpty(), &unit)
			if !unit.IsEmpty() {
				c.Unit = &unit
			}
		})
		return c
	}
	return k
}

func teardown(o *Object, c *msg.TeardownFramework) {
	ID(o, "framework_id", &c.Framework, Must)
	if o.reading || c.Now {
		Flag(o, "now", &c.Now)
	}
}

func weight(o *Object, w *role.Weight) {
	Double(o, "weight", &w.Weight)
	Text(o, "role", &w.Role, May)
}

func updateQuota(o *Object, c *msg.UpdateQuota) {
	Flag(o, "force", &c.Force)
	List(o, "quota_configs", &c.Configs, QuotaConfig)
	if o.reading && o.Get("present", May) != nil {
		c.Present = new(bool)
	}
	if c.Present != nil {
		Flag(o, "present", c.Present)
	}
}

func QuotaConfig(o *Object, c *quota.Config) {
	Text(o, "role", &c.Role, Must)
	amountsByName(o, "guarantees", !c.Guarantees.IsEmpty(), &c.Guarantees)
	amountsByName(o, "limits", c.Limits.Len() > 0, &c.Limits)
}

func schedule(o *Object, v *[]msg.MaintenanceWindow) {
	Message(o, "schedule", Must, func(o *Object) { Windows(o, v) })
}

func Windows(o *Object, v *[]msg.MaintenanceWindow) {
	List(o, "windows", v, func(o *Object, w *msg.MaintenanceWindow) {
		List(o, "machine_ids", &w.Machines, MachineID)
		unavailability(o, &w.Window, Must)
	})
}

func MachineID(o *Object, m *msg.MachineID) {
	Text(o, "hostname", &m.Hostname, May)
	Text(o, "ip", &m.IP, May)
}

var errGraceForm = errors.New(`write this duration like {"seconds": 60}`)

func drainAgent(o *Object, c *msg.DrainAgent) {
	ID(o, "agent_id", &c.Agent, Must)
	if o.reading || c.MaxGrace > 0 {
		Message(o, "max_grace_period", May, func(o *Object) {
			seconds, nanos := c.MaxGrace/time.Second, c.MaxGrace%time.Second
			Number(o, "seconds", &seconds, May)
			Number(o, "nanos", &nanos, May)
			for _, m := range o.members { // if a wrong name were ignored, all tasks would be killed at once
				if name := string(m.name); name != "seconds" && name != "nanos" {
					o.fail("unknown field %.40q; %w", name, errGraceForm)
				}
			}
			if seconds < 0 || nanos < 0 || nanos >= 1e9 {
				o.fail("%d seconds and %d nanoseconds are not a valid grace period", seconds, nanos)
			}
			c.MaxGrace = max(min(seconds, 1e9)*time.Second+nanos, 1) // 0 means no limit
		})
	}
	Flag(o, "mark_gone", &c.MarkGone)
}

// SubscribeCall subscribes an operator to the master's events.
var SubscribeCall = OperatorCall{operatorKind: operatorCalls["SUBSCRIBE"], Kind: "SUBSCRIBE", Call: msg.SubscribeEvents{}, Extended: true}

package mesosv1

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	workdir "github.com/proffer-go/proffer/internal/task/sandbox"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// agentView is a snapshot of the parts of an agent that a caller may see.
type agentView struct {
	info       msg.AgentInfo
	registered bool
	total      resource.Resources
	frameworks []msg.FrameworkInfo
	executors  []msg.ExecutorReport
	tasks      []msg.TaskReport
	runs       []agent.RunHistory
	ended      map[msg.TaskState]int
}

// agentReads has a function for each call that reads an agent's state. It lists the fields of the answer.
var agentReads = map[string]func(*wire.Object, *agentView){
	"GET_AGENT": func(o *wire.Object, v *agentView) {
		wire.Message(o, "agent_info", wire.May, func(o *wire.Object) { wire.AgentInfo(o, &v.info) })
	},
	"GET_FLAGS":      func(o *wire.Object, v *agentView) { wire.List(o, "flags", new(v.flags()), wire.FlagRow) },
	"GET_METRICS":    func(o *wire.Object, v *agentView) { wire.List(o, "metrics", new(v.metrics()), wire.Metric) },
	"GET_FRAMEWORKS": agentFrameworks,
	"GET_EXECUTORS":  agentExecutors,
	"GET_TASKS":      agentTasks,
	"GET_STATE": func(o *wire.Object, v *agentView) {
		wire.Message(o, "get_tasks", wire.May, func(o *wire.Object) { agentTasks(o, v) })
		wire.Message(o, "get_executors", wire.May, func(o *wire.Object) { agentExecutors(o, v) })
		wire.Message(o, "get_frameworks", wire.May, func(o *wire.Object) { agentFrameworks(o, v) })
	},
}

// viewFor returns a snapshot of the agent for a call, if the caller may make it.
func (a AgentAPI) viewFor(ctx context.Context, call string) (agentView, error) {
	switch call {
	case "GET_FLAGS":
		if err := a.mayView(ctx, msg.GetFlags{}); err != nil {
			return agentView{}, err
		}
	case "GET_METRICS":
		if err := a.mayView(ctx, msg.GetMetrics{}); err != nil {
			return agentView{}, err
		}
		a.Authorize = nil // metrics are sums for the whole agent
	}
	return a.view(ctx, false)
}

// view returns a snapshot of the agent, without the rows that the caller may not see.
func (a AgentAPI) view(ctx context.Context, withRuns bool) (agentView, error) {
	var all agentView
	if err := a.Do(ctx, func(m *agent.Machine) {
		all = agentView{m.Info(), m.State() == agent.Running, m.Total(), m.Frameworks(), m.Executors(), m.Tasks(), nil, m.EndedTasks()}
		if withRuns {
			all.runs = m.History()
		}
	}); err != nil {
		return agentView{}, err
	}
	v, readable := all, map[offer.FrameworkID]msg.FrameworkInfo{}
	for _, r := range v.runs {
		readable[r.Start.Framework.ID] = r.Start.Framework
	}
	for _, f := range v.frameworks {
		readable[f.ID] = f
	}
	maps.DeleteFunc(readable, func(id offer.FrameworkID, _ msg.FrameworkInfo) bool { return a.mayRead(ctx, id) != nil })
	hides := func(read msg.OperatorCall, id offer.FrameworkID, c *msg.CommandInfo) bool {
		f, ok := readable[id]
		return !ok || !a.shows(ctx, read, id, workdir.User(f, c))
	}
	v.frameworks = slices.DeleteFunc(v.frameworks, func(f msg.FrameworkInfo) bool { return hides(msg.GetFrameworks{}, f.ID, nil) })
	v.executors = slices.DeleteFunc(v.executors, func(e msg.ExecutorReport) bool { return hides(msg.GetExecutors{}, e.Info.Framework, e.Info.Command) })
	v.runs = slices.DeleteFunc(v.runs, func(r agent.RunHistory) bool {
		f := r.Start.Framework.ID
		return hides(msg.GetFrameworks{}, f, nil) || hides(msg.GetExecutors{}, f, r.Start.Executor.Command)
	})
	hidesTask := func(t msg.TaskReport) bool {
		c := t.Info.Command
		if e := t.Info.Executor; e != nil && (c == nil || c.User == "") {
			c = e.Command
		}
		return hides(msg.GetTasks{}, t.Framework, c)
	}
	v.tasks = slices.DeleteFunc(v.tasks, hidesTask)
	for i, r := range v.runs {
		v.runs[i].Tasks = slices.DeleteFunc(slices.Clone(r.Tasks), hidesTask)
	}
	return v, nil
}

func agentFrameworks(o *wire.Object, v *agentView) {
	wire.List(o, "frameworks", &v.frameworks, func(o *wire.Object, f *msg.FrameworkInfo) {
		wire.Message(o, "framework_info", wire.Must, func(o *wire.Object) { wire.FrameworkView(o, f) })
	})
}

func agentExecutors(o *wire.Object, v *agentView) {
	wire.List(o, "executors", &v.executors, func(o *wire.Object, e *msg.ExecutorReport) {
		info := e.Info
		info.Resources = info.Resources.Unallocate()
		wire.Message(o, "executor_info", wire.Must, func(o *wire.Object) { wire.ExecutorInfo(o, &info) })
	})
}

// agentTasks lists the tasks of the agent. The agent removes a task after its last update was acknowledged, so no task is completed.
func agentTasks(o *wire.Object, v *agentView) {
	var launched, terminated []master.TaskReport
	for _, t := range v.tasks {
		row := v.taskReport(t)
		if t.State.Terminal() {
			terminated = append(terminated, row)
		} else {
			launched = append(launched, row)
		}
	}
	wire.List(o, "launched_tasks", &launched, wire.TaskRow)
	wire.List(o, "terminated_tasks", &terminated, wire.TaskRow)
}

// taskReport returns a task in the master's format.
func (v *agentView) taskReport(t msg.TaskReport) master.TaskReport {
	i := t.Info
	row := master.TaskReport{Framework: t.Framework, Agent: v.info.ID, ID: i.ID, Name: i.Name, Resources: i.Resources.Unallocate(),
		Labels: taskmeta.WithoutHeaders(i.Labels), State: t.State,
		Details: &master.TaskDetails{Container: i.Container, Discovery: i.Discovery, HealthCheck: i.HealthCheck, Kill: i.Kill, Limits: i.Limits,
			Unlimited: i.Unlimited}}
	if i.Command != nil {
		row.Details.User = i.Command.User
	}
	if i.Executor != nil {
		row.Executor = t.Executor
	}
	if !t.Forwarded.UUID.IsZero() {
		row.Forwarded = t.Forwarded
		row.Forwarded.Task, row.Forwarded.Agent, row.Forwarded.Data = i.ID, v.info.ID, nil
	}
	return row
}

// flags returns the settings of the agent, by name.
func (v *agentView) flags() []master.Flag {
	return []master.Flag{
		{Name: "hostname", Value: v.info.Hostname},
		{Name: "ip", Value: v.info.IP},
		{Name: "port", Value: strconv.Itoa(v.info.Port)},
		{Name: "resources", Value: v.info.Resources.String()},
	}
}

// The states and resources that have metrics.
var (
	liveStates        = []msg.TaskState{msg.TaskStaging, msg.TaskStarting, msg.TaskRunning, msg.TaskKilling}
	endStates         = []msg.TaskState{msg.TaskFinished, msg.TaskFailed, msg.TaskKilled, msg.TaskLost, msg.TaskDropped, msg.TaskGone, msg.TaskGoneByOperator}
	measuredResources = []string{"cpus", "mem", "disk", "gpus"}
)

// metrics returns the metrics of the view.
func (v *agentView) metrics() []master.Metric {
	figures := map[string]float64{"slave/registered": 0, "slave/frameworks_active": float64(len(v.frameworks)),
		"slave/executors_running": float64(len(v.executors))}
	if v.registered {
		figures["slave/registered"] = 1
	}
	for _, s := range liveStates {
		figures[taskFigure(s)] = 0
	}
	for _, s := range endStates {
		figures[taskFigure(s)] = float64(v.ended[s])
	}
	var used resource.Quantities
	for _, e := range v.executors {
		used = used.Add(e.Info.Resources.Quantities())
	}
	for _, t := range v.tasks {
		if !t.State.Terminal() {
			figures[taskFigure(t.State)]++
			used = used.Add(t.Info.Resources.Quantities())
		}
	}
	total := v.total.Quantities()
	for _, name := range measuredResources {
		figures["slave/"+name+"_total"] = float64(total.Get(name)) / 1000
		figures["slave/"+name+"_used"] = float64(used.Get(name)) / 1000
	}
	var all []master.Metric
	for name, value := range figures {
		all = append(all, master.Metric{Name: name, Value: value})
	}
	slices.SortFunc(all, func(a, b master.Metric) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// taskFigure returns the name of the metric that counts tasks in a state.
func taskFigure(s msg.TaskState) string {
	return "slave/tasks_" + strings.ToLower(strings.TrimPrefix(s.String(), "TASK_"))
}

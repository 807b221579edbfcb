package client

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/command/runspec"
	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/internal/protocol/admin"
	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

var PsCommand = operatorCommand{name: "ps", args: "[NAME…]", summary: "list the tasks that run or wait", prints: true,
	help: `Lists the tasks that run, and the runs and frameworks that wait for resources, oldest first. You see a command only if you may read its
output. proffer logs, why and kill take the ID, the NAME or the FRAMEWORK of a row.

Runs of proffer submit come first, with the counts of their commands. FLAGS has their priority, time limit and retries,
and the runs that they still wait for. TIME_LIMIT is that of a proffer run.

Other frameworks have a row for each role in which tasks wait, with their number in WAITING. FUNCTION is the Go function of a task.
The STATE of a running task is unhealthy while its health check fails. In --json it stays running, and healthy is false.

With names or ids it lists only these runs, also if they have ended. --json has the exit_status of each submitted run that has ended.`,
	flags: func(f *cli.Flags) func(*operator) error {
		all := f.Bool("all", false, "also list the tasks that have ended: at least the last 1,000 since the master started, and the submitted runs of a week")
		ofRole := f.String("role", "", "list only what belongs to this `ROLE`, or to a role below it")
		user := f.String("user", "", "list only what runs as this `USER`")
		return func(o *operator) (err error) {
			only := msg.TaskFilter{User: *user, Current: !*all && len(o.Args) == 0}
			if f.Has("role") {
				if only.Role, err = roleArgument(*ofRole); err != nil {
					return err
				}
			}
			hidden := func(t taskRow) bool { return !t.isListed(only) }
			if len(o.Args) > 0 {
				return o.printNamed(hidden)
			}

			o.Ctx = httpclient.Brief(o.Ctx)
			rows, err := o.tasks(only)
			if err != nil {
				return err
			}
			submitted, err := o.runRows("", *all, true)
			if err != nil {
				return err
			}
			return o.printTasks(slices.DeleteFunc(submitted, hidden), slices.DeleteFunc(rows, hidden))
		}
	}}.command()

// printNamed prints the rows that the arguments name. It fails at the end if a name fits nothing.
func (o *operator) printNamed(hidden func(taskRow) bool) error {
	type key struct {
		framework offer.FrameworkID
		id        msg.TaskID
	}
	var submitted, tasks []taskRow
	var unknown []error
	seen := map[key]bool{}
	for _, name := range o.Args {
		rows, err := o.rowsNamed(name)
		if err != nil {
			return err
		}
		if len(rows) == 0 {
			unknown = append(unknown, noSuchTask(name))
		}
		for _, t := range rows {
			switch k := (key{t.Framework, t.ID}); {
			case seen[k] || hidden(t):
			case t.Commands != nil:
				seen[k], submitted = true, append(submitted, t)
			default:
				seen[k], tasks = true, append(tasks, t)
			}
		}
	}
	return cmp.Or(o.printTasks(submitted, tasks), cmp.Or(unknown...))
}

// rowsNamed returns the submitted run with an id. Otherwise it returns the runs and tasks with a name, also those that have ended.
func (o *operator) rowsNamed(name string) ([]taskRow, error) {
	if name == "" {
		return nil, nil
	}
	submitted, err := o.runRows(name, true, !runs.IsID(name))
	if err != nil && !errors.Is(err, errNoRuns) {
		return nil, err
	}
	if i := slices.IndexFunc(submitted, func(t taskRow) bool { return string(t.ID) == name }); i >= 0 {
		return submitted[i : i+1], nil
	}
	tasks, err := o.tasksNamed(name)
	return append(submitted, slices.DeleteFunc(tasks, func(t taskRow) bool {
		return t.submitted && len(submitted) > 0 || t.Name != name && string(t.ID) != name && !namesFramework(name, t)
	})...), err
}

// taskRow is a task. Without an ID it stands for a framework: for its tasks that wait, or for none.
type taskRow struct {
	ID            msg.TaskID        `json:"id,omitempty"`
	Name          string            `json:"name"`
	State         string            `json:"state"`
	Ended         bool              `json:"ended"`
	Healthy       *bool             `json:"healthy,omitempty"` // of a running task whose health check has a result
	Message       string            `json:"message,omitempty"` // of the last status, or the reason for waiting
	User          string            `json:"user"`
	Role          role.Name         `json:"role,omitempty"`
	Agent         offer.AgentID     `json:"agent,omitempty"`
	Host          string            `json:"host,omitempty"`
	Resources     amountsByName     `json:"resources"`
	Since         time.Time         `json:"since,omitzero"`
	Framework     offer.FrameworkID `json:"framework"`
	FrameworkName string            `json:"framework_name"`
	Run           string            `json:"run,omitempty"` // the name, if proffer run started it
	Command       string            `json:"command,omitempty"`
	Commands      *runs.Counts      `json:"commands,omitempty"`    // only for a submitted run; then ID is the run's
	ExitStatus    *int              `json:"exit_status,omitempty"` // of a submitted run that has ended
	Nodes         int               `json:"nodes,omitempty"`       // of a submitted run with --nodes. Resources are those of each member
	Rank          *int              `json:"rank,omitempty"`        // of a member
	Ports         []int             `json:"ports,omitempty"`       // their numbers, at most the lowest 100
	Restarts      *int              `json:"restarts,omitempty"`    // of a run with --restart, --retries or --preemptible
	LastCause     string            `json:"last_cause,omitempty"`  // of these
	Function      string            `json:"function,omitempty"`
	Waiting       int               `json:"waiting,omitempty"` // tasks of a framework that is no run
	runs.Settings
	usedColumns

	own       bool               // the caller has started it
	principal string             // of Framework
	submitted bool               // its framework has submitted runs
	removed   bool               // Framework has ended, so a task that has not ended is in its grace period
	short     string             // of Framework
	roles     []role.Name        // of Framework
	avoids    []runner.Avoidance // by Framework
	report    *master.TaskReport
	agent     *msg.AgentInfo // nil: it is not registered
}

// The states of rows without an ID.
const (
	stateWaiting = "waiting"
	stateIdle    = "idle"
)

// statePreempted replaces "killed" for a task that has lost its borrowed resources.
const statePreempted = "preempted"

// stateUnhealthy replaces "running" in tables, but not in JSON.
const stateUnhealthy = "unhealthy"

func (t taskRow) isUnhealthy() bool { return t.Healthy != nil && !*t.Healthy }

const taskHeader = "ID NAME STATE USER ROLE AGENT RESOURCES SINCE FRAMEWORK COMMAND PORTS"

func (t taskRow) cells() []string {
	since, command := "", runspec.CutCell(t.Command, 80)
	if !t.Since.IsZero() {
		since = t.Since.Local().Format("01-02T15:04:05")
	}
	needs := t.Resources.String()
	if t.Nodes > 1 {
		needs = strconv.Itoa(t.Nodes) + "x" + needs
	}

	state := t.State
	if t.isUnhealthy() {
		state = stateUnhealthy
	}

	return []string{string(t.ID), t.Name, state, t.User, string(t.Role), cmp.Or(t.Host, string(t.Agent)), needs, since, t.short, command,
		portsCell(t.Ports)}
}

func (t taskRow) waitingCells() []string {
	if t.Waiting == 0 {
		return []string{""}
	}
	return []string{strconv.Itoa(t.Waiting)}
}

// isListed reports whether ps prints a row. Mesos ignores the filter, and no master applies it to frameworks.
func (t taskRow) isListed(only msg.TaskFilter) bool {
	within := func(r role.Name) bool { return r.IsWithin(only.Role) }
	return t.State != stateIdle && !(t.Ended && only.Current) && (only.User == "" || t.User == only.User) &&
		(only.Role == "" || within(t.Role) || t.Role == "" && slices.ContainsFunc(t.roles, within))
}

// tasks reads the rows of frameworks, and of the tasks that pass a filter. Mesos sends all tasks.
func (o *operator) tasks(only msg.TaskFilter) ([]taskRow, error) {
	state, err := askMaster[master.StateResult](o, msg.GetState{Only: &only})
	if err != nil {
		return nil, err
	}
	var concerned []offer.FrameworkID
	rows := frameworkRows(state.Frameworks)
	for _, f := range state.Frameworks.Frameworks {
		row := rows[f.Info.ID]
		if row.isListed(only) && (only.Name == "" || namesFramework(only.Name, row)) && (only.Framework == "" || only.Framework == row.Framework) {
			concerned = append(concerned, f.Info.ID)
		}
	}
	waiting, err := o.waiting(concerned)
	if err != nil {
		return nil, err
	}
	all := taskRows(state, waiting)
	o.addFunctions(all)
	for i, t := range all {
		all[i].own = (t.Run != "" || t.submitted) && o.isCaller(t.principal, t.User)
	}
	return all, nil
}

// addFunctions names the functions of tasks. If the master does not tell its executors, their ids must do.
func (o *operator) addFunctions(rows []taskRow) {
	hasExecutor := func(t taskRow) bool { return t.report != nil && t.report.Executor != "" }
	if !slices.ContainsFunc(rows, hasExecutor) {
		return
	}

	all, _ := askMaster[master.ExecutorsResult](o, msg.GetExecutors{})
	executors := map[msg.ExecutorRef]msg.ExecutorInfo{}
	for _, e := range all.Executors {
		executors[e.Ref()] = e.Info
	}

	for i, t := range rows {
		if hasExecutor(t) {
			ref := msg.ExecutorRef{Framework: t.Framework, Agent: t.Agent, Executor: t.report.Executor}
			rows[i].Function = taskmeta.FunctionName(ref.Executor, executors[ref])
		}
	}
}

// tasksNamed reads at least the rows that [findTasks] finds for a name.
func (o *operator) tasksNamed(name string) ([]taskRow, error) {
	if name == "" || !utf8.ValidString(name) {
		return nil, nil
	}
	return o.tasks(msg.TaskFilter{Name: name})
}

// waiting asks which tasks of frameworks wait, and why. The answer may have other frameworks, too.
func (o *operator) waiting(frameworks []offer.FrameworkID) (r master.WaitingResult, err error) {
	var call msg.GetWaiting
	switch len(frameworks) {
	case 0:
		return r, nil
	case 1:
		call.Framework = frameworks[0]
	}
	if r, err = askMaster[master.WaitingResult](o, call); statusOf(err) == http.StatusBadRequest { // Mesos does not know the call
		return r, nil
	}
	r.Frameworks = slices.DeleteFunc(r.Frameworks, func(w master.WaitingRow) bool { return w.Count == 0 })
	return r, err
}

// taskRows returns the rows, oldest first. Every framework that has not ended has a row that has not ended.
func taskRows(state master.StateResult, waiting master.WaitingResult) (rows []taskRow) {
	agents := map[offer.AgentID]*msg.AgentInfo{}
	for i, a := range state.Agents.Agents {
		agents[a.Info.ID] = &state.Agents.Agents[i].Info
	}
	rows = make([]taskRow, 0, len(state.Tasks.Completed)+len(state.Tasks.Tasks)+len(state.Frameworks.Frameworks))
	frameworks := frameworkRows(state.Frameworks)
	launched, busy := map[offer.FrameworkID]bool{}, map[offer.FrameworkID]bool{}
	for i, list := range [][]master.TaskReport{state.Tasks.Completed, state.Tasks.Tasks, state.Tasks.Unreachable} {
		for j := range list {
			t := &list[j]
			row := frameworks[t.Framework]
			row.ID, row.Name, row.Role, row.Command, row.Message = t.ID, t.Name, t.Role, t.Command, cmp.Or(t.Forwarded.Message, string(t.Forwarded.Reason))
			row.State, row.Ended = strings.ToLower(strings.TrimPrefix(t.State.String(), "TASK_")), i == 0 || i == 1 && t.State.Terminal()
			if t.Forwarded.Preempted() {
				row.State = statePreempted
			}
			if t.State == msg.TaskRunning {
				row.Healthy = t.Forwarded.Healthy
			}
			row.User, row.Resources, row.Since = cmp.Or(t.User, row.User), amountsIn(t.Resources.Quantities().All()), timeOf(t.Launched)
			row.Rank, row.Ports, row.usedColumns = rankOf(t), portsIn(t.Resources), usedColumnsOf(t)
			if row.Agent, row.agent, row.report = t.Agent, agents[t.Agent], t; row.agent != nil {
				row.Host = row.agent.Hostname
			}
			launched[t.Framework], busy[t.Framework] = true, busy[t.Framework] || !row.Ended
			rows = append(rows, row)
		}
	}
	for _, w := range waiting.Frameworks {
		if row, known := frameworks[w.Framework]; known && !row.submitted { // those runs have rows of their own
			row.State, row.Role, row.Resources, row.Message = stateWaiting, w.Role, amountsIn(w.Unit.All()), w.Reason
			if row.Run == "" { // a run hints at only some of its commands
				row.Waiting = w.Count
			}
			busy[w.Framework] = true
			rows = append(rows, row)
		}
	}
	for _, f := range state.Frameworks.Frameworks {
		if !busy[f.Info.ID] {
			row := frameworks[f.Info.ID]
			row.State = stateIdle
			if row.Run != "" && !launched[f.Info.ID] { // it has sent no hint yet
				row.State = stateWaiting
			}
			rows = append(rows, row)
		}
	}
	sortBySince(rows)
	return rows
}

// sortBySince is a stable sort. It needs at most one swap for each row, because rows are large.
func sortBySince(rows []taskRow) {
	from := make([]int, len(rows)) // the index of the row that belongs here
	for i := range from {
		from[i] = i
	}
	slices.SortFunc(from, func(a, b int) int { return cmp.Or(rows[a].Since.Compare(rows[b].Since), a-b) })

	for start := range rows { // follow each cycle of the permutation
		at := start
		for from[at] != start && from[at] != at {
			next := from[at]
			rows[at], rows[next] = rows[next], rows[at]
			from[at] = at
			at = next
		}
		from[at] = at
	}
}

// frameworkRows returns what the rows of each framework have in common.
func frameworkRows(r master.FrameworksResult) map[offer.FrameworkID]taskRow {
	all := slices.Clone(r.Completed)
	for _, f := range r.Frameworks {
		all = append(all, f.FrameworkReport)
	}
	var ids []offer.FrameworkID
	for _, f := range all {
		ids = append(ids, f.Info.ID)
	}
	rows, short := map[offer.FrameworkID]taskRow{}, shortIDs(ids)
	for i, f := range all {
		run := admin.RunName(f.Info)
		rows[f.Info.ID] = taskRow{Name: cmp.Or(run, f.Info.Name), User: f.Info.User, Resources: amountsByName{}, Since: timeOf(f.Registered),
			Framework: f.Info.ID, FrameworkName: f.Info.Name, Run: run, short: short[f.Info.ID], roles: f.Info.Roles, principal: f.Info.Principal,
			submitted: taskmeta.HasLabel(f.Info.Labels, runs.Label), avoids: runner.AvoidedBy(f.Info), removed: i < len(r.Completed),
			Settings: runs.Settings{TimeLimit: taskmeta.TimeLimitOf(f.Info).Seconds(), Preemptible: f.Info.Preemptible()}}
	}
	return rows
}

func timeOf(t offer.Time) time.Time {
	if t == 0 {
		return time.Time{}
	}
	return time.Unix(0, int64(t)).UTC()
}

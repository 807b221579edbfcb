package master_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
)

// threeTasks is an agent whose task "live" runs. "heard" and "unheard" have finished, but the end of "unheard" waits behind TASK_RUNNING.
type threeTasks struct {
	*rig
	agent agentID
	owner frameworkID
}

func newThreeTasks(t *testing.T, i msg.FrameworkInfo) threeTasks {
	r, a, f, o := cluster(t, "cpus:4;mem:1024", i)
	r.launch("s", o, task("live", a, "cpus:1;mem:32"), task("heard", a, "cpus:1;mem:32"), task("unheard", a, "cpus:1;mem:32"))

	behind := status(f, "unheard", msg.TaskRunning, 3)
	behind.Latest = msg.TaskFinished
	r.say("a", status(f, "live", msg.TaskRunning, 1))
	r.say("a", status(f, "heard", msg.TaskFinished, 2))
	r.say("a", behind)

	r.took("s")
	return threeTasks{r, a, f}
}

func (x threeTasks) sayGoodbye()        { x.say("a", msg.UnregisterAgent{Agent: x.agent}) }
func (x threeTasks) markGone()          { require.NoError(x.t, x.operate(msg.MarkAgentGone{Agent: x.agent})) }
func (x threeTasks) becomeUnreachable() { x.advance(2 * time.Minute) }

func (x threeTasks) registerAnew() {
	x.down("a")
	x.rig.agent("a", "cpus:4;mem:1024")
}

func (x threeTasks) beginMaintenance() {
	machines := []msg.MachineID{{Hostname: "a.example"}}
	require.NoError(x.t, x.operate(msg.UpdateMaintenance{Windows: []msg.MaintenanceWindow{{Machines: machines, Window: offer.Window{Start: x.now}}}}))
	require.NoError(x.t, x.operate(msg.StartMaintenance{Machines: machines}))
}

// updates returns those since the last call, by task and without its id.
func (x threeTasks) updates() map[msg.TaskID][]msg.TaskStatus {
	byTask := map[msg.TaskID][]msg.TaskStatus{}
	for _, u := range all[msg.Update](x.rig, "s") {
		id := u.Status.Task
		u.Status.Task = ""
		byTask[id] = append(byTask[id], u.Status)
	}
	return byTask
}

// docs/failures.md §3
func TestUnheardEndGetsTheUpdatesOfALiveTask(t *testing.T) {
	for name, departure := range map[string][]func(threeTasks){
		"goodbye":               {threeTasks.sayGoodbye},
		"gone":                  {threeTasks.markGone},
		"new id":                {threeTasks.registerAnew},
		"maintenance":           {threeTasks.beginMaintenance},
		"unreachable":           {threeTasks.becomeUnreachable},
		"unreachable, and gone": {threeTasks.becomeUnreachable, threeTasks.markGone},
	} {
		for kind := range 4 {
			i := info("web")
			i.Checkpoint = kind&1 != 0
			i.Capabilities.PartitionAware = kind&2 != 0

			t.Run(fmt.Sprint(name, " ", i.Checkpoint, " ", i.Capabilities.PartitionAware), func(t *testing.T) {
				x := newThreeTasks(t, i)
				for _, step := range departure {
					step(x)
				}

				got := x.updates()
				require.NotEmpty(t, got["live"])
				require.Equal(t, got["live"], got["unheard"])
				require.Empty(t, got["heard"])
				require.EqualValues(t, 2, x.figures()["master/tasks_finished"], "the books keep the true state")
			})
		}
	}
}

func checkpointedAndAware() msg.FrameworkInfo {
	i := info("web")
	i.Checkpoint = true
	i.Capabilities.PartitionAware = true
	return i
}

// The agent has lost its checkpoint of both finished tasks.
//
// docs/failures.md §3
func TestUnheardEndIsLostIfItsAgentReturnsWithoutIt(t *testing.T) {
	x := newThreeTasks(t, checkpointedAndAware())
	report := x.report(x.agent)
	report.Tasks = slices.DeleteFunc(report.Tasks, func(t msg.TaskReport) bool { return t.Info.ID != "live" })

	x.down("a")
	x.up("a")
	x.say("a", report)
	require.Equal(t, []string{"unheard TASK_LOST AGENT_DISCONNECTED"}, x.states("s"))
}

// All tasks have finished while their agent was unreachable. It returns, but leaves before it has repeated their last updates.
//
// docs/failures.md §3
func TestEndInAReportIsNotYetHeard(t *testing.T) {
	for _, isRepeated := range []bool{false, true} {
		x := newThreeTasks(t, checkpointedAndAware())
		report := x.report(x.agent)
		x.becomeUnreachable()

		var ends []msg.StatusUpdate
		for i, task := range report.Tasks {
			ends = append(ends, status(x.owner, task.Info.ID, msg.TaskFinished, byte(10+i)))
			report.Tasks[i].State = msg.TaskFinished
			report.Tasks[i].Forwarded = ends[i].Status
		}
		x.up("a")
		x.say("a", report)

		want := []string{"live TASK_GONE_BY_OPERATOR AGENT_REMOVED_BY_OPERATOR", "unheard TASK_GONE_BY_OPERATOR AGENT_REMOVED_BY_OPERATOR"}
		if isRepeated {
			want = nil
			for _, end := range ends {
				x.say("a", end)
			}
		}

		x.took("s")
		x.markGone()
		require.Equal(t, want, x.states("s"))
	}
}

// The same for an operation. Here the master has the whole result, so it passes that on.
//
// docs/failures.md §3
func TestEndOfAnOperationInAReportIsPassedOn(t *testing.T) {
	for _, isRepeated := range []bool{false, true} {
		r, a, f, _ := cluster(t, "cpus:4;mem:1024", checkpointedAndAware())
		end := msg.OperationStatus{Operation: "op", State: msg.OperationFinished, Agent: a, UUID: msg.UUID{2}}
		op := msg.OperationReport{UUID: msg.UUID{1}, Framework: f, Op: reservation.Reserve{Resources: dynamic("cpus:1", "web")}, Status: end}

		report := r.report(a)
		report.Operations = []msg.OperationReport{op}
		r.advance(2 * time.Minute)
		r.up("a")
		r.say("a", report)

		if isRepeated {
			r.say("a", msg.OperationUpdate{UUID: op.UUID, Status: end})
		} else {
			end.UUID = msg.UUID{}
		}

		r.say("a", msg.UnregisterAgent{Agent: a})
		require.Equal(t, []msg.UpdateOperation{{Status: end}}, all[msg.UpdateOperation](r, "s"))
	}
}

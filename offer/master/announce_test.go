package master_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// receivers returns the parties that got a message of one type, sorted, and empties all inboxes.
func receivers[M msg.Message](r *rig) (names []string) {
	for name := range r.inbox {
		if len(all[M](r, name)) > 0 {
			names = append(names, name)
		}
	}
	clear(r.inbox)

	slices.Sort(names)
	return names
}

// arrive lets an agent return with a report. Its name is also its id.
func (r *rig) arrive(name string, report msg.ReregisterAgent) {
	r.t.Helper()
	report.Info = registration(name, "cpus:4;mem:1024").Info
	report.Info.ID = agentID(name)
	report.Total = report.Info.Resources

	r.up(name)
	r.say(name, report)
}

// runToEnd runs a command of the scheduler "s" on an agent, until the books have nothing of it.
func (r *rig) runToEnd(f frameworkID, name string) {
	r.t.Helper()
	r.say("s", msg.Revive{})
	r.settle()
	offers := r.offers(f)
	o := offers[slices.IndexFunc(offers, func(o msg.Offer) bool { return o.Agent == agentID(name) })]

	r.launch("s", o, task("short", o.Agent, "cpus:1"))
	r.say(name, status(f, "short", msg.TaskFinished, 1))
	r.say("s", msg.Acknowledge{Agent: o.Agent, Task: "short", UUID: msg.UUID{1}})
}

// afterFailover returns a master whose agents are named after what they have reported of a framework.
func afterFailover(t *testing.T) (*rig, msg.FrameworkInfo) {
	r, i := newRig(t), info("web")
	i.ID = "f"
	listed := []msg.FrameworkInfo{i}

	result := msg.OperationStatus{Operation: "keep", State: msg.OperationFinished, UUID: msg.UUID{2}}
	running := msg.TaskReport{Framework: i.ID, Role: "web", Info: task("t", "task", "cpus:1"), State: msg.TaskRunning}
	executor := msg.ExecutorInfo{ID: "e", Framework: i.ID, Resources: resource.MustParse("cpus:1")}

	r.arrive("operation", msg.ReregisterAgent{Operations: []msg.OperationReport{{UUID: msg.UUID{1}, Framework: i.ID, Status: result}}})
	r.arrive("task", msg.ReregisterAgent{Frameworks: listed, Tasks: []msg.TaskReport{running}})
	r.arrive("executor", msg.ReregisterAgent{Frameworks: listed, Executors: []msg.ExecutorReport{{Info: executor, Role: "web"}}})
	r.arrive("description", msg.ReregisterAgent{Frameworks: listed})
	r.arrive("nothing", msg.ReregisterAgent{})
	return r, i
}

func TestFrameworkIsAnnouncedWhereItHasWork(t *testing.T) {
	r, i := afterFailover(t)
	withWork := []string{"executor", "operation", "task"}

	r.scheduler("s", i)
	require.Equal(t, withWork, receivers[msg.FrameworkUpdated](r))

	i.Name = "renamed"
	r.say("s", msg.UpdateFramework{Framework: i})
	require.Equal(t, withWork, receivers[msg.FrameworkUpdated](r))
}

func TestIdleAgentWithACachedDescription(t *testing.T) {
	r, i := newRig(t), info()
	for n := range 9 {
		i.Roles = append(i.Roles, role.Name(fmt.Sprint("role-", n)))
	}
	for _, name := range []string{"cached", "unused"} {
		r.arrive(name, msg.ReregisterAgent{Capabilities: msg.AgentCapabilities{CachesFrameworks: true}})
	}
	i.ID = r.scheduler("s", i)
	r.runToEnd(i.ID, "cached")

	addRole := func(name role.Name) {
		i.Roles = append(slices.Clip(i.Roles), name)
		r.say("s", msg.UpdateFramework{Framework: i})
	}

	addRole("first")
	require.NotNil(t, last[msg.FrameworkUpdated](r, "cached").Change)
	require.Equal(t, []string{"cached"}, receivers[msg.FrameworkUpdated](r))

	r.say("s", msg.Subscribe{Framework: i})
	addRole("second")
	require.Empty(t, receivers[msg.FrameworkUpdated](r), "a whole list waits for the next launch")

	r.runToEnd(i.ID, "cached")
	require.Equal(t, i.Roles, last[msg.FrameworkUpdated](r, "cached").Framework.Roles)
}

// No report has the answer about a lost launch. Without an announcement, its agent takes up to ten minutes to repeat it.
func TestAnnouncementReachesAnswersOutsideTheBooks(t *testing.T) {
	r, i := newRig(t), info("web")
	i.ID = "f"
	answer := status(i.ID, "lost", msg.TaskDropped, 1)
	answer.Status.Source = msg.SourceAgent

	r.arrive("early", msg.ReregisterAgent{})
	require.ErrorIs(t, r.try("early", answer), master.ErrNoFramework)

	running := msg.TaskReport{Framework: i.ID, Role: "web", Info: task("t", "task", "cpus:1"), State: msg.TaskRunning}
	r.arrive("task", msg.ReregisterAgent{Frameworks: []msg.FrameworkInfo{i}, Tasks: []msg.TaskReport{running}})
	r.arrive("late", msg.ReregisterAgent{})
	r.say("late", answer)

	r.scheduler("s", i)
	require.Equal(t, []string{"early", "late", "task"}, receivers[msg.FrameworkUpdated](r))

	r.say("s", msg.Subscribe{Framework: i})
	require.Equal(t, []string{"task"}, receivers[msg.FrameworkUpdated](r), "the others have not repeated their answers")

	r.say("s", msg.Teardown{})
	require.Equal(t, []string{"early", "late", "task"}, receivers[msg.ShutdownFramework](r))
}

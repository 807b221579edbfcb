package master_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

func awaiting(c *master.Config) { c.AwaitProcesses = true }

func releasing(b *msg.ReregisterAgent) { b.Capabilities.Leftovers = true }

// withTasks returns a rig in which framework "s" has a command task t1 and a task t2 under executor e, on agent "a".
func withTasks(t *testing.T, change ...func(*master.Config)) (*rig, agentID, frameworkID) {
	return withTasksOf(t, info("web"), change...)
}

func withTasksOf(t *testing.T, i msg.FrameworkInfo, change ...func(*master.Config)) (*rig, agentID, frameworkID) {
	r := newRig(t, change...)
	r.up("a")
	b := registration("a", "cpus:4;mem:1024")
	r.say("a", b)
	a := last[msg.AgentRegistered](r, "a").Agent
	i.Principal = "ann"
	f := r.scheduler("s", i)
	r.launch("s", r.offer(f), task("t1", a, "cpus:1"), custom("t2", a, "cpus:2", "e", "mem:64"))
	r.took("a")
	r.took("s")
	return r, a, f
}

func (r *rig) listed(only msg.TaskFilter) (live, ended []string) {
	tasks := read[master.StateResult](r, msg.GetState{Only: &only}).Tasks
	for _, t := range tasks.Tasks {
		live = append(live, string(t.ID)+" "+t.State.String())
	}
	for _, t := range tasks.Completed {
		ended = append(ended, string(t.ID)+" "+t.State.String())
	}
	return live, ended
}

// docs/failures.md §8
func TestLeftoversAreFreedOneByOne(t *testing.T) {
	r, a, f := withTasks(t, awaiting)
	r.say("s", msg.Teardown{})
	require.Empty(t, r.states("s"))
	require.NoError(t, r.operate(msg.DrainAgent{Agent: a}))
	holders := last[msg.AwaitRelease](r, "a").Holders
	require.Equal(t, []msg.Holder{{Framework: f, Executor: "e"}, {Framework: f, Task: "t1"}, {Framework: f, Task: "t2"}}, holders)
	require.Equal(t, res("cpus:3;mem:64"), r.used(a))
	require.Equal(t, "cpus:3; mem:64", r.m.Roles()[0].Allocated.String(), "they count for their role")

	r.say("a", msg.Released{Holders: holders[1:2]})
	r.say("a", msg.Released{Holders: holders[1:2]})
	require.Equal(t, res("cpus:2;mem:64"), r.used(a))
	for _, only := range []msg.TaskFilter{{}, {Agent: a}, {Framework: f}} {
		live, ended := r.listed(only)
		require.Equal(t, [][]string{{"t2 TASK_KILLING"}, {"t1 TASK_KILLED"}}, [][]string{live, ended})
	}
	require.False(t, r.m.Agents()[0].Drain.Drained)
	r.say("a", msg.Released{Holders: holders})
	require.True(t, r.m.Agents()[0].Drain.Drained)
	require.ErrorIs(t, r.operate(msg.TeardownFramework{Framework: f, Now: true}), master.ErrNoFramework)
}

// A joined caller runs its jobs again, unless the error names an operator.
//
// docs/failures.md §8
func TestATeardownOfLeftoversIsToldToTheScheduler(t *testing.T) {
	r, _, f := withTasks(t, awaiting)
	call := msg.Subscribe{Framework: r.m.Frameworks()[0].Info}
	r.down("s")
	r.advance(call.Framework.FailoverTimeout)
	require.Empty(t, r.m.Frameworks())

	require.NoError(t, r.operate(msg.TeardownFramework{Framework: f, Now: true}))
	r.up("s")
	require.ErrorIs(t, r.try("s", call), master.ErrInvalid)
	require.Contains(t, last[msg.Error](r, "s").Message, `Framework has been removed by operator "op"`)
	require.Equal(t, msg.ErrTornDown, last[msg.Error](r, "s").Detail)
}

// Mesos has no leftovers. Kills without a grace period work there, too.
//
// docs/failures.md §8
func TestNoLeftovers(t *testing.T) {
	r, a, f := withTasks(t)
	require.NoError(t, r.operate(msg.TeardownFramework{Framework: f, Now: true}))
	require.Equal(t, []string{"KillTask", "KillTask", "ShutdownFramework"}, kinds(r.took("a")))
	require.Equal(t, res(""), r.used(a))
}

// docs/failures.md §8
func TestLeftoversEndWithTheirAgent(t *testing.T) {
	for name, end := range map[string]func(*rig, agentID){
		"unreachable": func(r *rig, _ agentID) { r.advance(2 * time.Minute) },
		"removed":     func(r *rig, a agentID) { r.say("a", msg.UnregisterAgent{Agent: a}) },
		"gone": func(r *rig, a agentID) {
			require.NoError(t, r.operate(msg.MarkAgentGone{Agent: a}))
		},
	} {
		r, a, _ := withTasks(t, awaiting)
		r.say("s", msg.Teardown{})
		end(r, a)
		live, _ := r.listed(msg.TaskFilter{})
		require.Empty(t, live, name)
		require.Zero(t, r.figures()["master/cpus_used"], name)
	}
}

// An agent misses the end of a framework, and the order to kill at once. Only the owner may give that order.
//
// docs/failures.md §8
func TestLeftoversOfAnAbsentAgent(t *testing.T) {
	var owners []string
	r, a, f := withTasks(t, awaiting, func(c *master.Config) {
		c.Authorize = func(q master.Request) error {
			if q.Action == master.TeardownFramework {
				owners = append(owners, q.Owner)
			}
			return nil
		}
	})
	report := r.report(a, releasing)
	r.down("a")
	r.say("s", msg.Teardown{})
	require.NoError(t, r.operate(msg.TeardownFramework{Framework: f, Now: true}))
	require.Equal(t, []string{"ann"}, owners)
	r.up("a")
	r.say("a", report)
	require.Equal(t, res("cpus:3;mem:64"), r.used(a))
	require.True(t, last[msg.AwaitRelease](r, "a").Now)
}

// docs/failures.md §8
func TestSurvivorStaysUsed(t *testing.T) {
	r, a, f := withTasks(t, awaiting)
	update := status(f, "t1", msg.TaskKilled, 1)
	update.Survives = true
	r.say("a", update)
	r.say("a", update)
	require.Equal(t, []string{"t1 TASK_KILLED ", "t1 TASK_KILLED "}, r.states("s"))
	r.say("a", status(f, "t2", msg.TaskFailed, 2))
	r.say("a", msg.ExitedExecutor{Framework: f, Executor: "e", Survives: true})
	require.Equal(t, res("cpus:1;mem:64"), r.used(a))
	live, _ := r.listed(msg.TaskFilter{})
	require.Equal(t, []string{"t1 TASK_KILLING", "t2 TASK_FAILED"}, live)
	for _, ask := range all[msg.AwaitRelease](r, "a") {
		r.say("a", msg.Released{Holders: ask.Holders})
	}
	require.Equal(t, res(""), r.used(a))
}

// An agent crashes, and returns with a surviving process of a task without Checkpoint.
//
// docs/failures.md §8
func TestLostTaskSurvives(t *testing.T) {
	i := info("web")
	i.Checkpoint = false
	r, a, _ := withTasksOf(t, i, awaiting)
	report := r.report(a, releasing, func(b *msg.ReregisterAgent) {
		b.LeftFrameworks, b.LeftTasks = b.Frameworks, b.Tasks[:1]
		b.Frameworks, b.Executors, b.Tasks = nil, nil, nil
	})
	r.down("a")
	require.Len(t, r.states("s"), 2)
	r.took("s")
	r.up("a")
	r.say("a", report)
	holders := last[msg.AwaitRelease](r, "a").Holders
	require.Len(t, holders, 3)
	r.say("a", msg.Released{Holders: []msg.Holder{holders[0], holders[2]}})
	live, _ := r.listed(msg.TaskFilter{})
	require.Equal(t, []string{"t1 TASK_KILLING"}, live)
	require.Equal(t, res("cpus:1"), r.used(a))
	require.Empty(t, r.states("s"))
}

// docs/failures.md §9
func TestSickAgentIsNotOffered(t *testing.T) {
	r, a, f := withTasks(t)
	r.say("s", msg.Revive{})
	r.offer(f)
	r.say("a", msg.Pong{Health: msg.AgentHealth{Sick: "too hot"}})
	r.settle()
	require.Empty(t, r.offers(f))
	require.Equal(t, res("cpus:3;mem:64"), r.used(a))
	require.Equal(t, 1.0, r.figures()["master/slaves_sick"])
	require.Contains(t, r.m.Explain(f, "web", a).Reason, "fails its health check: too hot")
	require.Equal(t, "its health check fails: too hot", read[master.AgentsResult](r, msg.GetAgents{}).Agents[0].Trouble)

	report := r.report(a, releasing, func(b *msg.ReregisterAgent) { b.Health.Sick = "too hot" })
	r.down("a")
	r.up("a")
	r.say("a", report)
	r.settle()
	require.Empty(t, r.offers(f))
	r.say("a", msg.Pong{})
	r.offer(f)
	require.Zero(t, r.figures()["master/slaves_sick"])
}

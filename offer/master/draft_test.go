package master_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// busyCluster is a rig in which tasks start and end, agents are lost and frameworks are removed. Its rules hide random parts.
type busyCluster struct {
	*rig
	agents     []agentID
	frameworks []frameworkID
	tasks      int
	finishing  bool // a draft is being finished
}

var busyRoles = []role.Name{"lab", "lab/ml", "web"}

func newBusyCluster(rt *rapid.T) *busyCluster {
	c := &busyCluster{}
	hidden := rapid.SliceOfN(rapid.SampledFrom([]string{"GetTasks bob", "GetFrameworks ann", "GetExecutors ann", "GetRoles db", "<nil> bob"}), 0, 2).Draw(rt, "hidden")
	c.rig = newRig(rt, func(cfg *master.Config) {
		cfg.Bounds.CompletedTasks = 2
		if len(hidden) == 0 {
			return
		}
		cfg.Authorize = func(q master.Request) error {
			require.False(rt, c.finishing, "only Step may ask")
			if q.Principal == "op" && slices.Contains(hidden, strings.TrimPrefix(fmt.Sprintf("%T %s%s", q.Call, q.User, q.Role), "msg.")) {
				return errors.New("hidden")
			}
			return nil
		}
	})
	for i := range 3 {
		c.agents = append(c.agents, c.agent(fmt.Sprint("a", i), "cpus:4;mem:1024;cpus(db):1"))
	}
	for i, r := range busyRoles {
		f := info(r)
		f.Name, f.User, f.Checkpoint = fmt.Sprint("run f", i), []string{"ann", "bob"}[i%2], true
		c.frameworks = append(c.frameworks, c.scheduler(fmt.Sprint("s", i), f))
	}
	return c
}

func (c *busyCluster) change(rt *rapid.T) {
	i := rapid.IntRange(0, 2).Draw(rt, "who")
	scheduler, agent := fmt.Sprint("s", i), fmt.Sprint("a", i)
	switch what := rapid.IntRange(0, 19).Draw(rt, "change"); {
	case what < 11:
		c.settle()
		if offers := c.offers(c.frameworks[i]); len(offers) > 0 {
			c.tasks++
			t := task(msg.TaskID(fmt.Sprint("t-", c.tasks)), offers[0].Agent, "cpus:1;mem:32")
			if t.Command.User = rapid.SampledFrom([]string{"", "bob"}).Draw(rt, "user"); what < 3 {
				t = custom(t.ID, t.Agent, "cpus:1;mem:32", "e", "cpus:1;mem:32")
			}
			_ = c.try(scheduler, accept([]msg.Operation{msg.Launch(t)}, offers[0])) // it may not fit
		}
	case what < 18:
		for _, t := range c.m.Tasks() {
			if t.Agent == c.agents[i] && c.links[agent] != 0 {
				c.say(agent, status(t.Framework, t.ID, rapid.SampledFrom([]msg.TaskState{msg.TaskRunning, msg.TaskFinished}).Draw(rt, "state"), 0))
			}
		}
	case what == 18 && c.links[agent] != 0:
		c.down(agent)
		c.advance(2 * time.Minute)
	default:
		_ = c.operate(msg.TeardownFramework{Framework: c.frameworks[i]}) // it may have ended already
	}
}

// A draft gives the result of its own step, whatever the machine does before it is finished.
func TestDraftsShowOneMoment(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c, unit := newBusyCluster(rt), resource.MustParse("cpus:2").Quantities()
		var checks []func()
		for range long.Or(t, 12, 3) {
			c.change(rt)
			for _, call := range []msg.OperatorCall{msg.GetState{}, msg.GetState{Only: &msg.TaskFilter{Name: "f1"}}, msg.GetTasks{}, msg.GetAgents{},
				msg.GetFrameworks{}, msg.GetExecutors{}, msg.GetWaiting{Framework: c.frameworks[0], Unit: &unit}} {
				want := fmt.Sprintf("%#v", read[master.Result](c.rig, call)) // text, so that it cannot change together with the draft
				c.answer = nil
				require.NoError(rt, c.step(msg.Operate{Principal: "op", Call: call, Draft: true}))
				d := c.answer[0].Result.(*master.Draft)
				checks = append(checks, func() { require.Equal(rt, withoutAddresses(want), withoutAddresses(fmt.Sprintf("%#v", d.Finish()))) })
			}
		}
		c.finishing = true
		for _, check := range checks {
			check()
		}
	})
}

// A filter gives the tasks of the whole state that meet its conditions, with their frameworks and agents.
func TestFilteredState(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newBusyCluster(rt)
		for range 20 {
			c.change(rt)
			var only msg.TaskFilter
			for _, field := range rapid.SliceOfN(rapid.IntRange(0, 5), 0, 2).Draw(rt, "conditions") {
				i := rapid.IntRange(0, 2).Draw(rt, "value")
				[]func(){
					func() { only.Framework = c.frameworks[i] }, func() { only.Agent = c.agents[i] }, func() { only.Role = busyRoles[i] },
					func() { only.User = "bob" }, func() { only.Name = []string{"f0", "t-2", "1"}[i] }, func() { only.Current = true },
				}[field]()
			}
			whole, part := read[master.StateResult](c.rig, msg.GetState{}), read[master.StateResult](c.rig, msg.GetState{Only: &only})
			passing := func(all []master.TaskReport) (list []master.TaskReport) {
				for _, t := range all {
					named := map[string]bool{"": true, "f0": t.Framework == c.frameworks[0], "t-2": t.ID == "t-2", "1": t.ID == "t-1"}[only.Name]
					if named && (only.Framework == "" || only.Framework == t.Framework) && (only.Agent == "" || only.Agent == t.Agent) &&
						strings.HasPrefix(string(t.Role), string(only.Role)) && (only.User == "" || only.User == t.User) {
						list = append(list, t)
					}
				}
				return list
			}
			require.Equal(rt, passing(whole.Tasks.Tasks), part.Tasks.Tasks)
			require.Equal(rt, passing(whole.Tasks.Unreachable), part.Tasks.Unreachable)
			if !only.Current {
				require.Equal(rt, passing(whole.Tasks.Completed), part.Tasks.Completed)
			}
			require.Subset(rt, passing(whole.Tasks.Completed), part.Tasks.Completed)
			tasks := slices.Concat(part.Tasks.Tasks, part.Tasks.Unreachable, part.Tasks.Completed)
			for _, a := range whole.Agents.Agents {
				wanted := a.Info.ID == only.Agent || slices.ContainsFunc(tasks, func(t master.TaskReport) bool { return t.Agent == a.Info.ID })
				require.Equal(rt, wanted, slices.ContainsFunc(part.Agents.Agents, func(b master.AgentRow) bool { return b.Info.ID == a.Info.ID }))
			}
			for _, f := range whole.Frameworks.Frameworks {
				require.Equal(rt, only.Framework == "" || only.Framework == f.Info.ID,
					slices.ContainsFunc(part.Frameworks.Frameworks, func(g master.FrameworkRow) bool { return g.Info.ID == f.Info.ID }))
			}
		}
	})
}

var address = regexp.MustCompile(`0x[0-9a-f]{8,}`)

func withoutAddresses(text string) string { return address.ReplaceAllString(text, "") }

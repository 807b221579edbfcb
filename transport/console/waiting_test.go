package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// lab is a master with its page, and one agent whose tasks never end. It runs in virtual time.
type lab struct {
	*Console
	t       *testing.T
	network *inproc.Network
	ctx     context.Context
	nodes   sync.WaitGroup
}

type endless struct{ framework.NopExecutor }

func (endless) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
}

func startLab(t *testing.T, cfg master.Config, o Options, resources string) *lab {
	l := &lab{t: t}
	l.Console, l.network = startClusterWith(t, cfg, o)
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(func() { cancel(); l.nodes.Wait() })
	l.ctx = ctx
	l.nodes.Go(func() {
		_ = host.RunAgent(ctx, l.network, agent.Config{Node: "agent", Info: msg.AgentInfo{Hostname: "node1", Resources: resource.MustParse(resources)}},
			host.Executors{"": func(host.StartInfo) framework.Executor { return endless{} }})
	})
	return l
}

// oneJob is a scheduler with one task.
type oneJob struct {
	framework.NopScheduler
	task    msg.TaskInfo
	hinted  bool
	started bool
}

func (j *oneJob) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) { j.hint(d, 1) }

func (j *oneJob) hint(d framework.Driver, count int) {
	if j.hinted {
		_ = d.SetHint("lab", &offer.Hint{Unit: j.task.Resources.Quantities(), Count: count})
	}
}

func (j *oneJob) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		var reply framework.Reply
		if !j.started && o.Resources.Contains(j.task.Resources) {
			j.started, reply.Tasks = true, []msg.TaskInfo{j.task}
			j.hint(d, 0)
		}
		_ = framework.Answer(d, reply, o)
	}
}

// submit starts the scheduler of a job in role lab. Its framework's user is ann.
func (l *lab) submit(name, needs string, hinted bool, command msg.CommandInfo) {
	j := &oneJob{hinted: hinted, task: msg.TaskInfo{ID: msg.TaskID(name), Resources: resource.MustParse(needs), Command: &command}}
	l.nodes.Go(func() {
		_ = host.RunScheduler(l.ctx, l.network, msg.FrameworkInfo{Name: name, User: "ann", Roles: []role.Name{"lab"}}, j)
	})
	time.Sleep(10 * time.Second)
}

func viewOf[V any](l *lab, principal, view string) V {
	var d struct{ View V }
	require.NoError(l.t, json.Unmarshal([]byte(look(l.t, l.Console, principal, view)), &d))
	return d.View
}

// The overview counts all jobs that wait at their role's limit, and gives the reason, however many jobs run before them.
func TestWhoWaitsAndWhy(t *testing.T) {
	for _, x := range []struct {
		limit, running, waiting int
		needs                   string
		hinted                  bool
	}{
		{limit: 7, running: 7, waiting: 8, needs: "cpus:1;mem:32", hinted: true},
		{limit: 3, running: 1, waiting: 2, needs: "cpus:2;mem:32", hinted: true}, // the limit leaves a rest
		{limit: 0, running: 0, waiting: 2, needs: "cpus:1;mem:32"},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := startLab(t, master.Config{}, Options{}, "cpus:16;mem:1024")
			q, err := quota.Parse("lab", "", fmt.Sprint("cpus:", x.limit))
			require.NoError(t, err)
			require.NoError(t, l.node.Operate(t.Context(), "", msg.UpdateQuota{Configs: []quota.Config{q}, Force: true}))
			for i := range x.running + x.waiting {
				l.submit(fmt.Sprint("job", i), x.needs, x.hinted, msg.CommandInfo{Value: "work"})
			}
			waiting := viewOf[overview](l, "", "overview").Roles.Rows[0].Waiting
			require.Equal(t, x.waiting, waiting.Total)
			require.Len(t, waiting.Rows, min(x.waiting, maxClients))
			for i, c := range waiting.Rows {
				require.Equal(t, fmt.Sprint("job", x.running+i), c.Name)
				require.Contains(t, c.Reason, fmt.Sprint("limit of cpus:", x.limit))
			}
		})
	}
}

// A viewer sees the command of a task only with the right to read its output. The task's user counts, not its framework's. Nobody sees
// the values of variables.
func TestCommandsAreAsSecretAsOutput(t *testing.T) {
	for _, follows := range []bool{true, false} { // the viewer gets events, or reads the state
		synctest.Test(t, func(t *testing.T) {
			authorize := func(r master.Request) error {
				if r.Action == master.AccessSandbox && r.User != r.Principal || !follows && r.Call == msg.OperatorCall(msg.SubscribeEvents{}) {
					return errors.New("not allowed")
				}
				return nil
			}
			l := startLab(t, master.Config{Authorize: authorize}, Options{Authorize: authorize}, "cpus:4;mem:1024")
			viewers := []string{"ann", "bob", "eve"}
			for _, principal := range viewers { // their feeds begin before the tasks
				f, err := l.watch(principal)
				require.NoError(t, err)
				defer l.leave(f)
			}
			env := []msg.EnvVar{{Name: "TOKEN", Value: "hidden-value"}}
			l.submit("first", "cpus:1;mem:32", true, msg.CommandInfo{Value: "command-of-ann", Env: env})
			l.submit("second", "cpus:1;mem:32", true, msg.CommandInfo{Value: "command-of-bob", Env: env, User: "bob"})
			for _, principal := range viewers {
				var all string
				for _, view := range []string{"overview", "agents", "volumes", "frameworks", "tasks", "task", "offers", "why"} {
					all += look(t, l.Console, principal, view)
				}
				require.NotContains(t, all, "hidden-value")
				rows := viewOf[list[taskRow]](l, principal, "tasks").Rows
				require.Len(t, rows, 2)
				for _, row := range rows {
					require.Equal(t, map[string]string{"first": "ann", "second": "bob"}[row.ID], row.User)
					require.Equal(t, row.User == principal, strings.Contains(all, "command-of-"+row.User), "%s of %s", principal, row.User)
					at := url.Values{"file": {"stdout"}, "framework": {row.Framework}, "agent": {row.Agent}, "task": {row.ID}}
					w := httptest.NewRecorder()
					l.ServeHTTP(w, as(principal, httptest.NewRequest(http.MethodGet, "/console/output?"+at.Encode(), nil)))
					require.Equal(t, row.User != principal, w.Code == http.StatusForbidden, "%s of %s", principal, row.User)
				}
			}
		})
	}
}

// An agent's row has all its reservations, by role.
func TestReservedSetsAreShown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := startLab(t, master.Config{}, Options{}, "cpus:4;mem:1024;cpus(web):1;ports(web):[80-90];licences(ml):{a,b}")
		time.Sleep(10 * time.Second)
		require.Equal(t, []reservedRow{
			{Role: "ml", Amounts: map[string]float64{}, Sets: []string{"licences {a, b}"}},
			{Role: "web", Amounts: map[string]float64{"cpus": 1}, Sets: []string{"ports [80-90]"}},
		}, viewOf[list[agentRow]](l, "", "agents").Rows[0].ForRoles)
	})
}

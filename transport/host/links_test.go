package host_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// narrowNet cannot carry launches.
type narrowNet struct{ transport.Transport }

type narrowPort struct{ transport.Port }

func (n narrowNet) Open(ctx context.Context, self msg.Node, in transport.Inbox) (transport.Port, error) {
	p, err := n.Transport.Open(ctx, self, in)
	return narrowPort{p}, err
}

func (p narrowPort) Send(e msg.Envelope) error {
	if _, is := e.Body.(msg.Accept); is {
		return msg.ErrMessageBound
	}
	return p.Port.Send(e)
}

// untilEnd launches one task, and keeps its last status.
type untilEnd struct {
	once
	last msg.TaskStatus
}

func (u *untilEnd) StatusUpdate(d framework.Driver, s msg.TaskStatus) {
	u.last = s
	d.Stop(false)
}

func TestALaunchThatCannotBeSentFails(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	net := inproc.NewLive(inproc.Config{})
	var servers sync.WaitGroup
	defer servers.Wait()
	defer cancel()
	servers.Go(func() { _ = host.RunMaster(ctx, net, master.Config{}) })
	servers.Go(func() { _ = host.RunAgent(ctx, net, agentConfig("agent-1"), host.Executors{}) })
	var s untilEnd
	require.NoError(t, host.RunScheduler(ctx, narrowNet{net}, msg.FrameworkInfo{Name: "once", Roles: []role.Name{"web"}}, &s))
	require.Equal(t, msg.TaskError, s.last.State)
	require.Contains(t, s.last.Message, msg.ErrMessageBound.Error())
}

// codedNet only carries messages that have a text, like a link between machines.
type codedNet struct{ transport.Transport }

type codedPort struct{ transport.Port }

func (n codedNet) Open(ctx context.Context, self msg.Node, in transport.Inbox) (transport.Port, error) {
	p, err := n.Transport.Open(ctx, self, in)
	return codedPort{p}, err
}

func (p codedPort) Send(e msg.Envelope) error {
	if _, err := msg.Marshal(e.Body); err != nil {
		return err
	}
	return p.Port.Send(e)
}

// oneLaunch accepts its first offer, and keeps the others.
type oneLaunch struct {
	framework.NopScheduler
	launch   func(offer.AgentID) msg.Action
	offered  []resource.Resources
	statuses []msg.TaskStatus
}

func (o *oneLaunch) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, x := range offers {
		if o.offered = append(o.offered, x.Resources.Unallocate()); len(o.offered) == 1 {
			_ = framework.Answer(d, framework.Reply{Operations: []msg.Operation{{Do: o.launch(x.Agent)}}}, x)
		}
	}
}

func (o *oneLaunch) StatusUpdate(_ framework.Driver, s msg.TaskStatus) {
	o.statuses = append(o.statuses, s)
}

// These launches are within all bounds of the master, and fit the framework's link. Only the message for the agent is too large.
func TestALaunchThatCannotReachItsAgentFails(t *testing.T) {
	large := &msg.CommandInfo{Value: strings.Repeat("<", 1<<20)} // 6 MiB as JSON
	check := &msg.CheckInfo{Command: large}
	some := resource.MustParse("cpus:0.5;mem:64;disk:10")
	worker := agentConfig("agent-1")
	worker.Info.Resources = resource.MustParse("cpus:2;mem:512;disk:100")
	executor := msg.ExecutorInfo{ID: "large", Command: large, Resources: some}
	for name, c := range map[string]struct {
		tasks  []msg.TaskInfo
		reason msg.Reason
	}{
		"command":  {[]msg.TaskInfo{{ID: "a", Command: large, Check: check}}, msg.ReasonTaskInvalid},
		"executor": {[]msg.TaskInfo{{ID: "a", Executor: &executor, Check: check}}, msg.ReasonTaskInvalid},
		"group":    {[]msg.TaskInfo{{ID: "a"}, {ID: "b"}}, msg.ReasonTaskGroupInvalid},
	} {
		t.Run(name, func(t *testing.T) {
			long.Unless(t, name, "group")
			s := oneLaunch{launch: func(agent offer.AgentID) msg.Action {
				for i := range c.tasks {
					c.tasks[i].Agent, c.tasks[i].Resources = agent, some
				}
				if len(c.tasks) > 1 {
					return msg.LaunchGroup{Executor: executor, Tasks: c.tasks}
				}
				return msg.LaunchTasks{Tasks: c.tasks}
			}}
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				net := codedNet{inproc.NewLive(inproc.Config{})}
				var nodes sync.WaitGroup
				nodes.Go(func() { _ = host.RunMaster(ctx, net, master.Config{}) })
				nodes.Go(func() { _ = host.RunAgent(ctx, net, worker, host.Executors{}) })
				nodes.Go(func() {
					_ = host.RunScheduler(ctx, net, msg.FrameworkInfo{Name: "once", Roles: []role.Name{"web"}}, &s)
				})
				nodes.Wait()
			})
			require.Len(t, s.statuses, len(c.tasks))
			for i, status := range s.statuses {
				require.Equal(t, []any{c.tasks[i].ID, msg.TaskError, c.reason}, []any{status.Task, status.State, status.Reason})
				require.Regexp(t, "sent to its agent: .*more than 16777216 bytes.*keep large texts in files", status.Message)
				require.True(t, status.NeverStarted(msg.TaskHistory{}))
			}
			var again resource.Resources
			for _, r := range s.offered[1:] {
				again = again.Add(r)
			}
			require.Equal(t, s.offered[0].String(), again.String(), "all resources are offered again")
		})
	}
}

package mesosv1test_test

import (
	"context"
	"fmt"
	"log"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

// supervisor keeps one web server running.
type supervisor struct {
	framework.NopScheduler
	server   msg.TaskID // empty while there is no server
	launches int
}

func (s *supervisor) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	needs := resource.MustParse("cpus:1;mem:128")
	for _, o := range offers {
		p := framework.Plan(d, o)
		p.RefuseFor = time.Minute
		id := msg.TaskID(fmt.Sprint("server-", s.launches+1))
		if s.server == "" && p.Launch(msg.TaskInfo{ID: id, Resources: needs, Command: &msg.CommandInfo{Value: "httpd"}}) {
			s.server, s.launches = id, s.launches+1
		}
		report(p.Answer()) // declines the rest
	}
	if s.server != "" {
		report(d.Reconcile(msg.TaskRef{Task: s.server})) // updates can get lost, so ask for the server
	}
	report(d.Reconcile()) // and for all other tasks
}

func (s *supervisor) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	if u.Task == s.server && u.State.Terminal() {
		s.server = ""
		report(d.Revive()) // asks for offers now
	} else if u.Task != s.server && !u.State.Terminal() {
		report(d.Kill(u.Task, u.Agent, msg.KillPolicy{})) // a lost server has come back
	}
}

// A call of the driver fails only if it is invalid, or if the driver has stopped.
func report(err error) {
	if err != nil {
		log.Print(err)
	}
}

var info = msg.FrameworkInfo{Name: "web", User: "www", Roles: []role.Name{"web"}, FailoverTimeout: time.Hour, Checkpoint: true}

// run serves the scheduler until ctx ends.
func run(ctx context.Context, master string) error {
	return host.RunScheduler(ctx, &mesosv1.Client{URL: master}, info, &supervisor{})
}

func TestOverHTTP(t *testing.T) {
	c := mesosv1test.New(t, offertest.WithAgents(1, "cpus:4;mem:1024"))
	go run(t.Context(), c.URL()) // or start a program in any language
	c.AwaitTask("server-1", msg.TaskRunning)

	c.AddAgent("agent-2", "cpus:4;mem:1024")
	c.KillAgent("agent-1")
	c.AwaitTask("server-2", msg.TaskRunning) // moves the clock
}

func TestFaultsOverHTTP(t *testing.T) {
	long.Only(t, "waits for a client to reconnect")
	mesosv1test.CheckScheduler(t, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		go func() { report(run(ctx, c.URL())) }() // or start a program in any language
		return oneServer(c)
	})
}

func oneServer(c *mesosv1test.Cluster) func() error {
	return func() error {
		if n := len(c.Tasks()); n != 1 {
			return fmt.Errorf("%d servers run", n)
		}
		return nil
	}
}

package offertest_test

import (
	"fmt"
	"log"
	"testing"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// supervisor keeps one web server running.
type supervisor struct {
	framework.NopScheduler
	server   msg.TaskID    // empty while there is no server
	agent    offer.AgentID // without it, Reconcile calls an unreachable server unknown
	launches int
}

func (s *supervisor) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	needs := resource.MustParse("cpus:1;mem:128")
	for _, o := range offers {
		p := framework.Plan(d, o)
		p.RefuseFor = time.Minute // few offers, so that Reconcile below runs only once a minute
		id := msg.TaskID(fmt.Sprint("server-", s.launches+1))
		if s.server == "" && p.Launch(msg.TaskInfo{ID: id, Resources: needs, Command: &msg.CommandInfo{Value: "httpd -f", Shell: true}}) {
			s.server, s.agent, s.launches = id, o.Agent, s.launches+1
		}
		report(p.Answer()) // declines the rest
	}
	if s.server != "" {
		report(d.Reconcile(msg.TaskRef{Task: s.server, Agent: s.agent})) // updates can get lost, so ask for the server
	}
	report(d.Reconcile()) // and for all other tasks
}

func (s *supervisor) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	if u.State == msg.TaskFailed || u.State == msg.TaskError {
		log.Print(u.Task, " failed: ", u.Message)
	}

	gone := u.State.Terminal() || u.State == msg.TaskUnknown
	switch {
	case u.Task == s.server && gone:
		backoff := time.Second << min(s.launches-1, 5) // 1 s, 2 s, … 32 s
		d.(framework.HostDriver).After(backoff, func() {
			if s.server == u.Task { // an update can come twice
				s.server = ""
				report(d.Revive()) // asks for offers now
			}
		})
	case u.Task != s.server && !gone && u.State != msg.TaskUnreachable:
		report(d.Kill(u.Task, u.Agent, msg.KillPolicy{})) // a lost server has come back
	}
}

// The driver only queues a call, so nil does not mean that it has succeeded.
func report(err error) {
	if err != nil {
		log.Print(err)
	}
}

var info = msg.FrameworkInfo{Name: "web", User: "www", Roles: []role.Name{"web"}, FailoverTimeout: time.Hour, Checkpoint: true}

func TestSupervisor(t *testing.T) {
	offertest.CheckScheduler(t, func(c *offertest.Cluster) func() error {
		c.Scheduler(info, &supervisor{})
		return func() error { // called when all faults have healed
			if n := len(c.Tasks()); n != 1 {
				return fmt.Errorf("%d servers run", n)
			}
			return nil
		}
	}, offertest.WithDeployment(offertest.DeployDaemons), offertest.WithSharedRole()) // others may reserve resources in its role
}

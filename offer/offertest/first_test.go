package offertest_test

import (
	"fmt"
	"log"
	"testing"
	"time"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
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
		p.RefuseFor = time.Minute // few offers, so that Reconcile below runs only once a minute
		id := msg.TaskID(fmt.Sprint("server-", s.launches+1))
		if s.server == "" && p.Launch(msg.TaskInfo{ID: id, Resources: needs, Command: &msg.CommandInfo{Value: "httpd -f", Shell: true}}) {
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

func TestSupervisor(t *testing.T) {
	offertest.CheckScheduler(t, func(c *offertest.Cluster) func() error {
		c.Scheduler(info, &supervisor{})
		return func() error { // called when all faults have healed
			if n := len(c.Tasks()); n != 1 {
				return fmt.Errorf("%d servers run", n)
			}
			return nil
		}
	}, offertest.WithSharedRole()) // others may reserve resources in its role
}

func TestAgentDies(t *testing.T) {
	c := offertest.New(t, offertest.WithAgents(2, "cpus:4;mem:1024"))
	c.Scheduler(info, &supervisor{})
	c.KillAgent(c.Task("server-1").Agent)
	c.Advance(2 * time.Minute) // takes no time
	c.CheckTask("server-2", msg.TaskRunning)
}

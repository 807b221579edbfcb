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

// keeper keeps one web server running.
type keeper struct {
	framework.NopScheduler
	server   msg.TaskID // empty while there is no server
	launches int
}

func (k *keeper) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	needs := resource.MustParse("cpus:1;mem:128")
	for _, o := range offers {
		reply := framework.Reply{RefuseFor: time.Minute} // without tasks, it declines
		if k.server == "" && o.Resources.Contains(needs) {
			k.launches++
			k.server = msg.TaskID(fmt.Sprint("server-", k.launches))
			reply.Tasks = []msg.TaskInfo{{ID: k.server, Resources: needs, Command: &msg.CommandInfo{Value: "httpd"}}}
		}
		report(framework.Answer(d, reply, o))
	}
	if k.server != "" {
		report(d.Reconcile(msg.TaskRef{Task: k.server})) // updates can get lost, so ask for the server
	}
	report(d.Reconcile()) // and for all other tasks
}

func (k *keeper) StatusUpdate(d framework.Driver, s msg.TaskStatus) {
	if s.Task == k.server && s.State.Terminal() {
		k.server = ""
		report(d.Revive()) // asks for offers now
	} else if s.Task != k.server && !s.State.Terminal() {
		report(d.Kill(s.Task, s.Agent, msg.KillPolicy{})) // a lost server has come back
	}
}

// A call of the driver fails only if it is invalid, or if the driver has stopped.
func report(err error) {
	if err != nil {
		log.Print(err)
	}
}

var info = msg.FrameworkInfo{Name: "web", User: "www", Roles: []role.Name{"web"}, FailoverTimeout: time.Hour, Checkpoint: true}

func TestKeeper(t *testing.T) {
	offertest.CheckScheduler(t, func(c *offertest.Cluster) func() error {
		c.Scheduler(info, &keeper{})
		return func() error { // called when all faults have healed
			if n := len(c.Tasks()); n != 1 {
				return fmt.Errorf("%d servers run", n)
			}
			return nil
		}
	})
}

func TestAgentDies(t *testing.T) {
	c := offertest.New(t, offertest.WithAgents(2, "cpus:4;mem:1024"))
	c.Scheduler(info, &keeper{})
	c.KillAgent(c.Task("server-1").Agent)
	c.Advance(2 * time.Minute) // takes no time
	c.CheckTask("server-2", msg.TaskRunning)
}

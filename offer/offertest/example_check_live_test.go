package offertest_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// keeper keeps one server running. Its callbacks only pass events to a worker goroutine, which owns all state.
type keeper struct {
	framework.NopScheduler
	offers  chan []msg.Offer
	updates chan msg.TaskStatus

	server   msg.TaskID // empty while there is none
	launches int
	backoff  <-chan time.Time // nil unless a server has just ended
}

func (k *keeper) ResourceOffers(_ framework.Driver, offers []msg.Offer) { k.offers <- offers }

func (k *keeper) StatusUpdate(_ framework.Driver, s msg.TaskStatus) { k.updates <- s }

func (k *keeper) work(ctx context.Context, d framework.Driver) {
	ticks := time.Tick(time.Minute)
	for {
		select {
		case <-ctx.Done():
			return
		case offers := <-k.offers:
			k.answer(d, offers)
		case s := <-k.updates:
			k.update(d, s)
		case <-k.backoff:
			k.backoff = nil
			d.Revive()
		case <-ticks:
			if k.server != "" {
				d.Reconcile(msg.TaskRef{Task: k.server}) // updates can get lost, so ask for the server
			}
			d.Reconcile() // and for all other tasks
		}
	}
}

func (k *keeper) answer(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		plan := framework.Plan(d, o)
		plan.RefuseFor = time.Minute

		id := msg.TaskID(fmt.Sprint("server-", k.launches+1))
		server := msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1;mem:128"), Command: &msg.CommandInfo{Value: "httpd"}}
		if k.server == "" && k.backoff == nil && plan.Launch(server) {
			k.server = id
			k.launches++
		}
		plan.Answer()
	}
}

func (k *keeper) update(d framework.Driver, s msg.TaskStatus) {
	switch {
	case s.Task == k.server && s.State.Terminal():
		k.server = ""
		k.backoff = time.After(time.Second << min(k.launches, 6))
	case s.Task != k.server && !s.State.Terminal():
		d.Kill(s.Task, s.Agent, msg.KillPolicy{}) // a lost server has come back
	}
}

// Search for faults that break a scheduler with a worker goroutine, a ticker and a backoff. yourTest is the t of your test function.
func ExampleCheckSchedulerLive() {
	offertest.CheckSchedulerLive(yourTest, func(t *testing.T, c *offertest.Cluster) func() error {
		k := &keeper{offers: make(chan []msg.Offer), updates: make(chan msg.TaskStatus)}
		d := c.Scheduler(msg.FrameworkInfo{Name: "web", Roles: []role.Name{"web"}, FailoverTimeout: time.Hour}, k)
		go k.work(t.Context(), d) // ends with this run

		return func() error {
			if n := len(c.Tasks()); n != 1 {
				return fmt.Errorf("%d servers run", n)
			}
			return nil
		}
	}, offertest.WithDeployment(offertest.DeployDaemons))
}

package mesosv1test_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

// shop keeps one server running. Like many programs, it has its own Transport and a ticker, and it ends only with its process.
type shop struct {
	framework.NopScheduler
	master string
	logger *slog.Logger
	dial   func(ctx context.Context, network, address string) (net.Conn, error) // for tests; nil in production

	driver   atomic.Value // a framework.Driver, after the first subscription
	server   atomic.Pointer[msg.TaskRef]
	launches int
}

func (s *shop) run() {
	go s.reconcileForever()

	transport := &http.Transport{IdleConnTimeout: time.Minute, DialContext: s.dial}
	client := &mesosv1.Client{URL: s.master, HTTP: &http.Client{Transport: transport}}
	info := msg.FrameworkInfo{Name: "shop", User: "www", Roles: []role.Name{"shop"}, FailoverTimeout: time.Hour}
	log.Print(host.RunScheduler(context.Background(), client, info, s, host.WithLogger(s.logger)))
}

func (s *shop) reconcileForever() {
	for range time.Tick(20 * time.Minute) {
		d, subscribed := s.driver.Load().(framework.Driver)
		if !subscribed {
			continue
		}

		if server := s.server.Load(); server != nil {
			_ = d.Reconcile(*server) // updates can get lost, so ask for the server
		}
		_ = d.Reconcile() // and for all other tasks
	}
}

func (s *shop) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	s.driver.Store(d)
}

func (s *shop) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		plan := framework.Plan(d, o)
		plan.RefuseFor = 5 * time.Minute

		id := msg.TaskID(fmt.Sprint("server-", s.launches+1))
		task := msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1;mem:128"), Command: &msg.CommandInfo{Value: "httpd"}}
		if s.server.Load() == nil && plan.Launch(task) {
			s.server.Store(&msg.TaskRef{Task: id, Agent: o.Agent})
			s.launches++
		}
		_ = plan.Answer()
	}
}

func (s *shop) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	server := s.server.Load()
	isServer := server != nil && server.Task == u.Task

	switch {
	case isServer && u.State.Terminal():
		s.server.Store(nil)
		_ = d.Revive() // asks for offers now
	case !isServer && !u.State.Terminal():
		_ = d.Kill(u.Task, u.Agent, msg.KillPolicy{}) // a lost server has come back
	}
}

var yourTest *testing.T // the parameter of your test function

// Search for faults that break a whole program. It needs only the cluster's URL and dialer. A client of mesos-go, or one written by hand,
// gets them in the same way.
func ExampleCheckSchedulerLive() {
	mesosv1test.CheckSchedulerLive(yourTest, func(_ context.Context, c *mesosv1test.Cluster) func() error {
		dial := c.Client().Transport.(*http.Transport).DialContext
		s := &shop{master: c.URL(), dial: dial, logger: slog.New(slog.DiscardHandler)}
		go s.run() // stops with this run

		return func() error { // called when all faults have healed
			if n := len(c.Tasks()); n != 1 {
				return fmt.Errorf("%d servers run", n)
			}
			return nil
		}
	}, offertest.WithDeployment(offertest.DeployDaemons), offertest.WithRuns(20))
}

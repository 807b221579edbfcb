package offertest_test

import (
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// once launches one web server.
// It ignores failures, unlike the supervisor of https://github.com/proffer-go/proffer/blob/main/docs/frameworks.md.
type once struct {
	framework.NopScheduler
	launched bool
}

func (s *once) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	check := msg.CheckInfo{HTTP: &msg.HTTPCheck{Port: 80, Path: "/health"}}
	server := msg.TaskInfo{
		ID:          "server",
		Resources:   resource.MustParse("cpus:1;mem:128"),
		Command:     &msg.CommandInfo{Value: "httpd -f", Shell: true},
		HealthCheck: &msg.HealthCheckInfo{CheckInfo: check},
		Kill:        msg.KillPolicy{Grace: 30 * time.Second},
	}

	for _, o := range offers {
		p := framework.Plan(d, o)
		s.launched = s.launched || p.Launch(server)
		if err := p.Answer(); err != nil {
			fmt.Println(err)
		}
	}
}

// A server hangs, and its health check kills it. In your own test, t is the *testing.T.
func ExampleTask_SetHealthy() {
	t := &printing{}
	defer t.end()

	c := offertest.New(t, offertest.WithDeployment(offertest.DeployDaemons))
	c.Scheduler(info, &once{})
	c.Advance(time.Minute)

	c.Task("server").SetHealthy(false)
	c.Advance(time.Minute) // three failed checks, and the grace period
	c.CheckTask("server", msg.TaskKilled)
	fmt.Println("servers that run:", len(c.Tasks()))
	// Output:
	// servers that run: 0
}

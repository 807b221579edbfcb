package offertest_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// nightly starts a backup. A goroutine kills it after an hour.
// It ignores failures, unlike the supervisor of https://github.com/proffer-go/proffer/blob/main/docs/frameworks.md.
type nightly struct {
	framework.NopScheduler
	started bool
}

func (s *nightly) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	backup := msg.TaskInfo{ID: "backup", Resources: resource.MustParse("cpus:4"), Command: &msg.CommandInfo{Value: "backup"}}
	for _, o := range offers {
		p := framework.Plan(d, o)
		p.RefuseFor = time.Hour
		if !s.started && p.Launch(backup) {
			s.started = true
			time.AfterFunc(time.Hour, func() { d.Kill("backup", o.Agent, msg.KillPolicy{}) })
		}
		p.Answer()
	}
}

var yourTest *testing.T // the parameter of your test function

// Test a scheduler that has goroutines and reads the real clock. The hour takes no real time.
func ExampleLive() {
	synctest.Test(yourTest, func(t *testing.T) {
		c := offertest.Live(t, offertest.WithDeployment(offertest.DeployDaemons))
		c.Scheduler(msg.FrameworkInfo{Name: "nightly", Roles: []role.Name{"ops"}}, &nightly{})
		c.Advance(59 * time.Minute)
		c.CheckTask("backup", msg.TaskRunning)
		c.Advance(2 * time.Minute)
		c.CheckTask("backup", msg.TaskKilled)
	})
}

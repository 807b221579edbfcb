package offertest_test

import (
	"testing"

	"github.com/proffer-go/proffer/internal/test/exampletest"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/role"
)

// The schedulers of the examples make none of the common mistakes, whatever fails.
func TestExampleSchedulersUnderFaults(t *testing.T) {
	exampletest.Check(t, func(c *offertest.Cluster) func() error {
		c.Scheduler(exampletest.Info, &pair{on: map[string]msg.TaskID{}})
		return exampletest.Running(c, 2)
	})
	exampletest.Check(t, func(c *offertest.Cluster) func() error {
		s := durable{disk: &saved{}}
		c.Scheduler(exampletest.Info, s)
		c.AllowRestart(exampletest.Info.Name, func() framework.Scheduler { return s })
		return nil
	})
	exampletest.Check(t, func(c *offertest.Cluster) func() error {
		info := exampletest.Info
		info.Roles = []role.Name{"db"}
		c.Scheduler(info, &reserver{})
		return nil
	})
}

// A bubble needs a test, so go test cannot run this example by itself.
func TestExampleLive(t *testing.T) {
	yourTest = t
	ExampleLive()
}

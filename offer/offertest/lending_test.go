package offertest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// The books agree at every step of a preemption, although the master counts both tasks while the owner waits.
func TestBooksAgreeWhileABorrowerStops(t *testing.T) {
	rules := offer.DefaultRules(offer.V2)
	rules.Lend = time.Minute
	c := offertest.New(t, offertest.WithRules(rules), offertest.WithAgents(1, "cpus:1;mem:128"))
	guest, borrower := web(), task("borrower")
	guest.Name, guest.Labels, borrower.Kill.Grace = "guest", []resource.Label{{Key: msg.PreemptibleLabel}}, 20*time.Second
	c.Scheduler(guest, &runner{todo: []msg.TaskInfo{borrower}})
	c.Advance(15 * time.Second)
	c.Always(func() error { c.CheckBooks(); return nil })
	c.Scheduler(web(), &runner{todo: []msg.TaskInfo{task("owner")}})
	c.Advance(10 * time.Second)
	c.CheckTask("owner", msg.TaskStaging)
	require.Contains(t, c.Dump(), "| borrowed cpus:1; mem:128")
	c.Advance(20 * time.Second)
	c.CheckTask("borrower", msg.TaskKilled)
	c.CheckTask("owner", msg.TaskRunning)
}

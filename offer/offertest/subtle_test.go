package offertest_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/exampletest"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

// sloppy is a supervisor without some of its calls.
type sloppy struct {
	supervisor
	bug    bug
	killed map[msg.TaskID]bool
}

type sloppyDriver struct {
	framework.HostDriver
	s *sloppy
}

func (d sloppyDriver) Reconcile(tasks ...msg.TaskRef) error {
	if b := d.s.bug; b == "reconciles once" || b == "names no task" && len(tasks) > 0 || b == "asks only for its server" && len(tasks) == 0 {
		return nil
	}
	return d.HostDriver.Reconcile(tasks...)
}

func (d sloppyDriver) Kill(id msg.TaskID, agent offer.AgentID, p msg.KillPolicy) error {
	if d.s.bug == "kills once" && d.s.killed[id] {
		return nil
	}
	d.s.killed[id] = true
	return d.HostDriver.Kill(id, agent, p)
}

func (s *sloppy) Reregistered(d framework.Driver, _ msg.MasterInfo) {
	if s.bug == "reconciles once" {
		_, _ = d.Reconcile(), d.Reconcile(msg.TaskRef{Task: s.server})
	}
}

func (s *sloppy) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	s.supervisor.ResourceOffers(sloppyDriver{d.(framework.HostDriver), s}, offers)
}

func (s *sloppy) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	s.supervisor.StatusUpdate(sloppyDriver{d.(framework.HostDriver), s}, u)
}

// Bugs are also found if they only show when a fault hits one message.
// docs/frameworks.md
func TestSubtleBugsAreFound(t *testing.T) {
	long.Only(t, "needs many runs")
	offertest.MakeAllDefaultRuns(t)

	for _, b := range []bug{"reconciles once", "names no task", "asks only for its server", "kills once"} {
		for first := range uint64(long.OrMore(t, 5, 1)) {
			report := check(func(c *offertest.Cluster) func() error {
				c.Scheduler(info, &sloppy{bug: b, killed: map[msg.TaskID]bool{}})
				return exampletest.Running(c, 1)
			}, offertest.WithSeed(1+1000*first))
			require.NotEmpty(t, report, b)
			_, faults := repeat(t, report)
			require.LessOrEqual(t, faults, 3, "%s: %s", b, report)
		}
	}
}

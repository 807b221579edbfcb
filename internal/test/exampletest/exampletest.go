// Package exampletest runs offertest.CheckScheduler on the schedulers of Examples. Only tests import it.
package exampletest

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Info describes a framework that outlasts every fault.
var Info = msg.FrameworkInfo{Name: "example", Roles: []role.Name{"web"}, FailoverTimeout: time.Hour,
	Capabilities: msg.Capabilities{ReservationRefinement: true}}

// Check is like offertest.CheckScheduler, with fewer runs unless long tests are enabled. It discards what the scheduler prints, so the
// test must not be parallel. The full form takes several seconds of processor time; see FewRuns.
func Check(t *testing.T, start func(*offertest.Cluster) func() error, opts ...offertest.Option) {
	t.Helper()
	nowhere, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer nowhere.Close()
	stdout := os.Stdout
	defer func() { os.Stdout = stdout }()
	os.Stdout = nowhere

	runs := offertest.WithRuns(long.OrMore(t, 400, long.Or(t, 100, 1)))
	offertest.CheckScheduler(t, start, append([]offertest.Option{runs}, opts...)...)
}

// FewRuns makes the full form of Check cheaper, for a scheduler that launches nothing, or for a variant of another check.
func FewRuns(t *testing.T) offertest.Option {
	return offertest.WithRuns(long.OrMore(t, 400, long.Or(t, 30, 1)))
}

// Running returns the wish that n tasks run in the end.
func Running(c *offertest.Cluster, n int) func() error {
	return func() error {
		if got := len(c.Tasks()); got != n {
			return fmt.Errorf("%d tasks run, want %d", got, n)
		}
		return nil
	}
}

// HoldsNothing returns the wish that in the end no task runs, and no offer waits for an answer.
func HoldsNothing(c *offertest.Cluster) func() error {
	return func() error {
		before := c.Snapshot().Master.Offers
		c.Advance(time.Second)
		for _, o := range c.Snapshot().Master.Offers {
			if slices.ContainsFunc(before, func(old msg.Offer) bool { return old.ID == o.ID }) {
				return fmt.Errorf("offer %s has no answer", o.ID)
			}
		}
		return Running(c, 0)()
	}
}

// Reserved returns the dynamic reservations and volumes that the agents have.
func Reserved(c *offertest.Cluster) (sum resource.Resources) {
	for _, agent := range c.Snapshot().Agents {
		sum = sum.Add(agent.Total.Filter(resource.Resource.IsDynamicallyReserved))
	}
	return sum
}

// HasVolume reports whether an agent has a volume. A fault can destroy it with the agent's disk.
func HasVolume(c *offertest.Cluster) bool {
	return !Reserved(c).Filter(resource.Resource.IsPersistentVolume).IsEmpty()
}

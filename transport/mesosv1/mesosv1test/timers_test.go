package mesosv1test_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

// tick is longer than a whole run usually takes.
const tick = 3 * time.Second

// periodic keeps one server running. It revives and reconciles only when a real timer fires.
type periodic struct{ supervisor }

func (p *periodic) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) { p.repeat(d) }

func (p *periodic) repeat(d framework.Driver) {
	d.(framework.HostDriver).After(tick, func() {
		if p.server == "" {
			report(d.Revive())
		} else {
			report(d.Reconcile(msg.TaskRef{Task: p.server}))
		}
		p.repeat(d)
	})
}

func (p *periodic) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	report(d.Suppress())
	p.supervisor.ResourceOffers(d, offers)
}

func (p *periodic) StatusUpdate(_ framework.Driver, s msg.TaskStatus) {
	if s.Task == p.server && s.State.Terminal() {
		p.server = ""
	}
}

// oneRun returns the options for a single run with these faults.
func oneRun(faults string) []offertest.Option {
	return []offertest.Option{offertest.WithAgents(1, "cpus:2;mem:256"), offertest.WithRules(offer.StrictDRF()), offertest.WithFaults(faults)}
}

func TestRealTimersAreNotBlamed(t *testing.T) {
	long.Only(t, "waits for real timers")
	t.Parallel()

	for name, faults := range map[string]string{
		"it revives":                     "20s fail-task number 1",
		"it reconciles":                  "20s partition scheduler-1 master for 1m\n25s replace-agent agent-1 for 5s",
		"it backs off after its removal": "20s partition scheduler-1 master for 10m",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			shortLived := info
			shortLived.FailoverTimeout = 5 * time.Minute

			mesosv1test.CheckScheduler(t, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
				go func() {
					for ctx.Err() == nil {
						_ = host.RunScheduler(ctx, &mesosv1.Client{URL: c.URL()}, shortLived, &periodic{})
						select {
						case <-time.After(tick):
						case <-ctx.Done():
						}
					}
				}()
				return oneServer(c)
			}, oneRun(faults)...)
		})
	}
}

// The first run fails although it waits. The attempt without faults fails only because it does not wait, so its result must not count.
func TestShrinkingDoesNotWaitForTimers(t *testing.T) {
	t.Parallel()
	const looksWithoutWaiting = 6
	var looks []int // calls of want in each run

	f := &failures{T: t}
	mesosv1test.CheckScheduler(f, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		run := len(looks)
		looks = append(looks, 0)
		if run == 0 {
			c.AllowTimers(time.Millisecond)
		}

		go host.RunScheduler(ctx, &mesosv1.Client{URL: c.URL()}, info, &periodic{})
		return func() error {
			looks[run]++
			if run == 0 || looks[run] <= looksWithoutWaiting {
				return errors.New("not yet")
			}
			return nil
		}
	}, oneRun("20s rescind number 1 for 1s")...)

	require.Equal(t, []int{looksWithoutWaiting, looksWithoutWaiting + 1}, looks[1:])
	require.Contains(t, f.text, "20s rescind")
	require.Contains(t, f.text, "got 1ms of real time. If they need more, call Cluster.AllowTimers")
}

// hinting notes whether the master keeps room for its hint.
type hinting struct {
	framework.NopScheduler
	keepsRoom atomic.Bool
}

func (h *hinting) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	unit := resource.MustParse("cpus:1").Quantities()
	report(d.SetHint("web", &offer.Hint{Unit: unit, Count: 1, Shapes: []offer.Shape{{Unit: unit, Count: 1}}}))

	for _, o := range offers {
		h.keepsRoom.CompareAndSwap(false, o.KeepsRoom)
		plan := framework.Plan(d, o)
		plan.RefuseFor = time.Minute
		report(plan.Answer())
	}
}

func TestRunsTryBothRules(t *testing.T) {
	long.Only(t, "waits for a client to reconnect")
	t.Parallel()

	var runs []*hinting
	mesosv1test.CheckScheduler(t, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		scheduler := &hinting{}
		runs = append(runs, scheduler)
		go host.RunScheduler(ctx, &mesosv1.Client{URL: c.URL()}, info, scheduler)
		return nil
	}, offertest.WithRuns(2))

	require.Len(t, runs, 2)
	require.False(t, runs[0].keepsRoom.Load())
	require.True(t, runs[1].keepsRoom.Load())
}

package offer_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A reply means to the allocator what framework.Reply means to a master: RefuseFor 0 is 5 seconds.
func TestAnswerRefusesTheRest(t *testing.T) {
	for _, used := range []string{"", "cpus:1"} {
		for refuse, again := range map[time.Duration]time.Duration{
			0:               5 * time.Second,
			offer.NoRefusal: 0,
			time.Minute:     time.Minute,
		} {
			a, first := oneOffer(t)
			al, err := a.Answer(0, offer.Reply{Used: resource.MustParse(used), RefuseFor: refuse}, first.ID)
			require.NoError(t, err)
			if used != "" {
				require.Equal(t, offer.Allocation{Framework: "f", Role: "r", Agent: "g"}, al)
			}
			var now offer.Time
			for out := (offer.Batch{}); len(out.Offers) == 0; a.Poll(now, &out) {
				due, ok := a.NextDeadline()
				require.True(t, ok)
				now = due
			}
			require.InDelta(t, again, now.Sub(0), float64(time.Second/10), "refused for %v", refuse)
		}
	}
}

// Operations come first: what is used is what they made.
func TestAnswerRunsOperationsFirst(t *testing.T) {
	a, o := oneOffer(t)
	reserved, err := resource.MustParse("cpus:1").PushReservation(resource.Reservation{Type: resource.Dynamic, Role: "r"})
	require.NoError(t, err)
	al, err := a.Answer(0, offer.Reply{Operations: []reservation.Op{reservation.Reserve{Resources: reserved}}, Used: reserved}, o.ID)
	require.NoError(t, err)
	require.NoError(t, a.ReleaseTask(0, offer.Task{Allocation: al, Resources: reserved}))
	require.NoError(t, a.Check())
}

// oneOffer makes an allocator with one offer, which is out.
func oneOffer(t *testing.T) (*offer.Allocator, offer.Offer) {
	a, err := offer.New(offer.Config{})
	require.NoError(t, err)
	require.NoError(t, a.AddFramework(0, offer.FrameworkSpec{ID: "f", Roles: []role.Name{"r"}, Capabilities: offer.ReservationRefinement}))
	require.NoError(t, a.AddAgent(0, offer.AgentSpec{ID: "g", Total: resource.MustParse("cpus:4;mem:1024")}))
	var out offer.Batch
	due, _ := a.NextDeadline()
	a.Poll(due, &out)
	require.Len(t, out.Offers, 1)
	return a, out.Offers[0]
}

// A framework accepts a port that it already uses. Then the port is held once, and the agent is no longer overdrawn.
func TestAnswerEndsAnOverdraft(t *testing.T) {
	a, err := offer.New(offer.Config{})
	require.NoError(t, err)
	total := resource.MustParse("cpus:1;mem:64;ports:[80-80]")
	require.NoError(t, a.AddAgent(0, offer.AgentSpec{ID: "a", Total: total}))
	require.NoError(t, a.AddFramework(0, offer.FrameworkSpec{ID: "f", Roles: []role.Name{"web"}}))
	now, _ := a.NextDeadline()
	var batch offer.Batch
	a.Poll(now, &batch)
	require.NoError(t, a.Charge(now, offer.Allocation{Framework: "f", Role: "web", Agent: "a"}, resource.MustParse("ports:[80-80]")))
	_, err = a.Answer(now, offer.Reply{Used: total}, batch.Offers[0].ID)
	require.NoError(t, err)
	require.NoError(t, a.Check())
}

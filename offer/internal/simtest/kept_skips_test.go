package simtest_test

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/internal/shortcuts"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// These tests reach the exceptions of the shortcuts for kept and withheld room. Random markets hardly ever do.

// withShapes adds a framework that has the name of its role.
func (s *scene) withShapes(r role.Name, shapes ...offer.Shape) {
	s.addWithMinimum(r, nil)
	s.ok(s.a.SetHint(s.now, offer.FrameworkID(r), r, &offer.Hint{Shapes: shapes}))
}

// gangOf returns the shape of one job.
func gangOf(members, cpus int, hosts ...offer.AgentID) offer.Shape {
	return offer.Shape{Unit: cpusWithMem(cpus).Quantities(), Count: members, Members: members, Hosts: hosts}
}

// This is TestSkipsDelayNoOfferWithoutAHint with one more kept agent. It comes first, and has less free than the limit of plain leaves.
func TestSkipsDelayNoOfferBehindSmallerKeptRoom(t *testing.T) {
	playBothWays(t, offer.V2, func(s *scene) {
		s.limit("plain", "cpus:8")
		s.addWithMinimum("plain", anyOf("cpus:4"))
		s.suppressed("old", "old")
		s.framework("web", "web", 0, 4)
		s.withShapes("large", gangOf(2, 16))

		endOfPlain := s.runs(agentWith("a-small", 3), "plain", "plain", 2)
		s.runs(agentWith("b-kept-within-limit", 16), "old", "old", 11)
		s.runs(agentWith("c-kept", 16), "old", "old", 1)
		endOfWeb := s.runs(agentWith("d-resting", 4), "web", "web", 4)
		s.runs(agentWith("e-busy", 1), "web", "web", 1)
		s.runs(agentWith("f-busy", 15), "old", "old", 15)
		s.runs(agentWith("g-busy", 15), "old", "old", 15)
		for range 65 {
			s.step()
		}

		endOfWeb()
		s.step()
		require.Empty(t, s.log)

		endOfPlain()
		s.step()
		require.NotEmpty(t, s.offers)
	})
}

func TestSkipsChangeNoOfferToAGuaranteedGangAfterAFailover(t *testing.T) {
	playBothWays(t, offer.V2, func(s *scene) {
		guarantee, err := quota.Parse("team", "cpus:2", "")
		s.ok(err)
		s.ok(s.a.Recover(s.now, 2, []quota.Config{guarantee}))

		s.suppressed("old", "old")
		s.runs(agentWith("back", 8), "old", "old", 2)
		for i := range 10 {
			s.framework(offer.FrameworkID(teamNumber(i)), teamNumber(i), 1, 1)
		}

		s.withShapes("team", gangOf(2, 1))
		s.step()

		require.True(t, s.a.Failover().WithholdsRoom)
		require.Len(t, s.offers, 1)
	})
}

// An agent has only one claim, so the gang of team cannot claim its own reservation, and waits for another agent. But it fits into that
// reservation, and the offer ends its claim. The gang of rich gets the freed room in the same cycle.
func TestSkipsChangeNoOfferOfRoomThatAGangFrees(t *testing.T) {
	for _, reserved := range []string{"", "cpus(absent):1"} {
		playBothWays(t, offer.V2, func(s *scene) {
			s.suppressed("old", "old")
			s.withShapes("large", gangOf(1, 8, "owned"))
			s.withShapes("team", gangOf(2, 2))
			s.withShapes("rich", offer.Shape{Unit: resource.MustParseQuantities("cpus:0.5;mem:64"), Count: 2, Members: 2})

			owned := agentWith("owned", 8)
			owned.Total = owned.Total.Add(resource.MustParse("cpus(team):4;mem(team):4096"))
			s.runs(owned, "old", "old", 2)

			kept := agentWith("kept", 8)
			kept.Total = kept.Total.Add(resource.MustParse(reserved))
			s.runs(kept, "rich", "rich", 7)

			var batch offer.Batch
			s.a.Poll(offer.Time(firstCycle), &batch)
			require.Len(t, batch.Offers, 2, "reserved: %q", reserved)
		})
	}
}

// The framework picky is about to get a trial offer of a kept agent. A poorer rival arrives, and comes first if it can use that agent.
func TestSkipsChangeNoOfferToTheRivalOfATrial(t *testing.T) {
	revocable, err := resource.New(resource.Resource{Name: "cpus", Scalar: resource.Whole(2), Revocable: true})
	require.NoError(t, err)

	for name, x := range map[string]rivalry{
		"no way in":       {isTried: true},
		"a guarantee":     {more: resource.MustParse("disk:100"), guarantee: "disk:1"},
		"a reservation":   {more: resource.MustParse("cpus(rival):1;mem(rival):64")},
		"revocable cpus":  {more: revocable.Add(resource.MustParse("mem:64"))},
		"cpus are left":   {more: resource.MustParse("cpus:1;mem:64")},
		"no need of cpus": {more: resource.MustParse("mem:64;cpus(absent):1"), task: "mem:64"},
	} {
		t.Run(name, func(t *testing.T) {
			plain := x.play(t, true)
			require.Equal(t, plain, x.play(t, false))

			isTrial := plain[0].Framework == "picky" && plain[0].Agent == "kept"
			require.Equal(t, x.isTried, isTrial, plain)
		})
	}
}

// A rivalry says how a rival can use an agent in spite of the claim there.
type rivalry struct {
	more      resource.Resources // of that agent
	guarantee string
	task      string // it is also the rival's minimum
	isTried   bool   // picky gets its trial offer
}

// play returns the offers of the cycle in which the rival arrives, and the round of picky begins.
func (x rivalry) play(t *testing.T, noSkips bool) []offer.Offer {
	s := &scene{world: newWorld(t, offer.Config{Rules: offer.DefaultRules(offer.V2), AgentOrder: offer.OrderByName})}
	if noSkips {
		shortcuts.Disable(s.a)
	}

	s.pickyAmongRicher()

	kept := agentWith("kept", 4)
	kept.Total = kept.Total.Add(x.more)
	s.ok(s.a.AddAgent(s.now, kept))
	s.ok(s.a.SetHint(s.now, "rich", "rich", &offer.Hint{Unit: cpusWithMem(4).Quantities(), Count: 1}))

	task := resource.MustParseQuantities(cmp.Or(x.task, "cpus:1;mem:64"))
	minimum := map[role.Name][]resource.Quantities{"rival": {task}}
	spec := offer.FrameworkSpec{ID: "rival", Roles: []role.Name{"rival"}, Capabilities: offer.RevocableResources, MinAllocatable: minimum}
	s.guarantee("rival", x.guarantee)
	s.ok(s.a.AddFramework(s.now, spec))
	s.ok(s.a.SetHint(s.now, "rival", "rival", &offer.Hint{Unit: task, Count: 1}))
	s.ok(s.a.AddAgent(s.now, agentWith("spare", 1))) // for the rival's own claim

	s.step()
	return s.offers
}

// pickyAmongRicher adds the framework picky, which has no hint and declines an offer. So the next cycle, which is the timer's, offers it
// room that is kept for the framework rich. That one has no waiting task yet, and is far below its fair share.
func (s *scene) pickyAmongRicher() {
	s.suppressed("old", "old")
	s.runs(agentWith("of-old", 2000), "old", "old", 2000)
	s.framework("rich", "rich", 0, 1)
	s.runs(agentWith("of-rich", 400), "rich", "rich", 400)
	s.addWithMinimum("picky", nil)
	s.runs(agentWith("of-picky", 2), "picky", "picky", 1)

	s.step()
	require.Len(s.t, s.offers, 1)
	_, err := s.a.Answer(s.now, offer.Reply{RefuseFor: day}, s.offers[0].ID)
	s.ok(err)

	s.now = offer.Time(time.Second)
}

package simtest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/internal/shortcuts"
	"github.com/proffer-go/proffer/role/quota"
)

// These tests reach exceptions of the shortcuts that random markets hardly ever do.

func (s *scene) guarantee(r, amounts string) {
	q, err := quota.Parse(r, amounts, "")
	s.ok(err)
	s.ok(s.a.SetQuota(s.now, []quota.Config{q}, true))
}

// The guarantee is too small for an offer of the first stage. In the second, it lets the agent with a disk pass the cap.
func TestSkipsChangeNoOfferBeyondTheCap(t *testing.T) {
	playBothWays(t, offer.V2, func(s *scene) {
		s.guarantee("team", "disk:1")
		s.addWithMinimum("team", anyOf("cpus:4"))
		s.addWithMinimum("rival", anyOf("cpus:99"))
		for range 6 {
			s.agent("cpus:4;mem:4096")
		}
		s.agent("cpus:4;mem:4096;disk:100")

		s.step()
		require.Less(t, len(s.offers), 7)
		require.EqualValues(t, "agent6", s.offers[len(s.offers)-1].Agent)
	})
}

func TestSkipsChangeNoOfferOfKeptRoomToAGuaranteedGang(t *testing.T) {
	playBothWays(t, offer.V2, func(s *scene) {
		s.guarantee("team", "cpus:2")
		s.suppressed("old", "old")
		s.runs(agentWith("kept", 8), "old", "old", 2)
		s.runs(agentWith("busy", 7), "old", "old", 7)
		s.framework("large", "large", 1, 8)
		for range 100 {
			s.step()
		}

		s.addWithMinimum("team", nil)
		gang := offer.Shape{Unit: cpusWithMem(1).Quantities(), Count: 2, Members: 2}
		s.ok(s.a.SetHint(s.now, "team", "team", &offer.Hint{Shapes: []offer.Shape{gang}}))
		s.step()
		require.NotEmpty(t, s.offers)
	})
}

// Room is kept beside the guarantee in the main partition. The limit of ml cuts its looks in the other one, where only the last agent
// suits its task. The kept room must not bar it from that agent.
func TestSkipsChangeNoOfferInAnotherPool(t *testing.T) {
	startsOfML := func(noSkips bool) []offer.Time {
		l := partitions{main: []int{8}, ml: []int{4, 4, 8}, guarantee: 2}.start(t, 1)
		if noSkips {
			shortcuts.Disable(l.a)
		}

		limit, err := quota.Parse("ml", "", "cpus:3")
		l.ok(err)
		l.ok(l.a.SetQuota(l.now, []quota.Config{limit}, true))

		l.join("", "small", l.jobs(endless, 1, day))
		l.run(time.Second)
		l.join("", "large", l.jobs(1, 4, day))
		l.run(time.Minute)

		own := l.jobs(1, 1, day)
		own.hosts = []offer.AgentID{"agent3"}
		l.join("", "ml", own)
		l.run(time.Second)
		return own.starts
	}

	plain := startsOfML(true)
	require.NotEmpty(t, plain)
	require.Equal(t, plain, startsOfML(false))
}

package offer_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// besideReservation returns a stand with one agent that has 4 unreserved cpus, and 3 of the role s. The tasks of S hold 3 of each, with
// these time limits. L waits in a role for 4 cpus, and B is about to ask for some.
func besideReservation(t *testing.T, waiting role.Name, ofReserved, ofUnreserved time.Duration) *stand {
	s := keeping(t, func(r *offer.Rules) { r.KeepWhole = 72 * time.Hour })
	s.together(func() {
		s.agent("A1", "cpus:4;cpus(s):3", "used=S/s/cpus:3;cpus(s):3")
		s.ok(s.a.DescribeTask(0, taskOf("S", "s", "A1", "cpus(s):3", 0, ofReserved)))
		s.ok(s.a.DescribeTask(0, taskOf("S", "s", "A1", "cpus:3", 0, ofUnreserved)))

		s.ok(s.a.AddFramework(0, offer.FrameworkSpec{ID: "L", Roles: []role.Name{waiting}}))
		s.ok(s.a.SetHint(0, "L", waiting, &offer.Hint{Shapes: []offer.Shape{single("cpus:4")}}))
		s.framework("B", "b")
		s.hint("B", "b", 0, "cpus:1")
	})
	s.after(time.Minute)
	return s
}

func (s *stand) keptFor(f offer.FrameworkID) offer.KeptRoom {
	for _, kept := range s.a.KeptRoom() {
		if kept.Framework == f {
			return kept
		}
	}
	return offer.KeptRoom{}
}

func TestFreeInCountsOnlyUsableReservations(t *testing.T) {
	for waiting, want := range map[role.Name]time.Duration{"l": 59 * time.Minute, "s": 9 * time.Minute, "s/below": 9 * time.Minute} {
		s := besideReservation(t, waiting, 10*time.Minute, time.Hour)
		require.Equal(t, want, s.keptFor("L").FreeIn, "role %s", waiting)
	}
}

// The two tasks differ only in their reservation.
func TestFreeInKnowsWhichOfTwoEqualTasksHasEnded(t *testing.T) {
	s := besideReservation(t, "l", time.Hour, time.Hour)
	s.ok(s.a.ReleaseTask(s.now, taskOf("S", "s", "A1", "cpus(s):3", 0, time.Hour)))

	require.Equal(t, 59*time.Minute, s.keptFor("L").FreeIn)
}

// The end of the reserved task does not help L, whether a time limit tells it or it is only expected.
func TestKeptRoomIsLentBesideAReservationOfAnotherRole(t *testing.T) {
	for _, ofReserved := range []time.Duration{10 * time.Minute, 0} {
		for limit, offers := range map[time.Duration]int{50 * time.Minute: 1, time.Hour: 0} {
			s := besideReservation(t, "l", ofReserved, time.Hour)
			s.borrow(limit)

			require.Len(t, s.play(time.Second), offers, "a loan for %v beside a time limit of %v", limit, ofReserved)
		}
	}
}

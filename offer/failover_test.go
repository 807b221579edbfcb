package offer_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// recovering returns a new allocator for two agents of 8 CPUs. Only the nearly full one has returned, so a task of 2 CPUs lacks room.
func recovering(t *testing.T, largeJobWaited bool) *stand {
	s := ours(t)
	s.ok(s.a.Recover(s.now, 2, nil))
	if !largeJobWaited {
		s.a.NoLargeJobWaited(s.now)
	}

	s.framework("S", "small")
	s.hint("S", "small", 0, "cpus:1;mem:64")
	s.agent("A1", "cpus:8;mem:8192", "used=S/small/cpus:7;mem:448")

	s.framework("L", "large")
	s.hint("L", "large", 1, "cpus:2;mem:64")
	s.play(time.Second)
	return s
}

// The task only waits for its agent, so a successor has no large job to protect.
func TestASecondFailoverDuringARecoveryPausesNoNewWork(t *testing.T) {
	first := recovering(t, false)

	second := recovering(t, first.a.Failover().LargeJobWaits)
	second.agent("A2", "cpus:8;mem:8192")
	second.expect("A2 -> L/large: cpus:2; mem:64")
}

func TestALargeJobOfThePredecessorIsReportedDuringARecovery(t *testing.T) {
	s := recovering(t, true)
	s.hint("L", "large", 0, "cpus:2;mem:64") // its framework may not have sent all of its jobs yet
	s.play(time.Second)

	require.True(t, s.a.Failover().LargeJobWaits)
}

func TestALargeJobThatBeginsToWaitDuringARecoveryIsReportedAfterIt(t *testing.T) {
	for name, afterwards := range map[string]func(*stand){
		"the other agent stays away": func(*stand) {},
		"it returns late, and full": func(s *stand) {
			s.play(20 * time.Second)
			s.agent("A2", "cpus:8;mem:8192", "used=S/small/cpus:8;mem:512")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := recovering(t, false)
			afterwards(s)

			s.play(30*time.Second - time.Duration(s.now))
			require.True(t, s.a.Failover().LargeJobWaits)
		})
	}
}

package batch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

func TestSteadyJobsStopFewBorrowers(t *testing.T) {
	for pause, most := range map[time.Duration]int{3 * time.Second: 1, 9 * time.Second: 1, 15 * time.Second: 2, 50 * time.Second: 2} {
		s := newLendingSite(t, 1, time.Second)
		s.submit("guest", 1, 4, time.Hour)
		s.submit("guest", 1, 4, time.Hour)
		s.pass(time.Second)

		for range 25 {
			s.submit("owner", 1, 1, pause/5)
			s.pass(pause)
		}
		require.LessOrEqual(t, s.stops(), most, "with a job every %v", pause)

		s.pass(2 * time.Minute)
		require.Len(t, s.running, 2, "the borrowers get the room back")
	}
}

func TestPortsCauseNoNeedlessStops(t *testing.T) {
	anyPorts := func(n int) resource.Resources {
		return resource.MustParse(fmt.Sprint("ports:", n), resource.ForeignNames())
	}

	for name, c := range map[string]struct {
		ports   resource.Resources
		members int
		uncut   bool
		stops   []int // from the oldest borrower to the youngest
	}{
		"any":          {anyPorts(8), 1, false, []int{0, 0, 0, 1}},
		"gang":         {anyPorts(4), 2, false, []int{0, 0, 0, 1}},
		"uncut offers": {anyPorts(8), 1, true, []int{0, 0, 0, 1}},
		"too few idle": {anyPorts(18), 1, false, []int{0, 0, 1, 1}},
		"fixed":        {batch.Port(9000), 1, false, []int{1, 0, 0, 0}},
	} {
		s := newLendingSite(t, 1, usualLend)
		var guests []*lendingJob
		for range 4 {
			j, task := s.newJob("guest", 1, 2, time.Hour)
			j.Needs = j.Needs.Add(anyPorts(1))
			require.NoError(t, s.schedulers["guest"].Submit(j.Job, task))
			guests = append(guests, j)
			s.pass(time.Second)
		}

		j, task := s.newJob("owner", c.members, 1, time.Hour)
		j.Needs = j.Needs.Add(c.ports)
		if c.uncut {
			task.Executor.Resources = resource.MustParse("cpus:0.1;mem:32")
		}
		require.NoError(t, s.schedulers["owner"].Submit(j.Job, task))
		s.pass(usualLend + 5*time.Second)

		require.Len(t, j.starts, c.members, name)
		for i, guest := range guests {
			require.Equal(t, c.stops[i], guest.preempted, "%s: borrower %d", name, i)
		}
	}
}

// After the wait that the rollback asks for, the agent has no more to stop.
func TestEndOfLendingClearsOnlyReservedResources(t *testing.T) {
	s := newLendingSite(t, 1, usualLend)
	older := s.submit("guest", 1, 4, time.Hour)
	s.pass(time.Second)
	younger := s.submit("guest", 1, 4, time.Hour)
	s.pass(time.Second)
	require.NoError(t, s.reserve("a0", "cpus:4"))

	s.Kill(host.DefaultMaster)
	s.addMaster(0)
	s.pass(usualLend + time.Minute)
	require.Equal(t, 1, younger.preempted)

	fits := s.submit("owner", 1, 4, time.Hour)
	tooMuch := s.submit("owner", 1, 4, time.Hour)
	s.pass(5 * time.Minute)
	require.True(t, fits.startsWithin(time.Second))
	require.Empty(t, tooMuch.starts)
	require.Zero(t, older.preempted)
}

// why returns the master's reason for the framework of a role.
func (s *lendingSite) why(r role.Name) string {
	all, err := s.Ask(msg.GetFrameworks{})
	require.NoError(s.t, err)

	for _, f := range all.(master.FrameworksResult).Frameworks {
		if f.Info.Name == string(r) {
			waiting, err := s.Ask(msg.GetWaiting{Framework: f.Info.ID})
			require.NoError(s.t, err)
			return waiting.(master.WaitingResult).Frameworks[0].Reason
		}
	}
	return fmt.Sprint("no framework ", r)
}

func TestOwnerAndVictimLearnWhatTheyWaitFor(t *testing.T) {
	s := newLendingSite(t, 1, usualLend)
	s.submit("guest", 1, 7, time.Hour)
	s.pass(time.Second)

	j := s.submit("owner", 1, 4, time.Minute)
	s.pass(time.Second)
	require.Contains(t, s.why("owner"), "only idle resources are offered")
	s.pass(10 * time.Second)
	require.Contains(t, s.why("owner"), "starts on a0 when preemptible work there has stopped")
	require.Contains(t, s.schedulers["owner"].Explain(j.ID), "must stop first")

	s.pass(usualLend)
	require.Equal(t, "it asks for no offers at the moment", s.why("owner"))
	require.Contains(t, s.why("guest"), "other tasks use the resources")
	s.pass(55 * time.Second)
	require.Contains(t, s.why("guest"), "regular work has just freed")
}

// Regular work leaves 3 cpus, and a large borrower needs 4. Room may be kept for it before or after the regular job comes.
func TestNoRoomIsKeptBehindRegularWork(t *testing.T) {
	for _, ownerComesAt := range []int{0, 3} {
		s := newUnequalSite(t, []int{8, 3}, nil, usualLend)
		s.addScheduler("guest/large", true)

		var large *lendingJob
		for minute := range 4 {
			switch minute {
			case ownerComesAt:
				s.submit("owner", 1, 5, 30*time.Minute)
			case 1:
				for i := range 40 {
					s.submit("guest", 1, 1, time.Duration(600+20*i)*time.Second)
				}
			case 2:
				large = s.submit("guest/large", 1, 4, time.Hour)
			}
			s.pass(time.Minute)
		}

		s.pass(15 * time.Minute)
		require.Len(t, s.running, 7, "small borrowers fill all idle cpus")
		s.pass(16 * time.Minute)
		require.Len(t, large.starts, 1)
	}
}

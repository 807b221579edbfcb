package offertest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

// twoTasks launches the tasks "other" and "old", and never reacts to an update.
type twoTasks struct {
	framework.NopScheduler
	launched bool
}

func (s *twoTasks) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		plan := framework.Plan(d, o)
		plan.RefuseFor = time.Hour
		if !s.launched {
			s.launched = plan.Launch(smallCommand("other")) && plan.Launch(smallCommand("old"))
		}
		_ = plan.Answer()
	}
}

// A story is a run in which a partition loses a message about the task "old". Its times count from the start; 0 means never.
type story struct {
	killAt, reconcileAt []time.Duration
	oldEnds, otherEnds  time.Duration
	faults              string
}

func (s story) search(t *testing.T) {
	play := func(task *offertest.Task) {
		task.Running()

		ends := s.otherEnds
		if task.Info.ID == "old" {
			ends = s.oldEnds
		}
		if ends > 0 {
			task.After(ends, task.Finish)
		}
	}

	offertest.CheckSchedulerLive(t, func(_ *testing.T, c *offertest.Cluster) func() error {
		d := c.Scheduler(info, &twoTasks{})
		for _, at := range s.killAt {
			time.AfterFunc(at, func() { _ = d.Kill("old", "", msg.KillPolicy{}) })
		}
		for _, at := range s.reconcileAt {
			time.AfterFunc(at, func() { _ = d.Reconcile(msg.TaskRef{Task: "old"}, msg.TaskRef{Task: "other"}) })
		}
		return nil
	}, offertest.WithAgents(1, offertest.DefaultAgent), offertest.WithRules(offer.StrictDRF()), offertest.WithTasks(play),
		offertest.WithFaults(s.faults))
}

func minutes(numbers ...time.Duration) (all []time.Duration) {
	for _, n := range numbers {
		all = append(all, n*time.Minute)
	}
	return all
}

const (
	losesKill = "58s slow scheduler-1 master by 5s for 5s\n62s lose-link scheduler-1 master" // of the first minute
	losesEnd  = "10s partition scheduler-1 master for 4m\n20s replace-agent agent-1 for 5s"
)

// The faults end after 5 minutes, the usual wait after 20, and the extra hour after 80.
func TestMissingCallInABubbleGetsAnExtraHour(t *testing.T) {
	for name, s := range map[string]story{
		"late Kill":                {faults: losesKill, killAt: minutes(1, 79)},
		"late Reconcile":           {faults: losesEnd, reconcileAt: minutes(79)},
		"another task ends first":  {faults: losesKill, killAt: minutes(1, 60), otherEnds: 30 * time.Minute},
		"the task ends soon":       {faults: losesKill, killAt: minutes(1), oldEnds: 18 * time.Minute},
		"it would have ended next": {faults: losesKill, killAt: minutes(1, 30), oldEnds: 32 * time.Minute},
	} {
		t.Run(name, s.search)
	}
}

func TestExtraHourHidesNoMistake(t *testing.T) {
	for name, x := range map[string]struct {
		story
		want string
	}{
		"no Kill":            {story{faults: losesKill, killAt: minutes(1)}, "ForgottenKill"},
		"too late":           {story{faults: losesKill, killAt: minutes(1, 82)}, "ForgottenKill"},
		"no Reconcile":       {story{faults: losesEnd}, "NoReconciliation"},
		"the task ends late": {story{faults: losesKill, killAt: minutes(1), oldEnds: 45 * time.Minute}, "ForgottenKill.*ended by itself"},
	} {
		t.Run(name, func(t *testing.T) {
			output := inChild(t, func(...offertest.Option) { x.search(t) })("")
			require.Regexp(t, "(?s)"+x.want, output)
		})
	}
}

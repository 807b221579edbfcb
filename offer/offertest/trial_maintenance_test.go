package offertest_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// volumeServer runs one task on a volume. It launches whenever the volume is free.
type volumeServer struct {
	framework.NopScheduler
	bug      bug
	home     string
	task     msg.TaskID
	launches int
	notices  int // inverse offers
}

func (s *volumeServer) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		machine := o.Hostname
		if s.bug == "remembers the agent id" {
			machine = string(o.Agent)
		}

		p := framework.Plan(d, o)
		p.RefuseFor = time.Minute
		id := msg.TaskID(fmt.Sprint("db-", s.launches))
		task := msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1"), Command: &msg.CommandInfo{Value: "serve"}}
		if (s.home == "" || s.home == machine) && p.Launch(task, framework.Volume{ID: "data", MiB: 10}) {
			s.home, s.task = machine, id
			s.launches++
		}
		_ = p.Answer()
	}
	_ = d.Reconcile(msg.TaskRef{Task: s.task})
}

func (s *volumeServer) InverseOffers(framework.Driver, []msg.InverseOffer) { s.notices++ }

func (s *volumeServer) start(c *offertest.Cluster) func() error {
	*s = volumeServer{bug: s.bug}
	c.Scheduler(msg.FrameworkInfo{Name: "db", Roles: []role.Name{"db"}, FailoverTimeout: 24 * time.Hour, Checkpoint: true}, s)

	return func() error {
		for _, a := range c.Snapshot().Agents {
			if !a.Total.PersistentVolumes().IsEmpty() && len(c.Tasks()) == 0 {
				return errors.New("the volume is idle")
			}
		}
		return nil
	}
}

var oneMachine = offertest.WithAgents(1, offertest.DefaultAgent)

func TestMaintenanceFindsAVolumeKnownByAgentID(t *testing.T) {
	long.Only(t, "makes a whole search")
	wrong, right := &volumeServer{bug: "remembers the agent id"}, &volumeServer{}
	report := check(wrong.start, oneMachine, offertest.WithMaintenance(), offertest.WithRuns(6))
	require.Contains(t, report, "the volume is idle")

	opts, faults := repeat(t, report)
	opts = append(opts, oneMachine)
	require.Equal(t, 1, faults, report)
	require.Contains(t, check(wrong.start, opts...), "the volume is idle")
	require.Empty(t, check(right.start, opts...))
}

func TestMaintenanceFindsASchedulerThatStays(t *testing.T) {
	report := check(func(c *offertest.Cluster) func() error {
		s := &volumeServer{}
		s.start(c)
		c.Always(func() error {
			if s.notices > 0 && len(c.Tasks()) == 0 {
				return errors.New("an announced outage")
			}
			return nil
		})
		return nil
	}, oneMachine, offertest.WithMaintenance(), offertest.WithRuns(6))

	require.Contains(t, report, "an announced outage")
	require.Contains(t, report, " maintenance agent-1 by ")
}

func TestAgentIsDownAsLongAsItsFaultSays(t *testing.T) {
	for faults, notices := range map[string]bool{
		"3m stop-agent agent-1 for 4m":                                             false,
		"1m maintenance agent-1 by 2m for 4m":                                      true,
		"1m maintenance agent-1 by 2m for 4m\n2m maintenance agent-1 by 1s for 1s": true,
		"1m maintenance agent-1 by 2m for 4m\n55s kill master for 10s":             true,
		"1m maintenance agent-1 by 2m for 4m\n6m55s kill master for 10s":           true,
	} {
		s := &volumeServer{}
		var tasks []int
		require.Empty(t, check(func(c *offertest.Cluster) func() error {
			for _, seconds := range []time.Duration{175, 190, 410, 540} {
				c.After(seconds*time.Second, func() { tasks = append(tasks, len(c.Tasks())) })
			}
			return s.start(c)
		}, oneMachine, offertest.WithFaults(faults), offertest.WithRuns(1)))

		require.Equal(t, []int{1, 0, 0, 1}, tasks, faults)
		require.Equal(t, notices, s.notices > 0, faults)
	}

	require.Contains(t, check(new(volumeServer).start, offertest.WithFaults("1s stop-agent master for 1s")), "master is not an agent")
}

// However the faults overlap, a correct scheduler passes, all agents return, and no window remains.
func TestMaintenanceHeals(t *testing.T) {
	for standbys := range long.Or(t, 2, 1) {
		offertest.CheckScheduler(t, func(c *offertest.Cluster) func() error {
			serves := new(volumeServer).start(c)

			return func() error {
				schedule, err := c.Ask(msg.GetMaintenanceSchedule{})
				require.NoError(t, err)
				require.Empty(t, schedule.(master.MaintenanceScheduleResult).Windows)
				if n := len(c.Snapshot().Master.Agents); n != 3 {
					return fmt.Errorf("%d agents are registered", n)
				}
				return serves()
			}
		}, offertest.WithMaintenance(), offertest.WithStandbys(standbys), offertest.WithRuns(long.Or(t, 50, 1)))
	}
}

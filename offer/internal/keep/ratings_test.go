package keep_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

func TestSharedPlacesAgreeWithThePlainWay(t *testing.T) {
	allShared := 0
	for seed := range long.Seeds(t, long.Or(t, 300, 20)) {
		cfg := v2()
		cfg.Seed = seed
		if seed%3 == 0 {
			cfg.Policy = offer.Ranking{Cost: func(g offer.Agent) float64 { return float64(len(g.ID())) }}
		}

		s := newSite(t, cfg)
		for i := range randomAgents {
			spec := s.randomAgent(i)
			spec.Total = spec.Total.Add(s.maybeSharedVolume())
			s.ok(s.AddAgent(0, spec))
		}
		for i := range 12 {
			s.addBusyUser(offer.FrameworkID(fmt.Sprint("user", i)))
		}
		services := s.addServices()
		s.declineAll()
		for _, ended := range services {
			s.ok(s.ReleaseTask(afterCycle, offer.Task{Allocation: ended, Resources: serviceTask}))
		}

		shared, err := s.keeper.ComparePlaces(s.random)
		require.NoError(t, err, "seed %d", seed)
		allShared += shared
	}

	require.Positive(t, allShared, "no shape has used a shared list")
}

func (s *site) maybeSharedVolume() resource.Resources {
	if s.random.IntN(4) > 0 {
		return resource.Resources{}
	}

	volume, err := resource.New(resource.Resource{
		Name:         "disk",
		Scalar:       resource.Whole(100),
		Reservations: []resource.Reservation{{Type: resource.Dynamic, Role: teams[s.random.IntN(len(teams))]}},
		Disk: &resource.Disk{
			Persistence: &resource.Persistence{ID: "data"},
			Volume:      &resource.Volume{ContainerPath: "data", Mode: resource.ReadWrite},
		},
		Shared: true,
	})
	s.ok(err)
	return volume
}

// addBusyUser adds a framework with running tasks, some with time limits. It waits with sizes that others have, too.
func (s *site) addBusyUser(id offer.FrameworkID) {
	pick := s.random.IntN
	team := teams[pick(len(teams))]
	capabilities := offer.GPUResources | offer.RegionAware
	if pick(2) == 0 {
		capabilities |= offer.RevocableResources | offer.SharedResources
	}
	s.ok(s.AddFramework(0, offer.FrameworkSpec{ID: id, Roles: []role.Name{team}, Capabilities: capabilities}))

	for range 6 {
		task := offer.Task{Allocation: offer.Allocation{Framework: id, Role: team, Agent: s.anyAgent()}}
		task.Resources = parse("cpus:%v;mem:%d", 0.5*float64(1+pick(5)), 100*pick(5))
		task.TimeLimit = time.Duration(pick(3)) * time.Minute

		if report, _ := s.Agent(task.Allocation.Agent); report.Free.Contains(task.Resources) {
			s.ok(s.Charge(0, task.Allocation, task.Resources))
			s.ok(s.DescribeTask(0, task))
		}
	}

	var hint offer.Hint
	for range 4 {
		unit := parse("cpus:%d;mem:1000;gpus:%d", 2+2*pick(2), pick(2)).Quantities()
		hint.Shapes = append(hint.Shapes, offer.Shape{Unit: unit, Count: 4, Members: 1 + pick(2), Apart: pick(4) == 0})
	}
	s.ok(s.SetHint(0, id, team, &hint))
}

const afterCycle = offer.Time(time.Second)

// declineAll runs a cycle, in which the keeper measures the shapes.
func (s *site) declineAll() {
	var out offer.Batch
	s.Poll(afterCycle, &out)

	for _, o := range out.Offers {
		_, err := s.Answer(afterCycle, offer.Reply{RefuseFor: offer.NoRefusal}, o.ID)
		s.ok(err)
	}
}

var serviceTask = parse("cpus:0.5")

// addServices adds a framework with the lowest share. So when its services end, the claims of all others must leave their room free.
func (s *site) addServices() (running []offer.Allocation) {
	s.ok(s.AddFramework(0, offer.FrameworkSpec{ID: "web", Roles: []role.Name{"web"}, Capabilities: offer.GPUResources | offer.RegionAware}))

	hint := offer.Hint{Unit: parse("cpus:4;mem:1000").Quantities(), Count: 1}
	for i := range 5 {
		at := offer.Allocation{Framework: "web", Role: "web", Agent: agentID(i)}
		if report, _ := s.Agent(at.Agent); report.Free.Contains(serviceTask) {
			s.ok(s.Charge(0, at, serviceTask))
			hint.Services = append(hint.Services, offer.Service{Agent: at.Agent, Holds: serviceTask.Quantities()})
			running = append(running, at)
		}
	}

	s.ok(s.SetHint(0, "web", "web", &hint))
	return running
}

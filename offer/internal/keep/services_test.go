package keep_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// BenchmarkManyCrashes ends one service on each agent, and launches all on other agents. The time for each must not grow with their number.
func BenchmarkManyCrashes(b *testing.B) {
	for _, services := range []int{1000, 8000} {
		b.Run(fmt.Sprint(services), func(b *testing.B) {
			s := newSite(b, v2())
			s.addUser("web", changingTask, nil)

			hint := offer.Hint{Unit: changingTask.Quantities(), Count: services}
			used := []offer.Use{{Framework: "web", Role: "web", Resources: changingTask}}
			for i := range services {
				s.ok(s.AddAgent(0, offer.AgentSpec{ID: agentID(i), Total: changingTask, Used: used, Inactive: true}))
				s.ok(s.AddAgent(0, offer.AgentSpec{ID: agentID(services + i), Total: changingTask}))
				hint.Services = append(hint.Services, offer.Service{Agent: agentID(i), Holds: hint.Unit})
			}
			s.ok(s.SetHint(0, "web", "web", &hint))

			for b.Loop() {
				crashAndMove(b, s.Fork(), hint.Services)
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*services), "µs/service")
		})
	}
}

func crashAndMove(b *testing.B, a *offer.Allocator, services []offer.Service) {
	const now = offer.Time(time.Second)
	for _, s := range services {
		check(a.ReleaseTask(now, offer.Task{Allocation: offer.Allocation{Framework: "web", Role: "web", Agent: s.Agent}, Resources: changingTask}))
	}

	var out offer.Batch
	a.Poll(now.Add(time.Second), &out)
	require.Len(b, out.Offers, len(services))

	for _, o := range out.Offers {
		_, err := a.Answer(now.Add(time.Second), offer.Reply{Used: changingTask}, o.ID)
		check(err)
	}
}

// Each start and end of a service changes its framework's list, so that must not cost a pass over the cluster.
func TestAWithdrawnServiceCostsOnlyItsOwnAgent(t *testing.T) {
	s := newSite(t, v2())
	s.addUser("web", changingTask, nil)

	used := []offer.Use{{Framework: "web", Role: "web", Resources: changingTask}}
	for i := range 9 {
		s.ok(s.AddAgent(0, offer.AgentSpec{ID: agentID(i), Total: changingTask, Used: used}))
	}

	unit := changingTask.Quantities()
	declare := func(agents ...offer.AgentID) {
		hint := offer.Hint{Unit: unit}
		for _, id := range agents {
			hint.Services = append(hint.Services, offer.Service{Agent: id, Holds: unit})
		}
		s.ok(s.SetHint(0, "web", "web", &hint))
	}

	declare(agentID(1), agentID(3), agentID(5), "unknown")
	withdraw := func() { declare(agentID(0), agentID(1), agentID(4), agentID(5)) }
	require.Equal(t, 1, s.keeper.AgentsReadForWithdrawal(string(agentID(3)), withdraw))
}

// Otherwise the rests of short services of different sizes would pile up, and idle many times what these hold.
func TestSmallLaunchesAddUpToEndARest(t *testing.T) {
	small, large := parse("cpus:1;mem:128"), parse("cpus:2;mem:256")
	s := newSite(t, v2())
	s.addUser("web", small, nil)

	used := []offer.Use{{Framework: "web", Role: "web", Resources: large}}
	s.ok(s.AddAgent(0, offer.AgentSpec{ID: agentID(0), Total: large, Used: used, Inactive: true}))

	services := []offer.Service{{Agent: agentID(0), Holds: large.Quantities()}}
	s.ok(s.SetHint(0, "web", "web", &offer.Hint{Unit: small.Quantities(), Count: 2, Services: services}))

	now := offer.Time(time.Second)
	s.ok(s.ReleaseTask(now, offer.Task{Allocation: offer.Allocation{Framework: "web", Role: "web", Agent: agentID(0)}, Resources: large}))

	for i := 1; i <= 2; i++ {
		require.True(t, s.keeper.AwaitsService(0))
		s.ok(s.AddAgent(now, offer.AgentSpec{ID: agentID(i), Total: small}))

		var out offer.Batch
		now = now.Add(time.Second)
		s.Poll(now, &out)
		require.Len(t, out.Offers, 1)

		_, err := s.Answer(now, offer.Reply{Used: small}, out.Offers[0].ID)
		s.ok(err)
	}
	require.False(t, s.keeper.AwaitsService(0))
}

// A service of one CPU crashes on an agent of eight, which is kept for a job. It restarts there only if that cannot delay the job.
func TestAServiceRestartsInKeptRoomOnlyIfThatCannotDelayTheJob(t *testing.T) {
	job := func(cpus, members int) offer.Shape {
		return offer.Shape{Unit: parse("cpus:%d", cpus).Quantities(), Count: members, Members: members}
	}
	withPort := func(port uint16) offer.Shape {
		return offer.Shape{Unit: parse("cpus:7;ports:[%d-%[1]d]", port).Quantities(), Count: 1, Ports: []uint16{port}}
	}

	for _, c := range []struct {
		name     string
		job      offer.Shape
		tasks    []int // the CPUs of the other tasks
		restarts bool
	}{
		{"all tasks must end", job(7, 1), []int{2, 2}, true},
		{"a task could stay in place of the service", job(7, 1), []int{2, 1}, false},
		{"either task could stay", job(6, 1), []int{2, 2}, false},
		{"a task can stay beside the service", job(6, 1), []int{3, 1}, true},
		{"both members fit beside the service", job(3, 2), []int{6}, true},
		{"only one member fits beside the service", job(4, 2), []int{5}, false},
		{"the job needs another port", withPort(81), []int{2}, true},
		{"the job needs the port of the service", withPort(80), []int{2}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.restarts, restartsInKeptRoom(t, c.job, c.tasks))
		})
	}
}

// Whichever of the other tasks end first, the job must fit beside the restarted service as soon as it would fit without it.
func TestNoRestartInKeptRoomDelaysARandomJob(t *testing.T) {
	const agentCPUs, serviceCPUs = 8, 1
	random := long.Rand(t)

	restarts := 0
	for range 300 {
		var tasks []int
		free := agentCPUs - serviceCPUs
		for free > 1 && (len(tasks) == 0 || random.IntN(3) > 0) { // on a full agent, no room is kept yet
			cpus := 1 + random.IntN(free-1)
			tasks = append(tasks, cpus)
			free -= cpus
		}

		members := 1 + random.IntN(2)
		cpus := 1 + random.IntN((agentCPUs-serviceCPUs)/members)
		needs := members * cpus
		if needs <= free+serviceCPUs {
			continue // it does not wait for the other tasks
		}

		job := offer.Shape{Unit: parse("cpus:%d", cpus).Quantities(), Count: members, Members: members}
		if !restartsInKeptRoom(t, job, tasks) {
			continue
		}

		restarts++
		for _, stillUsed := range subsetSums(tasks) {
			room := agentCPUs - stillUsed
			require.Equal(t, needs <= room, needs <= room-serviceCPUs, "%d × %d CPUs, while %d of %v are in use", members, cpus, stillUsed, tasks)
		}
	}
	require.Positive(t, restarts)
}

func subsetSums(numbers []int) []int {
	sums := []int{0}
	for _, n := range numbers {
		for _, sum := range sums {
			sums = append(sums, sum+n)
		}
	}
	return sums
}

func restartsInKeptRoom(t *testing.T, job offer.Shape, tasks []int) bool {
	s, agent, service := newSite(t, v2()), agentID(0), parse("cpus:1;ports:[80-80]")
	for _, name := range []role.Name{"web", "analytics", "physics"} {
		s.ok(s.AddFramework(0, offer.FrameworkSpec{ID: offer.FrameworkID(name), Roles: []role.Name{name}}))
		s.ok(s.SetHint(0, offer.FrameworkID(name), name, &offer.Hint{Unit: service.Quantities()}))
	}
	s.ok(s.SetWeights(0, []role.Weight{{Role: "physics", Weight: 100}})) // so the job need not wait for a turn

	used := []offer.Use{{Framework: "web", Role: "web", Resources: service}}
	for _, cpus := range tasks {
		used = append(used, offer.Use{Framework: "analytics", Role: "analytics", Resources: parse("cpus:%d", cpus)})
	}
	s.ok(s.AddAgent(0, offer.AgentSpec{ID: agent, Total: parse("cpus:8;mem:1024;ports:[80-81]"), Used: used}))
	for _, u := range used {
		s.ok(s.DescribeTask(0, offer.Task{Allocation: offer.Allocation{Framework: u.Framework, Role: u.Role, Agent: agent}, Resources: u.Resources}))
	}

	var now offer.Time
	poll := func() []offer.Offer {
		var out offer.Batch
		now = now.Add(2 * time.Second)
		s.Poll(now, &out)
		return out.Offers
	}

	web := offer.Hint{Unit: service.Quantities(), Services: []offer.Service{{Agent: agent, Holds: service.Quantities()}}}
	s.ok(s.SetHint(now, "web", "web", &web))
	s.ok(s.SetHint(now, "physics", "physics", &offer.Hint{Shapes: []offer.Shape{job}}))
	require.Empty(t, poll())

	s.ok(s.ReleaseTask(now, offer.Task{Allocation: offer.Allocation{Framework: "web", Role: "web", Agent: agent}, Resources: service}))
	s.ok(s.SetHint(now, "web", "web", &offer.Hint{Unit: web.Unit}))
	require.Empty(t, poll())
	require.True(t, s.keeper.HasClaim(0))

	s.ok(s.SetHint(now, "web", "web", &offer.Hint{Unit: web.Unit, Count: 1}))
	return len(poll()) > 0
}

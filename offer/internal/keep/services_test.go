package keep_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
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
		check(a.Release(now, offer.Allocation{Framework: "web", Role: "web", Agent: s.Agent}, changingTask))
	}

	var out offer.Batch
	a.Poll(now.Add(time.Second), &out)
	require.Len(b, out.Offers, len(services))

	for _, o := range out.Offers {
		_, err := a.Answer(now.Add(time.Second), offer.Reply{Used: changingTask}, o.ID)
		check(err)
	}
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
	s.ok(s.Release(now, offer.Allocation{Framework: "web", Role: "web", Agent: agentID(0)}, large))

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

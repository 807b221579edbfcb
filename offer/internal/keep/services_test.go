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

package simtest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/proffer-go/proffer/offer"
)

// A service uses half of the agents, or three, also if its replicas do not divide evenly among them.
func TestAServiceOfAnySizeUsesAllItsAgents(t *testing.T) {
	for _, agents := range []int{1, 2, 3, 5, 7, 8, 10, 13} {
		for count := 1; count <= 13; count++ {
			l := rankedLab(t, offer.Config{}, 0)
			for range agents {
				l.agent("cpus:32;mem:131072")
			}
			l.run(time.Second)

			replicas := l.replicas(count)
			web := l.join("", "web", replicas)
			l.run(100 * time.Millisecond)

			want := min(max(agents/2, 3), agents, count)
			assert.Equal(t, count, replicas.running, "%d replicas on %d agents", count, agents)
			assert.Len(t, web.services, want, "%d replicas on %d agents", count, agents)
		}
	}
}

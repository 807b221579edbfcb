package offertest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

func TestServerHangs(t *testing.T) {
	c := offertest.New(t, offertest.WithAgents(1, "cpus:4;mem:1024"))
	c.Scheduler(info, &once{})
	c.Advance(time.Minute)

	c.Task("server").SetHealthy(false)
	c.Advance(time.Minute) // three failed checks, and the grace period
	c.CheckTask("server", msg.TaskKilled)
}

// updateRecorder keeps all status updates.
type updateRecorder struct {
	runner
	updates []msg.TaskStatus
}

func (r *updateRecorder) StatusUpdate(_ framework.Driver, s msg.TaskStatus) {
	r.updates = append(r.updates, s)
}

// docs/frameworks.md §5
func TestReadinessCheck(t *testing.T) {
	bothWays(t, func(t *testing.T, start startFunc) {
		task := command("t")
		task.HealthCheck = &msg.HealthCheckInfo{CheckInfo: msg.CheckInfo{TCP: &msg.TCPCheck{Port: 80}}, Failures: msg.NeverKill}

		c := start(t)
		s := &updateRecorder{runner: runner{todo: []msg.TaskInfo{task}}}
		c.Scheduler(web(), s)
		c.Advance(time.Minute)

		for _, healthy := range []bool{false, true, false} {
			s.updates = nil
			c.Task("t").SetHealthy(healthy)
			c.Advance(10 * time.Minute)

			c.CheckTask("t", msg.TaskRunning)
			require.Len(t, s.updates, 1)
			require.Equal(t, &healthy, s.updates[0].Healthy)
		}
		require.Equal(t, "its health check failed: the test has called SetHealthy(false)", s.updates[0].Message)
	})
}

package frontdoor_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/internal/protocol/wiring"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/stream"
)

// repeater does the same with each offer, and ignores all updates.
type repeater struct {
	framework.NopScheduler
	act func(framework.Driver, *framework.Planner)
}

func (r repeater) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		plan := framework.Plan(d, o)
		r.act(d, plan)
		_ = plan.Answer()
	}
}

// logOfRepeater runs a repeater in the role web, for less than a minute.
func logOfRepeater(t *testing.T, act func(framework.Driver, *framework.Planner)) string {
	var log logbook
	synctest.Test(t, func(t *testing.T) {
		c := start(t, proffer.Config{}, log.option())
		addAgent(t, c, "agent-1")

		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Second)
		defer cancel()
		require.NoError(t, c.RunScheduler(ctx, msg.FrameworkInfo{Name: "shop", Roles: []role.Name{"web"}}, repeater{act: act}))
	})
	return log.String()
}

func TestAMissingExecutorIsLoggedAtABoundedRate(t *testing.T) {
	for cause, task := range map[string]msg.TaskInfo{
		"httpd":                     {Executor: &msg.ExecutorInfo{ID: "httpd"}},
		"give the task an Executor": {Command: &msg.CommandInfo{Value: "true"}},
	} {
		task.Resources = resource.MustParse("cpus:1")
		launches := 0
		logged := logOfRepeater(t, func(_ framework.Driver, plan *framework.Planner) {
			task.ID = msg.TaskID(fmt.Sprint(launches))
			if launches < 30 && plan.Launch(task) {
				launches++
			}
		})

		require.Equal(t, 30, launches)
		require.Contains(t, logged, cause)
		require.LessOrEqual(t, strings.Count(logged, "\n"), 10)
	}
}

func TestACallForAForeignRoleIsLogged(t *testing.T) {
	hint := &offer.Hint{Unit: resource.MustParse("cpus:1").Quantities(), Count: 1}
	logged := logOfRepeater(t, func(d framework.Driver, _ *framework.Planner) {
		_ = d.SetHint("research", hint)
		_ = d.Revive("web", "research")
		_ = d.Suppress("research")
	})

	for _, call := range []string{"SetHint", "Revive", "Suppress"} {
		require.Regexp(t, "framework=shop what="+call+" .*research.* is not a role of the framework", logged)
	}
	require.Equal(t, 3, strings.Count(logged, "\n"), logged)
}

func TestSuppressForADroppedRoleIsNotLogged(t *testing.T) {
	require.Empty(t, logOfRepeater(t, func(d framework.Driver, _ *framework.Planner) {
		info := d.(framework.HostDriver).Framework()
		info.Roles = nil
		assert.NoError(t, d.UpdateFramework(info))
		assert.NoError(t, d.Suppress("web"))
	}))
}

// Tenants come and go while the master restarts. The scheduler's and the worker's process logs only its lost connections.
func TestFailoversAndChangingTenantsLogNoMistake(t *testing.T) {
	random := long.Rand(t)
	onOnePlatform(t, 0, func(p *platform) {
		var log logbook
		c, err := proffer.Join("127.0.0.1:1", nil, log.option()) // it is never dialed
		require.NoError(p, err)
		defer c.Close()

		wiring.SetTransport(c, stream.New((&remote{Cluster: c, platform: p}).dial))
		addAgent(p, c, "worker", nap.Executor(p.nap))
		addAgent(p, c, "without-functions")

		for wave := range long.Or(t, 12, 2) {
			var calls sync.WaitGroup
			for range long.Or(t, 80, 20) {
				job := queue.Job{Role: role.Name(fmt.Sprint("t", 50*wave+random.IntN(100)))}
				delay := time.Duration(random.Int64N(int64(10 * time.Second)))
				calls.Go(func() {
					time.Sleep(delay)
					_, err := nap.Do(p.Context(), c.Jobs(), job, 200*time.Millisecond)
					assert.NoError(p, err)
				})
			}

			time.Sleep(time.Duration(3+random.IntN(5)) * time.Second)
			p.stopServer()
			p.startServer()
			calls.Wait()
			time.Sleep(time.Duration(random.IntN(400)) * time.Second)
		}

		for line := range strings.Lines(log.String()) {
			require.Contains(p, line, "no connection to a master")
		}
	})
}

package host_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

const largeResults = 10

// endCollector launches its tasks, and stops when each has ended or is lost.
type endCollector struct {
	framework.NopScheduler
	launched int
	ends     map[msg.TaskID]msg.TaskState
}

func (c *endCollector) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		plan := framework.Plan(d, o)
		for ; c.launched < largeResults; c.launched++ {
			id := msg.TaskID(fmt.Sprint(c.launched))
			plan.Launch(msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1;mem:32"), Executor: &msg.ExecutorInfo{ID: "work"}})
		}
		_ = plan.Answer()
	}
}

func (c *endCollector) StatusUpdate(d framework.Driver, status msg.TaskStatus) {
	if status.State.Terminal() {
		c.ends[status.Task] = status.State
	}
	if len(c.ends) == largeResults {
		d.Stop(false)
	}
}

// The master's backlog has no room for some results. Their agent becomes unreachable before it can repeat them.
func TestLeftOutEndOfACheckpointedTaskIsReportedAsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var nodes sync.WaitGroup
		defer nodes.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()

		network := inproc.NewLive(inproc.Config{Queue: 4})
		network.Slow("far", host.DefaultMaster, 100*time.Millisecond)
		quiet := host.WithLogger(slog.New(slog.DiscardHandler))
		nodes.Go(func() { _ = host.RunMaster(ctx, network, master.Config{}, host.Backlog(100_000), quiet) })

		work := host.Func(func(context.Context, msg.TaskInfo) ([]byte, error) {
			time.Sleep(5 * time.Second)
			return make([]byte, 50_000), nil
		})
		info := msg.AgentInfo{Hostname: "worker", Resources: resource.MustParse("cpus:10;mem:1000")}
		nodes.Go(func() { _ = host.RunAgent(ctx, network, agent.Config{Info: info}, host.Executors{"work": work}, quiet) })

		time.Sleep(2 * time.Second)
		time.AfterFunc(10*time.Second, func() { network.Cut("worker", host.DefaultMaster) })

		tasks := &endCollector{ends: map[msg.TaskID]msg.TaskState{}}
		own := msg.FrameworkInfo{Name: "tasks", Roles: []role.Name{"web"}, Checkpoint: true}
		require.NoError(t, host.RunScheduler(ctx, network, own, tasks, host.As("far"), quiet))
		require.Contains(t, slices.Collect(maps.Values(tasks.ends)), msg.TaskLost)
	})
}

package comeback

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/host"
)

// ownExecutors has the executors of tenant.executor. Each runs one task.
type ownExecutors map[msg.TaskID]framework.ExecutorDriver

type ownExecutor struct {
	framework.NopExecutor
	all ownExecutors
}

func (all ownExecutors) option() offertest.Option {
	return offertest.WithExecutor("own", func(host.StartInfo) framework.Executor { return ownExecutor{all: all} })
}

func (e ownExecutor) LaunchTask(d framework.ExecutorDriver, task msg.TaskInfo) {
	e.all[task.ID] = d
	_ = d.SendStatus(msg.TaskStatus{Task: task.ID, State: msg.TaskRunning}) // the tests wait for its effect
}

// end ends a task, and its executor a second later.
func (all ownExecutors) end(c *cluster, id msg.TaskID) {
	require.NoError(c.t, all[id].SendStatus(msg.TaskStatus{Task: id, State: msg.TaskFailed}))
	c.Advance(time.Second)
	all[id].Stop()
}

// A job for the whole agent can never start beside the server. The room for it is given up after some run times, so these must not
// include the server's age.
func TestShortTasksBesideTheirOldServerCountAsShort(t *testing.T) {
	for name, web := range map[string]tenant{
		"jobs":                {},
		"jobs with executors": {executor: cpus(1)},
		"crashing services":   {isService: true},
	} {
		t.Run(name, func(t *testing.T) {
			long.Unless(t, name, "jobs")
			executors := ownExecutors{}
			c := newCluster(t, 1, "cpus:8", executors.option(), slowPings)
			web.name, web.needs, web.wants = "web", cpus(1), 1
			c.add(&web)
			c.Advance(2 * time.Hour)

			runShortTask := func() {
				web.want(2)
				c.within(10*time.Minute, "the short task starts", web.isUp)
				c.Advance(time.Minute)

				id := web.taskID(web.launches - 1)
				if !web.isService {
					web.wants--
				}
				if web.executor.IsEmpty() {
					c.Finish(id)
				} else {
					executors.end(c, id)
				}
				c.Advance(time.Minute)
			}

			runShortTask()
			runShortTask()
			c.add(&tenant{name: "large", needs: cpus(8), wants: 1})
			for range 20 {
				runShortTask()
				c.Advance(8 * time.Minute)
			}
		})
	}
}

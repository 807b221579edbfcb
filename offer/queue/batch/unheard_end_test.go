package batch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A task finishes while its TASK_RUNNING is unacknowledged, and its agent leaves. The job must end exactly once.
func TestJobWhoseEndWasNeverForwardedEndsOnce(t *testing.T) {
	markGone := func(c *offertest.Cluster, agent msg.Node) {
		require.NoError(t, c.Operate(msg.MarkAgentGone{Agent: offer.AgentID(agent)}))
	}
	returnLater := func(c *offertest.Cluster, agent msg.Node) {
		c.CrashAgent(agent)
		c.After(3*time.Minute, func() { c.RestartAgent(agent) })
	}

	for name, leave := range map[string]func(*offertest.Cluster, msg.Node){
		"stops": (*offertest.Cluster).StopAgent, "is gone": markGone, "dies": (*offertest.Cluster).KillAgent, "returns": returnLater,
	} {
		for _, cfg := range long.OrFirst(t, 1, []batch.Config{{}, {AtMostOnce: true}, {AwaitUnreachable: 5 * time.Minute}}) {
			t.Run(fmt.Sprint(name, " ", cfg.AtMostOnce, " ", cfg.AwaitUnreachable), func(t *testing.T) {
				ends, starts := endUnheard(t, cfg, leave)
				require.Len(t, ends, 1)

				switch {
				case cfg.AtMostOnce:
					require.Equal(t, 1, starts)
					require.NotEqual(t, msg.TaskFinished, ends[0])
				case cfg.AwaitUnreachable > 0 && name == "returns":
					require.Equal(t, 1, starts)
					require.Equal(t, msg.TaskFinished, ends[0])
				default:
					require.Equal(t, 2, starts)
					require.Equal(t, msg.TaskFinished, ends[0])
				}
			})
		}
	}
}

// endUnheard returns the job's ends until a few minutes after the agent has left, and the number of its tasks.
func endUnheard(t *testing.T, cfg batch.Config, leave func(*offertest.Cluster, msg.Node)) (ends []msg.TaskState, starts int) {
	var c *offertest.Cluster
	var agents []msg.Node
	c = offertest.New(t, offertest.WithAgents(2, "cpus:2;mem:1024"), offertest.WithTasks(func(task *offertest.Task) {
		agents = append(agents, task.Agent)
		task.After(5*time.Second, task.Running)
		task.After(6*time.Second, task.Finish)
	}))

	cfg.Now = c.Now
	cfg.Ended = func(_ queue.JobID, last msg.TaskStatus) { ends = append(ends, last.State) }
	jobs, err := batch.New(cfg)
	require.NoError(t, err)

	info := msg.FrameworkInfo{Name: "batch", Roles: []role.Name{"batch"}, Checkpoint: true, FailoverTimeout: time.Hour}
	info.Capabilities.PartitionAware = true
	c.Scheduler(info, jobs)

	job := queue.Job{ID: "job", Role: "batch", Needs: resource.MustParse("cpus:1;mem:128")}
	require.NoError(t, jobs.Submit(job, msg.TaskInfo{Command: &msg.CommandInfo{Value: "work"}}))
	c.Advance(3 * time.Second)

	resume := c.Stall(c.SchedulerNode("batch"), c.Leader())
	c.Advance(20 * time.Second) // the agent repeats TASK_RUNNING, with the task's latest state
	c.CheckTask("job", msg.TaskFinished)

	leave(c, agents[0])
	c.Advance(20 * time.Second)
	resume()

	c.Advance(8 * time.Minute)
	return ends, len(agents)
}

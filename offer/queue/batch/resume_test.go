package batch_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Of three stored launches that the agent does not all know, only the one that never arrived is sent again.
func TestResume(t *testing.T) {
	c := newSite(t, offertest.WithAgents(1, "cpus:10;mem:10000"))
	cfg, info := batch.Config{AtMostOnce: true, StoredLaunches: true}, msg.FrameworkInfo{Checkpoint: true, Capabilities: msg.Capabilities{PartitionAware: true}}
	first := c.team("b", cfg, info)
	first.submit(queue.Job{ID: "runs"}, one, time.Minute)
	first.submit(queue.Job{ID: "stray"}, one, time.Hour)
	c.Advance(2 * time.Second)
	info.ID, info.Name, info.Roles, info.FailoverTimeout = c.Tasks()[0].Framework, "b", []role.Name{"b"}, time.Hour
	agent := c.Tasks()[0].Info.Agent
	c.KillScheduler("b")

	ended := map[queue.JobID]msg.TaskState{}
	cfg.Now, cfg.Ended = c.Now, func(id queue.JobID, last msg.TaskStatus) { ended[id] = last.State }
	next, err := batch.New(cfg)
	require.NoError(t, err)
	resume := func(id queue.JobID, state msg.TaskState) error {
		return next.Resume(queue.Job{ID: id, Role: "b", Needs: resource.MustParse(one)}, msg.TaskInfo{Data: []byte("1s"), Command: &msg.CommandInfo{Value: "work"}},
			msg.TaskStatus{Task: msg.TaskID(id), Agent: agent, State: state})
	}
	require.NoError(t, resume("runs", msg.TaskStaging))
	require.NoError(t, resume("unsent", msg.TaskStaging))
	require.NoError(t, resume("vanished", msg.TaskRunning))
	require.ErrorIs(t, resume("runs", msg.TaskStaging), queue.ErrJob)
	c.Scheduler(info, next)
	c.Advance(2 * time.Minute)
	require.Equal(t, map[queue.JobID]msg.TaskState{"runs": msg.TaskFinished, "unsent": msg.TaskFinished, "vanished": msg.TaskGone}, ended)
	require.Equal(t, []int{1, 1, 0}, []int{len(c.starts["runs"]), len(c.starts["unsent"]), len(c.starts["vanished"])}, "starts of runs, unsent and vanished")
	require.Empty(t, c.Tasks())
	require.ErrorIs(t, resume("late", msg.TaskStaging), batch.ErrConfig)
}

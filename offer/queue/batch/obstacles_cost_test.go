package batch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

type declinesAll struct{ framework.NopScheduler }

func (declinesAll) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		_ = framework.Plan(d, o).Answer()
	}
}

// A quietScene has one agent with 4 cpus, on which nothing starts or ends.
type quietScene struct {
	cpus             []int // of jobs; the roles ann and bob take turns
	guarantee, limit string
	isPolled         bool
}

var quietScenes = map[string]quietScene{
	"busy":      {cpus: []int{4, 1}},
	"too large": {cpus: []int{1, 5}},
	"kept room": {cpus: []int{3, 2, 1}},
	"guarantee": {cpus: []int{2, 1}, guarantee: "cpus:2"},
	"polled":    {cpus: []int{1, 5}, limit: "cpus:9", isPolled: true},
}

func (s quietScene) begin(t *testing.T, task msg.TaskInfo) *offertest.Cluster {
	c := offertest.New(t, offertest.WithAgents(1, "cpus:4;mem:1024"), offertest.WithRules(offer.DefaultRules(offer.V2)))
	gold, err := quota.Parse("gold", s.guarantee, s.limit)
	require.NoError(t, err)
	require.NoError(t, c.Operate(msg.UpdateQuota{Configs: []quota.Config{gold}}))

	jobs, err := batch.New(batch.Config{Now: c.Now})
	require.NoError(t, err)
	roles := []role.Name{"ann", "bob"}
	c.Scheduler(msg.FrameworkInfo{Name: "jobs", Roles: roles}, jobs)
	if s.isPolled {
		c.Scheduler(msg.FrameworkInfo{Name: "poller", Roles: []role.Name{"gold"}}, declinesAll{})
	}

	for i, n := range s.cpus {
		job := queue.Job{ID: queue.JobID(fmt.Sprint(i)), Role: roles[i%2], Needs: resource.MustParse(fmt.Sprint("mem:64;cpus:", n))}
		require.NoError(t, jobs.Submit(job, task))
		c.Advance(time.Second)
	}
	return c
}

// The master looks for no obstacles of commands, so these show the least cost.
func TestObstaclesCostLittleWhileNothingChanges(t *testing.T) {
	for name, scene := range quietScenes {
		t.Run(name, func(t *testing.T) {
			long.Unless(t, name, "kept room")
			cost := func(task msg.TaskInfo) float64 {
				c := scene.begin(t, task)
				return testing.AllocsPerRun(1, func() { c.Advance(10 * time.Minute) })
			}

			commands := cost(msg.TaskInfo{Command: &msg.CommandInfo{Value: "work"}})
			functions := cost(msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "work"}})
			require.Less(t, functions, 1.3*commands)
		})
	}
}

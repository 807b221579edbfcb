package batch_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/role"
)

func TestExplainNamesServicesThatBlockAJobForGood(t *testing.T) {
	c := newContest(t, 1, offertest.WithAgents(2, "cpus:4;mem:1024"))
	services, err := batch.New(batch.Config{Now: c.Now, IsService: func(queue.JobID) bool { return true }})
	require.NoError(t, err)
	c.Scheduler(msg.FrameworkInfo{Name: "web", Roles: []role.Name{"web"}}, services)

	jobs := c.scheduler(queue.Config{}, "ann", "bob")
	c.submit(services, "web", endless, tiedTo(0))
	second := c.submit(services, "web", endless, tiedTo(1))
	c.submit(jobs, "bob", endless, tiedTo(1))
	c.Advance(time.Second)

	large := c.submit(jobs, "ann", func(o *order) {
		o.add("cpus:3")
		o.useExecutor("resident", "")
	})
	c.Advance(5 * time.Second)
	require.Equal(t, "waits: all workers are busy, and services, which never end, leave too little for it: it needs cpus:4; mem:64, "+
		"and agent-2 has only cpus:3 beside them; lower Job.Needs, stop a service, or start another worker", jobs.Explain(large.ID))
	require.Equal(t, queue.Reason{Cause: queue.TooFull}, jobs.Why(large.ID))

	require.NoError(t, services.Cancel(second.ID))
	c.Advance(5 * time.Second)
	require.Contains(t, jobs.Explain(large.ID), "all workers are busy, so", "bob's job may end")
}

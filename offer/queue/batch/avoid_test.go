package batch_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

func TestAvoid(t *testing.T) {
	c := offertest.New(t, offertest.WithAgents(2, "cpus:1;mem:64"))
	c.Advance(5 * time.Second)
	listed, err := c.Ask(msg.GetAgents{})
	require.NoError(t, err)
	agents := listed.(master.AgentsResult).Agents
	both := []offer.AgentID{agents[0].Info.ID, agents[1].Info.ID}
	s, err := batch.New(batch.Config{Now: c.Now})
	require.NoError(t, err)
	job := queue.Job{ID: "a", Role: "dev", Needs: resource.MustParse("cpus:1;mem:64")}
	require.NoError(t, s.Submit(job, msg.TaskInfo{Command: &msg.CommandInfo{Value: "work"}}))
	require.NoError(t, s.Avoid("a", both))
	c.Scheduler(msg.FrameworkInfo{Name: "batch", Roles: []role.Name{"dev"}}, s)

	var tooMany []offer.AgentID
	for n := range 1001 {
		tooMany = append(tooMany, offer.AgentID(rune('A'+n)))
	}
	require.ErrorIs(t, s.Avoid("a", tooMany), queue.ErrJob)
	require.ErrorIs(t, s.Avoid("b", nil), queue.ErrUnknownJob)
	c.Advance(time.Minute)
	require.Empty(t, c.Tasks(), "a refused list changes nothing")

	require.NoError(t, s.Avoid("a", both[:1]))
	c.Advance(5 * time.Second)
	require.Equal(t, both[1], c.Task("a").Info.Agent)
	require.ErrorIs(t, s.Avoid("a", nil), queue.ErrJob)
}

package queue_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

func TestBadConfigs(t *testing.T) {
	for text, cfg := range map[string]queue.Config{
		"Config.Fill (9)":        {Fill: 9},
		"Config.Behind (9)":      {Behind: 9},
		"Config.Reclaim (8)":     {Reclaim: 8},
		"Config.MinRun (-1s)":    {MinRun: -time.Second},
		"Config.HalfLife (-1ns)": {HalfLife: -1},
	} {
		_, err := queue.New(cfg)
		require.ErrorIs(t, err, queue.ErrConfig)
		require.ErrorContains(t, err, text)
	}
}

// Each call names its cause, and changes nothing.
func TestBadCalls(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:2;gpus:1")
	r.submit("runs", "a", "cpus:1")
	r.poll()
	before, one, host := r.Jobs(), scalars(1, 0, 0), agentID(1)
	var manyNames resource.Resources
	for i := range 300 {
		manyNames = manyNames.Add(resource.MustParse(fmt.Sprintf("licence%d:1", i)))
	}
	job, running := queue.Job{ID: "new", Role: "a", Needs: one}, before[0].Job
	changed := func(change func(*queue.Job)) error {
		j := running
		change(&j)
		return r.Update(0, j)
	}
	for _, c := range []struct {
		err, want error
		text      string
	}{
		{r.AddAgent(0, offer.AgentSpec{Total: one}), offer.ErrSpec, "no id"},
		{r.AddAgent(0, offer.AgentSpec{ID: host, Total: one}), offer.ErrAgentExists, `add agent "n1"`},
		{r.AddAgent(0, offer.AgentSpec{ID: "x", Total: manyNames}), queue.ErrTooMany, "resource names"},
		{r.UpdateAgent(0, host, manyNames), queue.ErrTooMany, `update agent "n1"`},
		{r.UpdateAgent(0, "x", one), offer.ErrUnknownAgent, `update agent "x"`},
		{r.SetAgentActive(0, "x", true), offer.ErrUnknownAgent, `set agent "x" active`},
		{r.SetWindow(0, host, offer.Window{Duration: -2}), offer.ErrSpec, `set window of agent "n1"`},
		{r.RemoveAgent(0, "x"), offer.ErrUnknownAgent, `remove agent "x"`},
		{r.Submit(0, queue.Job{ID: "new", Role: "a", Needs: manyNames}), queue.ErrTooMany, "resource names"},
		{r.Requeue(0, "new"), queue.ErrUnknownJob, "requeue"},
		{r.Restore(0, 0, running), queue.ErrJobExists, "restore"},
		{r.RestoreStatus(0, queue.Status{Job: job, Attempt: -1}), queue.ErrJob, "attempt -1"},
		{r.RestoreStatus(0, queue.Status{Job: job, Number: -1}), queue.ErrJob, "Number -1"},
		{r.RestoreStatus(0, queue.Status{Job: job, On: []offer.AgentID{host}}), queue.ErrJob, "set State to Running"},
		{r.RestoreStatus(0, queue.Status{Job: job, State: queue.Running}), queue.ErrJob, "one agent for each member"},
		{changed(count(2)), queue.ErrJob, "its Count cannot change"},
		{changed(func(j *queue.Job) { j.GPUShare = 0.5 }), queue.ErrJob, "its GPUShare cannot change"},
		{changed(func(j *queue.Job) { j.Key = "k" }), queue.ErrJob, "its Key cannot change"},
	} {
		require.ErrorIs(t, c.err, c.want, c.text)
		require.ErrorContains(t, c.err, c.text)
	}
	require.Equal(t, before, r.Jobs())
	require.NoError(t, r.Check())
}

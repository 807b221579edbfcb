package batch_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

// anything is for a worker that also takes commands.
var anything = host.Executors{"": host.Func(func(context.Context, msg.TaskInfo) ([]byte, error) {
	time.Sleep(time.Second)
	return nil, nil
})}

// callCommands returns the results of many calls that wait at the same time.
func (f *farm) callCommands(j queue.Job) (results []<-chan error) {
	for range 12 {
		results = append(results, f.callWith(j, command))
	}
	return results
}

func TestACommandTriesAnotherAgent(t *testing.T) {
	for _, cfg := range []batch.Config{{}, {AtMostOnce: true}} {
		onFarm(t, master.Config{}, cfg, func(f *farm) {
			for i := range 5 {
				f.addWorker(fmt.Sprint("functions-", i), nil)
			}
			f.addWorker("commands", anything)
			time.Sleep(time.Minute)

			for _, result := range f.callCommands(queue.Job{}) {
				require.NoError(f, <-result)
			}
		})
	}
}

func TestACommandFailsIfNoAgentRunsCommands(t *testing.T) {
	for name, j := range map[string]queue.Job{
		"none at all":       {},
		"none of its hosts": {Hosts: []offer.AgentID{"functions"}},
		"with a key":        {Key: "k"},
	} {
		onFarm(t, master.Config{}, batch.Config{Retries: 100}, func(f *farm) {
			f.addWorker("functions", nil)
			if j.Hosts != nil {
				f.addWorker("commands", anything)
			}
			time.Sleep(time.Minute)

			began := time.Now()
			for _, result := range f.callCommands(j) {
				require.ErrorContains(f, <-result, "proffer.Agent.Commands", name)
			}
			require.Less(f, time.Since(began), time.Minute, name)
		})
	}
}

// The master's last word on such commands is still that no agent can run them.
func TestACommandFindsAnAgentThatHasJustJoined(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		f.addWorker("a-functions", nil)
		time.Sleep(time.Minute)
		for range 2 {
			require.Error(f, <-f.callWith(queue.Job{}, command))
		}

		f.addWorker("commands", anything)
		require.NoError(f, <-f.callWith(queue.Job{}, command))
	})
}

// Some members start before another one is refused.
func TestAGangOfCommandsTriesOtherAgents(t *testing.T) {
	ended := make(chan msg.TaskStatus, 1)
	onFarm(t, master.Config{}, batch.Config{Ended: func(_ queue.JobID, last msg.TaskStatus) { ended <- last }}, func(f *farm) {
		f.addWorker("a-functions", nil)
		f.addWorker("commands-1", anything)
		f.addWorker("commands-2", anything)
		f.addWorker("z-functions", nil)
		time.Sleep(time.Minute)

		require.NoError(f, f.jobs.Submit(queue.Job{ID: "gang", Role: "own", Count: 2, Apart: true, Needs: resource.MustParse("cpus:1")}, command))
		time.Sleep(time.Minute)
		require.Len(f, ended, 1)
		require.Equal(f, msg.TaskFinished, (<-ended).State)
	})
}

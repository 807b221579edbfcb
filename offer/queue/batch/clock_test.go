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
)

// By the real clock, the maintenance would be long over, or far away.
func TestTheDefaultClockIsThatOfTheCluster(t *testing.T) {
	c := newSite(t, offertest.WithAgents(1, two))
	c.maintain(map[string]time.Duration{"agent-1": 10 * time.Minute})

	var asked []queue.JobID
	jobs, err := batch.New(batch.Config{IsService: func(id queue.JobID) bool {
		asked = append(asked, id)
		return false
	}})
	require.NoError(t, err)

	ids := []queue.JobID{"first", "cancelled", "second"}
	for _, id := range ids {
		require.NoError(t, jobs.Submit(queue.Job{ID: id, Key: "k", Needs: resource.MustParse(one)}, command))
	}
	require.NoError(t, jobs.Cancel("cancelled"))

	c.Scheduler(msg.FrameworkInfo{Name: "b"}, jobs)
	c.Advance(9 * time.Minute)
	require.Empty(t, c.running())

	c.Advance(4 * time.Minute)
	require.Equal(t, []string{"first"}, c.running())
	require.Contains(t, jobs.Explain("second"), "key")
	require.Contains(t, jobs.Explain("cancelled"), "not known")
	require.Equal(t, ids, asked)
}

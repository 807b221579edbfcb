package mesosv1test_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

const (
	setWeight  = `{"type":"UPDATE_WEIGHTS","update_weights":{"weight_infos":[{"role":"shop","weight":2}]}}`
	getWeights = `{"type":"GET_WEIGHTS"}`
)

// operate returns the status and the body of the answer to a call, or an error's text.
func operate(c *mesosv1test.Cluster, call string) string {
	response, err := c.Client().Post(c.URL()+"/api/v1", "application/json", strings.NewReader(call))
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()

	body, _ := io.ReadAll(response.Body)
	return strings.TrimSpace(response.Status + " " + string(body))
}

func TestOperatorWaitsForASlowCommitInRealTime(t *testing.T) {
	c := mesosv1test.New(t)
	c.SlowCommits(50 * time.Millisecond)
	require.Equal(t, "200 OK", operate(c, setWeight))
	require.Contains(t, operate(c, getWeights), "shop")
}

func TestOperatorWaitsForASlowCommitInALiveSearch(t *testing.T) {
	mesosv1test.CheckSchedulerLive(t, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		c.SlowCommits(5 * time.Second)
		begin := time.Now()

		c.Do(func(o *offertest.Cluster) {
			o.After(2*time.Second, func() { assert.Equal(t, 2*time.Second, time.Since(begin), "the cluster has run ahead") })
		})
		assert.Equal(t, "200 OK", operate(c, setWeight))
		assert.Equal(t, 5*time.Second, time.Since(begin))
		return startEndless(ctx, c)
	}, calmRuns(1)...)
}

func TestOperatorHearsOfAMasterThatEndsDuringTheCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := mesosv1test.New(t)
		c.SlowCommits(5 * time.Second)

		answer := make(chan string)
		go func() { answer <- operate(c, setWeight) }()
		c.Advance(time.Second)
		c.KillLeader()

		require.Regexp(t, "^502 .* may have taken effect", <-answer)
	})
}

func TestPausedMasterLeavesACallUnconfirmed(t *testing.T) {
	mesosv1test.CheckSchedulerLive(t, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		answers := make(chan string, 2)
		time.AfterFunc(15*time.Second, func() {
			answers <- operate(c, getWeights)
			answers <- operate(c, setWeight)
			assert.EqualError(t, fetch(c.Client(), c.URL()+"/state"), "502 "+http.StatusText(http.StatusBadGateway))
		})
		startEndless(ctx, c)

		return func() error {
			assert.Regexp(t, "^502 .* is paused", <-answers)
			assert.Regexp(t, "^502 .* is paused", <-answers)
			assert.Contains(t, operate(c, getWeights), "shop")
			return nil
		}
	}, offertest.WithFaults("10s pause master for 10s"), offertest.WithRuns(1))
}

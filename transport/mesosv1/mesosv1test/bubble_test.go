package mesosv1test_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

func connect(ctx context.Context, c *mesosv1test.Cluster, s framework.Scheduler) {
	go host.RunScheduler(ctx, &mesosv1.Client{URL: c.URL(), HTTP: c.Client()}, info, s, host.WithLogger(slog.New(slog.DiscardHandler)))
}

// searchInBubble returns the report of a search.
func searchInBubble(t *testing.T, start func(context.Context, *mesosv1test.Cluster) func() error, opts ...offertest.Option) string {
	f := &failures{}
	synctest.Test(t, func(t *testing.T) {
		f.T = t
		mesosv1test.CheckScheduler(f, start, opts...)
	})
	return f.text
}

func postJSON(t *testing.T, c *mesosv1test.Cluster, path, body string, header http.Header) *http.Response {
	request, err := http.NewRequest(http.MethodPost, c.URL()+path, strings.NewReader(body))
	require.NoError(t, err)
	request.Header = header
	request.Header.Set("Content-Type", "application/json")

	response, err := c.Client().Do(request)
	require.NoError(t, err)
	t.Cleanup(func() { response.Body.Close() })
	return response
}

func TestClientWorksInRealTime(t *testing.T) {
	c := mesosv1test.New(t)
	connect(t.Context(), c, &supervisor{})
	c.AwaitTask("server-1", msg.TaskRunning)
}

func TestClusterHasTheBubblesClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := mesosv1test.New(t)
		time.AfterFunc(10*time.Minute, func() { connect(t.Context(), c, &supervisor{}) })

		for _, passMinute := range []func(){
			func() { time.Sleep(time.Minute) },
			func() { c.Advance(time.Minute) },
			func() { c.Do(func(o *offertest.Cluster) { o.Advance(time.Minute) }) },
		} {
			before := time.Now()
			passMinute()
			require.Equal(t, time.Minute, time.Since(before))
			c.Do(func(o *offertest.Cluster) { require.EqualValues(t, time.Now().UnixNano(), o.Now()) })
		}

		c.AwaitTask("server-1", msg.TaskRunning)
	})
}

func TestSubscriptionInABubbleWaitsForALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := mesosv1test.New(t)
		c.KillLeader()
		require.Equal(t, http.StatusServiceUnavailable, postJSON(t, c, "/api/v1", `{"type":"GET_AGENTS"}`, http.Header{}).StatusCode)

		stream := subscribeAs(t, c, "", 1)
		c.StartMaster()
		c.Advance(time.Minute)
		require.Contains(t, stream.end(), "SUBSCRIBED")
	})
}

// rawStream collects the events of a subscription.
type rawStream struct {
	body io.Closer
	text chan string
}

func subscribeAs(t *testing.T, c *mesosv1test.Cluster, id offer.FrameworkID, attempt int) rawStream {
	value := "null"
	if id != "" {
		value = fmt.Sprintf(`{"value":%q}`, id)
	}

	const call = `{"type":"SUBSCRIBE","framework_id":%s,"subscribe":{"framework_info":{"id":%[1]s,"name":"web","user":"www","failover_timeout":3600}}}`
	header := http.Header{"Proffer-Attempt": {fmt.Sprintf("%032x %d", 1, attempt)}}
	response := postJSON(t, c, "/api/v1/scheduler", fmt.Sprintf(call, value), header)
	require.Equal(t, http.StatusOK, response.StatusCode)

	stream := rawStream{response.Body, make(chan string, 1)}
	go func() {
		text, _ := io.ReadAll(response.Body)
		stream.text <- string(text)
	}()
	synctest.Wait()
	return stream
}

func (s rawStream) end() string {
	s.body.Close()
	synctest.Wait()
	return <-s.text
}

func TestDelayedSubscribeDoesNotDisplaceItsSuccessor(t *testing.T) {
	type attempts func(*testing.T, *mesosv1test.Cluster, offer.FrameworkID) (latest rawStream)

	for name, subscribeTwice := range map[string]attempts{
		"on its way to the server": func(t *testing.T, c *mesosv1test.Cluster, id offer.FrameworkID) rawStream {
			latest := subscribeAs(t, c, id, 3)
			subscribeAs(t, c, id, 2)
			return latest
		},
		"on its way to the master": func(t *testing.T, c *mesosv1test.Cluster, id offer.FrameworkID) rawStream {
			delayed := subscribeAs(t, c, id, 2)
			c.Advance(15 * time.Millisecond) // the master has accepted the link

			var resume func()
			c.Do(func(o *offertest.Cluster) { resume = o.Stall(o.SchedulerNode("web"), "master") })
			c.Advance(10 * time.Millisecond) // the call is sent
			require.Empty(t, delayed.end())

			latest := subscribeAs(t, c, id, 3)
			c.Advance(time.Second)
			c.Do(func(*offertest.Cluster) { resume() })
			return latest
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := mesosv1test.New(t, offertest.WithLatency(10*time.Millisecond, 0))
				first := subscribeAs(t, c, "", 1)
				c.Advance(time.Second)
				first.end()

				var id offer.FrameworkID
				c.Do(func(o *offertest.Cluster) { id = o.Snapshot().Master.Frameworks[0].Info.ID })
				latest := subscribeTwice(t, c, id)
				c.Advance(time.Second)

				events := latest.end()
				require.Contains(t, events, "SUBSCRIBED")
				require.NotContains(t, events, "ERROR")
			})
		})
	}
}

func TestSearchInABubblePassesACorrectFramework(t *testing.T) {
	require.Empty(t, searchInBubble(t, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		require.Zero(t, time.Now().UTC().Minute())
		connect(ctx, c, &supervisor{})
		return oneServer(c)
	}, offertest.WithRuns(long.Or(t, 30, 1))))
}

func TestSearchInABubbleShrinksAFailure(t *testing.T) {
	report := searchInBubble(t, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		connect(ctx, c, &forgetful{})
		c.AwaitTask("server-1", msg.TaskRunning)
		c.AddAgent("agent-2", offertest.DefaultAgent)
		return oneServer(c)
	}, offertest.WithAgents(1, offertest.DefaultAgent), offertest.WithFaults("10s kill master for 5s\n2m partition agent-1 master for 3m"))

	require.Contains(t, report, "2 servers run")
	require.Contains(t, report, "WithFaults(`\n\t\t2m0s partition agent-1 master for 3m0s`)")
	require.NotContains(t, report, "AllowTimers")
}

func TestSearchInABubbleNamesTheClient(t *testing.T) {
	report := searchInBubble(t, func(context.Context, *mesosv1test.Cluster) func() error { return nil })
	require.Contains(t, report, "must make its requests with Cluster.Client")
}

func TestSearchInABubbleNoticesLeaks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &failures{T: t}
		mesosv1test.CheckScheduler(f, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
			connect(ctx, c, &supervisor{})
			go func() { <-t.Context().Done() }()
			return nil
		})
		require.Contains(t, f.text, "end them when the ctx of start is done")
		require.Contains(t, f.text, "mesosv1test.CheckSchedulerLive")
	})
}

// An assertion in Always ends a goroutine of the cluster, and not that of the test.
func TestSearchInABubbleSurvivesFailNowInAlways(t *testing.T) {
	searchInBubble(t, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		connect(ctx, c, &supervisor{})
		c.Always(func() error {
			if len(c.Tasks()) > 0 {
				runtime.Goexit()
			}
			return nil
		})
		return nil
	}, offertest.WithFaults(""))
}

package mesosv1_test

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/internal/task/output"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// behindProxy answers 404 while a request has no route, as Traefik does.
func behindProxy(masters mesosv1.Doer, hasNoRoute func(*http.Request) bool) doerFunc {
	return func(r *http.Request) (*http.Response, error) {
		if hasNoRoute(r) {
			return answerOf(http.NotFoundHandler(), r)
		}
		return masters.Do(r)
	}
}

// routedScheduler runs behind a proxy.
type routedScheduler struct {
	framework.NopScheduler
	masters   *playedMasters
	driver    framework.Driver
	routeLost atomic.Bool
	connected atomic.Bool
	dropped   atomic.Int32
	log       bytes.Buffer
	stop      func() // waits for the end
}

func (s *routedScheduler) Reregistered(framework.Driver, msg.MasterInfo) { s.connected.Store(true) }
func (s *routedScheduler) Disconnected(framework.Driver)                 { s.connected.Store(false) }

func (s *routedScheduler) StatusUpdate(_ framework.Driver, status msg.TaskStatus) {
	if status.NeverStarted(msg.TaskHistory{}) && status.State != msg.TaskError {
		s.dropped.Add(1)
	}
}

func runBehindProxy(t *testing.T, url string) *routedScheduler {
	s := &routedScheduler{masters: &playedMasters{states: map[string]string{"a": "leader", "b": "dead"}}}
	client := &mesosv1.Client{URL: url, HTTP: behindProxy(s.masters, func(*http.Request) bool { return s.routeLost.Load() })}

	ctx, cancel := context.WithCancel(t.Context())
	node, err := host.OpenScheduler(ctx, client, framework.SchedulerConfig{Framework: webFramework}, s,
		host.WithLogger(slog.New(slog.NewTextHandler(&s.log, nil))))
	require.NoError(t, err)
	s.driver = node.Driver()

	ended := make(chan error, 1)
	go func() { ended <- node.Run(ctx) }()
	s.stop = func() {
		cancel()
		require.NoError(t, <-ended)
	}

	time.Sleep(time.Second)
	s.connected.Store(true)
	return s
}

func TestSchedulerOutlastsALostRoute(t *testing.T) {
	for _, url := range []string{"http://a", "http://a,http://b"} {
		synctest.Test(t, func(t *testing.T) {
			s := runBehindProxy(t, url)
			s.routeLost.Store(true)
			time.Sleep(10 * time.Minute) // the played stream is silent, so it ends
			require.False(t, s.connected.Load())

			s.routeLost.Store(false)
			time.Sleep(30 * time.Second)
			require.True(t, s.connected.Load())

			s.stop()
			require.Equal(t, 1, strings.Count(s.log.String(), "404 Not Found"), s.log.String())
		})
	}
}

// The proxy keeps the stream open, but refuses new requests.
func TestCallsOutlastALostRoute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := runBehindProxy(t, "http://a")
		s.routeLost.Store(true)
		require.NoError(t, s.driver.Kill("doomed", "", msg.KillPolicy{}))
		time.Sleep(10 * time.Second)

		s.routeLost.Store(false)
		time.Sleep(2 * time.Second)
		require.True(t, s.connected.Load())

		s.stop()
		require.Equal(t, 1, strings.Count(strings.Join(s.masters.calls, ""), "doomed"))
	})
}

// A launch that no master has got is dropped, and not invalid. So its scheduler may repeat it.
func TestLaunchWithoutARouteIsDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := runBehindProxy(t, "http://a")
		s.routeLost.Store(true)
		task := msg.TaskInfo{ID: "t", Name: "t", Agent: "agent", Command: &msg.CommandInfo{Value: "true"}}
		require.NoError(t, framework.Answer(s.driver, framework.Reply{Tasks: []msg.TaskInfo{task}}, msg.Offer{ID: "o"}))

		time.Sleep(35 * time.Second)
		require.False(t, s.connected.Load())
		require.EqualValues(t, 1, s.dropped.Load())

		s.routeLost.Store(false)
		s.stop()
	})
}

func TestWrongURLFailsAtOnce(t *testing.T) {
	restarted := webFramework
	restarted.ID, restarted.FailoverTimeout = "F", time.Hour

	for _, info := range []msg.FrameworkInfo{webFramework, restarted} {
		for _, url := range []string{"http://a", "http://a,http://b", "http://dead,http://a"} {
			synctest.Test(t, func(t *testing.T) {
				masters := &playedMasters{states: map[string]string{"dead": "dead"}}
				client := &mesosv1.Client{URL: url, HTTP: behindProxy(masters, func(r *http.Request) bool { return r.URL.Host != "dead" })}
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()

				err := host.RunScheduler(ctx, client, info, framework.NopScheduler{})
				require.ErrorIs(t, err, transport.ErrPermanent, url)
				require.ErrorContains(t, err, "404")
			})
		}
	}
}

// A proxy without a route answers faster than the leader. Its 404 hides neither that leader nor an election.
func TestA404IsNotTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		masters := &playedMasters{states: map[string]string{"b": "standby of "}}
		client := mesosv1.Client{URL: "http://a,http://b", HTTP: behindProxy(masters, func(r *http.Request) bool { return r.URL.Host == "a" })}

		_, err := client.Ask(t.Context(), msg.GetMaster{})
		refused := new(mesosv1.StatusError)
		require.ErrorAs(t, err, &refused)
		require.Equal(t, http.StatusServiceUnavailable, refused.Code)

		time.AfterFunc(10*time.Second, func() { masters.set("b", "leader") })
		_, err = client.Ask(t.Context(), msg.GetMaster{})
		require.NoError(t, err)
	})
}

// A master without Options.Ask answers the search for the leader with a 404 of its own.
func TestMastersWithoutOperatorsAreFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		masters := &playedMasters{states: map[string]string{"a": "frozen", "b": "leader"}}
		client := mesosv1.Client{URL: "http://a,http://b", HTTP: doerFunc(func(r *http.Request) (*http.Response, error) {
			if r.URL.Host == "b" && r.URL.Path == "/api/v1" {
				return &http.Response{StatusCode: http.StatusNotFound, Body: io.NopCloser(strings.NewReader(httpclient.NoSuchPath))}, nil
			}
			return masters.Do(r)
		})}

		began := time.Now()
		s, err := client.Subscribe(t.Context(), msg.Subscribe{Framework: webFramework})
		require.NoError(t, err)
		require.NoError(t, s.Close())
		require.Zero(t, time.Since(began))
	})
}

func TestCopyOutlastsALostRoute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, box := newSandbox(t)
		file, err := box.OpenFile("stdout", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
		require.NoError(t, err)
		w := output.NewWriter(box, file, "stdout", 1<<20, func(*os.File) {})
		defer w.Close()
		_, _ = w.Write([]byte("one\n"))

		var routeLost atomic.Bool
		ended := make(chan struct{})
		time.AfterFunc(time.Second, func() {
			routeLost.Store(true)
			_, _ = w.Write([]byte("two\n"))
			close(ended)
		})
		time.AfterFunc(10*time.Second, func() { routeLost.Store(false) })

		agent := doerFunc(func(r *http.Request) (*http.Response, error) { return answerOf(api, r) })
		client := mesosv1.AgentClient{URL: "http://agent", HTTP: behindProxy(agent, func(*http.Request) bool { return routeLost.Load() })}

		var got bytes.Buffer
		require.NoError(t, client.Copy(t.Context(), &got, stdoutPath, ended))
		require.Equal(t, "one\ntwo\n", got.String())
	})
}

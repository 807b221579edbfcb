package main_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/console"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/stream"
)

// What masters and agents serve. Each word is a path, or a call of /api/v1.
const (
	masterReads = `/ /console/history /metrics /metrics/snapshot /state /state-summary /slaves /frameworks /tasks /roles /flags /weights /quota
		/maintenance/schedule /maintenance/status GET_AGENTS GET_EXECUTORS GET_FLAGS GET_FRAMEWORKS GET_MASTER GET_OPERATIONS GET_QUOTA
		GET_ROLES GET_STATE GET_TASKS GET_WAITING GET_WEIGHTS`
	masterStreams = `SUBSCRIBE /console/live /console/live?view=agents /console/live?view=frameworks /console/live?view=tasks`
	agentReads    = `/state /flags /metrics /metrics/snapshot GET_AGENT GET_EXECUTORS GET_FRAMEWORKS GET_STATE GET_TASKS`
)

// A viewer collects all that operators can see.
type viewer struct {
	t       *testing.T
	reading sync.WaitGroup

	mu   sync.Mutex
	seen map[string]string // by its source
}

func (v *viewer) add(source, text string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.seen[source] += text
}

func (v *viewer) Write(line []byte) (int, error) {
	v.add("log", string(line))
	return len(line), nil
}

// read begins a request for each word. Streams end with ctx.
func (v *viewer) read(ctx context.Context, name string, server http.Handler, words string) {
	for _, word := range strings.Fields(words) {
		method, path, body := "GET", word, ""
		if word[0] != '/' {
			method, path, body = "POST", "/api/v1", fmt.Sprintf(`{"type":%q}`, word)
		}

		request := httptest.NewRequestWithContext(ctx, method, "http://127.0.0.1"+path, strings.NewReader(body))
		request.Header.Set("Content-Type", "application/json")

		v.reading.Go(func() {
			answer := httptest.NewRecorder()
			server.ServeHTTP(answer, request)
			assert.Equal(v.t, http.StatusOK, answer.Code, "%s %s: %s", name, word, answer.Body)
			v.add(name+" "+word, answer.Body.String())
		})
	}
	synctest.Wait()
}

// Calls with a header wait, run, finish, fail, panic and are refused. A second master then learns of the running one from its agent.
func TestHeadersAreShownNowhere(t *testing.T) {
	const secret = "sesame"
	const act proffer.Func[string, string] = "act"

	synctest.Test(t, func(t *testing.T) {
		v := &viewer{t: t, seen: map[string]string{}}
		logging := host.WithLogger(slog.New(slog.NewTextHandler(v, &slog.HandlerOptions{Level: slog.LevelDebug})))
		defer time.Sleep(time.Minute) // for the test's own connections

		var server atomic.Pointer[proffer.Cluster]
		links := stream.New(func(context.Context, msg.Node) (stream.Stream, error) {
			c := server.Load()
			if c == nil {
				return stream.Stream{}, errors.New("no route")
			}

			here, there := net.Pipe()
			go c.Transport().Serve(stream.Framed(there), "")
			return stream.Framed(here), nil
		})

		cfg := agent.Config{Info: msg.AgentInfo{Hostname: "w", Resources: resource.MustParse("cpus:2")}}
		worker, err := host.OpenAgent(t.Context(), links, cfg, act.Executor(func(ctx context.Context, how string) (string, error) {
			assert.Len(t, proffer.CallOf(ctx).Headers, 1)
			switch how {
			case "runs":
				<-ctx.Done()
			case "fails":
				return "", proffer.Error("no")
			case "panics":
				panic(ctx)
			}
			return "", nil
		}), logging)
		require.NoError(t, err)
		go worker.Run(t.Context())
		defer worker.Close()

		settings := proffer.Config{Dir: t.TempDir(), Adjust: func(c *master.Config) { c.Bounds.LabelBytes = 100 }}
		for _, name := range []string{"first master", "second master"} {
			c, err := proffer.Start(settings, logging)
			require.NoError(t, err)
			server.Store(c)

			page := console.Embed(c.Master(), console.Options{})
			watching, stopWatching := context.WithCancel(t.Context())
			v.read(watching, name, page, masterStreams)

			call := func(how, value, needs string) {
				ctx := proffer.WithHeaders(t.Context(), map[string]string{secret: value})
				go func() {
					_, err := act.Do(ctx, c.Jobs(), queue.Job{ID: queue.JobID("job-" + how), Needs: resource.MustParse(needs)}, how)
					v.add("errors", fmt.Sprint(err))
				}()
			}
			for _, how := range []string{"runs", "finishes", "fails", "panics"} {
				call(how, secret, "cpus:1")
			}
			call("waits", secret, "cpus:3")
			call("refused", strings.Repeat(secret, 20), "cpus:1")
			time.Sleep(40 * time.Second)

			v.read(t.Context(), name, page, masterReads)
			v.read(t.Context(), "agent", mesosv1.AgentAPI{Do: worker.Do}, agentReads)

			var tasks []master.TaskReport
			require.NoError(t, c.Master().Do(t.Context(), func(m *master.Machine) { tasks = m.Tasks() }))
			for _, task := range tasks {
				v.read(watching, name, page, fmt.Sprintf("/console/live?view=task&framework=jobs&agent=%s&task=%s", task.Agent, task.ID))
			}
			time.Sleep(5 * time.Second)

			stopWatching()
			v.reading.Wait()

			require.NoError(t, page.Close())
			require.NoError(t, server.Swap(nil).Close())
		}
		synctest.Wait()

		for source, want := range map[string]string{
			"first master GET_STATE":                "job-fails",
			"errors":                                "has a label of",
			"first master SUBSCRIBE":                "job-panics",
			"first master /console/live?view=tasks": "job-runs",
			"second master /tasks":                  "job-runs",
			"agent GET_TASKS":                       "job-runs",
			"agent /state":                          "job-runs",
			"log":                                   "panicked",
		} {
			require.Contains(t, v.seen[source], want, source)
		}
		for source, text := range v.seen {
			assert.False(t, strings.Contains(text, secret), "%s shows a header", source)
		}
	})
}

package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// site has a server and its clients. They call the handler directly, without sockets.
type site struct {
	t       *testing.T
	handler http.Handler
	ctx     context.Context
	clients sync.WaitGroup

	mu       sync.Mutex
	starts   []start
	building map[string]string // for each branch: the runner that works on it
	results  map[string]string // for each build: what its client got
}

type start struct{ build, runner string }

func onSite(t *testing.T, f func(*site)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		s := &site{t: t, handler: newServer(), ctx: ctx, building: map[string]string{}, results: map[string]string{}}
		defer s.clients.Wait()
		defer cancel()
		f(s)
	})
}

func (s *site) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *site) post(ctx context.Context, target string) (status int, body string) {
	w := httptest.NewRecorder()
	s.handler.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodPost, target, nil))
	return w.Code, w.Body.String()
}

// push asks for a build. The repository has the name of its team.
func (s *site) push(team, branch string, commit int) {
	s.clients.Go(func() {
		_, body := s.post(s.ctx, fmt.Sprintf("/build?team=%s&repo=%[1]s&branch=%s&commit=%d", team, branch, commit))
		s.locked(func() { s.results[fmt.Sprint(team, " ", branch, " ", commit)] = body })
	})
	synctest.Wait()
}

// runner starts a runner whose builds take 100 seconds. kill lets it die without a word. With hangUp, the server sees
// the end of its long poll; otherwise it may send a build into the void.
func (s *site) runner(name string, hangUp bool) (kill func()) {
	alive, cancel := context.WithCancel(s.ctx)
	connection := s.ctx
	if hangUp {
		connection = alive
	}
	s.clients.Go(func() {
		for alive.Err() == nil {
			status, body := s.post(connection, "/next?runner="+name)
			for status == http.StatusOK && alive.Err() == nil && s.work(alive, name, strings.TrimPrefix(body, "build ")) {
				status, body = s.post(connection, "/report?next=1&runner="+name+"&result="+name)
				assert.True(s.t, status != http.StatusGone || s.ctx.Err() != nil, "%s reports in time, but loses its build", name)
			}
			time.Sleep(10 * time.Millisecond)
		}
	})
	synctest.Wait()
	return func() { cancel(); synctest.Wait() }
}

func branchOf(build string) string { return build[:strings.LastIndex(build, " ")] }

// work reports whether the build has a result.
func (s *site) work(alive context.Context, name, build string) bool {
	s.locked(func() {
		assert.Empty(s.t, s.building[branchOf(build)], "%s starts on %s while its branch builds", build, name)
		s.building[branchOf(build)], s.starts = name, append(s.starts, start{build, name})
	})
	defer s.locked(func() { delete(s.building, branchOf(build)) })
	for range 4 {
		select {
		case <-alive.Done():
			return false
		case <-time.After(25 * time.Second):
		}
		status, _ := s.post(alive, "/report?runner="+name)
		assert.True(s.t, status == http.StatusOK || s.ctx.Err() != nil, "%s reports in time, but loses %s", name, build)
	}
	return true
}

// after lets time pass, and returns all starts so far.
func (s *site) after(d time.Duration) (starts []start) {
	synctest.Sleep(d)
	s.locked(func() { starts = s.starts })
	return starts
}

func TestRunnersDieAtRandom(t *testing.T) {
	repeated := 0
	for seed := range long.Seeds(t, long.Or(t, 100, 10)) {
		onSite(t, func(s *site) {
			rng, kills, builds := rand.New(rand.NewPCG(seed, 0)), make([]func(), 4), 0
			for range 100 {
				switch i := rng.IntN(len(kills)); {
				case rng.IntN(3) == 0:
					builds++
					s.push(fmt.Sprint("team", rng.IntN(3)), fmt.Sprint("branch", rng.IntN(2)), 1000+builds)
				case kills[i] == nil:
					kills[i] = s.runner(fmt.Sprint("runner", i), rng.IntN(2) == 0)
				case rng.IntN(2) == 0:
					kills[i]()
					kills[i] = nil
				}
				s.after(time.Duration(rng.IntN(30_000)) * time.Millisecond)
			}
			s.runner("last", true)
			starts := s.after(2 * time.Hour)
			lastRunner, lastBuild := map[string]string{}, map[string]string{}
			for _, st := range starts {
				require.LessOrEqual(s.t, lastBuild[branchOf(st.build)], st.build, "commits build in their order")
				lastRunner[st.build], lastBuild[branchOf(st.build)] = "result: "+st.runner, st.build
			}
			require.Len(s.t, lastRunner, builds)
			s.locked(func() { assert.Equal(s.t, lastRunner, s.results, "each client gets the result of the last attempt") })
			repeated += len(starts) - builds
		})
		require.False(t, t.Failed(), "seed %d", seed)
	}
	require.NotZero(t, repeated)
}

func TestTeamsShareFairly(t *testing.T) {
	onSite(t, func(s *site) {
		for i := range 60 {
			s.push([]string{"busy", "busy", "calm"}[i/20], fmt.Sprint("branch", i), 1)
		}
		for i := range 4 {
			s.runner(fmt.Sprint("runner", i), true)
		}
		builds := map[string]int{}
		for _, st := range s.after(950 * time.Second) {
			builds[st.build[:4]]++
		}
		require.Equal(s.t, map[string]int{"busy": 20, "calm": 20}, builds)
	})
}

func TestBuildsPreferTheLastRunner(t *testing.T) {
	onSite(t, func(s *site) {
		s.runner("warm", true)
		s.push("app", "main", 1)
		s.push("app", "main", 2) // it waits already when the first one ends
		s.runner("cold", true)
		s.runner("x-cold", true)
		s.after(10 * time.Minute)
		s.push("app", "fix", 3)
		require.Equal(s.t, []start{{"app main 1", "warm"}, {"app main 2", "warm"}, {"app fix 3", "warm"}}, s.after(time.Second))
		s.push("app", "main", 4)
		require.Len(s.t, s.after(time.Second), 4, "a build does not wait for the runner that it prefers")
	})
}

func TestLateResultIsRefused(t *testing.T) {
	onSite(t, func(s *site) {
		s.push("app", "main", 1)
		_, body := s.post(s.ctx, "/next?runner=slow")
		require.Equal(s.t, "build app main 1", body)
		s.runner("other", true)
		require.Empty(s.t, s.after(59*time.Second))
		require.Equal(s.t, []start{{"app main 1", "other"}}, s.after(2*time.Second))
		status, _ := s.post(s.ctx, "/report?runner=slow&result=late")
		require.Equal(s.t, http.StatusGone, status)
	})
}

func TestBuildOfAClientThatHangsUpIsGivenUp(t *testing.T) {
	onSite(t, func(s *site) {
		client, hangUp := context.WithCancel(s.ctx)
		s.clients.Go(func() { s.post(client, "/build?team=app&repo=app&branch=main&commit=1") })
		_, body := s.post(s.ctx, "/next?runner=one")
		require.Equal(s.t, "build app main 1", body)
		s.push("app", "main", 2)
		hangUp()
		synctest.Wait()
		status, _ := s.post(s.ctx, "/report?runner=one")
		require.Equal(s.t, http.StatusGone, status)
		_, body = s.post(s.ctx, "/next?runner=one")
		require.Equal(s.t, "build app main 2", body)
	})
}

func TestBadRequests(t *testing.T) {
	onSite(t, func(s *site) {
		s.push("app", "main", 1)
		for target, cause := range map[string]string{"/next": "runner", "/build?repo=app": "no role", "/build?team=app&repo=app&branch=main&commit=1": "exists"} {
			status, body := s.post(s.ctx, target)
			require.Equal(s.t, http.StatusBadRequest, status)
			require.Contains(s.t, body, cause)
		}
	})
}

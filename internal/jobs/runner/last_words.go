package runner

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// After its framework was removed, a command may still write for its grace period. No status tells when it has ended.
const (
	lastWordsTime = 4 * time.Second // the default grace period, and a moment for the order to arrive
	lastWordsPoll = time.Second
)

// awaitLastWords waits until the commands of a removed framework no longer write.
func (s *session) awaitLastWords() {
	ctx, cancel := context.WithTimeout(s.ctx, lastWordsTime+s.cfg.Grace)
	defer cancel()
	sleep := func(d time.Duration) bool {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
		return ctx.Err() == nil
	}
	sleep(lastWordsTime)
	for _, agent := range s.agents { // in any order: it waits for all
		for ctx.Err() == nil && hasExecutors(ctx, agent, s.framework) && sleep(lastWordsPoll) {
		}
	}
}

// hasExecutors reports whether an agent says that it still runs an executor of a framework.
func hasExecutors(ctx context.Context, agent *mesosv1.AgentClient, id offer.FrameworkID) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, agent.URL+"/state", nil)
	if err != nil {
		return false
	}
	if agent.User != "" {
		r.SetBasicAuth(agent.User, agent.Password)
	}
	doer := agent.HTTP
	if doer == nil {
		doer = httpclient.Default()
	}
	answer, err := doer.Do(r)
	if err != nil {
		return false
	}
	defer answer.Body.Close()
	type framework struct {
		ID        offer.FrameworkID
		Executors []struct{}
	}
	var state struct {
		Frameworks []framework
		Removed    []framework `json:"completed_frameworks"`
	}
	return json.NewDecoder(answer.Body).Decode(&state) == nil &&
		slices.ContainsFunc(append(state.Frameworks, state.Removed...), func(f framework) bool { return f.ID == id && len(f.Executors) > 0 })
}

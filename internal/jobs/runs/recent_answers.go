package runs

import (
	"slices"
	"sync"
	"time"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// This file bounds what the web page's list of waiting runs costs. Each open tab reads it every two seconds, and the master looks at all
// agents for each reason: with 500 agents, 40 reasons take 0.6 s of CPU time.

const (
	reuseFactor  = 20 // answers are reused for this multiple of the time that they took
	longestReuse = 30 * time.Second
)

// recentAnswers lets the reads of one principal share the master's answers. The zero value is ready for use by several goroutines.
type recentAnswers struct {
	mu          sync.Mutex
	byPrincipal map[string]*answers
}

// explain is backlogs.explain for the runs that a principal sees. ask must call the master as that principal.
func (r *recentAnswers) explain(principal string, all backlogs, ask runner.Ask) {
	shared, isNew := r.of(principal)
	began := time.Now()
	all.explain(shared.around(ask))

	if isNew {
		reuse := min(reuseFactor*time.Since(began), longestReuse)
		time.AfterFunc(reuse, func() { r.forget(principal) })
	}
}

func (r *recentAnswers) of(principal string) (shared *answers, isNew bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if shared := r.byPrincipal[principal]; shared != nil {
		return shared, false
	}

	if r.byPrincipal == nil {
		r.byPrincipal = map[string]*answers{}
	}
	shared = &answers{results: map[question]master.Result{}}
	r.byPrincipal[principal] = shared
	return shared, true
}

func (r *recentAnswers) forget(principal string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.byPrincipal, principal)
}

// answers has the results of one principal's calls.
type answers struct {
	mu      sync.Mutex // held during a call, so that other tabs wait for its result
	results map[question]master.Result
}

// A question is a read of the master, as a key.
type question struct {
	call msg.OperatorCall // without pointers
	unit string
}

func questionOf(call msg.OperatorCall) question {
	if waiting, ok := call.(msg.GetWaiting); ok && waiting.Unit != nil {
		return question{call: msg.GetWaiting{Framework: waiting.Framework}, unit: waiting.Unit.String()}
	}
	return question{call: call}
}

// around returns an Ask that repeats only calls that have failed.
func (a *answers) around(ask runner.Ask) runner.Ask {
	return func(call msg.OperatorCall) (master.Result, error) {
		result, err := a.get(call, ask)
		if own, ok := result.(master.AgentsResult); ok { // the receiver may change its list
			own.Agents = slices.Clone(own.Agents)
			result = own
		}
		return result, err
	}
}

func (a *answers) get(call msg.OperatorCall, ask runner.Ask) (master.Result, error) {
	a.mu.Lock()
	defer a.mu.Unlock()

	key := questionOf(call)
	if result, isKnown := a.results[key]; isKnown {
		return result, nil
	}

	result, err := ask(call)
	if err == nil {
		a.results[key] = result
	}
	return result, err
}

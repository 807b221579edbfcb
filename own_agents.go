package proffer

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/transport/host"
)

// handoverTimeout bounds the wait for an agent that is ending. Its functions may ignore their contexts.
const handoverTimeout = 10 * time.Second

// ownAgents has the agents of a Cluster, until their names and directories are free again. The zero value is empty.
type ownAgents struct {
	mu      sync.Mutex
	holders map[holding]*ownAgent
}

// A holding is a name or a directory. Only one agent at a time can have it.
type holding struct{ name, dir string }

type ownAgent struct {
	node    *host.AgentNode
	removed chan struct{}
}

func (a Agent) holdings() []holding {
	if a.Dir == "" {
		return []holding{{name: a.Name}}
	}
	return []holding{{name: a.Name}, {dir: a.Dir}}
}

// add lists a running agent. Call remove when it has ended, and its directory is closed.
func (o *ownAgents) add(a Agent, node *host.AgentNode) (remove func()) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.holders == nil {
		o.holders = map[holding]*ownAgent{}
	}

	added := &ownAgent{node: node, removed: make(chan struct{})}
	for _, h := range a.holdings() {
		o.holders[h] = added
	}

	return func() {
		o.mu.Lock()
		defer o.mu.Unlock()

		for _, h := range a.holdings() {
			if o.holders[h] == added {
				delete(o.holders, h)
			}
		}
		close(added.removed)
	}
}

// awaitHandover waits for the ending agents that have the name or the directory of a. It does not wait for a running one.
func (o *ownAgents) awaitHandover(ctx context.Context, a Agent) {
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout)
	defer cancel()

	for _, h := range a.holdings() {
		o.mu.Lock()
		holder := o.holders[h]
		o.mu.Unlock()

		if holder == nil || !holder.isEnding(ctx) {
			continue
		}

		select {
		case <-holder.removed:
		case <-ctx.Done():
		}
	}
}

func (a *ownAgent) isEnding(ctx context.Context) bool {
	state, err := stateOf(ctx, a.node)
	return errors.Is(err, host.ErrEnded) || state == agent.Terminating || state == agent.Stopped
}

func stateOf(ctx context.Context, node *host.AgentNode) (agent.State, error) {
	answer := make(chan agent.State, 1) // the node may still answer after ctx has ended
	if err := node.Do(ctx, func(m *agent.Machine) { answer <- m.State() }); err != nil {
		return agent.Disconnected, err
	}
	return <-answer, nil
}

package httplink

import (
	"context"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
)

// LeaderPath is the HTTP path where a master reports the leader. Leader serves it, and Masters requests it.
const LeaderPath = "/api/proffer/leader"

// How long a request waits for news if the client knows the leader already.
const (
	waitForChange = 30 * time.Second
	waitForLeader = 10 * time.Second     // another master may know who leads
	waitForNext   = time.Second          // after a leader has gone the next one usually follows at once
	betweenAgents = 2 * time.Millisecond // so that a new leader is not overrun by all agents at one moment
)

// Leader holds the node of the leader, as a master knows it, and serves it at [LeaderPath]. The zero value has no leader.
type Leader struct {
	mu      sync.Mutex
	node    msg.Node
	changed chan struct{} // closed at the next change; nil: no request waits
	agents  int           // number of agents that were told about node
}

// Set records node as the leader; "" means no leader. It can be used as the callback of a Detector.
func (l *Leader) Set(node msg.Node) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if node == l.node {
		return
	}
	l.node, l.agents = node, 0
	if l.changed != nil {
		close(l.changed)
		l.changed = nil
	}
}

// Node returns the leader, or "" if no leader is known.
func (l *Leader) Node() msg.Node {
	node, _ := l.now()
	return node
}

func (l *Leader) now() (node msg.Node, changed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.changed == nil {
		l.changed = make(chan struct{})
	}
	return l.node, l.changed
}

// ServeHTTP responds with the leader, as plain text. If the client names the leader that it knows with ?known=, the response waits for a
// change. It is sent when another master leads, after 1 s without a leader, or after 30 s. Clients that send ?agent=true are told about
// a new leader one after the other, 2 ms apart.
func (l *Leader) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	node := l.Node()
	if query := r.URL.Query(); query.Has("known") {
		known := msg.Node(query.Get("known"))
		if node == known {
			limit := waitForChange
			if known == "" {
				limit = waitForLeader
			}
			node = l.other(r.Context(), node, limit)
		}
		if node == "" && known != "" {
			node = l.other(r.Context(), node, waitForNext)
		}
		if node != "" && node != known && query.Get("agent") == "true" {
			rest(r.Context(), l.turn())
			node = l.Node()
		}
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = io.WriteString(w, string(node)) // an error: the client has gone
}

// turn returns how long the next agent waits until it is told of a new leader.
func (l *Leader) turn() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.agents++
	return min(time.Duration(l.agents-1)*betweenAgents, waitForChange)
}

// other waits until the leader differs from the given node, and returns the current leader.
func (l *Leader) other(ctx context.Context, than msg.Node, limit time.Duration) msg.Node {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		node, changed := l.now()
		if node != than {
			return node
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return node
		}
	}
}

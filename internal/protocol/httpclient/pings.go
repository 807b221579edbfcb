package httpclient

import (
	"cmp"
	"net/http"
	"sync"
	"time"
)

// pingAfter is how long an HTTP/2 connection may be silent before it gets a ping. Go waits 15 s for the answer.
const pingAfter = 20 * time.Second

// WithPings returns a copy of t that closes a dead HTTP/2 connection within a minute.
//
// A load balancer or a NAT gateway may forget a connection without a reset. With HTTP/1 a request that times out closes its connection.
// With HTTP/2 it does not, so all later requests would fail, too, until TCP gives up after a quarter of an hour.
func WithPings(t *http.Transport) *http.Transport {
	t = t.Clone()
	t.HTTP2 = cmp.Or(t.HTTP2, new(http.HTTP2Config))
	t.HTTP2.SendPingTimeout = cmp.Or(t.HTTP2.SendPingTimeout, pingAfter)
	return t
}

// Default returns a copy of http.DefaultClient, to use in its place. Its transport is a copy of http.DefaultTransport [WithPings], unless the
// program has given that client another one, or has put another type in place of the default.
func Default() *http.Client {
	client := *http.DefaultClient
	if base, isPlain := http.DefaultTransport.(*http.Transport); isPlain && client.Transport == nil {
		client.Transport = defaultTransport.copyOf(base)
	}
	return &client
}

// OwnTransport returns a new copy of http.DefaultTransport [WithPings], for a client that needs a pool of its own. It returns nil if the
// program has chosen the client's transport.
func OwnTransport(client *http.Client) *http.Transport {
	base, isPlain := http.DefaultTransport.(*http.Transport)
	if !isPlain || client.Transport != nil && client.Transport != defaultTransport.copyOf(base) {
		return nil
	}
	return WithPings(base)
}

// defaultTransport lets all results of Default share their connections.
var defaultTransport transportCopy

type transportCopy struct {
	mu            sync.Mutex
	base, pinging *http.Transport
}

// copyOf makes a new copy only if the program has replaced the base.
func (c *transportCopy) copyOf(base *http.Transport) *http.Transport {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.base != base {
		c.base = base
		c.pinging = WithPings(base)
	}
	return c.pinging
}

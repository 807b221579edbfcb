package httplink_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/readonly"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/httplink"
	"github.com/proffer-go/proffer/transport/transporttest"
)

// machines gives every node a Transport and an HTTP server of its own, and finds servers by the names of their nodes.
type machines struct {
	tls     bool
	mu      sync.Mutex
	servers map[string]*httptest.Server
}

// dial never leaves this machine: a name that is not open is an error.
func (m *machines) dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	s := m.servers[host]
	m.mu.Unlock()
	if s == nil {
		return nil, fmt.Errorf("no machine is named %q", host)
	}
	return (&net.Dialer{}).DialContext(ctx, network, s.Listener.Addr().String())
}

func (m *machines) Open(ctx context.Context, self msg.Node, in transport.Inbox) (transport.Port, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.servers[string(self)] != nil {
		return nil, transport.ErrInUse
	}
	cfg := httplink.Config{DialContext: m.dial}
	if m.tls {
		cfg.TLS = &tls.Config{InsecureSkipVerify: true} // the server's certificate is for other names
	}
	t := httplink.New(cfg)
	p, err := t.Open(ctx, self, in)
	if err != nil {
		return nil, err
	}
	s := httptest.NewUnstartedServer(t.Handler(nil))
	if m.tls {
		s.EnableHTTP2 = true // as servers do by default
		s.StartTLS()
	} else {
		s.Start()
	}
	m.servers[string(self)] = s
	return &machine{Port: p, close: func() {
		m.mu.Lock()
		delete(m.servers, string(self))
		m.mu.Unlock()
		s.Close()
	}}, nil
}

// machine is a port that takes its server with it.
type machine struct {
	transport.Port
	once  sync.Once
	close func()
}

func (m *machine) Close() error {
	err := m.Port.Close()
	m.once.Do(m.close)
	return err
}

// readOnly opens nodes that change no message.
type readOnly struct{ transport.Transport }

func (r readOnly) Open(ctx context.Context, self msg.Node, in transport.Inbox) (transport.Port, error) {
	return r.Transport.Open(readonly.Promise(ctx), self, in)
}

// pair returns a server that authenticates, and its client.
func pair(t transporttest.TB) transporttest.Pair {
	server := httplink.New(httplink.Config{DialContext: (&machines{}).dial})
	s := httptest.NewServer(server.Handler(func(r *http.Request) string { name, _, _ := r.BasicAuth(); return name }))
	t.Cleanup(s.Close)
	network := &machines{servers: map[string]*httptest.Server{"head": s}}
	client := httplink.New(httplink.Config{Principal: "ann", DialContext: network.dial})
	return transporttest.Pair{Server: server, Client: client, Address: "head:5050", Principal: "ann"}
}

// docs/design.md §5
func TestKeepsEveryPromise(t *testing.T) {
	local := func() transport.Transport { return httplink.New(httplink.Config{DialContext: (&machines{}).dial}) }
	for name, h := range map[string]transporttest.Harness{
		"Network":  {Pair: pair},
		"TLS":      {Open: func() transport.Transport { return &machines{tls: true, servers: map[string]*httptest.Server{}} }},
		"ReadOnly": {Open: func() transport.Transport { return readOnly{local()} }},
		"Local":    {Open: local},
	} {
		h.Patience = time.Minute
		for _, c := range transporttest.Checks() {
			t.Run(name+"/"+c.Name, func(t *testing.T) {
				if name != "Network" || slices.Contains([]string{"NeverBlocks", "LargestMessage", "BadMessage"}, c.Name) {
					long.Only(t, "sends many MiB, or repeats a check of Network")
				}
				c.Run(t, h)
			})
		}
	}
}

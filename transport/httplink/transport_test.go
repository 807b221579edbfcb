package httplink_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http/httptest"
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

// docs/design.md §5
func TestKeepsEveryPromise(t *testing.T) {
	for name, open := range map[string]func() transport.Transport{
		"Network": func() transport.Transport { return &machines{servers: map[string]*httptest.Server{}} },
		"TLS":     func() transport.Transport { return &machines{tls: true, servers: map[string]*httptest.Server{}} },
		"ReadOnly": func() transport.Transport {
			return readOnly{httplink.New(httplink.Config{DialContext: (&machines{}).dial})}
		},
		"Local": func() transport.Transport {
			return httplink.New(httplink.Config{DialContext: (&machines{}).dial})
		},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "Network" {
				long.Only(t, "repeats the checks of Network")
			}
			transporttest.Run(t, transporttest.Harness{Open: open, Patience: time.Minute, Fill: 1_000_000})
		})
	}
}

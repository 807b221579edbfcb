package httplink_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/httplink"
)

// A fault is what has happened to a master.
type fault string

const (
	healthy fault = "healthy"
	dead    fault = "dead"   // its port refuses connections
	silent  fault = "silent" // its address answers nothing
	frozen  fault = "frozen" // its kernel still accepts connections
)

// A route is the way to each master.
type route struct {
	tls   bool
	proxy bool

	// The proxy admits one request in this interval. 0: all.
	interval  time.Duration
	perClient bool // each client has a limit of its own
	hangsUp   bool // it closes the connection of any other request, instead of answering 429
}

// fakeMaster names the leader, in virtual time. It is its own listener.
type fakeMaster struct {
	httplink.Leader
	route    route
	fault    atomic.Value
	requests atomic.Int64
	open     atomic.Int64 // connections that their clients have not closed
	accepted chan net.Conn
	ended    <-chan struct{}

	mu       sync.Mutex
	admitted map[string]time.Time // the last request of each client, or of all
}

func (m *fakeMaster) Addr() net.Addr { return &net.TCPAddr{} }
func (m *fakeMaster) Close() error   { return nil }

func (m *fakeMaster) Accept() (net.Conn, error) {
	select {
	case conn := <-m.accepted:
		return conn, nil
	case <-m.ended:
		return nil, net.ErrClosed
	}
}

// portFault returns the fault as the network shows it. A proxy hides it.
func (m *fakeMaster) portFault() fault {
	if m.route.proxy {
		return healthy
	}
	return m.fault.Load().(fault)
}

func (m *fakeMaster) dial(ctx context.Context) (net.Conn, error) {
	accepted := m.accepted
	switch m.portFault() {
	case dead:
		return nil, syscall.ECONNREFUSED
	case silent:
		accepted = nil
	}

	near, far := net.Pipe()
	select {
	case accepted <- faultyConn{far, m}:
		m.open.Add(1)
		return &countedConn{Conn: near, open: &m.open}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-m.ended:
		return nil, net.ErrClosed
	}
}

// serve plays the proxy, if there is one, and the master.
func (m *fakeMaster) serve(w http.ResponseWriter, r *http.Request) {
	m.requests.Add(1)
	time.Sleep(time.Millisecond)

	switch isAdmitted := m.admit(r); {
	case !isAdmitted && m.route.hangsUp:
		panic(http.ErrAbortHandler)
	case !isAdmitted:
		w.WriteHeader(http.StatusTooManyRequests)
	case m.fault.Load() == dead:
		w.WriteHeader(http.StatusBadGateway)
	case m.fault.Load() != healthy:
		<-r.Context().Done()
	default:
		m.ServeHTTP(w, r)
	}
}

// admit applies the rate limit.
func (m *fakeMaster) admit(r *http.Request) bool {
	client := ""
	if m.route.perClient {
		client, _, _ = r.BasicAuth()
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if time.Since(m.admitted[client]) < m.route.interval {
		return false
	}

	m.admitted[client] = time.Now()
	return true
}

// faultyConn is a master's end of a connection. During a fault it resets the connection, or drops all that arrives.
type faultyConn struct {
	net.Conn
	master *fakeMaster
}

func (c faultyConn) Read(p []byte) (int, error) {
	for {
		n, err := c.Conn.Read(p)
		switch fault := c.master.portFault(); {
		case err != nil || fault == healthy:
			return n, err
		case fault == dead:
			return 0, syscall.ECONNRESET
		}
	}
}

// countedConn is a client's end of a connection.
type countedConn struct {
	net.Conn
	open   *atomic.Int64
	closed sync.Once
}

func (c *countedConn) Close() error {
	c.closed.Do(func() { c.open.Add(-1) })
	return c.Conn.Close()
}

// fakeMasters are the masters a:1, b:1 and c:1.
type fakeMasters map[msg.Node]*fakeMaster

var fakeAddresses = []msg.Node{"a:1", "b:1", "c:1"}

func startFakeMasters(t *testing.T, route route, leader msg.Node) fakeMasters {
	t.Cleanup(func() { time.Sleep(time.Minute) }) // for the timeouts of connections that close

	all := fakeMasters{}
	for _, address := range fakeAddresses {
		m := &fakeMaster{route: route, accepted: make(chan net.Conn), ended: t.Context().Done(), admitted: map[string]time.Time{}}
		m.fault.Store(healthy)
		m.Set(leader)
		all[address] = m

		server := &httptest.Server{Listener: m, Config: &http.Server{Handler: http.HandlerFunc(m.serve)}}
		server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
		if route.tls {
			server.StartTLS()
		} else {
			server.Start()
		}
		t.Cleanup(func() { server.Config.Close() })
	}
	return all
}

// announce tells the healthy masters who leads.
func (all fakeMasters) announce(leader msg.Node) {
	for _, m := range all {
		if m.fault.Load() == healthy {
			m.Set(leader)
		}
	}
}

// failOver gives a:1 a fault. Then b:1 takes over so slowly that clients ask the other masters meanwhile.
func (all fakeMasters) failOver(cause fault) {
	all["a:1"].fault.Store(cause)
	time.Sleep(10 * time.Second) // the lease

	all.announce("")
	time.Sleep(3 * time.Second)
	all.announce("b:1")
}

// followers has the leader that each client knows.
type followers []atomic.Value

// follow starts n clients, of which every second one is an agent. The others are schedulers.
func (all fakeMasters) follow(t *testing.T, n int) followers {
	cfg := httplink.Config{DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
		return all[msg.Node(address)].dial(ctx)
	}}
	if all["a:1"].route.tls {
		cfg.TLS = &tls.Config{InsecureSkipVerify: true} // the certificate is for other names
	}

	clients := make(followers, n)
	for i := range clients {
		cfg.Principal = fmt.Sprintf("%p", &clients[i])
		masters := httplink.Masters{Transport: httplink.New(cfg), Addresses: fakeAddresses, Agent: i%2 == 0}
		stop, err := masters.Detect(t.Context(), "client", func(leader msg.Node) { clients[i].Store(leader) })
		require.NoError(t, err)
		t.Cleanup(stop)
	}
	return clients
}

// count returns how many clients take master for the leader.
func (f followers) count(master msg.Node) (n int) {
	for i := range f {
		if f[i].Load() == master {
			n++
		}
	}
	return n
}

// docs/cluster/etcd.md: one sick master delays clients by about 10 s, when they start and after a failover.
func TestMastersPassASickOne(t *testing.T) {
	const clients = 8 // each begins at a random master

	for name, route := range map[string]route{
		"direct":     {},
		"TLS":        {tls: true},
		"proxy":      {proxy: true},
		"rate limit": {proxy: true, interval: 100 * time.Millisecond, perClient: true},
	} {
		for _, cause := range []fault{dead, silent, frozen} {
			t.Run(fmt.Sprint(name, "/", cause), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					masters := startFakeMasters(t, route, "a:1")
					early := masters.follow(t, clients)
					time.Sleep(100 * time.Second)

					masters.failOver(cause)
					late := masters.follow(t, clients)
					time.Sleep(11 * time.Second)
					require.Equal(t, clients, early.count("b:1"), "clients that knew the former leader")
					require.Equal(t, clients, late.count("b:1"), "new clients")
				})
			})
		}
	}
}

// A failed request at one master says nothing about the next one.
func TestMastersPassAFrozenLeaderAfterADeadStandby(t *testing.T) {
	for _, route := range []route{{}, {proxy: true}} {
		synctest.Test(t, func(t *testing.T) {
			masters := startFakeMasters(t, route, "a:1")
			masters["c:1"].fault.Store(dead)
			clients := masters.follow(t, 8)
			time.Sleep(100 * time.Second)

			masters.failOver(frozen)
			time.Sleep(11 * time.Second)
			require.Equal(t, len(clients), clients.count("b:1"), "%+v", route)
		})
	}
}

// Probes must not use up a rate limit.
func TestMastersBehindARateLimit(t *testing.T) {
	for _, hangsUp := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			masters := startFakeMasters(t, route{proxy: true, interval: 200 * time.Millisecond, hangsUp: hangsUp}, "a:1")
			clients := masters.follow(t, 20)
			time.Sleep(time.Minute)

			masters.failOver(dead)
			time.Sleep(30 * time.Second)
			require.Equal(t, len(clients), clients.count("b:1"), "the proxy hangs up: %v", hangsUp)
		})
	}
}

// A client sends one request for each long poll, also if it must ask the leader itself.
func TestIdleClientsSendFewRequests(t *testing.T) {
	for _, standbys := range []fault{healthy, dead} {
		synctest.Test(t, func(t *testing.T) {
			masters := startFakeMasters(t, route{}, "a:1")
			masters["b:1"].fault.Store(standbys)
			masters["c:1"].fault.Store(standbys)
			masters.follow(t, 1)
			time.Sleep(10 * time.Minute)

			var requests int64
			for _, m := range masters {
				requests += m.requests.Load()
			}
			require.LessOrEqual(t, requests, int64(2+20), "two probes, and a poll every 30 s; the standbys are %s", standbys)
		})
	}
}

// Agents that turn to another master still hear of its leader one after the other, 2 ms apart.
func TestProbesDoNotTellAgentsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		masters := startFakeMasters(t, route{}, "a:1")
		masters["c:1"].fault.Store(dead)
		clients := masters.follow(t, 40)
		time.Sleep(100 * time.Second) // all poll b:1

		masters["a:1"].Set("c:1")
		masters["c:1"].Set("c:1")
		masters["c:1"].fault.Store(healthy)
		masters["b:1"].Set("")
		time.Sleep(time.Second + 11*time.Millisecond)
		require.InDelta(t, 20+5, clients.count("c:1"), 2, "all schedulers, and the first agents")

		time.Sleep(time.Second)
		require.Equal(t, len(clients), clients.count("c:1"))
	})
}

// A client that keeps asking frozen masters leaves no handshakes open.
func TestHandshakesWithFrozenMastersEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		masters := startFakeMasters(t, route{tls: true}, "a:1")
		for _, m := range masters {
			m.fault.Store(frozen)
		}
		masters.follow(t, 1)
		time.Sleep(5 * time.Minute)

		for _, m := range masters {
			require.LessOrEqual(t, m.open.Load(), int64(1))
		}
	})
}

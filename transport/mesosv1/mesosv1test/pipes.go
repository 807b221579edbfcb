package mesosv1test

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
)

// pipeAddress has port 0, on which nothing can listen. So a client with sockets cannot reach another server by mistake.
var pipeAddress = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}

// newPipeServer starts a server without sockets, which only its own Client reaches.
func newPipeServer(h http.Handler) *httptest.Server {
	listener := &pipeListener{conns: make(chan net.Conn)}
	listener.open, listener.close = context.WithCancel(context.Background())

	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: h, ConnState: noteState}}
	server.Start()
	server.Client().Transport.(*http.Transport).DialContext = listener.dial
	return server
}

// pipeListener accepts the connections that its dial makes.
type pipeListener struct {
	conns  chan net.Conn
	open   context.Context
	close  func()
	silent atomic.Bool // see fallSilent
}

// fallSilent hides the end of the server from clients that wait for an answer or an event: they wait for good. Idle connections still
// end, because a Transport that outlives the bubble must not use them again.
func (l *pipeListener) fallSilent() { l.silent.Store(true) }

func (l *pipeListener) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	client := &clientConn{Conn: near, listener: l}
	client.open, client.close = context.WithCancel(context.Background())

	select {
	case l.conns <- serverConn{Conn: far, client: client}:
		return client, nil
	case <-l.open.Done():
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.open.Done():
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	l.close()
	return nil
}

func (l *pipeListener) Addr() net.Addr { return pipeAddress }

// serverConn is the server's end of a connection.
type serverConn struct {
	net.Conn
	client *clientConn
}

// noteState tells the client's end whether a request is open.
func noteState(conn net.Conn, state http.ConnState) {
	if state != http.StateClosed {
		conn.(serverConn).client.active.Store(state == http.StateActive)
	}
}

// clientConn is the client's end of a connection.
type clientConn struct {
	net.Conn
	listener *pipeListener
	active   atomic.Bool // a request is open
	open     context.Context
	close    func()
}

func (c *clientConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil && c.active.Load() && c.listener.silent.Load() {
		<-c.open.Done()
	}
	return n, err
}

func (c *clientConn) Close() error {
	c.close()
	return c.Conn.Close()
}

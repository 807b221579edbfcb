package mesosv1test

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
)

// pipeAddress has port 0, on which nothing can listen. So a client with sockets cannot reach another server by mistake.
var pipeAddress = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}

// newPipeServer starts a server without sockets, which only its own Client reaches.
func newPipeServer(h http.Handler) *httptest.Server {
	listener := &pipeListener{conns: make(chan net.Conn)}
	listener.open, listener.close = context.WithCancel(context.Background())

	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: h}}
	server.Start()
	server.Client().Transport.(*http.Transport).DialContext = listener.dial
	return server
}

// pipeListener accepts the connections that its dial makes.
type pipeListener struct {
	conns chan net.Conn
	open  context.Context
	close func()
}

func (l *pipeListener) dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	select {
	case l.conns <- server:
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

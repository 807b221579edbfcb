package daemon

import (
	"bufio"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"strings"
	"time"
)

// executorListener accepts HTTPS from everywhere, and plain HTTP from this machine only. Like those of Mesos, executors know only HOST:PORT
// of their agent and speak HTTP. This is safe, because their traffic does not leave the machine.
type executorListener struct {
	net.Listener
	config *tls.Config
	ready  chan net.Conn
	failed chan error
	ctx    context.Context // ends with the listener
	end    context.CancelFunc
}

// firstByteWithin is the timeout for the first byte of a request from this machine.
const firstByteWithin = 10 * time.Second

// listenForExecutors makes an executorListener, or returns l if there is no certificate.
func (c *certificate) listenForExecutors(l net.Listener) net.Listener {
	if c == nil {
		return l
	}
	e := &executorListener{Listener: l, config: c.config(), ready: make(chan net.Conn), failed: make(chan error)}
	e.ctx, e.end = context.WithCancel(context.Background())
	go e.run()
	return e
}

func (e *executorListener) run() {
	for e.ctx.Err() == nil {
		c, err := e.Listener.Accept()
		if err == nil {
			go e.sort(c)
			continue
		}
		select {
		case e.failed <- err:
		case <-e.ctx.Done():
		}
	}
}

// sort detects the protocol of a client. TLS begins with the byte 22, and HTTP never does.
func (e *executorListener) sort(c net.Conn) {
	defer context.AfterFunc(e.ctx, func() { c.Close() })()
	var speaks net.Conn
	if !fromHere(c) {
		speaks = tls.Server(c, e.config)
	} else {
		_ = c.SetReadDeadline(time.Now().Add(firstByteWithin)) // an error shows at the next use
		begun := &begunConn{Conn: c, read: bufio.NewReader(c)}
		first, err := begun.read.Peek(1)
		if err != nil {
			c.Close()
			return
		}
		_ = c.SetReadDeadline(time.Time{})
		speaks = begun
		if first[0] == 22 {
			speaks = tls.Server(begun, e.config)
		}
	}
	select {
	case e.ready <- speaks:
	case <-e.ctx.Done():
		c.Close()
	}
}

// fromHere reports whether the peer is on this machine.
func fromHere(c net.Conn) bool {
	from, ok1 := c.RemoteAddr().(*net.TCPAddr)
	to, ok2 := c.LocalAddr().(*net.TCPAddr)
	return ok1 && ok2 && (from.IP.IsLoopback() || from.IP.Equal(to.IP))
}

func (e *executorListener) Accept() (net.Conn, error) {
	select {
	case c := <-e.ready:
		return c, nil
	case err := <-e.failed:
		return nil, err
	case <-e.ctx.Done():
		return nil, net.ErrClosed
	}
}

func (e *executorListener) Close() error {
	e.end()
	return e.Listener.Close()
}

// begunConn is a connection whose first bytes were read already. It returns them again.
type begunConn struct {
	net.Conn
	read *bufio.Reader
}

func (c *begunConn) Read(b []byte) (int, error) { return c.read.Read(b) }

// protect refuses plain HTTP if there is a certificate. Only executors may still use it.
func (c *certificate) protect(next http.Handler) http.Handler {
	if c == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.TLS == nil && !strings.HasSuffix(r.URL.Path, "/api/v1/executor") {
			http.Error(w, "This agent speaks HTTPS: use https:// in its URL.", http.StatusBadRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}

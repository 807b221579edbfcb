package tcplink

import (
	"net"
	"sync"
	"time"
)

const (
	maxHandshakes = 512

	// A handshake may take handshakeTimeout, or only crowdedTimeout if a newer connection needs its place.
	handshakeTimeout = 10 * time.Second
	crowdedTimeout   = 500 * time.Millisecond
)

// handshakes bounds the connections that are no links yet. The oldest one gives way to a new one, so idle connections lock nobody out.
// But it first gets some time, so that many workers that return together do not push each other out.
type handshakes struct {
	ring [maxHandshakes]*handshake // the latest connections
	next int                       // the place of the oldest
}

type handshake struct {
	began   time.Time
	timeout *time.Timer // closes the connection
	conn    net.Conn
	ended   chan struct{}
}

// begin waits for a place. It closes conn unless end is called in time. Only one goroutine may call begin; any may call end.
func (hs *handshakes) begin(conn net.Conn) (end func()) {
	if oldest := hs.ring[hs.next]; oldest != nil {
		oldest.giveWay()
	}

	h := &handshake{began: time.Now(), conn: conn, ended: make(chan struct{})}
	h.timeout = time.AfterFunc(handshakeTimeout, func() { conn.Close() })
	hs.ring[hs.next] = h
	hs.next = (hs.next + 1) % maxHandshakes

	return sync.OnceFunc(func() {
		h.timeout.Stop()
		close(h.ended)
	})
}

func (h *handshake) giveWay() {
	select {
	case <-h.ended:
	case <-time.After(crowdedTimeout - time.Since(h.began)):
	}

	if unfinished := h.timeout.Stop(); unfinished {
		h.conn.Close()
	}
}

// Package stream links masters, agents and schedulers over your own connections: TCP, gRPC, a WebSocket, or anything else that carries
// bytes in order. Give [New] a function that dials, and call [Transport.Serve] in your server's handler ([docs/transport.md]).
//
//   - Nodes that are open on the same [Transport], such as an agent and its executors in Go, reach each other without a stream, and
//     without authentication. Your own executors and schedulers get copies of the messages, as they would in another process.
//   - A link ends if its peer sends anything but messages, does not greet within 10 s, or is silent for 30 s. Idle links send keep-alives.
//   - A link is full with 100,000 messages or 64 MiB. More wait in the sender's host. A peer that sends too fast is slowed down.
//   - A node has at most 100,000 links.
//
// The package neither encrypts nor authenticates. Your connection does.
//
// [docs/transport.md]: https://github.com/proffer-go/proffer/blob/main/docs/transport.md
package stream

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/internal/links"
)

// A Stream carries the bytes of one link in both directions, in order. It may split and join pieces. Calls of one function never overlap,
// but Send, Recv and Close may run at the same time. An error of Send or Recv ends the link.
//
// With SSH, replace the whole connection when its keep-alives fail, or its channels leak goroutines.
type Stream struct {
	// Send sends a piece of at most 16 KiB, and may keep it. It should block while the peer does not read.
	Send func(piece []byte) error
	// Recv waits for the next bytes. They must stay unchanged until its next call.
	Recv func() ([]byte, error)
	// Close ends the stream, so that Send and Recv return on both sides. It is called once. It may be nil if the end of the dial's
	// context does this, or the return of the handler that calls Serve, as in gRPC.
	//
	// If Send, Recv or Close still block 6 s after the end of the link, the node goes on without them. Their goroutines stay until they
	// return. That happens with an SSH channel whose peer is silent.
	//
	// A handler of net/http needs a Close that sets both deadlines to now. Otherwise a frozen peer keeps Send running after the handler
	// has returned, and that crashes the program. See the example of [Transport.Serve].
	Close func() error
}

// Framed returns a Stream over a connection, such as a [net.Conn].
func Framed(conn io.ReadWriteCloser) Stream {
	buffer := make([]byte, maxPiece)
	return Stream{
		Send:  func(piece []byte) error { _, err := conn.Write(piece); return err },
		Recv:  func() ([]byte, error) { n, err := conn.Read(buffer); return buffer[:n], err },
		Close: func() error { return conn.Close() }, // conn is nil after a failed dial
	}
}

// Transport is a [transport.Transport] over streams. [New] makes one. Only its ports need to be closed.
type Transport struct {
	dial func(context.Context, msg.Node) (Stream, error)
	hub  links.Hub
}

var _ transport.Transport = (*Transport)(nil)

// New returns a Transport. dial opens a stream to the process that has a node. It may be nil for a master, which never dials.
//
// ctx ends with the link, so the stream may use it. It also ends if the peer has not answered within 10 s. After an error, the Stream is
// not used, and the node dials again later. Wrap [transport.ErrPermanent] if that cannot help. An untrusted certificate counts as
// such an error by itself.
func New(dial func(ctx context.Context, node msg.Node) (Stream, error)) *Transport {
	t := &Transport{dial: dial}
	t.hub = links.Hub{Connect: t.connect, MaxLinks: links.DefaultMaxLinks}
	return t
}

// Open makes self reachable for nodes of this Transport, and for the streams that Serve gets.
func (t *Transport) Open(ctx context.Context, self msg.Node, in transport.Inbox) (transport.Port, error) {
	return t.hub.Open(ctx, self, in)
}

// Serve runs the link of a stream that a peer has dialed, and closes the stream at its end. It returns nil if either side has hung up,
// and else the cause. If Send or Recv still block a second after that end, it returns without them.
//
// principal is the peer's name, as your own authentication has found it. A principal owns the nodes with its name, and those that begin
// with it and a slash: ann may be ann and ann/jobs. With "" there is no authentication: the peer may use any name, and act as anybody.
// So refuse a certificate or a token without a name.
func (t *Transport) Serve(s Stream, principal string) error {
	ctx, end := context.WithCancelCause(context.Background())
	c := newConn(ctx, end, s)
	ended := make(chan error, 1)
	go func() {
		err := t.accept(c, principal)
		c.CloseWithError(err)
		ended <- err
	}()
	<-ctx.Done()
	var err error
	select {
	case err = <-ended:
	case <-time.After(time.Second): // a gRPC server ends a stream only when its handler returns
		err = context.Cause(ctx)
	}
	if errors.Is(err, links.ErrHung) {
		return nil
	}
	return err
}

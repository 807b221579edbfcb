package stream

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/proffer-go/proffer/transport/internal/links"
)

// maxPiece stays below 32 KiB, the default limit of a WebSocket library, even in base64.
const maxPiece = 16 << 10

// conn reads and writes a Stream. The end of ctx closes the stream.
type conn struct {
	stream Stream
	ctx    context.Context
	end    context.CancelCauseFunc // the first cause counts
	closed chan struct{}           // stream.Close has returned

	unread []byte // from the last Recv
	failed error  // of the last Recv; it follows unread
}

func newConn(ctx context.Context, end context.CancelCauseFunc, s Stream) *conn {
	c := &conn{stream: s, ctx: ctx, end: end, closed: make(chan struct{})}
	context.AfterFunc(ctx, func() {
		defer close(c.closed)
		if s.Close != nil {
			_ = s.Close() // the link has its cause already
		}
	})
	if s.Send == nil || s.Recv == nil {
		end(links.Permanent(errors.New("the Stream lacks Send or Recv; set both")))
	}
	return c
}

func (c *conn) Read(b []byte) (int, error) {
	for len(c.unread) == 0 {
		switch {
		case c.ctx.Err() != nil:
			return 0, context.Cause(c.ctx)
		case c.failed != nil:
			return 0, c.failed
		}
		c.unread, c.failed = c.stream.Recv()
	}
	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

func (c *conn) Write(b []byte) (n int, err error) {
	for piece := range slices.Chunk(b, maxPiece) {
		if c.ctx.Err() != nil {
			return n, context.Cause(c.ctx)
		}
		if err := c.stream.Send(bytes.Clone(piece)); err != nil {
			// Recv usually fails soon, after the peer's last messages and with a better cause. But nothing promises that.
			time.AfterFunc(links.FarewellTime, func() { c.end(fmt.Errorf("cannot send: %w", err)) })
			return n, err
		}
		n += len(piece)
	}
	return n, nil
}

// CloseWithError is Close with the cause of the link's end.
func (c *conn) CloseWithError(cause error) error {
	c.end(cause)
	<-c.closed
	return nil
}

func (c *conn) Close() error { return c.CloseWithError(nil) }

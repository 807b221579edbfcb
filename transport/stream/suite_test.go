package stream_test

import (
	"context"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/stream"
	"github.com/proffer-go/proffer/transport/transporttest"
)

// docs/design.md §5
func TestTCPKeepsEveryPromise(t *testing.T) {
	long.Only(t, "sends many MiB")
	pair := func(t transporttest.TB) transporttest.Pair {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatalf("%v", err)
		}
		t.Cleanup(func() { listener.Close() })
		return transporttest.Pair{Server: server(listener), Client: client(listener.Addr().String())}
	}
	transporttest.Run(t, transporttest.Harness{Pair: pair, Patience: time.Minute})
}

// channels returns the ends of a stream that does all that a stream may do. It keeps the pieces and splits them at random. It has no
// Close, and drops what is on its way when ctx ends.
func channels(ctx context.Context, t transporttest.TB) (dialed, served stream.Stream) {
	end := func(in, out chan []byte) stream.Stream {
		random := rand.New(rand.NewPCG(1, 2))
		return stream.Stream{
			Send: func(piece []byte) error {
				if len(piece) > 16<<10 {
					t.Errorf("a piece has %d bytes", len(piece))
				}
				at := random.IntN(len(piece) + 1)
				for _, part := range [][]byte{piece[:at], piece[at:]} {
					select {
					case out <- part:
					case <-ctx.Done():
						return io.ErrClosedPipe
					}
				}
				return nil
			},
			Recv: func() ([]byte, error) {
				select {
				case part := <-in:
					return part, nil
				case <-ctx.Done():
					return nil, io.EOF
				}
			},
		}
	}
	up, down := make(chan []byte, 16), make(chan []byte, 16)
	return end(down, up), end(up, down)
}

// clientOf returns a transport that reaches server over channels. As in gRPC, a stream ends with the dial's context or with its handler.
func clientOf(t transporttest.TB, server *stream.Transport, principal string) *stream.Transport {
	return stream.New(func(ctx context.Context, _ msg.Node) (stream.Stream, error) {
		ctx, cancel := context.WithCancel(ctx)
		dialed, served := channels(ctx, t)
		go func() { defer cancel(); _ = server.Serve(served, principal) }()
		return dialed, nil
	})
}

// docs/design.md §5
func TestChannelsKeepEveryPromise(t *testing.T) {
	h := transporttest.Harness{Patience: time.Minute, Pair: func(t transporttest.TB) transporttest.Pair {
		server := stream.New(nil)
		return transporttest.Pair{Server: server, Client: clientOf(t, server, "ann"), Principal: "ann"}
	}}
	for _, c := range transporttest.Checks() {
		if !slices.Contains([]string{"NeverBlocks", "LargestMessage", "BadMessage"}, c.Name) { // they are slow, and run over TCP
			t.Run(c.Name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { c.Run(t, h) }) })
		}
	}
}

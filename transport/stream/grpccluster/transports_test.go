package main

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/coder/websocket"
	"google.golang.org/grpc"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/stream"
	"github.com/proffer-go/proffer/transport/transporttest"
)

func TestGRPC(t *testing.T) {
	transporttest.Run(t, transporttest.Harness{Patience: 2 * time.Minute, Pair: func(t transporttest.TB) transporttest.Pair {
		s, listener := grpc.NewServer(), must(net.Listen("tcp", "127.0.0.1:0"))
		pair := transporttest.Pair{Server: server(s), Client: client(listener.Addr().String())}
		go s.Serve(listener)
		t.Cleanup(s.Stop)
		return pair
	}})
}

func overWebSocket(ctx context.Context, c *websocket.Conn) stream.Stream {
	return stream.Stream{
		Send:  func(b []byte) error { return c.Write(ctx, websocket.MessageBinary, b) },
		Recv:  func() ([]byte, error) { _, b, err := c.Read(ctx); return b, err },
		Close: c.CloseNow,
	}
}

func TestWebSocket(t *testing.T) {
	transporttest.Run(t, transporttest.Harness{Patience: 2 * time.Minute, Pair: func(t transporttest.TB) transporttest.Pair {
		server := stream.New(nil)
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if c, err := websocket.Accept(w, r, nil); err == nil {
				server.Serve(overWebSocket(r.Context(), c), "")
			}
		}))
		t.Cleanup(s.Close)
		client := stream.New(func(ctx context.Context, _ msg.Node) (stream.Stream, error) {
			c, _, err := websocket.Dial(ctx, s.URL, nil)
			return overWebSocket(ctx, c), err
		})
		return transporttest.Pair{Server: server, Client: client}
	}})
}

package stream_test

import (
	"net"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/httplink"
)

// BenchmarkMessages sends status updates over one link on loopback, with at most 1,000 on their way.
func BenchmarkMessages(b *testing.B) {
	b.Run("stream", func(b *testing.B) {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(b, err)
		defer listener.Close()
		sendUpdates(b, server(listener), client(listener.Addr().String()), "master")
	})
	b.Run("httplink", func(b *testing.B) {
		links := httplink.New(httplink.Config{})
		s := httptest.NewServer(links.Handler(nil))
		defer s.Close()
		sendUpdates(b, links, httplink.New(httplink.Config{}), msg.Node(s.Listener.Addr().String()))
	})
}

func sendUpdates(b *testing.B, server, client transport.Transport, address msg.Node) {
	_, in := open(b, server, address)
	p, link := dial(b, client, "agent", address)
	status := msg.TaskStatus{Task: "task-1", Agent: "agent-1", State: msg.TaskRunning, UUID: msg.UUID{1}}
	e := msg.Envelope{Link: link.(msg.Link), Body: msg.StatusUpdate{Framework: "framework-1", Status: status}}
	<-in
	b.ResetTimer()
	for sent, arrived := 0, 0; arrived < b.N; arrived++ {
		for ; sent < min(b.N, arrived+cap(in)); sent++ {
			if err := p.Send(e); err != nil {
				b.Fatal(err)
			}
		}
		if err, down := (<-in).(error); down {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "messages/s")
}

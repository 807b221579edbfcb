package links_test

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/internal/links"
)

// panicsIn is an Inbox with a bug in the method of this name.
type panicsIn string

func (p panicsIn) Up(msg.Link, msg.Node, string) { p.call("Up") }
func (p panicsIn) Deliver(msg.Envelope)          { p.call("Deliver") }
func (p panicsIn) Down(msg.Link, error)          { p.call("Down") }

func (p panicsIn) call(method string) {
	if method == string(p) {
		panic(method)
	}
}

// hubOfOneLink returns a Hub with the node "master", which takes one link at a time.
func hubOfOneLink(t *testing.T, in panicsIn) *links.Hub {
	hub := &links.Hub{MaxLinks: 1}
	port, err := hub.Open(t.Context(), "master", in)
	require.NoError(t, err)
	t.Cleanup(func() { port.Close() })
	return hub
}

func requireFreeLink(t *testing.T, hub *links.Hub) {
	run, err := hub.Accept("next", "master", "")
	require.NoError(t, err)
	require.ErrorIs(t, run(nil, io.EOF), io.EOF)
}

// net/http recovers only a panic in the goroutine of its handler.
func TestPanicEndsTheLinkAndReachesItsHandler(t *testing.T) {
	for _, method := range []string{"Up", "Deliver", "Down"} {
		synctest.Test(t, func(t *testing.T) {
			hub := hubOfOneLink(t, panicsIn(method))
			run, err := hub.Accept("x", "master", "")
			require.NoError(t, err)

			here, peer := net.Pipe()
			go io.WriteString(peer, "\x00\x00\x00\x1a"+`{"v":1,"type":"Heartbeat"}`)

			require.PanicsWithValue(t, method, func() { _ = run(here, nil) })
			requireFreeLink(t, hub)
		})
	}
}

func TestBlockedAnswerFreesItsLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hub := hubOfOneLink(t, "")
		run, err := hub.Accept("x", "master", "")
		require.NoError(t, err)
		defer run(nil, io.EOF)

		time.Sleep(2 * links.ConnectTime)
		requireFreeLink(t, hub)
	})
}

package links

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
)

type deafInbox struct{}

func (deafInbox) Up(msg.Link, msg.Node, string) {}
func (deafInbox) Deliver(msg.Envelope)          {}
func (deafInbox) Down(msg.Link, error)          {}

// The bounds of a link are for the messages that wait, not for all that it has ever carried.
func TestWrittenMessagesFreeTheirRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, there := net.Pipe()
		hub := Hub{MaxLinks: 1, Connect: func(context.Context, msg.Node, msg.Node) (io.ReadWriteCloser, error) { return here, nil }}
		p, err := hub.Open(t.Context(), "agent", deafInbox{})
		require.NoError(t, err)
		defer p.Close()
		l, err := p.Dial("master")
		require.NoError(t, err)
		synctest.Wait()
		for range 3 {
			require.NoError(t, p.Send(msg.Envelope{Link: l, Body: msg.ExecutorMessage{Data: make([]byte, 30_000)}}))
		}
		synctest.Wait()
		require.Equal(t, 3, Unsent(p, l))
		require.InDelta(t, 80_000, p.(*port).links[l].queue.bytes, 200, "two wait, in base64")
		go io.Copy(io.Discard, there)
		synctest.Wait()
		require.Zero(t, Unsent(p, l))
		require.Zero(t, p.(*port).links[l].queue.bytes)
	})
}

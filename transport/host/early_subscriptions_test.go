package host_test

import (
	"context"
	"fmt"
	"io"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
)

// playedNet lets a test play the links of one node. It is its own port.
type playedNet struct {
	transport.Port
	in   transport.Inbox
	hung []msg.Link
}

func (n *playedNet) Open(_ context.Context, _ msg.Node, in transport.Inbox) (transport.Port, error) {
	n.in = in
	return n, nil
}

func (n *playedNet) Hang(l msg.Link) {
	n.hung = append(n.hung, l)
	runtime.Gosched() // lets the next peer in; a channel would hide a race
}

func (n *playedNet) Close() error { return nil }

// After a restart, peers connect while the master drops the calls of others. The race detector checks that they share a lock.
func TestEarlySubscriptionsEndOnlyHTTPLinks(t *testing.T) {
	const peers = 200

	synctest.Test(t, func(t *testing.T) {
		net := &playedNet{}
		n, err := host.OpenMaster(t.Context(), net, master.Config{}, host.WithStore(&hanging{}))
		require.NoError(t, err)

		ended := make(chan error, 1)
		go func() { ended <- n.Run(t.Context()) }()
		time.Sleep(time.Second) // until then, the master holds calls back for its first commit

		var overHTTP []msg.Link
		for l := msg.Link(1); l <= peers; l++ {
			peer := fmt.Sprint("scheduler-", l)
			if l%2 == 0 {
				peer = "http:" + peer
				overHTTP = append(overHTTP, l)
			}

			net.in.Up(l, msg.Node(peer), "")
			net.in.Deliver(msg.Envelope{Link: l, Body: msg.Subscribe{}})
			net.in.Down(l, io.EOF)
			runtime.Gosched()
		}

		require.ErrorIs(t, <-ended, master.ErrResigned)
		require.Equal(t, overHTTP, net.hung)
	})
}

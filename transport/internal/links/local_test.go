package links

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/readonly"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
)

// slowInbox takes one message, and the others when room is closed.
type slowInbox struct {
	deafInbox
	room chan struct{}
	got  []msg.Message
}

func (in *slowInbox) Deliver(e msg.Envelope)        { in.got = append(in.got, e.Body) }
func (in *slowInbox) Room(msg.Link) <-chan struct{} { return in.room }

// localLink returns the dialer's end of a link that shares messages, and the inbox of the other end.
func localLink(t *testing.T) (send func(msg.Message) error, receiver *slowInbox) {
	hub := &Hub{MaxLinks: 1}
	receiver = &slowInbox{room: make(chan struct{})}
	master, err := hub.Open(t.Context(), "master", receiver)
	require.NoError(t, err)
	t.Cleanup(func() { master.Close() })

	agent, err := hub.Open(readonly.Promise(t.Context()), "agent", deafInbox{})
	require.NoError(t, err)
	t.Cleanup(func() { agent.Close() })

	l, err := agent.Dial("master")
	require.NoError(t, err)
	synctest.Wait()

	return func(m msg.Message) error {
		defer synctest.Wait()
		return agent.Send(msg.Envelope{Link: l, Body: m})
	}, receiver
}

func TestLocalLinkBoundsItsBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		send, receiver := localLink(t)
		result := msg.StatusUpdate{Status: msg.TaskStatus{Data: make([]byte, 1<<20)}}

		const accepted = 1 + maxBytes>>20 // the receiver has the first
		for range accepted {
			require.NoError(t, send(result))
		}
		require.ErrorIs(t, send(result), transport.ErrFull)

		close(receiver.room)
		synctest.Wait()
		require.NoError(t, send(result))
		require.Len(t, receiver.got, accepted+1)
		require.Same(t, &result.Status.Data[0], &receiver.got[0].(msg.StatusUpdate).Status.Data[0])
	})
}

func TestLocalLinkRefusesALaunchThatIsTooLarge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		send, receiver := localLink(t)
		launch := msg.RunTasks{Tasks: []msg.TaskInfo{{Data: make([]byte, 13<<20)}}}

		require.ErrorIs(t, send(launch), msg.ErrMessageBound)
		require.Empty(t, receiver.got)
	})
}

func TestOutboxAgreesWithAList(t *testing.T) {
	random := long.Rand(t)
	var box outbox
	var list []int
	sum := 0

	for range 100 {
		for range random.IntN(2 * maxIdleRing) {
			size := random.IntN(1000)
			box.push(outgoing{bytes: size})
			list = append(list, size)
			sum += size
		}

		for range min(random.IntN(3*maxIdleRing), len(list)) {
			require.Equal(t, list[0], box.pop().bytes)
			sum -= list[0]
			list = list[1:]
		}

		require.Equal(t, len(list), box.count)
		require.Equal(t, sum, box.bytes)
		if len(list) == 0 {
			require.LessOrEqual(t, len(box.ring), maxIdleRing)
		}
	}
}

package links

import (
	"errors"
	"net"

	"github.com/proffer-go/proffer/offer/msg"
)

// join runs a link to a port of the same Hub, and makes its other end. If the node that dials changes no message, the two
// ends take the messages from each other's queues. Encoding them would be about half of the work for a short task.
func (l *link) join(other *port) error {
	twin, err := other.newLink(l.port.self, "", false)
	if err != nil {
		return err
	}
	if !l.port.readOnly {
		here, there := net.Pipe()
		go twin.run(func() error { return twin.serve(there) })
		return l.serve(here)
	}
	go twin.run(func() error { return twin.takeFrom(l) })
	return l.takeFrom(twin)
}

// share prepares a message for a local link. Drivers check what frameworks send. But a launch grows in the master, and its agent may have
// to store it.
func share(body msg.Message) (outgoing, error) {
	if _, isLaunch := body.(msg.RunTasks); isLaunch {
		if _, err := msg.DefaultCodecBounds().Check(body); err != nil {
			return outgoing{}, err
		}
	}
	return outgoing{body: body, bytes: BytesOf(body)}, nil
}

// takeFrom delivers the messages of the other end until the link ends, and says why it did.
func (l *link) takeFrom(twin *link) error {
	l.open(true)
	for l.ctx.Err() == nil {
		over := twin.ctx.Err() != nil // first, so that its last messages are not lost
		switch m, hung := twin.next(); {
		case m.body != nil:
			l.deliver(m.body)
			continue
		case hung:
			return ErrHung
		case over:
			return errors.New("the peer has gone")
		}
		select {
		case <-l.ctx.Done():
		case <-twin.ctx.Done():
		case <-twin.wake:
		}
	}
	return nil
}

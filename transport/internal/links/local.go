package links

import (
	"errors"
	"net"
)

// join runs a link to a port of the same Hub, and makes its other end. If the node that dials changes no message, the two
// ends take the messages from each other's queues. Encoding them would be a large part of an agent's work for a small command.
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

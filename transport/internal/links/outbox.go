package links

import "github.com/proffer-go/proffer/offer/msg"

// outgoing is a message that waits in a link.
type outgoing struct {
	text  []byte
	body  msg.Message // instead of text, if the link is local
	bytes int         // the length of text, or the memory of body
}

// maxIdleRing limits the memory of an idle link, in messages.
const maxIdleRing = 64

// An outbox has the messages that wait in a link, in order. The zero value is empty.
type outbox struct {
	ring  []outgoing
	first int // index in ring
	count int
	bytes int
}

func (b *outbox) isFull() bool { return b.count >= maxMessages || b.bytes >= maxBytes }

func (b *outbox) push(m outgoing) {
	if b.count == len(b.ring) {
		b.grow()
	}

	b.ring[(b.first+b.count)%len(b.ring)] = m
	b.count++
	b.bytes += m.bytes
}

func (b *outbox) grow() {
	larger := make([]outgoing, max(2*len(b.ring), 1))
	n := copy(larger, b.ring[b.first:])
	copy(larger[n:], b.ring[:b.first])

	b.ring = larger
	b.first = 0
}

// pop takes the first message. The outbox must not be empty.
func (b *outbox) pop() outgoing {
	m := b.ring[b.first]
	b.ring[b.first] = outgoing{}
	b.first = (b.first + 1) % len(b.ring)
	b.count--
	b.bytes -= m.bytes

	if b.count == 0 && len(b.ring) > maxIdleRing {
		*b = outbox{}
	}
	return m
}

package host

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
)

// inbox receives the events of a node's transport and queues them.
type inbox struct{ *node }

var (
	_ transport.Inbox = inbox{}
	_ transport.Pacer = inbox{}
)

// Up queues a link event.
func (n inbox) Up(l msg.Link, peer msg.Node, principal string) {
	n.mu.Lock()
	delete(n.dialing, l)
	n.peers[l] = peer
	n.mu.Unlock()
	n.push(item{in: msg.LinkUp{Link: l, Peer: peer, Principal: principal}})
}

// Deliver queues a message.
func (n inbox) Deliver(e msg.Envelope) { _ = n.deliver(e, item{in: e}) }

// Room asks the transport to wait when half of the link's bound is used. node.account ends the wait at a quarter.
func (n inbox) Room(l msg.Link) <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.rooms[l] == nil && n.waiting[l] > 0 && n.waiting[l] >= n.opts.inbound/2 && !n.ended {
		n.rooms[l] = make(chan struct{})
	}
	return n.rooms[l]
}

// makeRoom ends the wait of a link's transport, if it waits. The caller holds the lock.
func (n *node) makeRoom(l msg.Link) {
	if room := n.rooms[l]; room != nil {
		close(room)
		delete(n.rooms, l)
	}
}

// Down queues a link event.
func (n inbox) Down(l msg.Link, cause error) {
	n.mu.Lock()
	in := msg.LinkDown{Cause: fmt.Sprint(cause)}
	if peer, up := n.peers[l]; up {
		in.Link, in.Peer = l, peer
	} else if peer, dialed := n.dialing[l]; dialed {
		delete(n.dialing, l)
		in.Peer = peer
	} else {
		n.failed[l] = in.Cause // Dial has not returned yet, and will handle it
		n.mu.Unlock()
		return
	}
	n.mu.Unlock()
	n.push(item{in: in})
}

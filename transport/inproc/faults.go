package inproc

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
)

// Cut ends every link between a and b at once and loses the messages on the way. Dials between them fail until Heal.
func (n *Network) Cut(a, b msg.Node) {
	n.mu.Lock()
	n.cut[pairOf(a, b)] = true
	n.mu.Unlock()
	n.Break(a, b)
}

// Heal lets a and b dial each other again.
func (n *Network) Heal(a, b msg.Node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.cut, pairOf(a, b))
}

// Break ends every link between a and b at once and loses the messages on the way. The nodes may dial again. In Break and Cut, the
// order of a and b only decides which one is told first.
func (n *Network) Break(a, b msg.Node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	cause := fmt.Errorf("%w: %q from %q", ErrCut, a, b)
	for _, e := range append(n.endsAt(a, b), n.endsAt(b, a)...) { // one side may have ended a link that the other still uses
		n.sever(e, cause)
	}
}

// endsAt returns p's ends of its links with peer, in order. The caller holds the lock.
func (n *Network) endsAt(p, peer msg.Node) (list []*end) {
	if n.ports[p] == nil {
		return nil
	}
	ends := n.ports[p].ends
	for _, l := range slices.Sorted(maps.Keys(ends)) {
		if e := ends[l]; e.other.port != nil && e.other.port.self == peer {
			list = append(list, e)
		}
	}
	return list
}

// Stall holds back everything between a and b until Resume, without notice: messages, dials and ends of links wait. Messages
// already on the way still arrive. Waiting messages count for the bound of a link.
func (n *Network) Stall(a, b msg.Node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.faults.stalled[pairOf(a, b)] = true
}

// Resume ends a Stall: the waiting messages leave now, in the order they were sent.
func (n *Network) Resume(a, b msg.Node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.faults.stalled, pairOf(a, b))
	n.release()
}

// Mute is a Stall of one direction: nothing from a reaches b until Unmute, but a still receives messages from b. Dials between them
// wait in both directions, because a dial needs an answer.
func (n *Network) Mute(a, b msg.Node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.faults.muted[direction{a, b}] = true
}

// Unmute ends a Mute: the waiting messages leave now, in the order they were sent.
func (n *Network) Unmute(a, b msg.Node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.faults.muted, direction{a, b})
	n.release()
}

// Slow adds d to the latency between a and b for everything sent from now on; 0 ends it. Links keep their order.
func (n *Network) Slow(a, b msg.Node, d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if d <= 0 {
		delete(n.faults.slow, pairOf(a, b))
		return
	}
	n.faults.slow[pairOf(a, b)] = d
}

// Narrow limits the messages on the way in one direction of a link between a and b, like a slow reader. One message more ends the
// link at once, without a backlog in the sender. 0 restores the bound of Config.Queue.
func (n *Network) Narrow(a, b msg.Node, queue int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if queue <= 0 {
		delete(n.faults.narrow, pairOf(a, b))
		return
	}
	n.faults.narrow[pairOf(a, b)] = queue
}

package inproc

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
)

// activeFaults holds the active faults of the network, except cuts. The network's lock guards it.
type activeFaults struct {
	stalled map[pair]bool
	muted   map[direction]bool
	slow    map[pair]time.Duration
	narrow  map[pair]int
	paused  map[msg.Node]bool // these nodes accept no new link
	waiting []event           // held back, in the order they were sent
}

// direction is the way from one node to another.
type direction struct{ from, to msg.Node }

func newActiveFaults() activeFaults {
	return activeFaults{stalled: map[pair]bool{}, muted: map[direction]bool{}, slow: map[pair]time.Duration{}, narrow: map[pair]int{},
		paused: map[msg.Node]bool{}}
}

// course returns the direction in which messages to e travel; false if its dial found no port.
func course(e *end) (direction, bool) {
	if e.other.port == nil {
		return direction{}, false
	}
	return direction{e.other.port.self, e.port.self}, true
}

func (d direction) pair() pair { return pairOf(d.from, d.to) }

// delay returns the additional latency to e.
func (w *activeFaults) delay(e *end) time.Duration {
	if len(w.slow) == 0 {
		return 0
	}
	d, _ := course(e)
	return w.slow[d.pair()]
}

// blocked reports whether ev has to wait. The answer of a dial also waits while the direction of its question is muted.
func (w *activeFaults) blocked(ev event) bool {
	if len(w.stalled)+len(w.muted)+len(w.paused) == 0 {
		return false
	}
	d, ok := course(ev.to)
	if !ok {
		return false
	}
	if ev.kind == kindUp && (w.paused[d.from] || w.paused[d.to]) {
		return true
	}
	back := direction{d.to, d.from}
	return w.stalled[d.pair()] || w.muted[d] || ev.kind == kindUp && ev.to.dialer && w.muted[back]
}

// room returns how many messages may be on the way to e. The caller holds the lock.
func (n *Network) room(e *end) int {
	if len(n.faults.narrow) > 0 {
		if d, ok := course(e); ok && n.faults.narrow[d.pair()] > 0 {
			return n.faults.narrow[d.pair()]
		}
	}
	return n.cfg.Queue
}

// hold stores ev for later if it has to wait, and reports whether it did. The caller holds the lock.
func (n *Network) hold(ev event) bool {
	if !n.faults.blocked(ev) {
		return false
	}
	n.faults.waiting = append(n.faults.waiting, ev)
	return true
}

// release sends the events that no longer have to wait. The caller holds the lock.
func (n *Network) release() {
	free := func(ev event) bool { return !n.faults.blocked(ev) }
	var ready []event
	for _, ev := range n.faults.waiting {
		if free(ev) {
			ready = append(ready, ev)
		}
	}
	n.faults.waiting = slices.DeleteFunc(n.faults.waiting, free)
	for _, ev := range ready {
		n.send(ev.to, ev)
	}
}

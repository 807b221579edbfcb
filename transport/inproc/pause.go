package inproc

import (
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
)

const (
	// lease is how long a paused master stays the leader, as with etcd by default.
	lease = 10 * time.Second
	// silence is how long a peer keeps its link with a paused node, as in package httplink.
	silence = 30 * time.Second
	// drowsy is how long a master that wakes needs to learn that its lease has ended. Until then it acts as before.
	drowsy = time.Second
)

// pause stops the processes of a Pause, and reports whether there were any. A process that starts later is not paused.
func (p *Player) pause(l *lasting) bool {
	c := p.c
	for _, name := range p.named(l.A) {
		e := c.roster.entries[name]
		if e == nil {
			continue
		}
		l.paused = append(l.paused, e)
		if e.pauses++; e.pauses > 1 {
			continue
		}
		e.since = c.now
		c.roster.unset(e)
		c.net.setPaused(name, true)
		c.dropSilentLinks(e)
		if c.election != nil {
			c.election.Blind(name) // when it wakes, it hears only of the latest leader
		}
		if c.election != nil && c.masters[name] != nil {
			c.loseLease(e)
		}
	}
	return len(l.paused) > 0
}

// loseLease takes a paused master out of the election: a standby at once, because it cannot claim the lead, and a leader when its
// lease ends.
func (c *Cluster) loseLease(e *entry) {
	since := e.since
	suspend := func() {
		if !e.gone && e.pauses > 0 && e.since == since && e.rejoin == nil {
			e.rejoin = c.election.suspend(e.name)
		}
	}
	if c.election.Leader() != e.name {
		suspend()
		return
	}
	c.After(lease, suspend)
}

// dropSilentLinks breaks the links of a paused node whenever its peers have waited long enough. Links between an agent and its
// executors have no such timeout.
func (c *Cluster) dropSilentLinks(e *entry) {
	since := e.since
	c.After(silence, func() {
		if e.gone || e.pauses == 0 || e.since != since {
			return
		}
		for _, peer := range c.Nodes() {
			if peer != e.name && !strings.Contains(string(peer+e.name), "/") {
				c.net.Break(peer, e.name)
			}
		}
		c.dropSilentLinks(e)
	})
}

// resume lets the processes of a Pause continue, unless another pause holds them.
func (p *Player) resume(l *lasting) {
	for _, e := range l.paused {
		if e.pauses--; e.pauses > 0 || e.gone {
			continue
		}
		p.c.net.setPaused(e.name, false)
		p.c.roster.wake(e.name)
		blind := slices.ContainsFunc(p.lasting, func(l *lasting) bool { return l.Kind == Blind && l.A == e.name })
		if p.c.election != nil && !blind {
			p.c.election.See(e.name)
		}
		if e.rejoin != nil {
			p.c.After(drowsy, e.wakeInElection)
		}
	}
}

// wakeInElection ends the suspension of a master, unless it was paused again.
func (e *entry) wakeInElection() {
	if rejoin := e.rejoin; rejoin != nil && e.pauses == 0 {
		e.rejoin = nil
		rejoin()
	}
}

// setPaused makes dials to a node wait, or lets them go on.
func (n *Network) setPaused(node msg.Node, paused bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if paused {
		n.faults.paused[node] = true
		return
	}
	delete(n.faults.paused, node)
	n.release()
}

package inproc

import "time"

const (
	// lease is how long a paused master stays a candidate or the leader, as with etcd by default.
	lease = 10 * time.Second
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
		if c.election != nil && c.masters[name] != nil {
			c.After(lease, func() {
				if !e.gone && e.pauses > 0 && c.now.Sub(e.since) >= lease && e.expired == nil {
					e.expired = c.election.expire(name)
				}
			})
		}
	}
	return len(l.paused) > 0
}

// resume lets the processes of a Pause continue, unless another pause holds them.
func (p *Player) resume(l *lasting) {
	for _, e := range l.paused {
		if e.pauses--; e.pauses > 0 || e.gone {
			continue
		}
		p.c.roster.wake(e.name)
		if e.expired != nil {
			p.c.After(drowsy, e.expired)
		}
	}
}

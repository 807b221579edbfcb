package inproc

import (
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// SetClock sets the clock of a node ahead of the cluster's by d. 0 corrects it; then the node's time stands still until all others
// have caught up, because no machine may see time go back. A node that restarts keeps its clock. Only the node's own timers are
// affected: no decision compares the clocks of two nodes.
func (c *Cluster) SetClock(name msg.Node, d time.Duration) {
	c.roster.wake(name) // its deadline has moved
	if d <= 0 {
		delete(c.ahead, name)
		return
	}
	if c.ahead == nil {
		c.ahead = map[msg.Node]time.Duration{}
	}
	c.ahead[name] = d
}

// clock returns the time that a node sees.
func (c *Cluster) clock(name msg.Node) offer.Time { return c.now.Add(c.ahead[name]) }

package host

import (
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// A master's node has paused if it runs this much later than it should. Shorter pauses break no link. But they can end the lease of an
// election, and then the agents leave before the master hears of it.
const (
	minPause        = 5 * time.Second
	minElectedPause = time.Second
)

// minAgentPause is the same for an agent's node. It is less than the grace period of an executor.
const minAgentPause = 2 * time.Second

// pauses notices when the process of a master or an agent did not run. The zero value notices nothing.
type pauses struct {
	least time.Duration // the shortest pause that counts
	due   offer.Time    // the latest time for the next turn; 0: there is none
}

// noticePause tells the machine about a pause before now, before it gets the inputs that piled up.
func (n *node) noticePause(now offer.Time) {
	p := &n.pauses
	if late := now.Sub(p.due); p.least > 0 && p.due != 0 && late >= p.least {
		p.due = 0
		n.step(now, msg.Tick{Paused: late})
	}
}

// expectTurn notes when the next turn is due after a turn at now. A live node wakes up by itself, so that it also notices pauses
// between two deadlines.
func (n *node) expectTurn(now offer.Time) {
	p := &n.pauses
	switch {
	case p.least == 0:
	case !n.opts.hand:
		p.due = now.Add(p.least / 4)
	default:
		p.due = 0
		if at, any := n.deadline(); any {
			p.due = max(at, now)
		}
	}
}

package offer

import (
	"time"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// This file remembers how fast clients answer, and who has launched last. rounds.go has the overview.

const (
	slowAnswer  = 15 * time.Second // if a client can answer much faster, it has kept an older offer
	activeTime  = 2 * time.Minute  // after a launch, a client may soon have more work
	heldPerFree = 3                // see leaveRoom
)

// pace says how long a client takes to answer.
type pace struct {
	known             bool // it has answered an offer, or has let one expire
	shortest, longest time.Duration
	latest            time.Duration // it has held its last offer for so long, with or without an answer
}

func (p *pace) answered(after time.Duration) {
	if !p.known || after < p.shortest {
		p.shortest = after
	}
	p.longest = max(p.longest, after)
	p.latest = after
	p.known = true
}

func (p *pace) lapsed(after time.Duration) {
	p.latest = after
	p.known = true
}

// usual returns the time within which an answer is likely.
func (p *pace) usual() time.Duration {
	if !p.known {
		return longestRound
	}
	return max(leastKept, 2*p.shortest, min(2*p.longest, slowAnswer))
}

func (r *rounds) isKept(o *offer) bool { return r.a.now.Sub(o.made) >= r.of(o.client).pace.usual() }

// lastLaunches has the last launch of the two clients that have launched last, the latest first.
type lastLaunches [2]lastLaunch

type lastLaunch struct {
	client      int32
	used        *amount.Bundle
	activeUntil Time
}

func (l *lastLaunches) add(client int32, used *amount.Bundle, now Time) {
	if l[0].client != client {
		l[1] = l[0]
	}
	l[0] = lastLaunch{client, used, now.Add(activeTime)}
}

func (l *lastLaunches) ofOther(client int32) lastLaunch {
	if l[0].client == client {
		return l[1]
	}
	return l[0]
}

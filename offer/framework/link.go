package framework

import (
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// alarm is a deadline that can be off. The zero value is off.
type alarm struct {
	at offer.Time
	on bool
}

func (a *alarm) set(at offer.Time)      { a.at, a.on = at, true }
func (a *alarm) stop()                  { *a = alarm{} }
func (a alarm) due(now offer.Time) bool { return a.on && now >= a.at }
func earliest(as ...alarm) (offer.Time, bool) {
	var first alarm
	for _, a := range as {
		if a.on && (!first.on || a.at < first.at) {
			first = a
		}
	}
	return first.at, first.on
}

// peering is a session's link to its master or agent, with the attempts to get one.
//
// A session is never dialing while it has a link. retry is the time for the next attempt. With a link, it is the time
// to repeat the subscription, or to give the link up.
type peering struct {
	entropy [16]byte
	peer    msg.Node
	link    msg.Link
	dialing bool
	retry   alarm
	tries   int    // attempts since the last success; each doubles the bound of the next wait
	waits   uint64 // number of all waits so far, for the hash
}

// leastWait prevents constant retries if the failover timeout is tiny.
const leastWait = 100 * time.Millisecond

// bound returns the bound of the next wait. It begins with first and doubles with each attempt, up to limit.
func (p *peering) bound(first, limit time.Duration) time.Duration {
	b := first
	for i := 0; i < p.tries && b < limit; i++ {
		b = msg.Times(b, 2)
	}
	return max(min(b, limit), leastWait)
}

// wait returns a random time in [0, bound).
func (p *peering) wait(bound time.Duration) time.Duration {
	p.waits++
	return msg.DeriveWait(p.entropy, "back-off", p.waits, bound)
}

// answers reports whether l is the answer to a pending dial.
func (p *peering) answers(l msg.LinkUp) bool {
	return p.dialing && p.link == 0 && l.Link != 0 && l.Peer == p.peer
}

// failed reports whether d means that a pending dial failed. Then d has no link. If it has one, an older link to the
// same peer has ended.
func (p *peering) failed(d msg.LinkDown) bool { return p.dialing && d.Link == 0 && d.Peer == p.peer }

package offer

import (
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/resource"
)

// Regular work often takes freed resources again. If they were lent meanwhile, it would stop a borrower and wait each time. So an agent
// rests after a regular task has ended, and lends only what has stayed idle for the whole rest. It goes on while a service may restart there.

const (
	restTime = 10 * time.Second
	// longRestTime applies after a rest was too short: regular work needed the lent resources again within this time.
	longRestTime = 6 * restTime
)

// rest is the state of an agent's rests.
type rest struct {
	until      Time               // 0: the agent does not rest. Else it is in lender.resting
	peak       resource.Resources // the most that regular tasks have used during this rest
	trialUntil Time               // a stop before this time shows that the last rest was too short
	long       bool               // until a rest lends all that was freed
}

func (g *agent) rests() bool { return g.rest.until != 0 }

func (r *rest) length() time.Duration {
	if r.long {
		return longRestTime
	}
	return restTime
}

// lendableUse returns the lendable resources that regular tasks use of g.
func (g *agent) lendableUse() (sum resource.Resources) {
	for _, u := range g.allUses() {
		sum = sum.Add(lendable(u.Resources))
	}
	return sum
}

// beginRest lets the borrowers have the idle resources of g soon.
func (l *lender) beginRest(g *agent) {
	if g.rests() {
		return
	}

	g.rest.until = l.now().Add(g.rest.length())
	g.rest.peak = g.lendableUse()
	l.reviewLater(g)
}

// reviewLater always waits for restTime, which keeps the list in order. A long rest has several reviews.
func (l *lender) reviewLater(g *agent) {
	l.resting = append(l.resting, timed[AgentID]{g.id, l.now().Add(restTime)})
}

// noteStart is called when a regular task starts on g.
func (l *lender) noteStart(g *agent) {
	r := &g.rest
	used := g.lendableUse()
	if g.rests() {
		r.peak = r.peak.Add(used.SubSaturating(r.peak))
	}

	stopsBorrowers := g.loans != nil && !g.total.Res.SubSaturating(used).Contains(g.loans.sum)
	if stopsBorrowers && l.now() < r.trialUntil {
		r.long = true
	}
}

// reviewRests ends the rests whose time is over.
func (l *lender) reviewRests() {
	for len(l.resting) > 0 && l.resting[0].until <= min(l.now(), endOfTime-1) {
		g := l.regular.agents().get(l.resting[0].what)
		l.resting = l.resting[1:]

		switch {
		case g == nil || !g.rests(): // it was removed
		case l.now() < g.rest.until, l.regular.awaitsService(g):
			l.reviewLater(g)
			l.mirror(g, true)
		default:
			l.endRest(g)
		}
	}
}

// endRest lends what has stayed idle. What regular work has freed since the rest began rests again.
func (l *lender) endRest(g *agent) {
	freedLater := g.rest.peak.SubSaturating(g.lendableUse())
	hasLent := l.lendFreed(g, freedLater)
	if hasLent {
		g.rest.trialUntil = l.now().Add(longRestTime)
	}

	g.rest.until = 0
	if !freedLater.IsEmpty() {
		l.beginRest(g)
	} else if hasLent {
		g.rest.long = false
	}
	l.mirror(g, true)
}

// lendFreed tells the borrowers' books what regular tasks have freed of g, except for a part. It reports whether there was anything.
func (l *lender) lendFreed(g *agent, except resource.Resources) (any bool) {
	actual, mirrored := l.regularUse(g)
	for _, r := range slices.Sorted(maps.Keys(mirrored)) {
		freed := mirrored[r].SubSaturating(actual[r])
		if lent := freed.SubSaturating(except); !lent.IsEmpty() {
			_ = l.borrowers.ReleaseTask(l.now(), Task{Allocation: Allocation{regularWork, r, g.id}, Resources: lent}) // those books have it
			any = true
		}
		except = except.SubSaturating(freed)
	}
	return any
}

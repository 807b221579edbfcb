package offer

import (
	"fmt"
	"slices"
	"time"
)

// This file has the reasons from trial offers. rounds.go has the overview.

// explain corrects the verdict of the ordinary gates for a client with rounds.
func (r *rounds) explain(e *explainer, c *client, g *agent, ordinary Verdict) Verdict {
	mayPass := slices.Contains([]Gate{0, GateHint, GateCap, GateKept, GateRefused, GateBackoff, GateTurn}, ordinary.Gate)
	if !r.mayOffer() || !mayPass || r.of(c).doubt == trusted || !c.mayUse(g) {
		return ordinary
	}

	x := r.of(c)
	cy := r.a.question()
	cy.stage = fairShare
	t := trialOfRest
	if x.doubt == mayBePicky {
		t = trialInTurn
	}

	getsLook := r.a.sched.marked.Has(g.index) || r.fresh.Has(c.index) // as in eachAgent
	if r.open.Has(c.index) && getsLook && r.mayShow(c, g, t) {
		if v := cy.look(c, g, t.purpose()); v.gate == 0 {
			found := e.explainCycle(c, g, v.Res)
			if found.Gate == 0 {
				found.Reason += " as a trial, because " + doubtReasons[x.doubt]
			}
			return found
		}
	}

	awaitsRound := x.doubt == wrongHint || x.doubt == keepsOffers
	if ordinary.Gate != 0 && awaitsRound {
		wait := max(x.began.Add(x.length).Sub(r.a.now), 0).Round(time.Second)
		ordinary.Reason += fmt.Sprintf("; %s, so a round of trial offers begins in %s at the earliest", doubtReasons[x.doubt], wait)
	}
	return ordinary
}

var doubtReasons = [...]string{
	wrongHint:   "it leaves room unused that its hint asks for",
	mayNeedLess: "its tasks may need less than its hint says",
	keepsOffers: "it keeps offers",
	mayBePicky:  "it has no hint, and may need room that is kept for others",
}

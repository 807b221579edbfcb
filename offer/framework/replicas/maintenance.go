package replicas

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
)

// A master stops asking a framework that has accepted an inverse offer, and does not tell it if the maintenance is cancelled. So the
// scheduler accepts only when it has nothing left to move. Until then it declines, and moves replicas for as long as it is asked again.
const (
	inverseOfferHold = 30 * time.Second // it waits this long for the chance to accept
	requestLifetime  = 2 * inverseOfferHold
	successorTimeout = 10 * time.Minute // then a replica may leave without a successor
)

type inverseOffer struct {
	msg.InverseOffer
	received offer.Time
}

// InverseOffers implements [framework.InverseOfferHandler].
func (s *Scheduler) InverseOffers(_ framework.Driver, offers []msg.InverseOffer) {
	s.note(func(l *link) {
		for _, o := range offers {
			l.inverseOffers = append(l.inverseOffers, inverseOffer{o, s.clock.now})

			g := s.agentOf(o.Agent)
			if !s.isAskedToLeave(g) {
				g.firstAsked = s.clock.now
			}
			g.lastAsked = s.clock.now
			s.lastAsked = max(s.lastAsked, g.lastAsked)
			g.window = o.Window
		}
	})
}

// InverseOfferRescinded implements [framework.InverseOfferHandler].
func (s *Scheduler) InverseOfferRescinded(_ framework.Driver, id msg.OfferID) {
	s.note(func(l *link) {
		l.inverseOffers = slices.DeleteFunc(l.inverseOffers, func(o inverseOffer) bool { return o.ID == id })
	})
}

func (s *Scheduler) answerInverseOffers() {
	link, driver := s.session.link, s.session.driver
	if len(link.inverseOffers) == 0 {
		return
	}

	toVacate := s.agentsToVacate()
	var held []inverseOffer
	for _, o := range link.inverseOffers {
		untilImminent := o.Window.Start.Sub(s.clock.now) - s.cfg.MaintenanceLead
		switch {
		case !toVacate[o.Agent]:
			s.check(driver.AcceptInverseOffers(msg.Filters{Refuse: declineFor}, o.ID))
		case s.clock.reached(o.received.Add(inverseOfferHold)):
			s.check(driver.DeclineInverseOffers(msg.Filters{Refuse: max(untilImminent, time.Second)}, o.ID))
		default:
			held = append(held, o)
		}
	}
	link.inverseOffers = held
}

// agentsToVacate returns the agents with tasks that would move before maintenance.
func (s *Scheduler) agentsToVacate() map[offer.AgentID]bool {
	agents := map[offer.AgentID]bool{}
	for _, r := range s.wanted() {
		for _, t := range r.tasks() {
			if r.Volume == nil && !t.Stopping {
				agents[t.Agent] = true
			}
		}
	}
	return agents
}

func (s *Scheduler) isImminent(w offer.Window) bool {
	isOver := w.Duration != offer.Endless && s.clock.now > w.Start.Add(w.Duration)
	return !w.IsZero() && !isOver && w.Start.Sub(s.clock.now) <= s.cfg.MaintenanceLead
}

func (s *Scheduler) isAskedToLeave(g *agent) bool {
	return s.isImminent(g.window) && s.clock.now < g.lastAsked.Add(requestLifetime)
}

func (s *Scheduler) mustLeave(t *task) bool {
	if s.clock.now >= s.lastAsked.Add(requestLifetime) { // the usual case; each pass asks several times for each replica
		return false
	}

	g := s.agents[t.Agent]
	isLive := t.phase == running && !t.Stopping
	return isLive && g != nil && s.isAskedToLeave(g)
}

// stuckReplicas returns those that have long found no place for a successor. Their own tasks may be in the way: with one replica in each
// rack, a successor would exceed the limit. It returns none unless all replicas serve, so only one at a time makes way.
func (s *Scheduler) stuckReplicas() (stuck []*replica) {
	for _, r := range s.wanted() {
		if !s.isSteady(r) {
			return nil
		}
		if s.needOf(r) != needsSuccessor {
			continue
		}

		g := s.agents[r.Task.Agent]
		timeout := min(successorTimeout, max(g.window.Start.Sub(g.firstAsked)/2, defaultMinReady))
		if s.clock.reached(g.firstAsked.Add(timeout)) {
			stuck = append(stuck, r)
		}
	}
	return stuck
}

// makeWay stops a task without a successor, once an offer shows that its replica can then start elsewhere.
func (s *Scheduler) makeWay(answers []*answer) {
	stuck := s.stuckReplicas()
	if len(stuck) == 0 {
		return
	}

	staying := s.occupancy(stuck...)
	for _, a := range answers {
		if !s.suits(a, staying) {
			continue
		}

		for _, r := range stuck {
			if _, fits := s.templateOf(r).find(a.left); fits && s.suits(a, s.occupancy(r)) {
				r.Task.Stopping = true
				return
			}
		}
	}
}

package offertest

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
)

// This file tells a test about the timing of offers: they come a few milliseconds after a change, and they expire. The harness hides
// neither, because both decide who gets what.

const (
	dueAdvice    = "offers are still due: they take a few milliseconds, and Advance delivers them"
	expiryAdvice = "an offer has expired: answer each within Rules.OfferLifetime, or pass WithRules(offer.StrictDRF()), where none expires"
)

// offerHistory has what became of the offers so far.
type offerHistory struct {
	offered    map[offer.FrameworkID]bool
	hasExpired bool
}

func (e *events) noteOffer(x master.Event) {
	e.mu.Lock()
	defer e.mu.Unlock()

	if made, ok := x.(master.OfferMade); ok {
		e.offers.offered[made.Offer.Framework] = true
	}
	e.offers.hasExpired = e.offers.hasExpired || isExpiry(x)
}

func isExpiry(x master.Event) bool {
	ended, _ := x.(master.OfferEnded)
	return ended.How == master.OfferRescinded && ended.Why == offer.RescindTimeout
}

func (e *events) wasOffered(id offer.FrameworkID) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.offers.offered[id]
}

func (e *events) offersSoFar() (any, hasExpired bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(e.offers.offered) > 0, e.offers.hasExpired
}

func (e *events) hasSubscription() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(e.heard.frameworks) > 0
}

// dueFor returns the frameworks that only wait for the master's next cycle, if that begins within Rules.Coalesce.
func (c *Cluster) dueFor() (frameworks []offer.FrameworkID) {
	soon := c.engine.now().Add(c.rules.Coalesce)

	c.engine.master(func(m *master.Machine) {
		if next, ok := m.NextDeadline(); !ok || next > soon {
			return
		}

		agents := m.Agents()
		for _, f := range m.Frameworks() {
			if isDue(m, f, agents) {
				frameworks = append(frameworks, f.Info.ID)
			}
		}
	})
	return frameworks
}

func isDue(m *master.Machine, f master.FrameworkReport, agents []master.AgentReport) bool {
	for _, r := range f.Info.Roles {
		for _, a := range agents {
			if m.Explain(f.Info.ID, r, a.Info.ID).Gate == 0 {
				return true
			}
		}
	}
	return false
}

// timingAdvice returns the lines that end a failure, each after a line break.
func (c *Cluster) timingAdvice() (lines string) {
	if _, hasExpired := c.events.offersSoFar(); hasExpired {
		lines += "\n" + expiryAdvice
	}
	if len(c.dueFor()) > 0 {
		lines += "\n" + dueAdvice
	}
	return lines
}

// failCheck fails the test for a check of the cluster.
func (c *Cluster) failCheck(format string, args ...any) {
	c.t.Helper()
	c.t.Errorf("offertest: %s%s", fmt.Sprintf(format, args...), c.timingAdvice())
}

// refuseEarlyCheck is called if a check expects a framework to have nothing. Before its first offer, that proves nothing.
func (c *Cluster) refuseEarlyCheck(f master.FrameworkReport) {
	c.t.Helper()
	if c.trial != nil || c.always.state == checking { // these checks come at every moment
		return
	}

	if !c.events.wasOffered(f.Info.ID) && slices.Contains(c.dueFor(), f.Info.ID) {
		c.failCheck("%s has nothing only because its first offer has not come", f.Info.Name)
	}
}

// refuseEarlyEnd fails a test that ends before the cluster's first offer.
func (c *Cluster) refuseEarlyEnd() {
	c.t.Helper()
	if anyOffer, _ := c.events.offersSoFar(); !anyOffer && len(c.dueFor()) > 0 {
		c.failCheck("the test has ended before the first offer, so its checks have not seen a scheduler at work")
	}
}

package offer

// This file decides whether the agents with scarce resources are hidden from frameworks without GPUResources (GateScarce).

// scarcity opens those agents to all frameworks if the cluster has no plain agent, which has cpus and nothing scarce. Otherwise these
// frameworks would never get an offer. Tasks stay where they have started, so the agents must stay hidden while a plain one may only be away.
type scarcity struct {
	hadPlain bool // this allocator has known a plain agent
	missing  int  // agents of its predecessor that may still return
	isOpen   bool
}

func (s *scarcity) stopAwaiting(agents int) { s.missing = max(s.missing-agents, 0) }

func (s *scarcity) noteTotal(g *agent) {
	s.hadPlain = s.hadPlain || !g.scarce && g.total.All.Get(cpus) > 0
}

// HidesScarceAgents reports whether a framework needs [GPUResources] to be offered the agents with scarce resources; see [Rules.Scarce].
func (a *Allocator) HidesScarceAgents() bool { return !a.scarcity.isOpen }

// renewScarcity is called after a change of the agents, or of the missing ones.
func (a *Allocator) renewScarcity() {
	if a.servesBorrowers() { // these books know neither the agents from before the first borrower, nor the missing ones
		return
	}

	s := &a.scarcity
	a.setScarceOpen(!a.likeMesos() && !s.hadPlain && s.missing == 0 && a.cluster.scarce.Len() > 0)
}

// setScarceOpen opens or hides the agents with scarce resources, for borrowers too.
func (a *Allocator) setScarceOpen(isOpen bool) {
	if isOpen == a.scarcity.isOpen {
		return
	}

	a.scarcity.isOpen = isOpen
	for c := range a.clients.all() {
		a.describeClient(c)
	}
	a.changed(everyAgent)

	if b := a.lender.borrowers; b != nil {
		b.setScarceOpen(isOpen)
	}
}

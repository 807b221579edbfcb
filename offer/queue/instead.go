package queue

import "slices"

// An urgent job may stop a job of its role that is within a guarantee. That job would stop borrowers in turn, and start again at once.
// This file stops these borrowers instead, so that it keeps its work.

// preferBorrowers takes a search by priority that has made room for j, and replaces it if borrowers can give that room.
func (s *stopper) preferBorrowers(j *job, h *stopSearch) outcome {
	var guaranteed, others []*run
	for _, r := range h.chosen {
		switch {
		case r.isLeaving():
		case r.wouldReclaimBeside(j):
			guaranteed = append(guaranteed, r)
		default:
			others = append(others, r)
		}
	}
	if len(guaranteed) == 0 {
		return madeRoom
	}

	// If the borrowers do not suffice to spare all, they may for the more important half.
	borrowerArrives := false
	within := s.agentsToReclaim(guaranteed, j)
	for n := len(guaranteed); n > 0; n /= 2 {
		lost, spared := guaranteed[:len(guaranteed)-n], guaranteed[len(guaranteed)-n:]
		again := stopSearch{rule: ForGuarantees, inPlaceOf: spared, within: within, gone: slices.Concat(others, lost)}
		if again.run(s.q, j) == madeRoom {
			again.steps += h.steps
			*h = again
			return madeRoom
		}
		h.steps += again.steps
		borrowerArrives = borrowerArrives || again.postponedBriefly
	}

	switch {
	case s.q.cfg.MinRun > 0: // a new borrower is safe for some time
	case borrowerArrives:
		h.postponedBriefly = true
		return noRoom
	case slices.ContainsFunc(guaranteed, (*run).expectsBorrower):
		return noRoom // the Poll in which that one starts looks again
	}
	return madeRoom
}

// wouldReclaimBeside reports whether r would lose work by a stop, and could stop borrowers afterwards although j runs.
func (r *run) wouldReclaimBeside(j *job) bool {
	if r.fresh || r.job.hold {
		return false
	}

	for t := r.job.leaf; t != nil; t = t.parent {
		if t.coversBeside(r, j) {
			return true
		}
	}
	return false
}

// coversBeside reports whether r stays within the guarantee of t if j starts there, too. If j is its own job, it only moves.
func (t *team) coversBeside(r *run, j *job) bool {
	for i, amount := range t.guarantee {
		counts := amount > 0 && r.job.needs().At(i) > 0
		if counts && r.job != j && t.mostUse(i)+j.demand().total(i) > amount {
			return false
		}
	}
	return t.covers(r.job.demand(), 0)
}

// isGuaranteedBy reports whether the search may use the guarantee of t for j.
func (h *stopSearch) isGuaranteedBy(t *team, j *job) bool {
	if h.inPlaceOf == nil {
		return t.covers(j.demand(), 1)
	}

	isUncovered := func(r *run) bool { return !t.coversBeside(r, j) }
	return !slices.ContainsFunc(h.inPlaceOf, isUncovered)
}

// agentsToReclaim returns the agents on which these runs could stop borrowers. Borrowers on other agents owe j nothing.
func (s *stopper) agentsToReclaim(runs []*run, j *job) *set {
	var agents set
	for _, r := range runs {
		for _, p := range r.places {
			agents.Add(p.agent.index)
		}
	}

	last := runs[len(runs)-1]
	if !last.job.demand().atLeast(j.demand(), false) {
		return &agents // elsewhere, j would stop more borrowers than that job
	}

	elsewhere := stopSearch{rule: ForGuarantees, inPlaceOf: []*run{last}}
	if elsewhere.run(s.q, last.job) == madeRoom {
		for _, slot := range elsewhere.slots {
			agents.Add(slot.agent.index)
		}
	}
	s.steps += elsewhere.steps
	return &agents
}

// expectsBorrower reports whether room beside r is promised to a job that r could stop.
func (r *run) expectsBorrower() bool {
	willBorrow := func(p *place) bool {
		other := p.run
		isStoppable := other.job.leaf != r.job.leaf && !other.job.class.protected
		return other.state == promised && isStoppable && !other.isGuaranteed()
	}
	return slices.ContainsFunc(r.places, func(p place) bool { return slices.ContainsFunc(p.agent.places, willBorrow) })
}

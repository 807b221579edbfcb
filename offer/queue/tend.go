package queue

import (
	"slices"

	"github.com/proffer-go/proffer/offer"
)

// This file looks after the claims in each Poll: it starts their jobs, or renews their plans.

// beginPoll suspends the claims that are not firm, and finds those whose plans are outdated.
func (k *keeper) beginPoll() {
	q := k.q
	k.chargeIdle()
	k.again = true
	k.loose = slices.DeleteFunc(k.loose, func(c *claim) bool { return c.state != claimLoose })
	for _, c := range k.loose {
		k.detach(c)
		c.state, c.force, c.plan = claimSuspended, advises, plan{}
		k.version, k.failures = k.version+1, 0
	}
	for _, c := range k.loose {
		if j := c.job; q.mayHaveRoom(j.leaf, j.class, j.demand()) && q.fitsNow(j, passesAll) {
			k.drop(c) // no job passes one that fits
		}
	}
	if k.allStale {
		k.allStale = false
		for _, t := range q.leaves {
			for _, c := range t.holders {
				c.possible = 0
				k.doubt(c)
			}
		}
	}
	for n := k.due.First; n != nil && offer.Time(n.Key[0]) <= q.now; n = n.Next() {
		k.doubt(n.Item.claim)
	}
}

// endPoll drops the claims that are still suspended.
func (k *keeper) endPoll() {
	for _, c := range k.loose {
		if c.state == claimSuspended || c.state == claimRecalled {
			k.drop(c)
		}
	}
}

// tendAll starts the jobs whose kept room is free, and renews the plans of the others.
func (k *keeper) tendAll() {
	for k.again {
		k.again = false
		k.lookAtFreed()
		k.tending = append(k.tending[:0], k.onAgents...)
		if k.known {
			slices.SortStableFunc(k.tending, largeTargetsFirst)
		}
		for _, c := range k.tending {
			k.tend(c)
		}
		clear(k.tending)
		for i := 0; i < len(k.doubtful); i++ {
			k.tend(k.doubtful[i])
		}
		k.doubtful = k.doubtful[:0]
		k.tendLate()
	}
}

func (k *keeper) tend(c *claim) {
	switch c.state {
	case claimDropped, claimSuspended:
		c.freshness = planCurrent
		return
	case claimRecalled:
		if c.place == onAgents && k.isCovered(c.job) || c.place != onAgents && c.limit.keeps(c.resource) {
			k.drop(c) // another job has its room now
			return
		}
		c.state, c.freshness, k.version = claimFirm, planStale, k.version+1
	}
	if c.rival > c.job.priority && k.handOver(c) {
		return
	}
	if !slices.Contains(k.outranked, c) && k.startOwner(c) {
		return
	}
	if c.job.overtaken == maxOvertaken && k.pauseBesideGuarantees(c.job) {
		return
	}
	if c.freshness == planStale || c.freshness == planEased && k.isTight(c) {
		was := c.isBinding()
		if was && (k.known || c.isForTarget()) { // with targets, the old plan may have held up a claim that was tended before c
			k.again = true
		}
		if k.renew(c) && c.isBinding() && !was { // from now on, no search finds its job
			k.again = true
		}
	}
}

// startOwner starts the job of a binding claim on agents, if it fits. No search finds such a job.
func (k *keeper) startOwner(c *claim) bool {
	isKept := c.state != claimDropped && c.place == onAgents && c.isBinding()
	if !isKept || !k.q.startIfFits(c.job) {
		return false
	}

	if c.isForTarget() {
		k.continueTarget(c.job.leaf)
	}
	return true
}

// isTight reports whether the spares of c allow other jobs less than the guarantees do.
func (k *keeper) isTight(c *claim) bool {
	return slices.ContainsFunc(c.spares, func(a allowance) bool {
		return a.team == k.q.root && a.amount < k.q.free[firm].At(a.resource)-a.team.below[firm].At(a.resource)
	})
}

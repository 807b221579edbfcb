package replicas

import (
	"cmp"
	"time"

	"github.com/proffer-go/proffer/offer"
)

// A rollout must tell an election from a broken service. During one election all members fail their checks, and stopping a second one
// could lose the quorum. But if a bad version makes them elect again and again, only a fix for several members at once can help.
//
// So a task has an outage from a failed check while no majority is ready, until its checks have passed for a while, or a majority has
// been ready for as long.

const (
	electionTime = 20 * time.Second // that a failing health check may only mean an election
	recoveryTime = 5 * time.Second  // that a health check must pass to end an outage, so that a series of elections is one outage
	longOutage   = 2 * time.Minute  // then a failing member counts as broken. A few crashes in a row cause a shorter one
)

// outage is that of one task. The zero value means none.
type outage struct {
	began     offer.Time
	isUnknown bool // the task's health was outdated, as after a restart of the program. So a brief pass may come between two elections
}

// noteOutages begins and ends the outages of tasks. Members that miss their checks in turn have none, because the service still serves.
func (s *Scheduler) noteOutages() {
	lacksQuorum := s.cfg.Clustered && !s.hasReadyMajority()
	if lacksQuorum {
		s.quorumSince = 0
	} else {
		s.quorumSince = cmp.Or(s.quorumSince, s.clock.now)
	}

	for _, r := range s.wanted() {
		switch t := r.Task; {
		case t == nil:
		case !s.isUpToDate(t): // it may have recovered long ago, while no update arrived
			t.outage = outage{isUnknown: s.cfg.Clustered}
		case t.failsHealthCheck() && lacksQuorum:
			t.outage = outage{began: cmp.Or(t.outage.began, t.since)}
		case t.outage.began != 0 && s.hasLastingQuorum():
			t.outage = outage{}
		case t.failsHealthCheck():
			t.outage.isUnknown = false
		case t.isReady() && !s.isRecovering(t):
			t.outage = outage{}
		}
	}
}

// hasLastingQuorum reports whether the elections are over, even if some members keep missing checks.
func (s *Scheduler) hasLastingQuorum() bool {
	return s.quorumSince != 0 && s.clock.reached(s.quorumSince.Add(recoveryTime))
}

func (s *Scheduler) hasReadyMajority() bool {
	ready := 0
	for _, r := range s.wanted() {
		if r.Task.isReady() {
			ready++
		}
	}
	return ready > s.cfg.Count/2
}

// mayBeElecting reports whether t, which may be nil, has failed its health check so briefly that an election may be the cause.
func (s *Scheduler) mayBeElecting(t *task) bool {
	if !t.failsHealthCheck() || s.clock.reached(t.since.Add(electionTime)) {
		return false
	}
	return t.outage.began == 0 || !s.clock.reached(t.outage.began.Add(longOutage))
}

// isRecovering reports whether t, which may be nil, has passed its health check too briefly to end an outage.
func (s *Scheduler) isRecovering(t *task) bool {
	return t.isReady() && t.outage != outage{} && !s.clock.reached(t.since.Add(recoveryTime))
}

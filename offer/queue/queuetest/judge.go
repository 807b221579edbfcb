package queuetest

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/role"
)

// This file tells "slow" from "never". Most properties begin as doubts. A history goes on only while a doubt is left, and a few good
// turns remove a doubt. So a sound history is short, and a failure has lasted for a long time.

// The names of the properties.
const (
	starvation   = "starvation"
	shares       = "shares"
	guarantees   = "guarantees"
	limits       = "limits"
	endlessStops = "stops"
	lostWork     = "lost work"
	idleMachines = "idle"

	// These cannot be skipped.
	ownInvariant = "your invariant"
	validCalls   = "valid calls"
)

var allProperties = []string{starvation, shares, guarantees, limits, endlessStops, lostWork, idleMachines}

// Lengths of time, in turns. A turn is the longest time that a job of the history runs.
const (
	settlingTurns = 1    // after the last team has come, before anything is measured
	goodTurns     = 2    // the shortest period that can remove a doubt
	patientTurns  = 60   // a doubt that has lasted so long is a failure, if enough jobs have started, too
	lastTurn      = 4000 // a doubt is a failure, however few jobs have started
)

// patientStarts is far more than the jobs that may pass a blocked job before the queue keeps room for it.
const patientStarts = 1000

// failure describes a broken property.
type failure struct {
	property  string
	at        time.Duration
	text      string
	team      role.Name // that suffers, or ""
	explained string    // what Explain says of a job of that team
	finished  []int     // the jobs of each stream
}

// doubt is a property that a history has not shown yet.
type doubt struct {
	property string
	about    *stream
	// judge returns "" if the property holds in a period, and otherwise what is wrong.
	judge func(*period) string
	// turnovers is how often all running jobs must have been replaced, in addition to patientStarts.
	turnovers int
}

// period is the time since a mark.
type period struct {
	*player
	from             time.Duration
	hoursBefore      map[*stream]float64
	doneAt, lostAt   float64
	samples, idleSum float64
}

func (p *player) newPeriod() *period {
	d := &period{player: p, from: p.now, hoursBefore: map[*stream]float64{}, doneAt: p.done, lostAt: p.lost}
	for _, s := range p.streams {
		d.hoursBefore[s] = s.hoursUntil(p.now)
	}
	return d
}

func (d *period) length() time.Duration { return d.now - d.from }

// meanRunning returns how many jobs of s have run at a time.
func (d *period) meanRunning(s *stream) float64 {
	return (s.hoursUntil(d.now) - d.hoursBefore[s]) / d.length().Hours()
}

// play plays a history, and returns its first failure or nil.
func (s *setup) play(h history) *failure {
	if len(h) == 0 {
		return nil
	}
	p := newPlayer(s, h)
	settled := time.Duration(0)
	for _, s := range h {
		settled = max(settled, s.From+settlingTurns*p.turn)
	}
	if !p.playLending() || !p.playUntil(max(settled, p.now)) {
		return p.failure
	}
	doubts := slices.DeleteFunc(p.doubts(), func(d doubt) bool { return slices.Contains(s.skipped, d.property) })
	d, startsBefore := p.newPeriod(), p.starts
	for turns := 1; turns <= goodTurns || len(doubts) > 0; turns++ {
		for range samplesPerTurn {
			if !p.playUntil(p.now + p.turn/samplesPerTurn + 1) {
				return p.failure
			}
			d.samples, d.idleSum = d.samples+1, d.idleSum+p.idlePart()
		}
		if d.length() < goodTurns*p.turn {
			continue
		}
		doubts = slices.DeleteFunc(doubts, func(x doubt) bool { return x.judge(d) == "" })
		for _, x := range doubts {
			if turns >= lastTurn || turns >= patientTurns && p.starts-startsBefore >= patientStarts+x.turnovers*p.mostRunning {
				p.fail(x.property, x.about, "%s", x.judge(d))
			}
		}
		if turns >= 2*goodTurns && turns&(turns-1) == 0 { // a slow beginning is forgotten
			d = p.newPeriod()
		}
	}
	return p.failure
}

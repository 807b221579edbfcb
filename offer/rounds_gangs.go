package offer

import (
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer/internal/keep"
)

// This file lets trial offers and whole offers take turns on the room that is kept for a gang. rounds.go has the overview.
//
// A gang with a wrong hint needs the trials: it would decline the whole offer, and lose its kept room. But a gang with a true hint may
// have declined for a passing reason, such as maintenance. It cannot start on a trial offer, which has only one of its agents. And if its
// client revives often, one of these agents is always on trial.

// gangRounds is the turn of the trial offers. It is no duration, because a busy cluster rarely has the room for a trial.
const gangRounds = 8

// gangTrials has a turn for each gang, so that the answers for other jobs cannot prolong it.
type gangTrials map[*keep.Kind]gangTurn

type gangTurn struct {
	rounds int  // those with a trial offer of the gang's ready room
	latest Time // when the last of them began
}

// keepOnly forgets the gangs that are not among these shapes.
func (t gangTrials) keepOnly(shapes []shape) {
	maps.DeleteFunc(t, func(gang *keep.Kind, _ gangTurn) bool {
		return !slices.ContainsFunc(shapes, func(s shape) bool { return s.kind == gang })
	})
}

// noteGangTrial is called before c gets a trial offer of g.
func (r *rounds) noteGangTrial(c *client, g *agent) {
	x := r.of(c)
	gang := r.a.keeper.GangOn(g.index, c.index)
	_, isReady, _ := r.a.keeper.ClaimOn(g.index)
	turn := x.gangTrials[gang]
	if gang == nil || !isReady || turn.latest == x.began {
		return
	}

	if x.gangTrials == nil {
		x.gangTrials = gangTrials{}
	}
	x.gangTrials[gang] = gangTurn{rounds: turn.rounds + 1, latest: x.began}
}

// awaitsWholeOffer reports whether g is kept for a gang of c whose trial offers have had their turn.
func (r *rounds) awaitsWholeOffer(c *client, g *agent) bool {
	gang := r.a.keeper.GangOn(g.index, c.index)
	return r.of(c).gangTrials[gang].rounds >= gangRounds
}

// renewGangTrials gives the trial offers a new turn, because one has helped, or a whole offer has not. gang may be nil.
func (x *roundsOf) renewGangTrials(gang *keep.Kind) { delete(x.gangTrials, gang) }

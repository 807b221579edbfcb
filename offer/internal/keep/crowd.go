package keep

import (
	"slices"

	"github.com/proffer-go/proffer/offer/internal/fairshare"
	"github.com/proffer-go/proffer/offer/internal/recent"
)

// This file has what differs in a crowd (package recent). There the fair shares follow recent work, so a target is only a turn.

// hasHadTurn reports whether c has used its turn since the targets were computed.
func (k *Keeper) hasHadTurn(c *client) bool {
	return c.launched >= k.review.last && k.books.TakesTurns(c.index)
}

// drains reports whether room is kept for c. Its turn lasts until the job starts, or else that room would have idled in vain.
func (c *client) drains() bool {
	return slices.ContainsFunc(c.shapes, func(s *shape) bool { return s.kept > 0 })
}

// drainsInTurn reports whether room may idle for s beyond the budget. Its recent work limits how often that is.
func (k *Keeper) drainsInTurn(s *shape) bool {
	return s.fitsTurn() && !k.drainBudget.awaited && k.books.TakesTurns(s.client.index)
}

func (s *shape) fitsTurn() bool { return !s.isGang() && !s.isGuess() && s.size <= recent.LargestTurn }

// isBudgetAwaited reports whether a job waits that can drain only within the budget. Turns would keep that in debt for ever.
func (k *Keeper) isBudgetAwaited() bool {
	needsBudget := func(s *shape) bool { return s.since != never && s.size > mostDraining && !s.fitsTurn() }

	for i := range k.hinted.All() {
		if slices.ContainsFunc(k.clients[i].shapes, needsBudget) {
			return true
		}
	}
	return false
}

// excuseTeammates keeps the recent work of teammates from holding up a job within its user's part. A team may stay ahead for ever.
func (m *model) excuseTeammates() {
	k := m.k

	for i := range k.hinted.All() {
		s := k.clients[i].firstWaiting()
		if s == nil || k.isConfined(s) || !k.keepsAtOnce(s) {
			continue
		}

		user := m.clients[i].user
		for n := user.Up; n != m.Root; n = n.Up {
			n.Excused = n.Excused || m.hasTeammateIn(n, user)
		}
	}
}

// hasTeammateIn reports whether other users hold something below team.
func (m *model) hasTeammateIn(team, user *fairshare.Node) bool {
	return !m.used[user].Contains(&m.used[team].Vec)
}

// isConfined reports whether s cannot use the whole cluster. Its user's part of the cluster then says little about what it is due.
func (k *Keeper) isConfined(s *shape) bool {
	return s.matching != nil || slices.ContainsFunc(s.client.Roles, k.limited.Has)
}

// waitsForOwnWork reports whether the long wait of s may be due to the recent work of its own user.
func (m *model) waitsForOwnWork(s *shape) bool {
	own := m.roles[s.client.Role]
	return own.Lead > 0 && m.k.isConfined(s) && !m.hasTeammateIn(own, m.clients[s.client.index].user)
}

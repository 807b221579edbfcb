package queue

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/proffer-go/proffer/offer"
)

// match is a list of constraint groups, shared by all jobs that have it. nil allows every agent.
type match struct {
	text          string
	groups        []offer.ConstraintGroup
	compiled      offer.Match
	users         int // classes, kinds, and jobs that prefer it
	classes       []*class
	known, allows set // by the index of the agent

	labels []label  // of a narrow match: each agent that it allows has one of them
	agents []*agent // of a narrow match: all that it allows
}

// matchFor returns the match of groups. It changes nothing: a new match is entered by its first user.
func (q *Queue) matchFor(groups []offer.ConstraintGroup) (*match, error) {
	if len(groups) == 0 {
		return nil, nil
	}
	var text []byte
	for _, g := range groups {
		text = strconv.AppendBool(text, g.AtLeast.IsEmpty() && !g.ReservedOnly && !g.NoRevocable)
		for _, c := range g.Attributes {
			text = strconv.AppendQuote(strconv.AppendInt(text, int64(c.By), 10), c.Name)
			text = strconv.AppendQuote(strconv.AppendInt(text, int64(c.Is), 10), c.Value)
		}
	}
	if m := q.matchOf[string(text)]; m != nil {
		return m, nil
	}
	groups = cloneGroups(groups)
	compiled, err := offer.NewMatch(groups)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrJob, err)
	}
	return &match{text: string(text), groups: groups, compiled: compiled}, nil
}

func cloneGroups(groups []offer.ConstraintGroup) []offer.ConstraintGroup {
	groups = slices.Clone(groups)
	for i := range groups {
		groups[i].Attributes = slices.Clone(groups[i].Attributes)
	}
	return groups
}

// useMatch changes the number of users of m by n.
func (q *Queue) useMatch(m *match, n int) {
	if m == nil {
		return
	}
	if m.users == 0 {
		q.matchOf[m.text] = m
		q.narrow(m)
	}
	m.users += n
	if m.users == 0 {
		delete(q.matchOf, m.text)
		q.widen(m)
	}
}

func (m *match) admits(g *agent) bool { return m == nil || m.lookUp(g) }

func (m *match) lookUp(g *agent) bool {
	if m.isNarrow() && len(m.agents) <= 16 { // saves the memory of the sets
		return slices.Contains(m.agents, g)
	}
	if !m.known.Has(g.index) {
		m.known.Add(g.index)
		m.allows.Remove(g.index)
		if m.compiled.Allows(g.spec) {
			m.allows.Add(g.index)
		}
	}
	return m.allows.Has(g.index)
}

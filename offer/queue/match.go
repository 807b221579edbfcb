package queue

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/proffer-go/proffer/offer"
)

// match says which agents a job may use. It is shared by all jobs with equal constraints and hosts. nil allows every agent.
type match struct {
	text string
	filter
	users         int // classes, kinds, and jobs that prefer it
	classes       []*class
	known, passes set // by the index of the agent

	labels []label  // of a narrow match: each agent that it allows has one of them
	agents []*agent // of a narrow match: all that it allows
}

// filter is the part of a match that never changes.
type filter struct {
	groups        []offer.ConstraintGroup
	compiled      offer.Match
	hosts, sorted []offer.AgentID
}

func (f *filter) allows(s *offer.AgentSpec) bool {
	_, listed := slices.BinarySearch(f.sorted, s.ID)
	return (listed || f.hosts == nil) && (f.groups == nil || f.compiled.Allows(*s))
}

// matchFor returns the match of groups and hosts. It changes nothing: a new match is entered by its first user.
func (q *Queue) matchFor(groups []offer.ConstraintGroup, hosts []offer.AgentID) (*match, error) {
	if len(groups)+len(hosts) == 0 {
		return nil, nil
	}
	var buffer [512]byte
	text := binary.AppendUvarint(buffer[:0], uint64(len(hosts)))
	for _, id := range hosts {
		text = appendText(text, string(id))
	}
	for i := range groups {
		g := &groups[i]
		text = strconv.AppendBool(text, g.AtLeast.IsEmpty() && !g.ReservedOnly && !g.NoRevocable)
		text = binary.AppendUvarint(text, uint64(len(g.Attributes)))
		for _, c := range g.Attributes {
			text = appendText(appendText(append(text, byte(c.By), byte(c.Is)), c.Name), c.Value)
		}
	}
	if m := q.matchOf[string(text)]; m != nil {
		return m, nil
	}
	f, err := newFilter(groups, hosts)
	if err != nil {
		return nil, err
	}
	return &match{text: string(text), filter: f}, nil
}

func appendText(to []byte, text string) []byte {
	return append(binary.AppendUvarint(to, uint64(len(text))), text...)
}

func newFilter(groups []offer.ConstraintGroup, hosts []offer.AgentID) (f filter, err error) {
	if slices.Contains(hosts, "") {
		return f, fmt.Errorf("Job.Hosts has an empty id; leave it out: %w", ErrJob)
	}
	if len(hosts) > 0 {
		f.hosts, f.sorted = slices.Clone(hosts), slices.Compact(slices.Sorted(slices.Values(hosts)))
	}
	if len(groups) == 0 {
		return f, nil
	}
	f.groups = cloneGroups(groups)
	f.compiled, err = offer.NewMatch(f.groups)
	switch {
	case errors.Is(err, offer.ErrTooMany):
		err = fmt.Errorf("%w: %w, or list the agents in Job.Hosts", ErrJob, err)
	case err != nil:
		err = fmt.Errorf("%w: %w", ErrJob, err)
	}
	return f, err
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
		m.passes.Drop(g.index)
		if m.allows(&g.spec) {
			m.passes.Add(g.index)
		}
	}
	return m.passes.Has(g.index)
}

// forgetAgent makes all matches look at the agent with this index again.
func (q *Queue) forgetAgent(index int32) {
	for _, m := range q.matchOf { // any order: each forgets one bit
		m.known.Drop(index)
	}
}

package queue

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/proffer-go/proffer/offer"
)

// AgentsNeeded says how many agents of each kind would let the waiting jobs start, if no running job ended. It is for
// autoscalers. It packs jobs together, and takes the first kind that fits a job. Kinds need no ID, and an invalid kind
// fits no job. A kind without Hostname is none of the hosts that a job names. A kind whose ID is in [Job.Hosts] is that one
// agent for such a job, unless the queue has it already.
//
// It counts only jobs that agents can help: none on hold, and no more than keys, semaphores and limits allow. It does not care which
// agents ask. Guarantees that are idle and not lent count, because other jobs must leave them free. The result is an
// estimate, so call it again when the agents have come. It changes nothing.
func (q *Queue) AgentsNeeded(kinds ...offer.AgentSpec) []int {
	counts := make([]int, len(kinds))
	if len(kinds) == 0 || len(q.jobs) == q.running {
		return counts
	}
	cfg := q.cfg
	cfg.Fill, cfg.Behind, cfg.Pull = Pack, Pass, false
	f := q.forkWith(cfg)
	f.kept.dropAll()
	f.lobby.beginPoll()
	f.endWindows()
	f.updateOffline()
	s := scaler{q: f, kinds: kinds}
	for _, kind := range kinds {
		s.addKind(kind)
	}
	for _, p := range slices.Clone(f.stops.promises) {
		if p.state == earmarked {
			f.stops.revoke(p)
		}
	}
	for _, j := range append(f.inTurns(), f.closedJobs()...) {
		if l := j.keyLine(); l != nil {
			s.placeKey(l)
		} else {
			s.place(j)
		}
	}
	for _, l := range sortedLines(maps.Keys(f.lobby.skipping)) { // their keys may be full only for later jobs
		s.placeKey(l)
	}

	for _, g := range s.needed {
		counts[g.kind]++
	}
	return counts
}

// inTurns returns the jobs in lanes: the first of each role, then the second, and so on.
func (q *Queue) inTurns() (list []*job) {
	var lines [][]*job
	q.eachLeaf(false, func(t *team) bool {
		var line []*job
		for _, l := range t.lanes {
			for n := l.jobs.First; n != nil; n = n.Next() {
				line = append(line, n.Item)
			}
		}
		slices.SortFunc(line, func(j, k *job) int { return slices.Compare(j.node.Key[:], k.node.Key[:]) })
		lines = append(lines, line)
		return true
	})
	for turn := 0; len(lines) > 0; turn++ {
		lines = slices.DeleteFunc(lines, func(line []*job) bool { return len(line) <= turn })
		for _, line := range lines {
			list = append(list, line[turn])
		}
	}
	return list
}

// closedJobs returns the jobs that are in the lobby only because of their semaphores.
func (q *Queue) closedJobs() (list []*job) {
	if q.lobby.semaphores.Len() == 0 {
		return nil
	}

	for _, j := range q.waitingJobs() {
		hasKey := j.keyLine() == nil || j.keyLine().open == j
		if hasKey && j.lane == nil && !j.hold {
			list = append(list, j)
		}
	}
	return list
}

// scaler starts the jobs of a copy of a queue, and adds the agents that they need.
type scaler struct {
	q       *Queue
	kinds   []offer.AgentSpec
	samples []*agent // an agent of each kind that is not in the queue; nil: the kind is invalid
	needed  []neededAgent
	added   int
}

// neededAgent is an agent that the scaler has added for a job.
type neededAgent struct {
	id   offer.AgentID
	kind int
}

func (s *scaler) addKind(kind offer.AgentSpec) {
	var sample *agent
	if id, ok := s.add(kind); ok {
		g := s.q.agentOf[id]
		sample = &agent{spec: g.spec, active: g.active, owners: g.owners, gpus: g.gpus, window: g.window, end: g.end}
		sample.empty.copy(&g.empty)
		_ = s.q.RemoveAgent(s.q.now, id) // it was just added
	}
	s.samples = append(s.samples, sample)
}

// add adds an agent of a kind, and reports whether the queue has taken it.
func (s *scaler) add(kind offer.AgentSpec) (offer.AgentID, bool) {
	s.added++
	kind.Hostname = cmp.Or(kind.Hostname, "\x00")           // or patterns would match some of the ids
	kind.ID = offer.AgentID("\x00" + strconv.Itoa(s.added)) // no real agent has such an id
	return kind.ID, s.q.AddAgent(s.q.now, kind) == nil
}

// placeKey places the jobs of a key in their order. That includes those that can start only on new agents.
func (s *scaler) placeKey(l *keyLine) {
	var skipped []*job
	for n := l.waiting.First; n != nil; {
		j := n.Item
		n = n.Next()

		switch {
		case !l.isFullFor(j) && s.placeBefore(j, skipped):
		case !s.q.isSkipped(j):
			return
		case len(skipped) == 0 || !j.isLike(skipped[len(skipped)-1]):
			skipped = append(skipped, j)
		}
	}
}

// placeBefore is like place, for a job that has passed skipped jobs of its key. It avoids the kinds that would make one of these
// possible, because that one would get the key back, and hold up j.
func (s *scaler) placeBefore(j *job, skipped []*job) bool {
	if len(skipped) == 0 {
		return s.place(j)
	}

	samples := slices.Clone(s.samples)
	defer func() { s.samples = samples }()

	isPossible := func(other *job) bool { return !s.q.isSkipped(other) }
	for {
		before := len(s.needed)
		if !s.place(j) {
			return false
		}
		if len(s.needed) == before || !slices.ContainsFunc(skipped, isPossible) {
			return true
		}

		s.q.unstart(j.run)
		s.samples[s.needed[before].kind] = nil
		s.removeAfter(before)
	}
}

// removeAfter removes all but the first n of the needed agents.
func (s *scaler) removeAfter(n int) {
	for _, g := range s.needed[n:] {
		_ = s.q.RemoveAgent(s.q.now, g.id) // it was just added
	}
	s.needed = s.needed[:n]
}

// place starts j if agents can help it, and reports whether it did.
func (s *scaler) place(j *job) bool {
	t := j.ticket()
	switch {
	case j.promise != nil, s.q.shortageOf(j).isLimit():
		return false
	case t == nil:
		return s.findAgents(j)
	case t.IsFull():
		return false
	}

	t.Begin() // whoever has the turn
	hasStarted := s.findAgents(j)
	if !hasStarted {
		t.Undo()
	}
	return hasStarted
}

// findAgents is place for a job that lacks nothing else.
func (s *scaler) findAgents(j *job) bool {
	q := s.q
	if q.startIfFits(j) || s.placeOnNamed(j) {
		return true
	}
	m := j.class.match
	kind := slices.IndexFunc(s.samples, func(g *agent) bool { return s.couldHold(g, j) && (m == nil || m.allows(&g.spec)) })

	before := len(s.needed)
	if s.addUntilStart(j, kind) || s.placeBesideGuarantees(j) {
		return true
	}
	if kind < 0 { // else only the bound on agents has stopped it
		s.removeAfter(before)
	}
	return false
}

// couldHold reports whether a sample, which may be nil, has room for a member of j.
func (s *scaler) couldHold(g *agent, j *job) bool {
	return g != nil && g.active && g.unitsOf(&g.empty, j, 1) > 0 && !g.isDown(s.q.now, s.q.now, j.demand().takes())
}

// placeOnNamed adds the kinds that Job.Hosts names, until j starts. If they are not enough, it adds none.
func (s *scaler) placeOnNamed(j *job) bool {
	q, m := s.q, j.class.match
	if m == nil || m.hosts == nil {
		return false
	}
	before := len(s.needed)
	for i, kind := range s.kinds {
		if !s.couldHold(s.samples[i], j) || !m.allows(&kind) || q.AddAgent(q.now, kind) != nil {
			continue
		}
		s.needed = append(s.needed, neededAgent{kind.ID, i})
		if q.startIfFits(j) || s.placeBesideGuarantees(j) {
			return true
		}
	}
	s.removeAfter(before)
	return false
}

// placeBesideGuarantees starts a job that has room on its own agents, but must leave that room to guarantees. Any agents
// can cover these guarantees instead.
func (s *scaler) placeBesideGuarantees(j *job) bool {
	q := s.q
	if q.shortageOf(j).team != q.root || q.tally(j, freeAgents).fit < j.count() {
		return false
	}
	for short := q.shortageOf(j); short.team == q.root; short = q.shortageOf(j) {
		i := slices.IndexFunc(s.samples, func(g *agent) bool { return g != nil && g.active && g.empty.free.At(short.resource) > 0 })
		if !s.addOne(i) {
			return false
		}
	}
	return q.startIfFits(j)
}

// addUntilStart adds agents of kind i until j starts: for its members, and for the guarantees of other roles.
func (s *scaler) addUntilStart(j *job, i int) bool {
	for s.addOne(i) {
		if s.q.startIfFits(j) {
			return true
		}
	}
	return false
}

// addOne adds and counts an agent of kind i, and reports whether it could. -1 is no kind.
func (s *scaler) addOne(i int) bool {
	if i < 0 {
		return false
	}
	id, ok := s.add(s.samples[i].spec)
	if ok {
		s.needed = append(s.needed, neededAgent{id, i})
	}
	return ok
}

// neededAgents returns the indices of the empty agents that waiting jobs count on.
func (q *Queue) neededAgents() (needed set) {
	empty := slices.DeleteFunc(slices.Clone(q.agents), func(g *agent) bool { return g == nil || !g.active || len(g.places) > 0 })
	for _, t := range q.leaves {
		for _, l := range t.lanes {
			c, short := l.class, q.shortage(t, l.class, l.least, firm)
			if len(empty) == 0 || short.isLimit() {
				continue
			}
			forGuarantees := short.team != nil && q.tally(l.first(), freeAgents).fit >= l.first().count()
			empty = slices.DeleteFunc(empty, func(g *agent) bool {
				holds := g.units(&g.empty, t, l.least.needs(), c.gpus, 1) > 0 && c.match.admits(g) &&
					!g.isDown(q.now, q.now, l.least.takes())
				if holds || forGuarantees && g.empty.free.At(short.resource) > 0 {
					needed.Add(g.index)
				}
				return needed.Has(g.index)
			})
		}
	}
	return needed
}

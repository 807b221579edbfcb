package queue

import (
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue/internal/tree"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file records the changes of agents. agents.go has the calls that cause them.

// cluster has the agents of a queue.
type cluster struct {
	agents       []*agent // by index; nil: unused
	agentOf      map[offer.AgentID]*agent
	rows         []agentRow // by index; see tally
	freeSets     []*freeSet
	unused       []int32
	total        vec                 // of all agents, also the inactive ones
	totals       resource.Quantities // the same for Config.Share
	labelled     map[label]labelled
	sizes        []*size
	sizesVersion uint64 // changes when a size comes or goes
	sizeOf       map[string]*size
	crewsAt      offer.Time        // see reviewCrews
	withOffline  []*agent          // those with devices that are out of use
	windows      tree.Tree[*agent] // agents with a window, by its end

	filesAll bool        // see fileAll
	moved    []*agent    // agents whose entries are outdated
	grown    [128]*agent // the latest agents on which more fits than before; a ring
	grew     uint64      // the number of agents that were added to grown
}

// reviewKeys tells the lobby that g comes, goes or changes.
func (q *Queue) reviewKeys(g *agent, r review) {
	if len(g.owners) > 0 && q.guarantees > 0 { // reservations can change what guarantees leave
		r = anyMayChange
	}
	q.lobby.doubt(r)
}

// resize gives g a new total. The agent must not be entered.
func (q *Queue) resize(g *agent, total resource.Resources) {
	g.room.add(&g.empty, -1)
	g.empty = room{}
	if len(g.places) == 0 { // otherwise its jobs refer to the owners by number
		for _, t := range g.owners {
			t.owns, q.reservers = t.owns-1, q.reservers-1
		}
		g.owners, g.room = nil, room{}
	}
	for e := range total.Items() {
		if e.Kind() == resource.KindScalar && isPlain(e) {
			g.empty.of(q.sourceOf(g, e.Owner())).Add(q.names.Of(e.Name()), int64(e.Quantity()))
		}
	}
	g.empty.of(len(g.owners))
	g.empty.free.Widen(knownNames)
	g.spec.Total = total
	sum := slices.Clone(g.empty.free)
	for _, v := range g.empty.reserved {
		sum.AddTimes(v, 1)
	}
	g.gpus = int(min(sum[gpus]/whole, 1<<30))
	g.withhold(sum)
	g.room.add(&g.empty, 1)
	q.setSize(g, sum)
}

// sourceOf returns the number of the reservations of a role on g, or unreserved.
func (q *Queue) sourceOf(g *agent, owner role.Name) int {
	if owner == "" {
		return unreserved
	}
	t := q.teamFor(owner)
	if !slices.Contains(g.owners, t) {
		g.owners = append(g.owners, t)
		t.owns, q.reservers = t.owns+1, q.reservers+1
	}
	return slices.Index(g.owners, t) + 1
}

// enter adds a new or changed agent to the indexes and ledgers.
func (q *Queue) enter(g *agent) {
	if q.agents[g.index] == g { // or it was removed
		q.addEntries(g)
		q.countAgent(g, 1)
	}
	q.touch(g)
	q.invalidate(g)
	q.kept.reconsider()
}

// leave undoes enter, before the agent changes.
func (q *Queue) leave(g *agent) {
	g.dropEntries()
	q.countAgent(g, -1)
	for _, p := range g.places {
		q.stops.doubt(p.run)
	}
}

// countAgent adds an agent to the ledgers if sign is 1, and removes it if sign is -1.
func (q *Queue) countAgent(g *agent, sign int64) {
	ifActive := int64(0)
	if g.active {
		ifActive = sign
	}
	q.free[installed].AddTimes(g.empty.free, sign)
	q.free[idle].AddTimes(g.empty.free, ifActive)
	for r, total := range g.empty.free {
		q.free[firm].Add(r, ifActive*max(total-g.bound.At(r), 0))
	}
	for i, owner := range g.owners {
		for t := owner; t != q.root; t = t.parent {
			t.installed.AddTimes(g.empty.reserved[i], sign)
			t.reserved.AddTimes(g.empty.reserved[i], ifActive)
		}
		q.refresh(owner)
		q.ease(owner)
	}
}

func (q *Queue) setWindow(g *agent, w offer.Window) {
	if g.end != nil {
		q.windows.Remove(g.end)
	}
	g.window, g.end = w, nil
	if !w.IsZero() {
		g.end = &tree.Node[*agent]{Item: g, Name: (*string)(&g.spec.ID), Key: key{int64(never)}}
		if w.Duration != offer.Endless {
			g.end.Key[0] = int64(w.Start.Add(w.Duration))
		}
		q.windows.Insert(g.end)
	}
}

// endWindows lets the agents work again whose maintenance is over.
func (q *Queue) endWindows() {
	for isDue(&q.windows, q.now) {
		g := q.windows.First.Item
		q.setWindow(g, offer.Window{})
		q.touch(g)
		q.invalidate(g)
		q.kept.reconsider()
	}
}

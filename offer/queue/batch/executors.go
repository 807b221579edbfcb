package batch

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// executors knows where the executors run that hold resources. A job needs less room there, and its hint must say so. This record
// outlives the lines, because an idle executor stays.
//
// It follows the master's messages, and not the launches. So an offer that lacks a known executor proves that it has ended.
type executors struct {
	session *session
	byAgent map[offer.AgentID]*agentExecutors
	hosts   map[msg.ExecutorID][]offer.AgentID // sorted; hints share the lists, so they are never edited
	ofRole  map[role.Name]executorSum
	wanted  map[msg.ExecutorID]map[*line]bool // by waiting jobs

	workers int // 0: the master does not say
	pruneAt offer.Time
}

type agentExecutors struct {
	running map[msg.ExecutorID]runningExecutor
	heard   offer.Time
}

// runningExecutor is zero if only an offer has told of it.
type runningExecutor struct {
	role  role.Name
	holds resource.Resources
}

type executorSum struct {
	count int
	holds resource.Quantities
}

func newExecutors(session *session) *executors {
	return &executors{
		session: session,
		byAgent: map[offer.AgentID]*agentExecutors{},
		hosts:   map[msg.ExecutorID][]offer.AgentID{},
		ofRole:  map[role.Name]executorSum{},
		wanted:  map[msg.ExecutorID]map[*line]bool{},
	}
}

func (j *job) hasSizedExecutor() bool {
	return j.task.Executor != nil && !j.task.Executor.Resources.IsEmpty()
}

// want records that jobs of l wait for an executor.
func (es *executors) want(id msg.ExecutorID, l *line) {
	if es.wanted[id] == nil {
		es.wanted[id] = map[*line]bool{}
	}
	es.wanted[id][l] = true
}

// unwant undoes want.
func (es *executors) unwant(id msg.ExecutorID, l *line) {
	delete(es.wanted[id], l)
	if len(es.wanted[id]) == 0 {
		delete(es.wanted, id)
	}
}

// runs records that the master has reported m as running on this executor.
func (es *executors) runs(m *member, id msg.ExecutorID) {
	j, agent := m.attempt.job, m.agent.spec.ID
	if id == "" || !j.hasSizedExecutor() || es.on(agent).running[id].role != "" {
		return
	}

	holds, wasLaunched := m.agent.executors[id]
	if !wasLaunched {
		holds = j.task.Executor.Resources
	}
	es.add(agent, id, runningExecutor{j.Role, holds})

	sum := es.ofRole[j.Role]
	es.ofRole[j.Role] = executorSum{sum.count + 1, sum.holds.Add(holds.Quantities())}
}

// offered compares the record with an offer. It finds the executors of earlier schedulers, and the ends that were missed.
func (es *executors) offered(o *msg.Offer) {
	if len(es.wanted)+len(es.hosts) == 0 {
		return
	}

	there := es.on(o.Agent)
	for id := range there.running { // any order
		if !slices.Contains(o.Executors, id) {
			es.remove(o.Agent, id)
		}
	}

	for _, id := range o.Executors {
		if _, isKnown := there.running[id]; !isKnown && es.wanted[id] != nil {
			es.add(o.Agent, id, runningExecutor{})
		}
	}
}

// on returns the record of an agent that the master has just named.
func (es *executors) on(agent offer.AgentID) *agentExecutors {
	there := es.byAgent[agent]
	if there == nil {
		es.prune()
		there = &agentExecutors{running: map[msg.ExecutorID]runningExecutor{}}
		es.byAgent[agent] = there
	}

	there.heard = es.session.now
	return there
}

// prune forgets the agents whose loss the scheduler has missed.
func (es *executors) prune() {
	now := es.session.now
	if now < es.pruneAt || len(es.byAgent) <= es.workers {
		return
	}

	es.pruneAt = now.Add(time.Hour)
	for id, there := range es.byAgent { // any order
		if now.Sub(there.heard) >= seenLifetime {
			es.agentLost(id)
		}
	}
}

func (es *executors) add(agent offer.AgentID, id msg.ExecutorID, e runningExecutor) {
	es.byAgent[agent].running[id] = e

	if at, isListed := slices.BinarySearch(es.hosts[id], agent); !isListed {
		es.setHosts(id, slices.Insert(slices.Clip(es.hosts[id]), at, agent))
	}
}

func (es *executors) remove(agent offer.AgentID, id msg.ExecutorID) {
	hosts := es.hosts[id]
	at, isListed := slices.BinarySearch(hosts, agent)
	if !isListed {
		return
	}

	e := es.byAgent[agent].running[id]
	delete(es.byAgent[agent].running, id)
	es.setHosts(id, slices.Concat(hosts[:at], hosts[at+1:]))

	if sum := es.ofRole[e.role]; sum.count > 1 {
		es.ofRole[e.role] = executorSum{sum.count - 1, sum.holds.Sub(e.holds.Quantities())}
	} else {
		delete(es.ofRole, e.role)
	}
}

func (es *executors) setHosts(id msg.ExecutorID, hosts []offer.AgentID) {
	es.hosts[id] = hosts
	if len(hosts) == 0 {
		delete(es.hosts, id)
	}

	for l := range es.wanted[id] { // any order: visitDue sorts them
		l.askAnew()
	}
}

func (es *executors) agentLost(agent offer.AgentID) {
	if there := es.byAgent[agent]; there != nil {
		for id := range there.running { // any order
			es.remove(agent, id)
		}
	}
	delete(es.byAgent, agent)
}

func (es *executors) setWorkers(count int) {
	es.workers = count

	for id := range es.hosts { // any order: visitDue sorts the lines
		for l := range es.wanted[id] {
			l.recheckHint()
		}
	}
}

// lackingWorkers returns how many workers are not among these hosts. If that is unknown, it is at least 1.
func (es *executors) lackingWorkers(hosts []offer.AgentID) int {
	if es.workers == 0 {
		return len(es.byAgent) - len(hosts) + 1
	}
	return max(es.workers, len(es.byAgent)) - len(hosts)
}

// startedWith returns the resources of an executor on g, if the line's role has started it.
func (g *agent) startedWith(id msg.ExecutorID) (_ resource.Resources, isKnown bool) {
	there := g.line.all.executors.byAgent[g.spec.ID]
	if holds, isKnown := g.executors[id]; isKnown || there == nil {
		return holds, isKnown
	}

	e := there.running[id]
	return e.holds, e.role == g.line.role
}

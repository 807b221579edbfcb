package runs

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/jobs/accounting"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// This file stores the node names of the agents that have commands' volumes, and follows those agents to their new ids.

const (
	// nodesPrefix and the name of a run are the key of run.nodes. As with peakPrefix, older releases leave it alone. A new field of a
	// fate would make them set the run aside after a rollback.
	nodesPrefix = accounting.Prefix + "nodes-"
	// homeInterval is the shortest time between a framework's reads of all agents.
	homeInterval = 2 * time.Second
)

// loadNodes gives the runs their node names. It removes those of runs that an older release has removed.
func (s *Service) loadNodes(data map[string][]byte) {
	for key, text := range data { // any order: each has another run
		name, ok := strings.CutPrefix(key, nodesPrefix)
		if !ok || s.setAside[parseID(name)].cause != nil {
			continue
		}
		if r := s.runs[parseID(name)]; r == nil || json.Unmarshal(text, &r.nodes) != nil {
			s.journal.put(key, nil)
		}
	}
}

func (s *Service) removeNodes(r *run) {
	if r.nodes != nil {
		s.journal.put(nodesPrefix+r.name(), nil)
	}
}

// hasHomes reports whether the later attempts of a command stay on the agent of its first.
func (r *run) hasHomes() bool { return r.repeats() && r.Spec.Nodes <= 1 && r.Spec.hasVolume() }

// homeAt returns what the run knows of an agent.
func (r *run) homeAt(id offer.AgentID) home {
	h := home{Place: Place{Agent: id}, node: r.nodes[id]}
	for _, f := range slices.Backward(r.fates) {
		if f.Agent == id {
			h.Place = f.Place
			break
		}
	}
	return h
}

// homesToCheck returns the agents whose names are missing, or for which commands may wait in vain. A healthy run has none.
func (r *run) homesToCheck() []offer.AgentID {
	if r.live == nil || !r.hasHomes() {
		return nil
	}

	ids := r.live.AbsentAgents()
	for _, position := range slices.Concat(r.paused(), r.positions(r.launched, Launched, Running)) {
		f := r.fate(position)
		id := cmp.Or(f.Attempts.Home, f.Agent)
		if id != "" && (f.isPaused() || r.nodes[id] == "") {
			ids = append(ids, id)
		}
	}

	slices.Sort(ids)
	return slices.Compact(ids)
}

// checkHomes asks the master for its agents, if a run needs that.
func (x *session) checkHomes() {
	fw, cfg := x.framework, &x.framework.service.cfg
	if !x.begun || x.checkingHomes || cfg.Now() < x.nextHomeCheck {
		return
	}

	// Choose the ids first: the answer says nothing about an agent that registers after it.
	wanted := map[*run][]offer.AgentID{}
	for _, r := range fw.runs {
		if ids := r.homesToCheck(); len(ids) > 0 {
			wanted[r] = ids
		}
	}
	if len(wanted) == 0 {
		return
	}

	x.checkingHomes = true
	x.nextHomeCheck = cfg.Now().Add(homeInterval)
	cfg.Ask(fw.Principal, msg.GetAgents{}, func(result master.Result) {
		all, _ := result.(master.AgentsResult) // after an error, no agent is found
		x.do(func() {
			x.checkingHomes = false
			for _, r := range fw.runs {
				r.followHomes(wanted[r], all)
			}
		})
	})
}

// followHomes looks for agents under their old or new ids.
func (r *run) followHomes(ids []offer.AgentID, all master.AgentsResult) {
	for _, old := range ids {
		id := r.homeAt(old).find(all, &r.Spec.Spec)
		if id == "" || r.live == nil {
			continue
		}

		if id != old {
			r.moveHome(old, id)
		}
		at := slices.IndexFunc(all.Agents, func(a master.AgentRow) bool { return a.Info.ID == id })
		r.storeNode(id, all.Agents[at].Node)
	}
}

// moveHome lets the commands that wait for an agent wait for its new id.
func (r *run) moveHome(old, id offer.AgentID) {
	live := r.live
	live.GiveUpAgent(old)

	for _, position := range r.paused() {
		f := r.fate(position)
		if f.Attempts.Home != old {
			continue
		}

		f.Attempts.Home = id
		r.set(position, f)
		live.Redirect(position, id)
		if r.Restart { // the timer of its pause was for the old fate
			r.restartLater(position)
		}
	}
}

// storeNode stores the name of an agent, and forgets the agents that no fate has.
func (r *run) storeNode(id offer.AgentID, node msg.Node) {
	if r.nodes[id] == node {
		return
	}

	inUse := map[offer.AgentID]bool{}
	for _, f := range r.fates {
		inUse[f.Agent], inUse[f.Attempts.Home] = true, true
	}
	maps.DeleteFunc(r.nodes, func(id offer.AgentID, _ msg.Node) bool { return !inUse[id] })

	if r.nodes == nil {
		r.nodes = map[offer.AgentID]msg.Node{}
	}
	r.nodes[id] = node
	r.framework.service.journal.put(nodesPrefix+r.name(), func() []byte { return encode(r.nodes) })
}

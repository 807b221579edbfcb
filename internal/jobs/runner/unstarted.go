package runner

import (
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

// Package batch lets a command that did not start wait again, and avoids the agents that were at fault. This file decides when to give up:
// when too few other agents suit the command, or when so many agents could not start it that the command itself is probably wrong.

const (
	enoughAgents = 3  // that could not start a command
	mostAgents   = 30 // the same, if other agents have started commands of its run
	// agentListAge is how long the master's list of agents is used.
	agentListAge = 2 * time.Second
)

// returned handles a command that did not start, and that waits in the queue again.
func (s *Scheduler) returned(id queue.JobID, last msg.TaskStatus, avoids []offer.AgentID) {
	c := s.jobs[id]
	r, blamed := c.run, len(avoids) > len(c.avoids)
	defer s.refill()
	defer r.fill()
	c.showEnd(last)
	c.avoids = avoids

	awaitsVolume := r.mayAwaitVolume(c)
	if c.Killed || blamed && !awaitsVolume && r.isHopeless(c) {
		_ = s.Cancel(id) // an error: Kill has cancelled it already
		r.giveUp(c)
		return
	}
	s.setLaunched(c, false)
	if r.halted {
		r.drop(c)
	}
	r.Listener.Returned(c)
	if r.halted {
		return
	}

	if awaitsVolume { // a new job, because the queue would keep this one off the agent for good
		r.drop(c)
		r.Again(c.Position, c.Attempt)
		return
	}

	r.steer(c)
	if len(avoids) > 0 {
		s.agents.avoiding[id] = c
		s.refreshAgents()
		s.tickLater()
	}
}

// isHopeless reports whether it is known by now that no other agent will start a command.
func (r *Run) isHopeless(c *Command) bool {
	agents := &r.s.agents
	return r.triedEnough(c) || agents.fresh(r.s.now()) && !agents.suffice(c)
}

// giveUp ends a command that no agent has started. If other commands have succeeded, the fault is probably not with those agents.
func (r *Run) giveUp(c *Command) {
	if len(r.succeededOn) > 0 {
		for _, id := range c.avoids {
			r.forget(id)
		}
	}
	r.end(c)
}

// triedEnough reports whether a command is probably wrong. It is not if only other agents have started commands of its run: broken
// agents have the most room, so they get each command first.
func (r *Run) triedEnough(c *Command) bool {
	hasStarted := func(id offer.AgentID) bool { return r.startedOn[id] }
	return len(c.avoids) >= mostAgents || len(c.avoids) >= enoughAgents && (len(r.startedOn) == 0 || slices.ContainsFunc(c.avoids, hasStarted))
}

// agentList is what a scheduler knows of the master's agents. Offers do not show the agents that are busy.
type agentList struct {
	ask      AskAgents
	all      master.AgentsResult
	told     bool       // false: the master has refused, or has not answered
	answered offer.Time // 0: never
	asking   bool
	avoiding map[queue.JobID]*Command
}

func (l *agentList) fresh(now offer.Time) bool {
	return l.answered != 0 && now.Sub(l.answered) < agentListAge
}

// suffice reports whether c could run on the agents that it does not avoid.
func (l *agentList) suffice(c *Command) bool {
	ids := c.run.suitableAgents(l.all)
	if !l.told {
		ids = slices.Collect(maps.Keys(c.run.s.used))
	}
	ids = slices.DeleteFunc(ids, func(id offer.AgentID) bool { return slices.Contains(c.avoids, id) || c.Only != "" && c.Only != id })
	return len(ids) >= max(c.run.Nodes, 1)
}

// refreshAgents asks for the list of agents if it is old. Then it fails each waiting command that has too few agents left to try.
func (s *Scheduler) refreshAgents() {
	l := &s.agents
	if l.asking || s.host == nil || l.fresh(s.now()) {
		return
	}
	l.asking = true
	l.ask(func(all master.AgentsResult, ok bool) {
		l.all, l.told, l.answered, l.asking = all, ok, s.now(), false
		for _, id := range slices.Sorted(maps.Keys(l.avoiding)) {
			if c := l.avoiding[id]; c != nil && !c.launched && !l.suffice(c) {
				_ = s.Cancel(id) // it waits, so the queue knows it
				c.run.giveUp(c)
				c.run.fill()
			}
		}
		s.reviewAll()
	})
}

// suitableAgents returns the agents that could run a command if they were empty. One that is away may return.
func (s *Spec) suitableAgents(all master.AgentsResult) (ids []offer.AgentID) {
	match, err := offer.NewMatch(s.constraints())
	amounts := s.amounts()
	add := func(a msg.AgentInfo, total resource.Resources) {
		total = total.AllocatableTo(s.Role)
		suits := total.ContainsQuantities(amounts) && s.hasPort(total) && (len(s.attributes()) == 0 || err == nil &&
			match.Allows(offer.AgentSpec{Hostname: a.Hostname, Region: a.Domain.Region, Zone: a.Domain.Zone, Attributes: a.Attributes}))
		if suits && s.HasVolumesIn(total) {
			ids = append(ids, a.ID)
		}
	}
	for _, a := range all.Agents {
		if !a.Deactivated && a.Drain == nil {
			add(a.Info, a.Total)
		}
	}
	for _, a := range all.Recovered {
		add(a.Info, a.Info.Resources)
	}
	return ids
}

// HasVolumesIn reports whether an agent's resources have a volume for each that a command needs.
func (s *Spec) HasVolumesIn(total resource.Resources) bool {
	for v := range s.Needs.PersistentVolumes().Items() {
		hasID := func(r resource.Resource) bool { return r.Disk.Persistence.ID == v.VolumeID() }
		if total.PersistentVolumes().AllocatableTo(s.Role).Filter(hasID).IsEmpty() {
			return false
		}
	}
	return true
}

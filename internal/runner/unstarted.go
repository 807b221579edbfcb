package runner

import (
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/builtin"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

// A command that provably did not start waits again. If its agent was at fault, it avoids that agent. It fails with the cause when no
// other agent suits it, or when so many agents could not start it that the command itself is probably wrong.

const (
	enoughAgents = 3  // that could not start a command
	mostAgents   = 30 // the same, if other agents have started commands of its run
	// agentListAge is how long the master's list of agents is used.
	agentListAge = 2 * time.Second
	// agentAttribute is added to offers, because constraints cannot name an agent, and host names need not be unique.
	agentAttribute = "proffer/agent"
)

// neverStarted reports whether a last status proves that the command did not start. Package batch knows the proofs for lost launches.
func neverStarted(s msg.TaskStatus) bool {
	switch s.Reason {
	case msg.ReasonContainerLaunchFailed, msg.ReasonTaskKilledDuringLaunch, msg.ReasonTaskUnauthorized:
		return true
	}
	return s.State == msg.TaskDropped && s.Reason == msg.ReasonAgentDraining || builtin.HasLabel(s.Labels, builtin.UnstartedLabel)
}

// agentAtFault reports whether the agent would probably fail to start the command again. An executor that has ended may only mean that
// its agent was stopped.
func agentAtFault(c *Command) bool {
	s := c.Status
	return s.State == msg.TaskError ||
		s.State == msg.TaskFailed && (s.Reason == "" || s.Reason == msg.ReasonContainerLaunchFailed || c.Tries >= enoughAgents)
}

// takeBack handles a command that did not start, and that the queue no longer has.
func (s *Scheduler) takeBack(c *Command, last msg.TaskStatus) {
	r := c.run
	if c.Status = last; agentAtFault(c) {
		c.avoids = append(c.avoids, c.On.Agent)
		if r.triedEnough(c) || s.agents.fresh(s.now()) && !s.agents.haveOneFor(c) {
			r.end(c)
			return
		}
	}
	r.remove(c)
	if !r.halted {
		r.submit(c)
	}
	r.Listener.Returned(c)
	if !r.halted && len(c.avoids) > 0 {
		s.agents.avoiding[c.job] = c
		s.watchAgents()
	}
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
	watching bool       // a question or its timer is pending
	avoiding map[queue.JobID]*Command
}

func (l *agentList) fresh(now offer.Time) bool {
	return l.answered != 0 && now.Sub(l.answered) < agentListAge
}

// haveOneFor reports whether an agent that c does not avoid could run it.
func (l *agentList) haveOneFor(c *Command) bool {
	untried := func(id offer.AgentID) bool { return !slices.Contains(c.avoids, id) }
	if !l.told {
		return slices.ContainsFunc(slices.Collect(maps.Keys(c.run.s.used)), untried)
	}
	return slices.ContainsFunc(c.run.suitableAgents(l.all), untried)
}

// watchAgents fails the waiting commands for which no agent is left, now and whenever the list has aged.
func (s *Scheduler) watchAgents() {
	l := &s.agents
	if l.watching || len(l.avoiding) == 0 {
		return
	}
	l.watching = true
	l.ask(func(all master.AgentsResult, ok bool) {
		l.all, l.told, l.answered = all, ok, s.now()
		for _, id := range slices.Sorted(maps.Keys(l.avoiding)) {
			if c := l.avoiding[id]; c != nil && !c.launched && !l.haveOneFor(c) {
				_ = s.Cancel(id)
				c.run.end(c)
				c.run.fill()
			}
		}
		s.host.After(agentListAge, func() {
			l.watching = false
			s.watchAgents()
		})
	})
}

// suitableAgents returns the agents that could run a command if they were empty. One that is away may return.
func (s *Spec) suitableAgents(all master.AgentsResult) (ids []offer.AgentID) {
	match, err := offer.NewMatch(s.constraints())
	amounts := s.Needs.Filter(func(r resource.Resource) bool { return !r.IsPersistentVolume() }).Quantities()
	add := func(a msg.AgentInfo, total resource.Resources) {
		total = total.AllocatableTo(s.Role)
		suits := total.ContainsQuantities(amounts) && (len(s.On) == 0 || err == nil &&
			match.Allows(offer.AgentSpec{Hostname: a.Hostname, Region: a.Domain.Region, Zone: a.Domain.Zone, Attributes: a.Attributes}))
		for v := range s.Needs.PersistentVolumes().Items() {
			suits = suits && !total.Filter(func(r resource.Resource) bool { return r.IsPersistentVolume() && r.Disk.Persistence.ID == v.VolumeID() }).IsEmpty()
		}
		if suits {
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

func withAgentAttribute(offers []msg.Offer) []msg.Offer {
	offers = slices.Clone(offers)
	for i, o := range offers {
		own := resource.Attribute{Name: agentAttribute, Kind: resource.KindText, Text: "id-" + string(o.Agent)}
		if all, err := resource.NewAttributes(slices.AppendSeq([]resource.Attribute{own}, o.Attributes.All())...); err == nil {
			offers[i].Attributes = all
		}
	}
	return offers
}

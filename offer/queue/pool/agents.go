package pool

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

// agent is an agent of the queue. A removed agent stays there, inactive and without resources, until the attempts on it
// have ended. So their jobs still hold their other agents, their keys and their quota.
type agent struct {
	askers  []*waiter         // the calls of Next that wait, oldest first; the queue has their number
	jobs    map[*job]struct{} // those that run with a member here
	removed bool
}

// agent returns an agent that was added and not removed.
func (p *Pool) agent(id offer.AgentID) (*agent, error) {
	switch g := p.agents[id]; {
	case g == nil:
		return nil, fmt.Errorf("agent %q: %w", id, offer.ErrUnknownAgent)
	case g.removed:
		return nil, fmt.Errorf("agent %q was removed: %w", id, offer.ErrUnknownAgent)
	default:
		return g, nil
	}
}

// changeAgent is like change, for an agent that was added and not removed.
func (p *Pool) changeAgent(id offer.AgentID, f func(now offer.Time, g *agent) error) error {
	return p.change(func(now offer.Time) error {
		g, err := p.agent(id)
		if err != nil {
			return err
		}
		return f(now, g)
	})
}

// AddAgent adds an agent; see queue.Queue.AddAgent. If it was removed before, attempts that have not ended since still
// hold their resources on it.
func (p *Pool) AddAgent(s offer.AgentSpec) error {
	var misspelt []misspelling
	err := p.change(func(now offer.Time) error {
		if err := p.addAgent(now, s); err != nil {
			return err
		}

		misspelt = p.quotaNames.noteAgents(s.Total)
		p.recheckCalls()
		return nil
	})

	logMisspellings(misspelt)
	return err
}

func (p *Pool) addAgent(now offer.Time, s offer.AgentSpec) error {
	if g := p.agents[s.ID]; g != nil && g.removed {
		return p.replace(now, g, s)
	}

	err := p.queue.AddAgent(now, s)
	if err == nil {
		p.agents[s.ID] = &agent{jobs: map[*job]struct{}{}}
	}
	return err
}

// replace adds an agent that still has jobs since its removal. Any part of s may have changed, so the queue gets a new
// agent. The jobs are restored there with the devices that they use.
func (p *Pool) replace(now offer.Time, g *agent, s offer.AgentSpec) error {
	// An error must change nothing. An empty queue checks s itself, and UpdateAgent the limits of the whole pool.
	empty, _ := queue.New(queue.Config{})
	if err := empty.AddAgent(now, s); err != nil {
		return err
	}
	if err := p.queue.UpdateAgent(now, s.ID, s.Total); err != nil {
		return err
	}
	var jobs []queue.Status
	for j := range g.jobs {
		st, _ := p.queue.Status(j.id)
		jobs = append(jobs, st)
	}
	slices.SortFunc(jobs, func(a, b queue.Status) int {
		return cmp.Or(cmp.Compare(a.Started, b.Started), cmp.Compare(a.Number, b.Number))
	})
	for _, st := range jobs {
		_ = p.queue.Cancel(now, st.Job.ID)
	}
	_ = p.queue.RemoveAgent(now, s.ID)
	_ = p.queue.AddAgent(now, s)
	for _, st := range jobs {
		_ = p.queue.RestoreStatus(now, st) // the queue has just had it
	}
	g.removed = false
	return nil
}

// RemoveAgent removes an agent, and ends the contexts of the attempts that have a member on it. It does not wait for them.
// Their jobs wait again when their holders call [Pool.Requeue], or when the function of [Pool.Do] returns an error. Calls of
// [Pool.Next] for the agent return [ErrAgentRemoved].
func (p *Pool) RemoveAgent(id offer.AgentID) error {
	return p.changeAgent(id, func(now offer.Time, g *agent) error {
		cause := fmt.Errorf("%w: %s", ErrAgentRemoved, id)
		for _, w := range g.askers {
			w.fail(cause)
		}
		g.askers = nil // the queue's asks no longer count, because the agent stays inactive
		for _, j := range slices.SortedFunc(maps.Keys(g.jobs), func(a, b *job) int { return cmp.Compare(a.id, b.id) }) {
			switch {
			case !p.worksOn(j, id):
			case slices.ContainsFunc(j.start.On, func(on offer.AgentID) bool { return on != id }): // its room there comes free soon
				p.interrupt(now, j, queue.Interrupted, cause)
			default:
				p.interrupt(now, j, 0, cause)
			}
		}
		g.removed = true
		p.recheckCalls()
		if p.dropIfUnused(now, id, g) {
			return nil
		}
		return cmp.Or(p.queue.SetAgentActive(now, id, false), p.queue.UpdateAgent(now, id, resource.Resources{}))
	})
}

// worksOn reports whether a member on this agent has not been reported yet.
func (p *Pool) worksOn(j *job, id offer.AgentID) bool {
	finished := p.finished(j)
	for member, on := range j.start.On {
		if on == id && !slices.Contains(finished, member) {
			return true
		}
	}
	return false
}

// dropIfUnused takes a removed agent out of the queue if it has no more jobs, and reports whether it did.
func (p *Pool) dropIfUnused(now offer.Time, id offer.AgentID, g *agent) bool {
	if !g.removed || len(g.jobs) > 0 {
		return false
	}
	delete(p.agents, id)
	_ = p.queue.RemoveAgent(now, id)
	return true
}

// UpdateAgent changes the resources of an agent. Running jobs stay, even if they use more than that.
func (p *Pool) UpdateAgent(id offer.AgentID, total resource.Resources) error {
	var misspelt []misspelling
	err := p.changeAgent(id, func(now offer.Time, _ *agent) error {
		if err := p.queue.UpdateAgent(now, id, total); err != nil {
			return err
		}

		misspelt = p.quotaNames.noteAgents(total)
		p.recheckCalls()
		return nil
	})

	logMisspellings(misspelt)
	return err
}

// SetAttributes replaces the attributes of an agent. Running jobs stay.
func (p *Pool) SetAttributes(id offer.AgentID, attributes resource.Attributes) error {
	return p.changeAgent(id, func(now offer.Time, _ *agent) error {
		p.recheckCalls()
		return p.queue.SetAttributes(now, id, attributes)
	})
}

// SetAgentActive sets whether jobs may start on an agent. Running jobs stay.
func (p *Pool) SetAgentActive(id offer.AgentID, on bool) error {
	return p.changeAgent(id, func(now offer.Time, _ *agent) error { return p.queue.SetAgentActive(now, id, on) })
}

// SetDeviceActive sets whether jobs may start on one gpu of an agent; see [queue.Queue.SetDeviceActive].
func (p *Pool) SetDeviceActive(id offer.AgentID, device int, on bool) error {
	return p.changeAgent(id, func(now offer.Time, _ *agent) error { return p.queue.SetDeviceActive(now, id, device, on) })
}

// SetWindow plans maintenance for an agent; see queue.Queue.SetWindow.
func (p *Pool) SetWindow(id offer.AgentID, w offer.Window) error {
	return p.changeAgent(id, func(now offer.Time, _ *agent) error { return p.queue.SetWindow(now, id, w) })
}

// Agents lists the agents that were not removed; see [queue.Queue.Agents].
func (p *Pool) Agents() []queue.AgentStatus {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(p.queue.Agents(), func(a queue.AgentStatus) bool { return p.agents[a.Agent.ID].removed })
}

// AgentsNeeded says how many agents of each kind would let the waiting jobs start; see [queue.Queue.AgentsNeeded]. Other
// calls wait only while it copies the queue.
func (p *Pool) AgentsNeeded(kinds ...offer.AgentSpec) []int {
	p.mu.Lock()
	if waiting, _ := p.queue.Counts(); waiting == 0 {
		p.mu.Unlock()
		return make([]int, len(kinds))
	}
	q := p.queue.Fork()
	p.mu.Unlock()
	return q.AgentsNeeded(kinds...)
}

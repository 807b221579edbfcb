package pool

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

// A removed agent stays in the queue, inactive and without resources, until its functions have returned. So their jobs
// still hold their other agents and their quota, and no function runs twice at a time.

// AddAgent adds an agent; see queue.Queue.AddAgent. If it was removed before, functions that have not returned since
// still hold their resources on it.
func (p *Pool) AddAgent(s offer.AgentSpec) error {
	return p.change(func(now offer.Time) error {
		if p.leaving[s.ID] > 0 {
			return p.replace(now, s)
		}
		return p.queue.AddAgent(now, s)
	})
}

// replace adds an agent that is still leaving. The queue cannot change attributes, so it gets a new agent, and the jobs
// are restored with the devices that their functions use. If a job cannot be restored, the agent is refused.
func (p *Pool) replace(now offer.Time, s offer.AgentSpec) error {
	var jobs []queue.Status
	for _, st := range p.queue.Jobs() {
		if slices.Contains(st.On, s.ID) {
			jobs = append(jobs, st)
		}
	}
	q := p.queue.Fork() // an error must change nothing
	for _, st := range jobs {
		_ = q.Cancel(now, st.Job.ID)
	}
	if err := cmp.Or(q.RemoveAgent(now, s.ID), q.AddAgent(now, s)); err != nil {
		return err
	}
	for _, st := range jobs {
		if err := q.RestoreStatus(now, st); err != nil {
			return fmt.Errorf("add agent %q: try again when the functions that still run on it have returned: %w", s.ID, err)
		}
	}
	p.queue = q
	delete(p.leaving, s.ID)
	return nil
}

// RemoveAgent removes an agent, and ends the contexts of the jobs that have a member on it. It does not wait for them.
// Calls of [Pool.Next] for the agent return [ErrAgentRemoved].
func (p *Pool) RemoveAgent(id offer.AgentID) error {
	return p.changeAgent(id, func(now offer.Time) error {
		if err := p.queue.SetAgentActive(now, id, false); err != nil {
			return fmt.Errorf("remove agent %q: %w", id, offer.ErrUnknownAgent)
		}
		cause := fmt.Errorf("%w: %s", ErrAgentRemoved, id)
		for _, reply := range p.askers[id] {
			reply <- answer{err: cause}
		}
		delete(p.askers, id) // the queue's asks no longer count, because the agent stays inactive
		for _, c := range p.calls {
			for _, on := range c.start.On {
				if on == id {
					p.leaving[id]++
					c.interrupt(cause)
				}
			}
		}
		if p.leaving[id] == 0 {
			return p.queue.RemoveAgent(now, id)
		}
		return p.queue.UpdateAgent(now, id, resource.Resources{})
	})
}

// leave notes that a job no longer runs.
func (p *Pool) leave(now offer.Time, c *call) {
	for _, id := range c.start.On {
		if n := p.leaving[id]; n > 1 {
			p.leaving[id]--
		} else if n == 1 {
			delete(p.leaving, id)
			_ = p.queue.RemoveAgent(now, id)
		}
	}
	c.start = queue.Start{}
}

// changeAgent is like change, for an agent that must not have been removed.
func (p *Pool) changeAgent(id offer.AgentID, f func(now offer.Time) error) error {
	return p.change(func(now offer.Time) error {
		if p.leaving[id] > 0 {
			return fmt.Errorf("agent %q was removed: %w", id, offer.ErrUnknownAgent)
		}
		return f(now)
	})
}

// UpdateAgent changes the resources of an agent. Running jobs stay, even if they use more than that.
func (p *Pool) UpdateAgent(id offer.AgentID, total resource.Resources) error {
	return p.changeAgent(id, func(now offer.Time) error { return p.queue.UpdateAgent(now, id, total) })
}

// SetAgentActive sets whether jobs may start on an agent. Running jobs stay.
func (p *Pool) SetAgentActive(id offer.AgentID, on bool) error {
	return p.changeAgent(id, func(now offer.Time) error { return p.queue.SetAgentActive(now, id, on) })
}

// SetWindow plans maintenance for an agent; see queue.Queue.SetWindow.
func (p *Pool) SetWindow(id offer.AgentID, w offer.Window) error {
	return p.changeAgent(id, func(now offer.Time) error { return p.queue.SetWindow(now, id, w) })
}

// AgentsNeeded says how many agents of each kind would let the waiting jobs start; see [queue.Queue.AgentsNeeded].
func (p *Pool) AgentsNeeded(kinds ...offer.AgentSpec) []int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.queue.AgentsNeeded(kinds...)
}

package offer

import (
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/resource"
)

// This file says where the tasks of a shape can run.

// isPossible reports whether a job of s could start if nothing else ran.
func (a *Allocator) isPossible(c *client, s *shape) bool {
	if s.checked != a.keeping.changes {
		s.checked, s.possible = a.keeping.changes, a.agentsSuffice(c, s)
	}
	if !s.possible || s.isGang() && !c.gangs {
		return false
	}
	for n := c.role; n != nil && a.quota.Count > 0; n = n.parent {
		job := a.jobOf(s)
		for i := range job.Len() {
			if x := a.quota.Account(n.index, i); x.Limited && x.Limit < job.Get(i) {
				return false
			}
		}
	}
	return true
}

// agentsSuffice reports whether all members of a job of s fit on the empty agents.
func (a *Allocator) agentsSuffice(c *client, s *shape) bool {
	members := 0
	for g := range a.agents.all() {
		if !a.mayKeep(c, s, g) {
			continue
		}
		if members += s.membersIn(a.usable(c, g.total)); members >= s.Members {
			return true
		}
	}
	return false
}

// jobOf returns the scalars of all members of a job. The agents suffice for s, so they do not overflow.
func (a *Allocator) jobOf(s *shape) amount.Vec {
	unit := a.vecOf(s.Unit)
	return amount.Scaled(&unit, s.Members)
}

// vecOf returns the amounts of q whose names are known scalars.
func (a *Allocator) vecOf(q resource.Quantities) (v amount.Vec) {
	for name, x := range q.All() {
		if i, known := a.sizes.Find(name); known {
			v.Set(i, int64(x))
		}
	}
	return v
}

// findsIn reports whether room has the fixed ports and the volumes of s.
func (s *shape) findsIn(room resource.Resources) bool {
	if len(s.Ports) > 0 {
		has, _ := room.Ranges("ports")
		need, _ := s.ports.Ranges("ports")
		if !has.Contains(need) {
			return false
		}
	}
	return !slices.ContainsFunc(s.Volumes, func(id string) bool { return !hasVolume(room, id) })
}

func hasVolume(r resource.Resources, id string) bool {
	for e := range r.Items() {
		if e.VolumeID() == id {
			return true
		}
	}
	return false
}

// perAgent returns for how many tasks of s room is kept on one agent at most.
func (s *shape) perAgent() int {
	if s.Apart || len(s.Ports)+len(s.Volumes) > 0 {
		return 1
	}
	return amount.MostUnits
}

// mayKeep reports whether a task of s could run on g if nothing were used there.
func (a *Allocator) mayKeep(c *client, s *shape, g *agent) bool {
	return g.offerable && a.hidden(c, g) == 0 && a.fits(c, g, s.Unit, g.total) && (c.constraints == nil || c.constraints.allow(g)) && s.allows(g)
}

// refusesTask reports whether c has refused room for a task of s on g. That room includes the fixed ports of the task.
func (a *Allocator) refusesTask(c *client, s *shape, g *agent) bool {
	if !a.refusals.Refuses(g.index, c.index, nil) {
		return false
	}
	task := a.needed(a.usable(c, g.total), resource.Resources{}, s.Unit)
	return a.refusals.Refuses(g.index, c.index, a.sizes.Bundle(task.Add(s.ports.SubSaturating(task))))
}

// fits reports whether unit fits into the part of b that c could have; b is a part of g.
func (a *Allocator) fits(c *client, g *agent, unit resource.Quantities, b *amount.Bundle) bool {
	r := a.usable(c, b)
	if c.constraints == nil || !c.constraints.narrows {
		return r.ContainsQuantities(unit)
	}
	return slices.ContainsFunc(c.constraints.groups, func(gr *group) bool {
		if !gr.holds(g) {
			return false
		}
		n := a.narrow(gr, a.sizes.Bundle(r)).Res
		return n.ContainsQuantities(unit) && n.ContainsQuantities(gr.AtLeast)
	})
}

// usable returns the part of b that c may have and can handle.
func (a *Allocator) usable(c *client, b *amount.Bundle) resource.Resources {
	if b.Kinds&^amount.Other == 0 {
		return b.Res
	}
	return b.Res.Filter(c.canUse)
}

// canUse reports whether c may have e and can handle it.
func (c *client) canUse(e resource.Resource) bool {
	owner := e.Owner()
	return (owner == "" || c.role.name.IsWithin(owner)) && lacks(amount.KindOf(&e), c.framework.caps) == 0
}

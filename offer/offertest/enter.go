package offertest

import (
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// enter records a command that the allocator has accepted.
func (b *books) enter(c offer.Command) {
	switch c := c.(type) {
	case offer.AddAgent:
		b.agents[c.Agent.ID] = &agentRow{c.Agent, !c.Agent.Inactive}
	case offer.UpdateAgent:
		b.agents[c.Agent].Total = c.Total
	case offer.RemoveAgent:
		delete(b.agents, c.Agent)
		b.drop(on(c.Agent), true)
	case offer.SetAgentActive:
		b.agents[c.Agent].active = c.Active
	case offer.SetAttributes:
		if g := b.agents[c.Agent]; !g.Attributes.Equal(c.Attributes) {
			g.Attributes = c.Attributes
			b.forgive(on(c.Agent))
		}
	case offer.Operate:
		b.convert(c.Agent, c.Op)
	case offer.Whitelist:
		b.hosts = c.Hostnames
	case offer.AddFramework:
		b.frameworks[c.Framework.ID] = &frameworkRow{FrameworkSpec: c.Framework, active: !c.Framework.Inactive}
	case offer.UpdateFramework:
		b.updateFramework(c.Framework)
	case offer.RemoveFramework:
		delete(b.frameworks, c.Framework)
		b.drop(to(c.Framework), true)
	case offer.SetFrameworkActive:
		b.frameworks[c.Framework].active = c.Active
		if !c.Active {
			b.drop(to(c.Framework), false)
		}
	case offer.Suppress:
		f := b.frameworks[c.Framework]
		f.Suppressed = append(slices.Clone(f.Suppressed), f.orAll(c.Roles)...)
	case offer.Revive:
		f := b.frameworks[c.Framework]
		named := func(n role.Name) bool { return slices.Contains(f.orAll(c.Roles), n) }
		f.Suppressed = slices.DeleteFunc(slices.Clone(f.Suppressed), named)
		b.forgive(func(al offer.Allocation) bool { return al.Framework == c.Framework && named(al.Role) })
	case offer.SetHint:
		f := b.frameworks[c.Framework]
		f.hinted = slices.DeleteFunc(f.hinted, func(n role.Name) bool { return n == c.Role })
		if c.Hint != nil {
			f.hinted = append(f.hinted, c.Role)
		}
	case offer.SetQuota:
		b.quota, _ = b.quota.Update(c.Quota, quota.Facts{Force: true}) // the allocator has accepted it
	case offer.Pause:
		b.paused = true
	case offer.Resume:
		b.paused = false
	default:
		b.enterUse(c)
	}
}

// enterUse records a command about offers or used resources.
func (b *books) enterUse(c offer.Command) {
	switch c := c.(type) {
	case offer.Accept:
		o := b.take(c.Offers[0])
		pool, _ := convert(o.Resources, c.Ops)
		b.convert(o.Agent, c.Ops...)
		b.use(of(o), c.Used)
		made := pool.SubSaturating(o.Resources)
		b.refuse(of(o), pool.SubSaturating(c.Used).SubSaturating(made), c.Filter)
	case offer.Decline:
		o := b.take(c.Offers[0])
		b.refuse(of(o), o.Resources, c.Filter)
	case offer.Withdraw:
		b.take(c.Offers[0])
	case offer.Charge:
		b.use(c.Allocation, c.Resources)
	case offer.Release:
		i := slices.IndexFunc(b.uses, func(u use) bool { return u.Allocation == c.Allocation })
		u := &b.uses[i]
		if u.res = u.res.SubSaturating(c.Resources); u.res.IsEmpty() {
			b.uses = slices.Delete(b.uses, i, i+1)
		}
	}
}

func to(id offer.FrameworkID) func(offer.Allocation) bool {
	return func(al offer.Allocation) bool { return al.Framework == id }
}

// orAll returns roles, or all roles of the framework if the list is empty.
func (f *frameworkRow) orAll(roles []role.Name) []role.Name {
	if len(roles) > 0 {
		return roles
	}
	return f.Roles
}

func (b *books) updateFramework(s offer.FrameworkSpec) {
	f := b.frameworks[s.ID]
	old := f.FrameworkSpec
	f.FrameworkSpec = s
	f.hinted = slices.DeleteFunc(f.hinted, func(n role.Name) bool { return !slices.Contains(s.Roles, n) })
	b.forgive(func(al offer.Allocation) bool {
		left := !slices.Contains(s.Roles, al.Role)
		woken := slices.Contains(old.Suppressed, al.Role) && !slices.Contains(s.Suppressed, al.Role)
		return al.Framework == s.ID && (left || woken)
	})
}

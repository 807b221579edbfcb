package queuetest

import (
	"math"
	"slices"

	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// This file computes what a team can expect, from the settings alone. Where the answer depends on the order of events, it expects less.

// partOf returns the largest fraction that a has of any resource.
func (s *setup) partOf(a amounts) (part float64) {
	for r, amount := range a {
		if s.total[r] > 0 {
			part = max(part, amount/s.total[r])
		}
	}
	return part
}

// guarantorOf returns the quota of the nearest role with a guarantee, from team upwards.
func (s *setup) guarantorOf(team role.Name) (nearest quota.Config, found bool) {
	for _, c := range s.cfg.Quota {
		if !c.Guarantees.IsEmpty() && team.IsWithin(c.Role) && (!found || c.Role.IsWithin(nearest.Role)) {
			nearest, found = c, true
		}
	}
	return nearest, found
}

func (s *setup) isGuaranteed(stream Stream) bool {
	_, found := s.guarantorOf(stream.Job.Role)
	return found
}

// limitOf returns the limits of c. A resource without one has an infinite amount.
func (s *setup) limitOf(c quota.Config) amounts {
	a := make(amounts, len(s.names))
	for r, name := range s.names {
		a[r] = math.Inf(1)
		if limit, ok := c.Limits.Get(name); ok {
			a[r] = float64(limit)
		}
	}
	return a
}

// parentOf returns "" for a top-level role.
func parentOf(n role.Name) role.Name {
	if parent, ok := n.Parent(); ok {
		return parent
	}
	return ""
}

// pathTo lists the roles from the top down to team.
func pathTo(team role.Name) (path []role.Name) {
	for ; team != ""; team = parentOf(team) {
		path = slices.Insert(path, 0, team)
	}
	return path
}

// leaveGuarantees takes out of pool what the children of parent are guaranteed, except for one child. The jobs that fill a guarantee
// also need other resources. It takes these out, too, but at most half of the cluster: the other teams do not expect to lose more.
func (s *setup) leaveGuarantees(h history, pool amounts, parent, except role.Name) {
	for _, c := range s.cfg.Quota {
		if parentOf(c.Role) != parent || c.Role == except || c.Guarantees.IsEmpty() {
			continue
		}
		named, taken := s.amountsOf(c.Guarantees), s.amountsOf(c.Guarantees)
		for _, stream := range h {
			if !stream.Job.Role.IsWithin(c.Role) {
				continue
			}
			needs, jobs := s.shapeOf(stream.Job).needs, 0.0
			for r, need := range needs {
				if need > 0 {
					jobs = max(jobs, math.Ceil(named[r]/need))
				}
			}
			for r, need := range needs {
				taken[r] = max(taken[r], min(jobs*need, s.total[r]/2))
			}
		}
		for r := range pool {
			pool[r] = max(pool[r]-taken[r], 0)
		}
	}
}

// poolOf returns what the limits and the guarantees of others leave to a role. At each level of the tree, it keeps only the part that
// partAt returns for the role on that level.
func (s *setup) poolOf(h history, team role.Name, partAt func(parent, child role.Name) float64) amounts {
	pool := slices.Clone(s.total)
	for _, n := range append(pathTo(team), "") { // the last level has the team's own jobs, beside its sub-roles
		parent := team
		if n != "" {
			parent = parentOf(n)
		}
		s.leaveGuarantees(h, pool, parent, n)
		pool.add(pool, partAt(parent, n)-1)
		if i := slices.IndexFunc(s.cfg.Quota, func(c quota.Config) bool { return c.Role == n }); i >= 0 {
			for r, limit := range s.limitOf(s.cfg.Quota[i]) {
				pool[r] = min(pool[r], limit)
			}
		}
	}
	return pool
}

// dueJobs returns how many jobs of a shape fit into the weighted share of a team, if all teams of h are busy.
func (s *setup) dueJobs(h history, team role.Name, p shape) int {
	weightOf := func(n role.Name) float64 {
		if i := slices.IndexFunc(s.cfg.Weights, func(w role.Weight) bool { return w.Role == n }); i >= 0 {
			return s.cfg.Weights[i].Weight
		}
		return 1
	}
	pool := s.poolOf(h, team, func(parent, child role.Name) float64 {
		var rivals []role.Name
		sum := 0.0
		for _, stream := range h {
			path := append(pathTo(stream.Job.Role), "")
			if at := slices.Index(path, parent); parent == "" || at >= 0 {
				rival := path[0]
				if parent != "" {
					rival = path[at+1]
				}
				if !slices.Contains(rivals, rival) {
					rivals, sum = append(rivals, rival), sum+weightOf(rival)
				}
			}
		}
		return weightOf(child) / sum
	})
	part := 1.0
	for r, need := range p.needs {
		if need > 0 {
			part = min(part, pool[r]/max(s.total[r], 1))
		}
	}
	return int(part*float64(p.unreservedRoom) + 1e-9)
}

// isBeyondShare reports whether a job fits neither into the share of its team, nor into its guarantee.
func (s *setup) isBeyondShare(h history, team role.Name, p shape) bool {
	c, guaranteed := s.guarantorOf(team)
	return s.dueJobs(h, team, p) == 0 && (!guaranteed || s.guaranteedJobs(h, c, team, p) == 0)
}

// guaranteedJobs returns how many jobs of a team surely fit into the guarantee of its guarantor c.
func (s *setup) guaranteedJobs(h history, c quota.Config, team role.Name, p shape) int {
	named, own := s.amountsOf(c.Guarantees), s.amountsOf(c.Guarantees)
	for _, child := range s.cfg.Quota {
		if parentOf(child.Role) == c.Role {
			own.add(s.amountsOf(child.Guarantees), -1)
		}
	}
	pool, part := s.poolOf(h, team, func(_, _ role.Name) float64 { return 1 }), 0.0
	for r, need := range p.needs {
		if need > 0 && named[r] > 0 {
			pool[r], part = own[r], max(part, own[r]/max(s.total[r], 1))
		}
	}
	for _, above := range s.cfg.Quota {
		if team.IsWithin(above.Role) {
			for r, limit := range s.limitOf(above) {
				pool[r] = min(pool[r], limit)
			}
		}
	}
	return min(pool.holds(p.needs), int(min(part, 1)*float64(p.unreservedRoom)+1e-9))
}

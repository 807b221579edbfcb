package queuetest

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// This file has the histories that every check plays first, because the random ones never have such jobs.

func (g *generator) fixedHistories() []history {
	list := []history{g.shutOutTeam()}
	for r := range g.names {
		if g.cfg.Share != nil && len(g.kinds) == 0 && g.isBasic(r) {
			list = append(list, g.lopsidedPair(r))
		}
	}
	return list
}

// lopsidedness is how much less of one resource a lopsided job needs. A share of only that resource then breaks the bound mixedShare.
const lopsidedness = 16

// lopsidedPair returns two teams with equal small jobs, except that the first needs little of one resource. It returns nil if the
// machines or the quota allow no such jobs.
func (g *generator) lopsidedPair(little int) (h history) {
	has := slices.MaxFunc(g.machines, func(a, b machine) int { return cmp.Compare(a.all[little], b.all[little]) }).all
	parts := 4.0
	for parts*float64(len(g.machines)) < mostParts {
		parts *= 2
	}
	for i, team := range g.otherTeams(2) { // weights or quota could hide the harm
		needs := map[string]float64{}
		for r, name := range g.names {
			if g.isBasic(r) && has[r] > 0 {
				needs[name] = has[r] / parts / whole
			}
		}
		if i == 0 {
			needs[g.names[little]] /= lopsidedness
		}
		j := queue.Job{Role: team}
		j.Needs, _ = resource.FromAmounts(needs) // a machine has more of each
		if len(needs) < 2 || g.checkKind(j) != nil || !g.canStart(j) {
			return nil
		}
		h = append(h, Stream{Job: j, Runs: time.Hour})
	}
	return h
}

// shutOutTeam returns the history of a team that can start nothing, because all is guaranteed to others, or nil. Only teams that the
// settings name count: their guarantees may divide the whole cluster.
func (g *generator) shutOutTeam() history {
	for _, team := range g.teams {
		isNamed := slices.ContainsFunc(g.cfg.Weights, func(w role.Weight) bool { return w.Role == team }) ||
			slices.ContainsFunc(g.cfg.Quota, func(c quota.Config) bool { return c.Role == team })
		if !isNamed || slices.ContainsFunc(g.teams, func(n role.Name) bool { return n.IsStrictSubroleOf(team) }) {
			continue
		}
		jobs := g.leastJobs(team)
		if slices.ContainsFunc(jobs, func(j queue.Job) bool { return g.startsAlone(g.cfg, j) }) {
			continue
		}
		if i := slices.IndexFunc(jobs, g.isShutOut); i >= 0 {
			return history{{Job: jobs[i], Runs: time.Hour}}
		}
	}
	return nil
}

// leastJobs returns the user's kinds for a team, or else the smallest job for each kind of machine.
func (g *generator) leastJobs(team role.Name) (jobs []queue.Job) {
	for _, kind := range g.kinds {
		if kind.Role == "" || kind.Role == team {
			kind.Role = team
			jobs = append(jobs, kind)
		}
	}
	if len(g.kinds) > 0 {
		return jobs
	}
	for _, m := range slices.CompactFunc(slices.Clone(g.machines), func(a, b machine) bool { return slices.Equal(a.all, b.all) }) {
		basic, all := map[string]float64{}, map[string]float64{}
		for r, name := range g.names {
			if m.all[r] > 0 {
				all[name] = min(m.all[r], math.Ceil(m.all[r]/whole/mostParts)*whole) / whole
			}
			if m.all[r] > 0 && g.isBasic(r) {
				basic[name] = all[name]
			}
		}
		if len(basic) == 0 {
			basic = all
		}
		needs, _ := resource.FromAmounts(basic) // a machine has more of each
		jobs = append(jobs, queue.Job{Role: team, Needs: needs})
	}
	return jobs
}

// isShutOut reports whether only guarantees keep a job off the empty machines.
func (s *setup) isShutOut(j queue.Job) bool {
	without := s.cfg
	without.Quota = slices.Clone(s.cfg.Quota)
	for i := range without.Quota {
		without.Quota[i].Guarantees = resource.Quantities{}
	}
	return !s.startsAlone(s.cfg, j) && s.startsAlone(without, j)
}

func (s *setup) startsAlone(cfg queue.Config, j queue.Job) bool {
	j.ID = "probe"
	q, err := s.newQueue(cfg)
	if err != nil || q.Submit(0, j) != nil {
		return false
	}
	var out queue.Batch
	q.Poll(0, &out)
	return len(out.Start) > 0
}

package queuetest

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

const (
	mostTeams    = 4   // in one history
	mostJobs     = 128 // invented jobs are so large that about this many fill the machines, unless there are more machines
	mostParts    = 32  // the smallest invented job needs this part of a machine
	widestRatio  = 30  // between the run times in one history
	smallJobRoom = 8   // a job is small if the machines have room for this many
)

// generator draws histories.
type generator struct {
	*setup
	teams    []role.Name
	empty    *queue.Queue // says which jobs can never start
	drewJobs bool
	t        *rapid.T
}

func newGenerator(s *setup) *generator {
	g := &generator{setup: s}
	g.empty, _ = s.newQueue(s.cfg) // newSetup has tried that
	if len(s.kinds) == 0 || slices.ContainsFunc(s.kinds, func(j queue.Job) bool { return j.Role == "" }) {
		g.teams = s.teamsOfSettings()
	}
	for _, kind := range s.kinds {
		if kind.Role != "" && !slices.Contains(g.teams, kind.Role) {
			g.teams = append(g.teams, kind.Role)
		}
	}
	return g
}

// namedRoles lists the roles with a weight, a quota or a reservation.
func (s *setup) namedRoles() (named []role.Name) {
	for _, w := range s.cfg.Weights {
		named = append(named, w.Role)
	}
	for _, c := range s.cfg.Quota {
		named = append(named, c.Role)
	}
	named = append(named, s.reservers...)
	slices.Sort(named)
	return slices.Compact(named)
}

// teamsOfSettings lists the roles that the settings name, and one or two others. It leaves out a role that only groups its sub-roles.
func (s *setup) teamsOfSettings() (teams []role.Name) {
	named := s.namedRoles()
	for _, name := range named {
		below := slices.DeleteFunc(slices.Clone(named), func(n role.Name) bool { return !n.IsStrictSubroleOf(name) })
		if len(below) < 2 {
			teams = append(teams, name)
		}
	}
	return append(teams, s.otherTeams(max(3-len(teams), 1))...)
}

// otherTeams returns n roles that the settings do not name.
func (s *setup) otherTeams(n int) (teams []role.Name) {
	named := s.namedRoles()
	for i := 1; len(teams) < n; i++ {
		if name := role.Name(fmt.Sprint("other", i)); !slices.ContainsFunc(named, func(r role.Name) bool { return r.Top() == name }) {
			teams = append(teams, name)
		}
	}
	return teams
}

var coin = rapid.Bool()

// below draws a number from 0 to n-1. It tosses coins, because rapid's numbers prefer small values, and most teams would get few turns.
func (g *generator) below(n int) (x int) {
	for reach := 1; reach < 16*n; reach *= 2 {
		if coin.Draw(g.t, "") {
			x += reach
		}
	}
	return x % n
}

func pick[T any](g *generator, list ...T) T { return list[g.below(len(list))] }

// mix says how much the invented jobs of a history differ.
type mix int

const (
	equalJobs mix = iota // shares can be judged closely
	smallJobs            // at most a quarter of a machine
	anyJobs              // also whole machines and gangs
)

func (g *generator) draw(t *rapid.T) (h history) {
	g.t = t
	sizes := pick(g, equalJobs, smallJobs, smallJobs, anyJobs, anyJobs)
	common := g.invent(sizes)
	unit := max(time.Hour, 2*min(g.cfg.MinRun, longestTime/32)).Round(time.Hour) // jobs outlast MinRun
	times := pick(g, []time.Duration{unit}, []time.Duration{unit, unit, unit / 2, 2 * unit})
	estimate := pick(g, 0, 0, 1.25, 0.5) // none, an upper bound, or too short
	teams := slices.Clone(g.teams)
	for range min(2+g.below(mostTeams-1), len(teams)) {
		i := g.below(len(teams))
		team := teams[i]
		teams = slices.Delete(teams, i, i+1)
		for range pick(g, 1, 1, 1, 2) {
			s := Stream{Job: common, Runs: pick(g, times...)}
			switch {
			case len(g.kinds) > 0:
				s.Job = g.kindFor(team)
			case sizes != equalJobs:
				s.Job = g.invent(sizes)
			}
			if len(g.kinds) == 0 {
				s.Job.Takes = time.Duration(estimate * float64(s.Runs))
			} else if s.Job.Takes > 0 {
				s.Runs = s.Job.Takes / 5 * 4
			}
			isUsersChoice := s.Job.Role != "" // if such a job can never start, that is a finding
			s.Job.Role = team
			if isUsersChoice || g.canStart(s.Job) {
				h = append(h, s)
			}
		}
	}
	if len(g.kinds) == 0 {
		h = g.withoutOutranked(h)
	}
	if len(h) > 0 {
		g.drewJobs = true
		g.drawTimes(h)
	}
	return h
}

// withoutOutranked leaves out the jobs that guarantees may delay for ever, because with them no guarantee would pass. These jobs exceed
// the share of their team, or its guarantee while other jobs use that.
func (g *generator) withoutOutranked(h history) history {
	for i := len(h) - 1; i >= 0; i-- {
		team, p := h[i].Job.Role, g.shapeOf(h[i].Job)
		others := slices.Delete(slices.Clone(h), i, i+1)
		c, guaranteed := g.guarantorOf(team)
		sharesGuarantee := guaranteed && slices.ContainsFunc(others, func(s Stream) bool { return s.Job.Role.IsWithin(c.Role) })
		exceedsShare := slices.ContainsFunc(others, g.isGuaranteed) && g.isBeyondShare(h, team, p)
		if exceedsShare || sharesGuarantee && g.guaranteedJobs(h, c, team, p) == 0 {
			h = others
		}
	}
	return h
}

func (g *generator) kindFor(team role.Name) queue.Job {
	return pick(g, slices.DeleteFunc(slices.Clone(g.kinds), func(j queue.Job) bool { return j.Role != "" && j.Role != team })...)
}

func (g *generator) canStart(j queue.Job) bool {
	j.ID = "probe"
	if g.empty.Submit(0, j) != nil {
		return false
	}
	never := g.empty.Why(j.ID).Never
	return g.empty.Cancel(0, j.ID) == nil && !never
}

// isBasic reports whether every invented job needs a resource, if its machine has it.
func (s *setup) isBasic(r int) bool {
	return slices.Contains([]string{"cpus", "mem", "disk"}, s.names[r])
}

// invent returns a job that needs a part of some machine. It needs its other resources in about the proportions of that machine.
func (g *generator) invent(sizes mix) queue.Job {
	has := pick(g, g.machines...).all
	parts := pick(g, 4.0, 8, 8, 8, 8, 16, mostParts)
	if sizes == anyJobs {
		parts = pick(g, 1.0, 1, 2, 4, 8, 8)
	}
	parts = min(parts, max(math.Floor(mostJobs/float64(len(g.machines))), 1))

	// Only some jobs need gpus or other resources, and then these decide the size.
	var wanted []int
	for r, amount := range has {
		if amount > 0 && (g.isBasic(r) || g.below(3) > 0) {
			wanted = append(wanted, r)
		}
	}
	if len(wanted) == 0 {
		wanted = append(wanted, slices.IndexFunc(has, func(amount float64) bool { return amount > 0 }))
	}
	lead := wanted[max(slices.IndexFunc(wanted, func(r int) bool { return !g.isBasic(r) }), 0)]
	wholeUnits := func(r int, part float64) float64 { return min(math.Ceil(has[r]*part/whole-1e-9)*whole, has[r]) }
	part := wholeUnits(lead, 1/parts) / has[lead]
	var needs []resource.Resource
	for _, r := range wanted {
		factor := 1.0
		switch {
		case r == lead:
		case g.names[r] == "cpus":
			factor = pick(g, 0.25, 0.25, 0.25, 0.5, 1, 1, 2)
		case g.names[r] == "mem" && g.isBasic(lead):
			factor = pick(g, 0.5, 1, 2)
		default:
			factor = pick(g, 0.5, 1)
		}
		amount := resource.Scalar(wholeUnits(r, part*factor))
		needs = append(needs, resource.Resource{Name: g.names[r], Kind: resource.KindScalar, Scalar: amount})
	}
	j := queue.Job{}
	j.Needs, _ = resource.New(needs...) // a machine has more of each
	if sizes == anyJobs && g.below(4) == 0 {
		j.Count = 1 + g.below(min(max(g.shapeOf(j).room, 1), max(len(g.machines), 4)))
	}
	return j
}

// drawTimes decides when the jobs of each stream come.
func (g *generator) drawTimes(h history) {
	longest := min(slices.MaxFunc(h, func(a, b Stream) int { return cmp.Compare(a.Runs, b.Runs) }).Runs, longestTime)
	longest = max(longest, widestRatio*time.Second)
	stopTakes := time.Duration(0)
	if g.cfg.Reclaim != 0 {
		stopTakes = pick(g, 0, longest/60).Truncate(time.Second)
	}
	for i := range h {
		s := &h[i]
		if runs := min(max(s.Runs, longest/widestRatio), longest); runs != s.Runs {
			s.Runs, s.Job.Takes = runs, min(s.Job.Takes, 1)*runs/4*5
		}
		s.StopTakes = stopTakes
		if i > 0 {
			s.From = pick(g, 0, longest/2, longest).Truncate(time.Second)
		}
	}
	if len(h) > 1 && g.below(3) == 0 {
		g.makeVisitor(h, longest)
	}
}

// makeVisitor lets the jobs of the last stream come in bursts. The bursts are such that a sound queue loses less than half of the work.
func (g *generator) makeVisitor(h history, longest time.Duration) {
	s := &h[len(h)-1]
	part := 0.25 // of the cluster
	if c, ok := g.guarantorOf(s.Job.Role); ok {
		part = max(part, g.partOf(g.amountsOf(c.Guarantees)))
	}
	s.Burst = max(int(min(part, 1)*float64(g.shapeOf(s.Job).room)), 1)
	s.From, s.Every = (longest / 2).Truncate(time.Second), min(4*longest, longestTime)
	switch {
	case h[len(h)-2].Job.Role == s.Job.Role:
		if len(g.kinds) == 0 {
			s.Job.Priority = 1
		}
	case !slices.ContainsFunc(h, func(s Stream) bool { return g.shapeOf(s.Job).room < smallJobRoom }) && g.below(2) == 0:
		s.Every = (longest / 2).Truncate(time.Second)
		if len(g.kinds) == 0 {
			s.Runs, s.Job.Takes = longest/12, min(s.Job.Takes, 1)*longest/6
		}
	}
}

package batch

import (
	"cmp"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
)

// This file records what a role has asked the master for, and converts shapes for a hint. ask.go decides when to ask.

// asked records what a line has told the master.
type asked struct {
	known      bool // false: the master may have a hint or a suppression from before
	suppressed bool
	hint       offer.Hint // the last one; zero: none
	hinted     offer.Time // when it was sent
	goodUntil  offer.Time // hint is good enough until then, unless the jobs change
	refused    bool       // offers were refused since the last Revive
	revived    offer.Time
	reviveAt   offer.Time

	since offer.Time // jobs have been waiting since then
}

func (a *asked) forget() { a.known, a.reviveAt = false, never }

// recheckHint makes the next step compute the hint again.
func (l *line) recheckHint() {
	l.asked.goodUntil = 0
	l.touch()
}

// askAnew is like recheckHint, and also ends the line's refusals.
func (l *line) askAnew() {
	l.recheckHint()
	l.asked.reviveWithin(reviveForNew)
}

func (a *asked) reviveWithin(gap time.Duration) { a.reviveAt = min(a.reviveAt, a.revived.Add(gap)) }

// hintFor describes the jobs like j, without their numbers. Offers have their volumes in any case.
func hintFor(j *job) offer.Shape {
	volumes := j.needs.PersistentVolumes()
	named := amountsOf(volumes).Add(certainPorts(j.size))
	h := offer.Shape{Unit: j.size.Filter(func(name string, _ resource.Scalar) bool { return named.Get(name) == 0 })}
	h.ID = j.shapeID()
	h.TimeLimit, h.Service = j.timeLimit, j.service
	h.Constraints, h.Hosts, h.Avoid = forMaster(j.Constraints)
	if len(j.Hosts) > 0 {
		h.Hosts = j.Hosts
	} else if j.hasMixedHosts() {
		h.Hosts = j.hostIDs
	}
	h.Prefer = sendable(j.Prefer)
	if e := j.task.Executor; j.Count > 1 && (j.Apart || e == nil || e.Resources.IsEmpty()) { // else its members differ in size
		h.Members, h.Apart = j.Count, j.Apart
	}
	for name := range certainPorts(j.size).All() {
		n, _ := portOf(name)
		h.Ports = append(h.Ports, uint16(n))
	}
	for e := range volumes.Items() {
		h.Volumes = append(h.Volumes, e.VolumeID())
	}
	return h
}

// sendable returns the first groups of a Job.Prefer, as far as a master accepts them. A bad one would spoil the hint for all jobs of the role.
func sendable(prefer []offer.ConstraintGroup) []offer.ConstraintGroup {
	isGarbled := func(c offer.Constraint) bool { return !utf8.ValidString(c.Name) || !utf8.ValidString(c.Value) }
	for ; len(prefer) > 0; prefer = prefer[:len(prefer)-1] {
		hasGarbled := slices.ContainsFunc(prefer, func(g offer.ConstraintGroup) bool { return slices.ContainsFunc(g.Attributes, isGarbled) })
		if _, err := offer.NewMatch(prefer); err == nil && !hasGarbled {
			return prefer
		}
	}
	return nil
}

// forMaster replaces the constraints on agentAttribute, which a master does not know, by lists of agents. They may allow more agents.
func forMaster(groups []offer.ConstraintGroup) (others []offer.ConstraintGroup, hosts, avoid []offer.AgentID) {
	anyHost, anyAttributes := false, false
	for i, g := range withoutNamesAsIDs(groups) {
		var rest offer.ConstraintGroup
		ids := map[offer.Predicate][]offer.AgentID{}
		for _, c := range g.Attributes {
			if c.Name == agentAttribute {
				ids[c.Is] = append(ids[c.Is], agentOf(c))
			} else {
				rest.Attributes = append(rest.Attributes, c)
			}
		}
		if i == 0 {
			avoid = ids[offer.NotEquals]
		} else {
			avoid = slices.DeleteFunc(avoid, func(id offer.AgentID) bool { return !slices.Contains(ids[offer.NotEquals], id) })
		}
		others, hosts = append(others, rest), append(hosts, ids[offer.Equals]...)
		anyHost, anyAttributes = anyHost || ids[offer.Equals] == nil, anyAttributes || rest.Attributes == nil
	}
	if anyHost {
		hosts = nil
	}
	if anyAttributes {
		others = nil
	}
	return others, hosts, avoid
}

// inOrder compares shapes like the queue compares their first jobs. But suspects come first.
func inOrder(a, b *shape) int {
	x, _ := a.jobs.Min()
	y, _ := b.jobs.Min()
	return cmp.Or(cmp.Compare(b.suspicion, a.suspicion), jobOrder(x, y))
}

func jobOrder(a, b *job) int { return cmp.Or(cmp.Compare(b.Priority, a.Priority), byNumber(a, b)) }

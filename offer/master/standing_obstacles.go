package master

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master/internal/explain"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// A person waits for msg.Standing.Obstacles, so a review follows soon after a change. The pause after it grows with its work.
const (
	obstaclesDelay = 20 * time.Millisecond // most tasks have started by then
	shortestPause  = 50 * time.Millisecond
	longestPause   = 3 * time.Second        // also while nothing happens, because room is kept and given up by timers
	pausePerWork   = 200 * time.Microsecond // for each microsecond
	passingBytes   = 32 << 10               // limits the obstacles that change with nearly every task
	obstacleBytes  = 60                     // without its texts
)

// standingReview finds the limits and obstacles of all frameworks at one moment.
type standingReview struct {
	m         *Machine
	limits    *limitReview
	inspector *explain.Inspector // nil until a shape needs it
	hints     int                // that it has read
}

func newStandingReview(m *Machine) *standingReview {
	return &standingReview{m: m, limits: newLimitReview(m)}
}

// mostHeld limits offer.Hint.Held.
const mostHeld = 4 * offer.MaxShapes

func isNamed(s offer.Shape) bool { return s.ID != 0 && s.Count > 0 }

// hasNamedShapes reports whether a hint, which may be nil, asks for obstacles.
func hasNamedShapes(h *offer.Hint) bool {
	return h != nil && (slices.ContainsFunc(h.Shapes, isNamed) || slices.ContainsFunc(h.More, isNamed) || len(h.Held) > 0)
}

// obstaclesOf returns msg.Standing.Obstacles for f.
func (o *standingReview) obstaclesOf(f *framework) (list []msg.Obstacle) {
	if !o.m.standings.namesShapes[f.info.ID] || o.m.borrows(f.info) {
		return nil
	}

	viewer := o.m.viewer(f.info.Principal)
	mayRead := func(limited role.Name) bool {
		return viewer == nil || viewer.sees(Request{Role: limited, Call: msg.GetQuota{}})
	}

	lastingLeft, passingLeft := standingBytes, passingBytes
	for _, r := range o.waitingRoles(f) {
		asking := o.askingShapes(f, r)
		for i, shape := range slices.Concat(asking, f.hints[r].Held) {
			if !isNamed(shape) {
				continue
			}

			found := o.inspect().Lasting(f.info.ID, r, shape, mayRead)
			left := &lastingLeft
			if found.Cause == "" && i < len(asking) && passingLeft > 0 {
				found = o.passing(f, r, shape, asking[:i])
				left = &passingLeft
			}

			if found.Cause != "" && *left > 0 {
				found.Role, found.Shape = r, shape.ID
				list = append(list, found)
				*left -= obstacleBytes + len(r) + len(found.Detail)
			}
		}
	}
	return list
}

// waitingRoles returns the roles of f in which named shapes wait, sorted.
func (o *standingReview) waitingRoles(f *framework) (roles []role.Name) {
	o.hints += len(f.hints)
	for r, hint := range f.hints { // any order: the list is sorted
		if hasNamedShapes(hint) && (len(hint.Held) > 0 || o.asksForOffers(f, r)) {
			roles = append(roles, r)
		}
	}

	slices.Sort(roles)
	return roles
}

func (o *standingReview) asksForOffers(f *framework, r role.Name) bool {
	client, _ := o.m.alloc.ClientMetrics(f.info.ID, r)
	return client.Listed
}

// askingShapes returns the shapes that want offers. The shapes of a suppressed role are out of date.
func (o *standingReview) askingShapes(f *framework, r role.Name) []offer.Shape {
	if !o.asksForOffers(f, r) {
		return nil
	}
	return slices.Concat(f.hints[r].Shapes, f.hints[r].More)
}

// passing is like Inspector.Passing, but a limit comes first. For a role's first shape, msg.Standing.AtLimit names it already.
func (o *standingReview) passing(f *framework, r role.Name, shape offer.Shape, earlier []offer.Shape) msg.Obstacle {
	var at msg.RoleAtLimit
	if len(o.m.standings.limits) > 0 {
		at = o.limits.barrier(f, r, shape)
	}

	switch {
	case at.Limited == "":
		return o.inspect().Passing(f.info.ID, r, shape, earlier)
	case len(earlier) == 0:
		return msg.Obstacle{}
	case at.AwaitsAgents:
		return msg.Obstacle{Cause: taskmeta.WorkersAwaited}
	}
	return msg.Obstacle{Cause: taskmeta.AtLimit}
}

func (o *standingReview) inspect() *explain.Inspector {
	if o.inspector != nil {
		return o.inspector
	}

	m := o.m
	workers := mapped(m.sortedAgents(), func(a *agent) explain.Worker {
		isOrdered := a.deactivated || m.schedule.isDown(a.info)
		return explain.Worker{Spec: agentSpec(a.info, a.total), WhyNot: m.whyAgentIsNotOffered(a), Ordered: isOrdered && a.link != nil}
	})

	quota := explain.Quota{Limits: m.standings.limits}
	if m.cfg.Allocator.Rules.HeadroomExpiry == 0 {
		quota.Guarantees = m.standings.guarantees
	}

	o.inspector = explain.NewInspector(m.alloc, workers, quota, len(m.recovered) > 0)
	return o.inspector
}

// end sets the pause before the next review, and plans one if named shapes wait.
func (o *standingReview) end() {
	m := o.m
	work := o.hints + len(m.standings.sent)
	if o.inspector != nil {
		work += o.inspector.Work()
		m.planReview(longestPause)
	}

	pause := min(shortestPause+time.Duration(work)*pausePerWork, longestPause)
	m.standings.pauseUntil = m.now.Add(pause)
}

// planObstacles plans a review after a step that may have changed an obstacle.
func (m *Machine) planObstacles() {
	if s := &m.standings; len(s.namesShapes) > 0 {
		m.planReview(max(s.pauseUntil.Sub(m.now), obstaclesDelay))
	}
}

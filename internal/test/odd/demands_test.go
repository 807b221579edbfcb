package odd_test

import (
	"math"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// fewTasks limits a count where the product takes one step for each task. Millions would be slow, but finite.
const fewTasks = 100

// mayFitMillions reports whether the agents can have room for very many tasks of this size.
func (d *dice) mayFitMillions(unit resource.Quantities) bool {
	for name, amount := range unit.All() {
		if amount >= resource.Whole(1) && name != "ports" && !d.hugeAgents {
			return false
		}
	}
	return true
}

func (d *dice) constraints() []offer.ConstraintGroup {
	rack := offer.Where(map[string]string{"rack": pick(d, "r0", "r1")})
	return usually(d, rack, offer.Where(map[string]string{"no": "such"}))
}

// hint returns a hint about these agents, or nil.
func (d *dice) hint(agents []offer.AgentID) *offer.Hint {
	if d.oneIn(7) {
		return nil
	}

	first := d.shape(agents)
	h := &offer.Hint{
		Unit: first.Unit, Count: first.Count, Unlisted: d.number(0, 0, 1),
		Uncut: d.oneIn(8), CutIfMore: d.oneIn(8), Leftovers: d.oneIn(8), ScarceLast: d.oneIn(8),
	}
	if !d.oneIn(5) {
		h.Shapes = append([]offer.Shape{first}, d.shapes(pick(d, 0, 0, 1, 2), agents)...)
	}
	if d.oneIn(8) {
		h.More = d.shapes(pick(d, 1, 2), agents)
	}
	if d.oneIn(6) {
		h.Held = d.shapes(1, agents)
	}
	if d.oneIn(4) {
		h.Services = []offer.Service{{Agent: pick(d, agents...), Holds: d.unit()}}
	}
	return h
}

// unitOf returns the size of the first task of a hint, which may be nil.
func unitOf(h *offer.Hint) resource.Quantities {
	if h == nil {
		return resource.Quantities{}
	}
	return h.Unit
}

func (d *dice) shapes(n int, agents []offer.AgentID) (list []offer.Shape) {
	for range n {
		list = append(list, d.shape(agents))
	}
	return list
}

func (d *dice) shape(agents []offer.AgentID) offer.Shape {
	s := offer.Shape{
		Unit: d.unit(), Count: d.number(1, 2, 4, 9), Running: d.number(0, 0, 2),
		Apart: d.oneIn(6), Service: d.oneIn(6), ID: usually(d, d.Int64N(3), math.MinInt64, math.MaxInt64),
	}
	if d.oneIn(3) {
		s.Members = d.number(2, 3)
		s.Count = pick(d, s.Count, s.Members, s.Members)
	}
	if d.oneIn(3) {
		s.TimeLimit = d.duration(time.Second, time.Minute)
		s.Waited = d.duration(0, time.Minute)
	}
	for d.oneIn(3) {
		d.restrict(&s, agents)
	}

	if d.mayFitMillions(s.Unit) {
		d.avoidSlowShapes(&s)
	}
	return s
}

func (d *dice) restrict(s *offer.Shape, agents []offer.AgentID) {
	switch d.IntN(6) {
	case 0:
		s.Hosts = append(s.Hosts, pick(d, agents...))
	case 1:
		s.Avoid = append(s.Avoid, pick(d, agents...))
	case 2:
		s.Volumes = append(s.Volumes, usually(d, d.volumeID(), ""))
	case 3:
		s.Ports = append(s.Ports, usually(d, pick[uint16](d, 80, 81, 90), 0, math.MaxUint16))
	case 4:
		s.Prefer = d.constraints()
	case 5:
		s.Constraints = d.constraints()
	}
}

// avoidSlowShapes changes a shape for which the allocator would take a step for each of the millions of tasks that fit. Fair shares do so for
// small gangs, whatever their count, because they also divide what the framework holds. ByUnits does so for all pending tasks, and so does
// a deal if Unit does not count the fixed ports.
func (d *dice) avoidSlowShapes(s *offer.Shape) {
	if isHugeGang := s.Members >= 1<<26; !isHugeGang {
		s.Members = 0
		s.Apart = false
	}

	hasUncountedPorts := s.Unit.Get("ports") < resource.Whole(int64(len(s.Ports)))
	if hasUncountedPorts || d.byUnits {
		s.Count = min(s.Count, fewTasks)
	}
}

// minimums returns a value for the field MinAllocatable of a framework.
func (d *dice) minimums(r role.Name) map[role.Name][]resource.Quantities {
	if !d.oneIn(4) {
		return nil
	}

	list := []resource.Quantities{}
	for range pick(d, 0, 0, 1, 2) {
		list = append(list, d.unit())
	}
	return map[role.Name][]resource.Quantities{r: list}
}

func (d *dice) offerConstraints(r role.Name) offer.Constraints {
	if !d.oneIn(8) {
		return nil
	}

	byResources := []offer.ConstraintGroup{{ReservedOnly: true}, {AtLeast: d.unit(), NoRevocable: true}}
	return offer.Constraints{r: pick(d, d.constraints(), byResources)}
}

func (d *dice) job(id queue.JobID, agents []offer.AgentID) queue.Job {
	j := queue.Job{ID: id, Role: d.role(), Needs: d.needs(), Apart: d.oneIn(6), Protected: d.oneIn(8), Hold: d.oneIn(20)}
	if d.oneIn(3) {
		j.Count = min(d.number(2, 3), 1_000_000) // the largest gang
	}
	if d.mayFitMillions(j.Needs.Quantities()) { // a start lists each member
		j.Count = min(j.Count, fewTasks)
	}

	if d.oneIn(2) {
		j.Takes = d.duration(time.Second, time.Minute, time.Hour)
	}
	if d.oneIn(4) {
		j.Priority = usually(d, d.IntN(3), -1, math.MinInt, math.MaxInt)
	}
	for d.oneIn(3) {
		d.addOption(&j, agents)
	}
	return j
}

func (d *dice) addOption(j *queue.Job, agents []offer.AgentID) {
	switch d.IntN(7) {
	case 0:
		j.Hosts = append(j.Hosts, pick(d, agents...))
	case 1:
		j.Constraints = d.constraints()
	case 2:
		j.Prefer = d.constraints()
	case 3:
		j.GPUShare = pick(d, 0.001, 0.5, 0.999, 1)
	case 4:
		j.Key = "key"
		j.KeyLimit = d.number(0, 2)
	case 5:
		j.Semaphore = "semaphore"
		j.SemaphoreLimit = d.number(1, 2)
	case 6:
		j.Data = []string{"not comparable"}
	}
}

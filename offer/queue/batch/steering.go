package batch

import (
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
)

// steering says whether constraints keep a call off the workers that lack its function. They make each function a shape of its own, which
// is costly. So a call has them only while there is such a worker.
type steering uint8

const (
	unsteered steering = iota
	steered
	steeredForGood // each change takes time, so a long backlog must not follow each worker that comes and goes
)

// setFunction notes the function of a new job, unless its constraints are invalid, or would become too many.
func (j *job) setFunction() {
	f := functionOf(j.task)
	if f == nil {
		return
	}

	if len(j.Constraints) == 0 || areValid(j.Constraints) && areValid(f.narrow(j.Constraints)) {
		j.function = f
	}
}

func areValid(groups []offer.ConstraintGroup) bool {
	_, err := offer.NewMatch(groups)
	return err == nil
}

// narrow returns constraints that allow only the workers that meet groups, and that list f or have no list. Each group ends with one
// more constraint.
func (f *function) narrow(groups []offer.ConstraintGroup) []offer.ConstraintGroup {
	var ways []offer.Constraint
	for _, name := range f.attributes {
		ways = append(ways, offer.Constraint{Name: name, Is: offer.Exists})
	}
	ways = append(ways, offer.Constraint{Name: taskmeta.FunctionsAttribute, Is: offer.NotExists})
	return withOneOf(groups, ways)
}

// steerNew sets the steering of a job that is in no line yet.
func (fs *functions) steerNew(j *job) {
	if fs.smallest.IsEmpty() || fs.smallest.Contains(j.size) {
		fs.smallest = j.size
	}

	if j.function != nil && fs.coverage.of(j.function) != allWorkers {
		j.steering = steered
		j.Constraints = j.function.narrow(j.Constraints)
	}
}

// A guard protects the room that the master keeps for large unsteered calls. Without it, the master would give that room up as soon as
// a worker of another kind joins. So their hint has the constraints for one of their functions, while all workers have it.
type guard struct {
	function    *function
	constraints []offer.ConstraintGroup
}

// guardFor returns the guard for a shape that begins with j, or nil.
func (fs *functions) guardFor(j *job) *guard {
	if j.function == nil || j.steering != unsteered || fs.smallest.Contains(j.size) {
		return nil
	}

	constraints, _, _ := forMaster(j.function.narrow(j.Constraints))
	return &guard{j.function, constraints}
}

// steer updates the steering of a waiting call.
func (fs *functions) steer(j *job) {
	switch isNeeded := fs.coverage.of(j.function) != allWorkers; {
	case isNeeded && j.steering == unsteered:
		j.line.setSteering(j, steeredForGood)
	case !isNeeded && j.steering == steered:
		j.line.setSteering(j, unsteered)
	}
}

// setSteering adds or removes the constraints of a waiting call.
func (l *line) setSteering(j *job, to steering) {
	groups := j.constraintsWithout(nil)
	l.leave(j)

	if to == unsteered {
		j.Constraints = groups[:len(groups)/(len(j.function.attributes)+1)]
		j.added = 1 // so constrain removes the function's constraint
	} else {
		j.Constraints = j.function.narrow(groups)
		j.added = 0
	}
	j.steering = to

	if avoided := len(j.avoids) + len(j.shuns); avoided > 0 && j.checkRoomToAvoid(avoided) != nil {
		j.avoids, j.shuns = nil, nil // the function matters more
	}

	l.constrain(j)
	_ = l.queue.Update(l.now, j.Job)
	l.enter(j)
}

// ignoreFunction lets a waiting call go to any worker.
func (l *line) ignoreFunction(j *job) {
	if j.steering != unsteered {
		l.setSteering(j, unsteered)
	}
	j.function = nil
}

package batch

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// functions knows which functions the workers have ever had. A call of any other function is in doubt: its workers may be about to be
// deployed, or its name is misspelt.
type functions struct {
	known map[string]bool // by the names of their attributes

	doubted map[*job]offer.Time // with the time of the call
	since   offer.Time          // calls in doubt have waited in vain since then; never: their waits prove nothing at present
	next    offer.Time          // no review is due earlier
}

const (
	warnOfFunction   = time.Second
	functionPatience = 2 * time.Minute
	maxFunctions     = 100_000
)

// function is what the job of a call needs of a worker.
type function struct {
	name       string
	attributes []string // a worker that lists its functions must have one of them
}

// functionOf returns nil for a command.
func functionOf(task msg.TaskInfo) *function {
	keys := taskmeta.FunctionKeys(task.Executor)
	if len(keys) == 0 {
		return nil
	}

	f := &function{name: keys[0]}
	for _, key := range keys {
		f.attributes = append(f.attributes, taskmeta.FunctionAttribute(key))
	}
	return f
}

// narrow returns constraints that allow only the workers that meet groups, and that list f or have no list. Each group ends with one
// more constraint.
func (f *function) narrow(groups []offer.ConstraintGroup) []offer.ConstraintGroup {
	if len(groups) == 0 {
		groups = make([]offer.ConstraintGroup, 1)
	}

	narrowed := make([]offer.ConstraintGroup, 0, len(groups)*(len(f.attributes)+1))
	allow := func(way offer.Constraint) {
		for _, group := range groups {
			group.Attributes = append(slices.Clip(group.Attributes), way)
			narrowed = append(narrowed, group)
		}
	}

	for _, name := range f.attributes {
		allow(offer.Constraint{Name: name, Is: offer.Exists})
	}
	allow(offer.Constraint{Name: taskmeta.FunctionsAttribute, Is: offer.NotExists})
	return narrowed
}

// steerToFunction keeps a new job off the workers that lack its function. It leaves constraints alone that are invalid, or that would
// become too many.
func (j *job) steerToFunction() {
	f := functionOf(j.task)
	if f == nil {
		return
	}

	narrowed := f.narrow(j.Constraints)
	if len(j.Constraints) == 0 || areValid(j.Constraints) && areValid(narrowed) {
		j.function, j.Constraints = f, narrowed
	}
}

func areValid(groups []offer.ConstraintGroup) bool {
	_, err := offer.NewMatch(groups)
	return err == nil
}

// stopSteering undoes steerToFunction for a waiting job.
func (l *line) stopSteering(j *job) {
	groups := j.constraintsWithout(nil)
	groups = groups[:len(groups)/(len(j.function.attributes)+1)]

	l.leave(j)
	j.function = nil
	j.Constraints, j.added = groups, 1 // constrain removes the function's constraint
	l.constrain(j)
	_ = l.queue.Update(l.now, j.Job)
	l.enter(j)
}

func newFunctions() *functions {
	return &functions{known: map[string]bool{}, doubted: map[*job]offer.Time{}, since: never, next: never}
}

func (fs *functions) learn(attributes ...string) {
	for _, name := range attributes {
		if len(fs.known) < maxFunctions {
			fs.known[name] = true
		}
	}
}

// isKnown errs on the side of waiting, once too many functions are known.
func (fs *functions) isKnown(f *function) bool {
	return len(fs.known) == maxFunctions || slices.ContainsFunc(f.attributes, func(name string) bool { return fs.known[name] })
}

// proved notes that a worker has run the function of j. That is all that can be known of a worker without a list.
func (fs *functions) proved(j *job) {
	if j.function != nil && !fs.isKnown(j.function) {
		fs.learn(j.function.attributes...)
	}
}

// waits records a job that begins to wait.
func (fs *functions) waits(now offer.Time, j *job) {
	if j.function != nil && !fs.isKnown(j.function) {
		fs.doubted[j] = now
		fs.next = min(fs.next, now.Add(warnOfFunction))
	}
}

// forget undoes waits.
func (fs *functions) forget(j *job) { delete(fs.doubted, j) }

// countWaits sets whether calls in doubt wait in vain: there are workers, and none of them would take such a call.
func (fs *functions) countWaits(now offer.Time, inVain bool) {
	switch {
	case !inVain:
		fs.since = never
	case fs.since == never:
		fs.since = now
		fs.next = now
	}
}

// review returns the jobs that have waited long enough, in the order of submission. It also returns one that deserves a warning, or nil.
func (fs *functions) review(now offer.Time) (overdue []*job, warned *job) {
	if now < fs.next {
		return nil, nil
	}

	fs.next = never
	maps.DeleteFunc(fs.doubted, func(j *job, _ offer.Time) bool { return fs.isKnown(j.function) })
	if fs.since == never {
		return nil, nil
	}

	for _, j := range slices.SortedFunc(maps.Keys(fs.doubted), byNumber) {
		waited := now.Sub(max(fs.doubted[j], fs.since))
		if waited >= functionPatience {
			overdue = append(overdue, j)
			fs.forget(j)
			continue
		}

		fs.next = now.Add(warnOfFunction)
		if waited >= warnOfFunction {
			warned = j
		}
	}
	return overdue, warned
}

// lastStatus returns the status with which a call of f is given up. A worker without the function would give that state and reason, too.
func (f *function) lastStatus(now offer.Time) msg.TaskStatus {
	return msg.TaskStatus{
		State:  msg.TaskFailed,
		Reason: msg.ReasonContainerLaunchFailed,
		Time:   now,
		Message: fmt.Sprintf("no worker has the function %.200q, and none came with it in %v; correct the name, or add it to the "+
			"host.Executors of a worker", f.name, functionPatience),
	}
}

// giveUpUnknownFunctions ends the calls whose function no worker has ever had.
func (s *Scheduler) giveUpUnknownFunctions() {
	overdue, warned := s.functions.review(s.now)
	if warned != nil && s.standing != nil {
		s.warn("calls wait for a function that no worker has, and will fail after two minutes; correct its name, or start such a worker",
			"function", warned.function.name, "job", warned.ID)
	}

	for _, j := range overdue {
		if s.standing == nil { // this master does not tell of functions, so any worker may answer
			j.line.stopSteering(j)
			continue
		}

		last := j.function.lastStatus(s.now)
		s.withdraw(j, last)
		s.tellEnded(j, last)
	}
}

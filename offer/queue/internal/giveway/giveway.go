// Package giveway keeps one role from filling MaxJobs for all. At that bound, it chooses the waiting call that gives its place to a new
// job. Packages pool and batch use it.
package giveway

import (
	"cmp"
	"fmt"

	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
)

// Err ends a call that has given way.
var Err = fmt.Errorf("it gave way to another role, because MaxJobs is reached and its own role has more waiting jobs; "+
	"try again later: %w", queue.ErrTooMany)

// State says how a job counts.
type State uint8

const (
	// Running jobs do not lengthen their line, because weights decide on them.
	Running State = iota + 1
	// Waiting jobs lengthen their line, also if they are on hold.
	Waiting
	// Expendable jobs wait, and may give way. That is only for a call without its own id, and only before its first start. Programs
	// store the errors of other jobs as their ends.
	Expendable
)

// Job describes a job. J is the caller's own record of it.
type Job[J any] struct {
	Owner    J
	State    State
	Priority int
	Number   uint64 // its place in the order of submission
}

// Entry is the memory that a Table needs for one job. The zero value is in no table.
type Entry[J any] struct {
	job   Job[J]
	line  *line[J]
	index int // in line.expendable
}

// Table has the jobs of all roles. The zero value is empty.
type Table[J any] struct {
	lines   map[role.Name]*line[J] // of the roles with jobs
	longest heap[*line[J]]         // the lines with an expendable job
	spare   *line[J]               // saves an allocation for each call of a role that has one at a time

	waitingJobs, waitingRoles int
}

// line counts the jobs of one role.
type line[J any] struct {
	role          role.Name
	jobs, waiting int
	expendable    heap[*Entry[J]]
	index         int // in Table.longest
}

// Set adds a job of a role, or records its new state.
func (t *Table[J]) Set(e *Entry[J], name role.Name, job Job[J]) {
	l := t.lineOf(name)
	l.jobs++ // first, so that the line stays
	t.Remove(e)

	e.job = job
	e.line = l
	if job.State != Running {
		t.lengthen(l, 1)
	}

	if job.State == Expendable {
		l.expendable.push(e)
		if len(l.expendable) == 1 {
			t.longest.push(l)
		}
	}
}

// Remove forgets a job. It does nothing to an entry that is in no table.
func (t *Table[J]) Remove(e *Entry[J]) {
	l := e.line
	if l == nil {
		return
	}

	if e.job.State == Expendable {
		l.expendable.remove(e)
		if len(l.expendable) == 0 {
			t.longest.remove(l)
		}
	}
	if e.job.State != Running {
		t.lengthen(l, -1)
	}
	*e = Entry[J]{}

	l.jobs--
	if l.jobs == 0 {
		delete(t.lines, l.role)
		t.spare = l
	}
}

// Choose returns the job that gives its place to a new job of a role: the last expendable one of the longest line that has any. It
// returns false if the new job must be refused.
func (t *Table[J]) Choose(newcomer role.Name) (owner J, found bool) {
	if len(t.longest) == 0 {
		return owner, false
	}
	longest := t.longest[0]
	own := t.lines[newcomer]

	// Two roles never just swap their places.
	isFairer := longest.jobs > 1
	if own != nil {
		isFairer = longest.waiting > own.waiting+1
	}

	// A role whose jobs are not expendable may have filled the queue. The others must not pay for that.
	roles := t.waitingRoles
	if own == nil || own.waiting == 0 {
		roles++
	}
	exceedsEqualPart := longest.waiting > t.waitingJobs/roles

	if !isFairer || !exceedsEqualPart {
		return owner, false
	}
	return longest.expendable[0].job.Owner, true
}

// lineOf returns the line of a role, and makes it if necessary.
func (t *Table[J]) lineOf(name role.Name) *line[J] {
	if l := t.lines[name]; l != nil {
		return l
	}
	if t.lines == nil {
		t.lines = map[role.Name]*line[J]{}
	}

	l := t.spare
	t.spare = nil
	if l == nil {
		l = &line[J]{}
	}

	l.role = name
	t.lines[name] = l
	return l
}

// lengthen changes the number of waiting jobs in l.
func (t *Table[J]) lengthen(l *line[J], by int) {
	if l.waiting == 0 {
		t.waitingRoles++
	}
	l.waiting += by
	t.waitingJobs += by
	if l.waiting == 0 {
		t.waitingRoles--
	}

	if len(l.expendable) > 0 {
		t.longest.fix(l)
	}
}

func (l *line[J]) position() *int { return &l.index }

func (l *line[J]) givesWayBefore(other *line[J]) bool {
	return cmp.Or(l.waiting-other.waiting, cmp.Compare(l.role, other.role)) > 0
}

func (e *Entry[J]) position() *int { return &e.index }

func (e *Entry[J]) givesWayBefore(other *Entry[J]) bool {
	if e.job.Priority != other.job.Priority {
		return e.job.Priority < other.job.Priority
	}
	return e.job.Number > other.job.Number
}

package runner

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"

	"github.com/proffer-go/proffer/internal/builtin"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
)

const (
	// maxWaiting limits the commands of a run in the queue, so that a long list costs no more for each command than a short one.
	maxWaiting = 1000
	// fullQueue is the length of the queue from which on each run has only one command in it.
	fullQueue = 20 * maxWaiting
	// maxUnreleased is the number of ended commands whose output may be pending before no more commands are queued.
	maxUnreleased = 100
)

// Run is a Spec in a Scheduler. Set the exported fields, and call Scheduler.Add.
type Run struct {
	*Spec
	Unique   string // a part of the ids of its tasks
	Suffix   string // follows Spec.TaskPrefix in these ids
	Priority int    // commands of a run with a higher one start first
	Vars     []Pair // variables beside those of the Spec
	Patient  bool   // a command on an unreachable agent is never given up, unless it is killed
	Listener Listener

	// These fields continue the work of an earlier scheduler.
	Past     func(position int) (tries int, waits bool) // asked when a command's turn comes; nil: all wait, and none was tried
	Resumed  []*Command                                 // launched, and not ended, with their Members. Add them before the session starts
	Failures int                                        // commands that have ended without success; the Scheduler counts on

	s          *Scheduler
	backlog    *backlog // nil after the end
	begun      bool     // it may have commands in the queue
	next       int      // the position of the first command that was never queued
	open       map[int]*Command
	waiting    int // of open
	weight     int // see Spec.weight
	unreleased int
	halted     bool                   // no more commands start
	startedOn  map[offer.AgentID]bool // agents that have started one of its commands
}

// backlog has the runs whose commands fit into the same offers. None of them can overtake another one, so only the first ones need
// to be in the queue.
type backlog struct {
	key     string
	runs    int    // that have not ended
	later   []*Run // those that have not begun, in order
	lowest  int    // the lowest priority of those that have
	waiting int    // commands in the queue, each with its weight
}

// Check returns an error if no Scheduler would accept the commands.
func (s *Spec) Check() error {
	if s.Grace < 0 || s.Grace > MaxGrace {
		return fmt.Errorf("its grace period must be from 0 to %v", MaxGrace)
	}
	if s.Signal != "" && !slices.Contains(builtin.Signals, s.Signal) {
		return fmt.Errorf("its signal must be one of %v", builtin.Signals)
	}
	if err := s.CheckNodes(); err != nil {
		return err
	}
	if err := s.CheckMPI(); err != nil {
		return err
	}
	r := &Run{Spec: s}
	return NewScheduler(func() offer.Time { return 0 }, nil).Submit(r.describe(&Command{}))
}

// Add adds a run. Its commands start after those of runs with a higher priority, unless they fill gaps. The Spec must have passed Check.
func (s *Scheduler) Add(r *Run) {
	if len(s.jobs) == 0 && s.host != nil && r.Needs.Quantity("gpus") == 0 {
		s.narrow()
	}
	r.s, r.open, r.startedOn = s, map[int]*Command{}, map[offer.AgentID]bool{}
	r.join()
	r.weight = r.Spec.weight()
	for _, c := range r.Resumed {
		c.run, c.Index = r, r.Many.Index(c.Position)
		last := make([]msg.TaskStatus, len(c.Members))
		for i := range c.Members {
			m := &c.Members[i]
			m.Status.Task, m.Status.Agent = m.Task, m.On.Agent
			last[i] = m.Status
		}
		c.show(0)
		job, task := r.describe(c)
		_ = s.ResumeMembers(job, task, last) // the Spec is valid
		r.enter(c, job.ID)
		s.setLaunched(c, true)
		if c.Killed {
			_ = s.Cancel(c.job)
		}
	}
	r.Resumed, r.halted = nil, r.tooManyFailures()
	b := r.backlog
	if r.begun = r.Priority > b.lowest; !r.begun {
		b.later = slices.Insert(b.later, sort.Search(len(b.later), func(i int) bool { return b.later[i].Priority < r.Priority }), r)
	}
	r.fill()
}

// join adds a run to the backlog for its needs.
func (r *Run) join() {
	key := fmt.Sprint(r.Needs, r.Port, r.attributes(), r.Nodes, r.Time)
	if r.s.backlogs[key] == nil {
		r.s.backlogs[key] = &backlog{key: key, lowest: math.MaxInt}
	}
	r.backlog = r.s.backlogs[key]
	r.backlog.runs++
}

// Again queues a command that has ended, and has had so many launches. If only is not "", it may run only on that agent.
func (r *Run) Again(position, tries int, only offer.AgentID) {
	if r.halted || r.open[position] != nil {
		return
	}
	if r.backlog == nil {
		r.join()
	}
	r.submit(&Command{run: r, Position: position, Index: r.Many.Index(position), Tries: tries, Only: only})
}

// describe returns the job of a command. Its id differs from that of all earlier tries.
func (r *Run) describe(c *Command) (queue.Job, msg.TaskInfo) {
	job := queue.Job{ID: queue.JobID(r.TaskPrefix(r.Unique, c.Position) + r.Suffix), Role: r.Role, Needs: r.jobNeeds(), Priority: 2 * r.Priority,
		Count: r.Nodes, Apart: r.Nodes > 1, Takes: r.Time, Constraints: r.constraints()}
	if c.Only != "" {
		job.Constraints = r.constraints(batch.OnAgent(c.Only))
	}
	if c.Tries > 0 {
		job.ID += queue.JobID(fmt.Sprint("-try", c.Tries+1))
		job.Priority++ // it has waited longest
	}
	task := msg.TaskInfo{Name: r.Name, MaxCompletion: r.Time, Kill: msg.KillPolicy{Grace: r.Grace}, Container: r.container(),
		Command: &msg.CommandInfo{Value: r.Command[0]}}
	if r.Many != nil {
		task.Name, task.Labels = fmt.Sprint(r.Name, ".", c.Index), []resource.Label{{Key: builtin.BriefLabel}}
	}
	if r.Time > 0 || r.Grace > 0 {
		task.Labels = append(task.Labels, resource.Label{Key: builtin.GraceLabel})
	}
	return job, task
}

// submit lets a command wait in the queue.
func (r *Run) submit(c *Command) {
	job, task := r.describe(c)
	_ = r.s.Submit(job, task) // the Spec is valid
	r.enter(c, job.ID)
}

func (r *Run) enter(c *Command, id queue.JobID) {
	c.job, r.s.jobs[id], r.open[c.Position] = id, c, c
	r.countWaiting(1)
}

// remove undoes enter.
func (r *Run) remove(c *Command) {
	r.s.setLaunched(c, false)
	r.countWaiting(-1)
	delete(r.s.jobs, c.job)
	delete(r.s.agents.avoiding, c.job)
	delete(r.open, c.Position)
}

func (r *Run) countWaiting(n int) {
	r.waiting += n
	r.backlog.waiting += n * r.weight
}

// fill queues more commands: of this run, and then of later ones in its backlog.
func (r *Run) fill() {
	b := r.backlog
	if b == nil {
		return
	}
	r.queueOwn()
	for len(b.later) > 0 && b.waiting < r.s.window() {
		next := b.later[0]
		b.later[0], b.later, next.begun = nil, b.later[1:], true
		b.lowest = min(b.lowest, next.Priority)
		next.queueOwn()
	}
}

// window returns how many commands of one run may wait in the queue.
func (s *Scheduler) window() int {
	if len(s.jobs)-s.launched >= fullQueue {
		return 1
	}
	return maxWaiting
}

// queueOwn queues commands of this run, and notices its end.
func (r *Run) queueOwn() {
	more := func() bool { return !r.halted && r.next < r.Count() }
	for ; r.begun && more() && r.waiting*r.weight < r.s.window() && r.unreleased < maxUnreleased && (r.AtOnce == 0 || len(r.open) < r.AtOnce); r.next++ {
		tries, waits := 0, r.open[r.next] == nil
		if waits && r.Past != nil {
			tries, waits = r.Past(r.next)
		}
		if waits {
			r.submit(&Command{run: r, Position: r.next, Index: r.Many.Index(r.next), Tries: tries})
		}
	}
	if b := r.backlog; b != nil && !more() && len(r.open) == 0 {
		if b.runs--; b.runs == 0 {
			delete(r.s.backlogs, b.key)
		}
		r.backlog = nil
	}
}

// end reports the end of a command that the queue no longer has.
func (r *Run) end(c *Command) {
	r.remove(c)
	r.unreleased++
	if !c.Succeeded() {
		r.countFailure()
	}
	r.Listener.Ended(c)
}

func (r *Run) tooManyFailures() bool { return r.MaxFails > 0 && r.Failures >= r.MaxFails }

func (r *Run) countFailure() {
	r.Failures++
	if r.tooManyFailures() {
		r.halt()
	}
}

// halt drops the commands that wait.
func (r *Run) halt() {
	r.halted = true
	for _, c := range r.sortedOpen() {
		if !c.launched {
			r.drop(c)
		}
	}
}

func (r *Run) drop(c *Command) {
	_ = r.s.Cancel(c.job) // it waits, so the queue knows it
	r.remove(c)
}

func (r *Run) sortedOpen() []*Command {
	return slices.SortedFunc(maps.Values(r.open), func(a, b *Command) int { return a.Position - b.Position })
}

// Release reports that the listener has finished with a command that has ended. So a slow reader of the output slows the run down.
func (r *Run) Release() {
	r.unreleased--
	r.fill()
}

// Kill ends a command that has not ended. If its agent is unreachable, it is given up at once. A command that waits counts as a failure,
// the listener is not told, and Past must no longer say that it waits.
func (r *Run) Kill(position int) {
	c := r.open[position]
	if c != nil && c.launched {
		c.Killed = true
		_ = r.s.Cancel(c.job) // an error: it has just ended
		return
	}
	if c != nil {
		r.drop(c)
	}
	r.countFailure()
	r.fill()
}

// Stop kills the commands that were launched, and drops the others.
func (r *Run) Stop() {
	r.halt()
	for _, c := range r.sortedOpen() {
		r.Kill(c.Position)
	}
	r.fill()
}

// counts returns how many commands wait for their launch, and how many were launched and have not ended. It does not ask Past.
func (r *Run) counts() (waiting, launched int) {
	waiting = r.waiting
	if !r.halted {
		waiting += r.Count() - r.next
	}
	return waiting, len(r.open) - r.waiting
}

// mayEnd reports whether the listener may still be told of the end of the command at a position.
func (r *Run) mayEnd(position int) bool {
	return r.open[position] != nil || position >= r.next && !r.halted
}

// Done reports whether all commands have ended and were released.
func (r *Run) Done() bool { return r.backlog == nil && r.unreleased == 0 }

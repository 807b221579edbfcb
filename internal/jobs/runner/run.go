package runner

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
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
	Priority int    // commands of a run with a higher one start first; see InOrder
	Vars     []Pair // variables beside those of the Spec
	Patient  bool   // a command on an unreachable agent is never given up, unless it is killed
	Listener Listener
	// LeaveFor is how long a command waits for another agent than its Attempt.Leave. Then it takes any.
	LeaveFor time.Duration
	// Endless says that the commands start again and again, as those of a service do.
	Endless bool
	// AwaitsVolumes says that a command waits, and does not fail, while the disk of its volume is missing.
	AwaitsVolumes bool

	// These fields continue the work of an earlier scheduler.
	Past     func(position int) (next Attempt, waits bool) // asked when a command's turn comes; nil: all wait, and none was tried
	Resumed  []*Command                                    // launched, and not ended, with their Members. Add them before the session starts
	Failures int                                           // commands that have ended without success; the Scheduler counts on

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
	template   *template              // nil until it is needed
	refusal    error                  // why the queue has no room for one of its commands now
	suspicion

	outages        map[offer.AgentID]*outage // of the disks of its volumes
	choosingProbes bool                      // the timer of chooseProbesSoon is set
}

// template has what the jobs of all commands of a run share.
type template struct {
	job  queue.Job
	task msg.TaskInfo
}

// backlog has the runs whose commands fit into the same offers. None of them can overtake another one, so only the first ones need
// to be in the queue.
type backlog struct {
	key     string
	runs    int    // that have not ended
	later   []*Run // those that have not begun, in order
	lowest  int    // the lowest priority of those that have
	waiting int    // commands in the queue, each with its weight
	usable  usableAgents
}

// Check returns an error if no Scheduler would accept the commands.
func (s *Spec) Check() error {
	if s.Grace < 0 || s.Grace > MaxGrace {
		return fmt.Errorf("its grace period must be from 0 to %v", MaxGrace)
	}
	if s.Signal != "" && !slices.Contains(taskmeta.Signals, s.Signal) {
		return fmt.Errorf("its signal must be one of %v", taskmeta.Signals)
	}
	if err := s.CheckNodes(); err != nil {
		return err
	}
	if err := s.CheckMPI(); err != nil {
		return err
	}
	if err := s.CheckPreemptible(); err != nil {
		return err
	}
	r := &Run{Spec: s, Unique: "check"} // a name without ASCII letters adds nothing to the id
	return NewScheduler(func() offer.Time { return 0 }, nil).Submit(r.describe(&Command{}))
}

// Add adds runs. The commands of a run start after those of runs with a higher priority, unless they fill gaps. Each Spec must have passed
// Check.
func (s *Scheduler) Add(runs ...*Run) {
	for _, r := range runs { // first, so that the queue has room for all commands that run already
		if len(s.jobs) == 0 && s.host != nil && r.Needs.Quantity("gpus") == 0 {
			s.narrow()
		}
		r.s, r.open, r.startedOn = s, map[int]*Command{}, map[offer.AgentID]bool{}
		r.outages = map[offer.AgentID]*outage{}
		r.join()
		r.weight = r.Spec.weight()
		for _, c := range r.Resumed {
			r.resume(c)
		}
	}
	for _, r := range runs {
		r.Resumed, r.halted = nil, r.tooManyFailures()
		b := r.backlog
		if r.begun = r.Priority > b.lowest; !r.begun {
			b.later = slices.Insert(b.later, sort.Search(len(b.later), func(i int) bool { return b.later[i].Priority < r.Priority }), r)
		}
		r.fill()
	}
}

// resume takes over a command that an earlier scheduler has launched.
func (r *Run) resume(c *Command) {
	c.run, c.Index = r, r.Many.Index(c.Position)
	last := make([]msg.TaskStatus, len(c.Members))
	for i := range c.Members {
		m := &c.Members[i]
		m.Status.Task, m.Status.Agent = m.Task, m.On.Agent
		last[i] = m.Status
	}
	c.show(0)
	job, task := r.describe(c)
	r.enter(c, job.ID)
	err := r.s.Resume(job, task, last...)
	r.s.setLaunched(c, true)
	switch {
	case err != nil: // its tasks are killed like all that no job wants
		for i := range c.Members {
			c.Members[i].Status.State, c.Members[i].Status.Message = msg.TaskLost, err.Error()
		}
		c.show(0)
		r.s.unresumed = append(r.s.unresumed, c)
	case c.Killed:
		_ = r.s.Cancel(c.job) // an error: all its members have ended
	}
}

// join adds a run to the backlog for its needs.
func (r *Run) join() {
	key := fmt.Sprint(r.Needs, r.Port, r.attributes(), r.Nodes, r.takes())
	if r.s.backlogs[key] == nil {
		r.s.backlogs[key] = &backlog{key: key, lowest: math.MaxInt}
	}
	r.backlog = r.s.backlogs[key]
	r.backlog.runs++
}

// Again queues a command that has ended. If Listener.Ended calls it, that end does not count for Spec.MaxFails, and the command keeps its
// place among those of Spec.AtOnce.
func (r *Run) Again(position int, next Attempt) {
	if r.halted || r.open[position] != nil {
		return
	}
	if r.backlog == nil {
		r.join()
	}
	r.submit(&Command{run: r, Position: position, Index: r.Many.Index(position), Attempt: next})
}

// describe returns the job of a command. Its id differs from that of all earlier tries.
func (r *Run) describe(c *Command) (queue.Job, msg.TaskInfo) {
	if r.template == nil {
		r.template = r.newTemplate()
	}
	job, task := r.template.job, r.template.task
	job.ID = queue.JobID(r.TaskPrefix(r.Unique, c.Position) + r.Suffix)
	if c.Only != "" {
		job.Hosts = []offer.AgentID{c.Only}
	}
	if c.Tries > 0 {
		job.ID += queue.JobID(fmt.Sprint("-try", c.Tries+1))
	}
	job.Priority = r.jobPriority(c.Tries)
	if r.Many != nil {
		task.Name = fmt.Sprint(r.Name, ".", c.Index)
	}
	return job, task
}

func (r *Run) newTemplate() *template {
	job := queue.Job{Role: r.Role, Needs: r.jobNeeds(), Priority: r.jobPriority(0),
		Count: r.Nodes, Apart: r.Nodes > 1, Takes: r.takes(), Constraints: r.constraints()}
	task := msg.TaskInfo{Name: r.Name, MaxCompletion: r.Time, Kill: msg.KillPolicy{Grace: r.Grace}, Container: r.container(),
		Command: &msg.CommandInfo{Value: r.Command[0]}}
	if r.Many != nil {
		task.Labels = []resource.Label{taskmeta.Mark(taskmeta.BriefLabel)}
	}
	if r.Time > 0 || r.Grace > 0 {
		task.Labels = append(task.Labels, taskmeta.Mark(taskmeta.GraceLabel))
	}
	return &template{job, task}
}

// submit lets a command wait in the queue.
func (r *Run) submit(c *Command) {
	job, task := r.describe(c)
	r.enter(c, job.ID)
	if c.Leave != "" {
		c.leaveUntil = r.s.now().Add(r.LeaveFor)
	}
	if err := r.s.Submit(job, task); err != nil {
		r.refusal, r.s.refused = err, append(r.s.refused, c)
		r.s.tickLater()
		return
	}
	r.steer(c)
}

// submitRefused tries again to queue the commands that the queue has refused. Their Spec is valid, so they exceed a limit only together
// with other runs.
func (s *Scheduler) submitRefused() {
	const most = 200 // the others get their turn next time
	some := s.refused[:min(len(s.refused), most)]
	s.refused = s.refused[len(some):]
	for _, c := range some {
		r := c.run
		r.refusal = nil
		if r.open[c.Position] == c {
			r.remove(c)
			r.submit(c)
		}
		r.fill()
	}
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
	r.chooseProbesSoon()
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
	if s.Queued() >= fullQueue || s.Crowded && s.Queued() >= maxWaiting {
		return 1
	}
	return maxWaiting
}

// Queued returns how many commands wait in the queue. They take memory; the later commands of a run do not.
func (s *Scheduler) Queued() int { return len(s.jobs) - s.launched }

// hasRoomInQueue reports whether one more command may wait in the queue.
func (r *Run) hasRoomInQueue() bool {
	if r.refusal != nil || r.AtOnce > 0 && len(r.open) >= r.AtOnce {
		return false
	}
	return r.waiting*r.weight < r.s.window() && r.unreleased < maxUnreleased
}

// queueOwn queues commands of this run, and notices its end.
func (r *Run) queueOwn() {
	more := func() bool { return !r.halted && r.next < r.Count() }
	for ; r.begun && more() && r.hasRoomInQueue(); r.next++ {
		next, waits := Attempt{}, r.open[r.next] == nil
		if waits && r.Past != nil {
			next, waits = r.Past(r.next)
		}
		if waits {
			r.submit(&Command{run: r, Position: r.next, Index: r.Many.Index(r.next), Attempt: next})
		}
	}
	if b := r.backlog; b != nil && !more() && len(r.open) == 0 {
		if b.runs--; b.runs == 0 {
			delete(r.s.backlogs, b.key)
		}
		r.backlog, r.template = nil, nil
	}
}

// end reports the end of a command that the queue no longer has.
func (r *Run) end(c *Command) {
	r.remove(c)
	r.unreleased++
	r.Listener.Ended(c)
	if again := r.open[c.Position] != nil; !again && !c.Succeeded() {
		r.countFailure()
	}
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
	_ = r.s.Cancel(c.job) // an error: the queue has refused it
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

// Hurry ends the grace period of the commands that are being killed, or only of the one with an index.
func (r *Run) Hurry(index *int) {
	for _, c := range r.sortedOpen() {
		if c.launched && c.Killed && (index == nil || *index == c.Index) {
			c.hurried = true
			for _, m := range c.Members {
				r.s.killAtOnce(m)
			}
		}
	}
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

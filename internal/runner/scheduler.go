package runner

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/builtin"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
)

const (
	// maxWaiting limits the commands in the queue, so that a long list costs no more for each command than a short one.
	maxWaiting = 1000
	// maxUnreleased is the number of ended commands whose output may be pending before no more commands are queued.
	maxUnreleased = 100
	// agentRestartTime is how long a task survives without its agent (docs/failures.md §6).
	agentRestartTime = 15 * time.Minute
	// widenAfter is how long commands that need no gpus wait for another agent without gpus.
	widenAfter = 100 * time.Millisecond
	// refillAfter is how long the room of an ended command may stay without an offer. Mesos's rules offer it only once a second.
	refillAfter = 15 * time.Millisecond
)

// Command is one command of a run.
type Command struct {
	Index  int
	Task   msg.TaskID     // "": it is not launched
	On     msg.Offer      // where it was launched
	Status msg.TaskStatus // the latest one; its Task is "" before the first
	job    queue.JobID
	ending bool // the master has told its end, and the queue waits for the agent's own status
}

// Listener is told about the commands of a Scheduler, within its callbacks.
type Listener interface {
	// Changed reports a new state of a command that has not ended.
	Changed(*Command)
	// Ended is called once for each command that was launched. Call Scheduler.Release afterwards.
	Ended(*Command)
}

// Scheduler runs the commands of a Spec. It launches a command again only if the first launch provably never started. Call its methods
// before the session starts, from callbacks, or through framework.HostDriver.After.
type Scheduler struct {
	*batch.Scheduler
	spec     *Spec
	prefix   string // of the ids of jobs
	listener Listener

	queued     int                      // commands that were submitted so far
	jobs       map[queue.JobID]*Command // submitted, and not ended
	tasks      map[msg.TaskID]*Command  // launched, and not ended
	used       map[offer.AgentID]bool   // agents that got a command
	host       framework.HostDriver     // nil before the first subscription
	launches   int
	refilling  bool // the timer of refill is set
	slowOffers bool // that timer has had to ask for offers
	freed      int  // commands that have ended since the last request for offers
	unreleased int
	stopped    bool
}

// NewScheduler returns the scheduler of a run. unique becomes a part of the ids of its tasks.
func NewScheduler(spec *Spec, unique string, now func() offer.Time, l Listener) (*Scheduler, error) {
	s := &Scheduler{spec: spec, prefix: spec.idPrefix(unique), listener: l, jobs: map[queue.JobID]*Command{}, tasks: map[msg.TaskID]*Command{},
		used: map[offer.AgentID]bool{}}
	var err error
	s.Scheduler, err = batch.New(batch.Config{Now: now, AtMostOnce: true, AwaitUnreachable: agentRestartTime, Launch: s.launch, Ended: s.ended})
	if err != nil {
		return nil, err
	}
	return s, s.fill()
}

// fill submits more commands.
func (s *Scheduler) fill() error {
	for !s.stopped && s.queued < s.spec.count() && len(s.jobs)-len(s.tasks) < maxWaiting && s.unreleased < maxUnreleased {
		c, name := &Command{job: queue.JobID(s.prefix)}, s.spec.Name
		if many := s.spec.Many; many != nil {
			c.Index = many.First + s.queued
			c.job, name = queue.JobID(fmt.Sprintf("%s-%d", s.prefix, c.Index)), fmt.Sprintf("%s.%d", name, c.Index)
		}
		s.jobs[c.job] = c
		s.queued++
		job := queue.Job{ID: c.job, Role: s.spec.Role, Needs: s.spec.Needs, Constraints: s.spec.constraints()}
		task := msg.TaskInfo{Name: name, MaxCompletion: s.spec.Time, Command: &msg.CommandInfo{Value: s.spec.Command[0]}}
		if s.spec.Many != nil {
			task.Labels = []resource.Label{{Key: builtin.BriefLabel}}
		}
		if err := s.Submit(job, task); err != nil {
			return err
		}
	}
	return nil
}

func (s *Scheduler) launch(id queue.JobID, t *msg.TaskInfo, on msg.Offer) {
	c := s.jobs[id]
	delete(s.tasks, c.Task)
	c.Task, c.On, c.Status = t.ID, on, msg.TaskStatus{}
	s.tasks[c.Task], s.used[on.Agent] = c, true
	s.launches++
	t.Command = s.spec.commandInfo(c.Index, t.Resources)
}

// Registered starts the search for agents without gpus.
func (s *Scheduler) Registered(d framework.Driver, id offer.FrameworkID, m msg.MasterInfo) {
	s.Scheduler.Registered(d, id, m)
	if s.host = d.(framework.HostDriver); !s.host.Framework().Capabilities.GPUResources {
		s.widen()
	}
}

// widen asks for agents with gpus when the other agents have no more room. A master hides them from a framework without the capability.
// The offers themselves do not allow this choice: they come one by one, and do not show gpus that are in use.
func (s *Scheduler) widen() {
	used := len(s.used)
	s.host.After(widenAfter, func() {
		if len(s.used) > used {
			s.widen()
			return
		}
		info := s.host.Framework()
		info.Capabilities.GPUResources = true
		_ = s.host.UpdateFramework(info) // an error: the session has ended
	})
}

// StatusUpdate reports a new state, and passes it on to the queue.
func (s *Scheduler) StatusUpdate(d framework.Driver, status msg.TaskStatus) {
	c := s.tasks[status.Task]
	if c != nil && !status.State.Terminal() && (c.Status.Task == "" || c.Status.State != status.State) {
		c.Status = status
		s.listener.Changed(c)
	}
	s.Scheduler.StatusUpdate(d, status)
	if c != nil && status.State.Terminal() && s.tasks[status.Task] == c { // the queue has not ended it
		switch status.State {
		case msg.TaskFinished, msg.TaskFailed, msg.TaskKilled:
			c.ending = true
		}
		if !c.ending { // it never started, so it waits again
			delete(s.tasks, c.Task)
			c.Task = ""
		}
	}
	_ = s.fill() // the first command was valid, and so are the others
}

func (s *Scheduler) ended(id queue.JobID, last msg.TaskStatus) {
	c := s.jobs[id]
	delete(s.jobs, id)
	delete(s.tasks, c.Task)
	c.Status = last
	s.unreleased++
	s.listener.Ended(c)
	s.refill()
}

// refill asks for offers if none arrives soon by itself. If that has happened before, it also asks as soon as half of the run's room is
// free. Asking after every command would make a large cluster allocate all the time.
func (s *Scheduler) refill() {
	waiting, launched := s.Counts()
	if waiting == 0 {
		return
	}
	if s.freed++; s.slowOffers && s.freed >= launched {
		s.revive()
	}
	if s.refilling {
		return
	}
	launches := s.launches
	s.refilling = true
	s.host.After(refillAfter, func() {
		if s.refilling = false; (s.launches == launches || len(s.tasks) == 0) && len(s.jobs) > len(s.tasks) {
			s.slowOffers = true
			s.revive()
		}
	})
}

func (s *Scheduler) revive() {
	s.freed = 0
	_ = s.host.Revive() // an error: there is no master, and the next one sends offers
}

// Release reports that the listener has finished with a command that has ended. So a slow reader of the output slows the run down.
func (s *Scheduler) Release() {
	s.unreleased--
	_ = s.fill()
}

// Kill ends a command that was launched. If its agent is unreachable, the command is given up at once.
func (s *Scheduler) Kill(c *Command) { _ = s.Cancel(c.job) } // an error: it has ended already

// Stop kills the commands that were launched, and drops the others.
func (s *Scheduler) Stop() {
	s.stopped = true
	var launched []*Command
	for _, id := range slices.Sorted(maps.Keys(s.jobs)) {
		if c := s.jobs[id]; c.Task != "" {
			launched = append(launched, c)
			continue
		}
		_ = s.Cancel(id)
		delete(s.jobs, id)
	}
	for _, c := range launched {
		s.Kill(c)
	}
}

// Counts returns how many commands wait for their launch, and how many were launched and have not ended.
func (s *Scheduler) Counts() (waiting, launched int) {
	waiting = len(s.jobs) - len(s.tasks)
	if !s.stopped {
		waiting += s.spec.count() - s.queued
	}
	return waiting, len(s.tasks)
}

// Done reports whether all commands have ended and were released.
func (s *Scheduler) Done() bool {
	waiting, launched := s.Counts()
	return waiting+launched+s.unreleased == 0
}

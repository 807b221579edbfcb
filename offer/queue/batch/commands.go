package batch

import (
	"cmp"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
)

// Some agents run only Go functions. A command that one of them has refused waits again, with constraints that leave all of them out.
// Most clusters have no such agent, so it does not have these from the start. If the master says that no other agent could take the job,
// it ends with that refusal, which names the fix.

// refusal is the end of a command on such an agent.
type refusal struct {
	last msg.TaskStatus
	at   offer.Time
}

// judgedAt returns from when an older word of the master counts, too. Until then, it may not know of an agent that has just joined.
func (r *refusal) judgedAt() offer.Time { return r.at.Add(longestLag + time.Second) }

// triesElsewhere reports whether j waits again, because the agent with the status t runs no commands.
func (s *Scheduler) triesElsewhere(j *job, t msg.TaskStatus) bool {
	masterWillJudge := s.standing != nil && !j.hasMixedHosts()
	isFirstRefusal := j.refusal == nil && taskmeta.RunsNoCommands(t)
	return isFirstRefusal && masterWillJudge && s.cfg.Returned == nil && areValid(onlyWithCommands(j.Constraints))
}

// avoidRefusers is called before j waits again, after triesElsewhere.
func (s *Scheduler) avoidRefusers(j *job, last msg.TaskStatus) {
	j.refusal = &refusal{last, s.now}
	s.refused = append(s.refused, j)

	j.Constraints = onlyWithCommands(j.constraintsWithout(nil))
	j.added = 0
}

// onlyWithCommands is like function.narrow. An agent without a list of functions has a launcher of its own.
func onlyWithCommands(groups []offer.ConstraintGroup) []offer.ConstraintGroup {
	return withOneOf(groups, []offer.Constraint{
		{Name: taskmeta.CommandsAttribute, Is: offer.Exists},
		{Name: taskmeta.FunctionsAttribute, Is: offer.NotExists},
	})
}

// endIfRefusedByAll ends a waiting job that the master has found no other agent for, and reports whether it did. j may be nil.
func (s *Scheduler) endIfRefusedByAll(j *job) bool {
	if j == nil || j.refusal == nil || j.attempt != nil || s.jobs[j.ID] != j {
		return false
	}

	o := s.obstacles.of(j)
	isCurrent := o.since > j.refusal.at || s.now >= j.refusal.judgedAt()
	if !o.lacksWorker() || !isCurrent {
		return false
	}

	s.withdraw(j, j.refusal.last)
	s.tellEnded(j, j.refusal.last)
	return true
}

// expireRefusals looks at the jobs for which no new word has come.
func (s *Scheduler) expireRefusals() {
	for s.nextRefusal() <= s.now {
		s.endIfRefusedByAll(s.refused[0])
		s.refused[0] = nil
		s.refused = s.refused[1:]
	}
}

func (s *Scheduler) nextRefusal() offer.Time {
	if len(s.refused) == 0 {
		return never
	}
	return s.refused[0].refusal.judgedAt()
}

// endRefusedCommands follows a new word of the master.
func (s *Scheduler) endRefusedCommands() {
	var shapes []hintedShape
	for key, o := range s.obstacles.byShape { // any order: they are sorted below
		if o.lacksWorker() {
			shapes = append(shapes, key)
		}
	}

	slices.SortFunc(shapes, func(a, b hintedShape) int { return cmp.Or(cmp.Compare(a.role, b.role), cmp.Compare(a.id, b.id)) })
	for _, key := range shapes {
		for s.endIfRefusedByAll(s.lines.firstJob(key)) {
		}
	}
}

// lacksWorker reports whether the workers that a job may use could never hold it.
func (o obstacle) lacksWorker() bool {
	return o.isLasting() && (o.reason.Cause == queue.Excluded || o.reason.Cause == queue.TooSmall)
}

package queue

import (
	"cmp"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
)

// Reclaim says for what running jobs may be stopped. Combine the values with |.
//
// Jobs are stopped only if a waiting job can then start, and none that it does not need. The lowest priority is stopped
// first, then the latest start. A job is never stopped if it is Protected, or before Config.MinRun has passed.
type Reclaim uint8

const (
	// ForGuarantees lends unused guarantees to jobs that can be stopped. A job within its role's guarantee may stop jobs
	// of roles that hold more than theirs.
	ForGuarantees Reclaim = 1 << iota
	// ForShares lets a job stop jobs of a role with a larger share. Its own role's share with the job must be at most
	// that role's share without them. Guarantees stay met.
	ForShares
	// ForPriority lets a job stop jobs of its own role that have a lower priority.
	ForPriority

	rules = 3
)

// Stop names a running job that the program must stop. It is named once, and holds its resources until the program
// calls Requeue (it was stopped) or Finish (it ended first).
type Stop struct {
	Job     JobID
	For     JobID // the job that gets the room
	Attempt int   // of Job
}

// stopper stops running jobs for waiting ones.
type stopper struct {
	q        *Queue
	stopping []*run
	promises []*run
	named    []Stop  // in this Poll
	young    jobTree // running jobs before the end of MinRun, by that time
	victims  int     // jobs in line.victims

	rounds     [rules + 1]round // the last one has only the credit of the newcomers
	polls      int64            // counts the Polls that need a new round
	unfinished bool             // the last Poll has left a round open
	newcomers  []*job           // jobs that were submitted since the last Poll
	retry      offer.Time       // when to look at what this Poll has left out
	steps      int              // counts the work of attempts
}

// round is a look at all roles, for one rule.
//
// An attempt can cost as much as the cluster has jobs. So a large queue spreads a round over several Polls:
// each call earns some credit, and attempts spend it. A new job need not wait for a round.
type round struct {
	number uint64
	open   bool
	began  int64 // polls + starts at its beginning
	credit int
}

const (
	smallQueue   = 2000 // jobs; up to it, every Poll completes its rounds
	earned       = 12   // steps for each call
	maxCredit    = 50_000
	maxNewcomers = 16
	retryAfter   = time.Second
)

func (s *stopper) earn() {
	for i := range s.rounds {
		s.rounds[i].credit = min(s.rounds[i].credit+earned, maxCredit)
	}
}

func (r *round) pay(steps int) { r.credit = max(r.credit-max(steps, 0), -maxCredit) }

func (s *stopper) refill() {
	for i := range s.rounds {
		s.rounds[i].credit = maxCredit
	}
	s.retry = never
}

func (s *stopper) hasCredit(rule int) bool {
	return len(s.q.jobs) <= smallQueue || s.rounds[rule].credit > 0
}

// welcome records that j waits.
func (s *stopper) welcome(j *job) {
	switch {
	case s.q.cfg.Reclaim == 0:
	case len(s.newcomers) < maxNewcomers:
		s.newcomers = append(s.newcomers, j)
	default:
		j.leaf.looked = [rules]uint64{}
	}
}

// addVictim records that r can be stopped, now or later.
func (s *stopper) addVictim(r *run) {
	if s.q.cfg.Reclaim == 0 || r.job.class.protected || r.stopping {
		return
	}
	if r.victim == nil {
		r.victim = &node{Item: r.job}
	}
	ripe := r.since.Add(s.q.cfg.MinRun)
	r.young = s.q.cfg.MinRun > 0 && ripe > s.q.now
	if r.young {
		r.victim.Key = key{int64(ripe), r.seq}
		s.young.Insert(r.victim)
		return
	}
	r.victim.Key = r.victimKey()
	r.job.leaf.victims.Insert(r.victim)
	s.victims++
}

func (r *run) victimKey() key { return key{int64(r.job.priority), ^int64(r.since), -r.seq} }

func (s *stopper) dropVictim(r *run) {
	switch {
	case r.victim == nil:
	case r.young:
		s.young.Remove(r.victim)
	default:
		r.job.leaf.victims.Remove(r.victim)
		s.victims--
	}
	r.victim = nil
}

// beginStops begins a Poll.
func (s *stopper) beginStops() {
	if s.q.changed || !s.unfinished || isDue(&s.young, s.q.now) || s.q.kept.allStale {
		s.polls++
	}
	if !s.q.changed { // the program has time
		s.refill()
	}
	s.retry, s.unfinished = never, false
	for isDue(&s.young, s.q.now) { // these jobs have run for MinRun
		n := s.young.First
		s.young.Remove(n)
		s.addVictim(n.Item.run)
	}
}

// reclaim stops jobs for one waiting job, and reports whether it found one.
func (s *stopper) reclaim() bool {
	if s.q.root.waiting == 0 || s.victims == 0 {
		s.newcomers = s.newcomers[:0]
		return false
	}
	complete := true
	for rule := range rules {
		if s.q.cfg.Reclaim&(1<<rule) == 0 {
			continue
		}
		r := &s.rounds[rule]
		for (r.open || r.began != s.polls+s.q.starts) && s.hasCredit(rule) {
			if s.continueRound(rule) {
				return true
			}
		}
		complete = complete && !r.open && r.began == s.polls+s.q.starts
	}
	for !complete && len(s.newcomers) > 0 {
		j := s.newcomers[0]
		s.newcomers = slices.Delete(s.newcomers, 0, 1)
		if j.lane == nil || s.q.cfg.Behind == Wait && j != j.leaf.lanes[0].first() || !s.hasCredit(rules) {
			continue
		}
		before := s.steps
		stopped := s.stopByAnyRule(j, false)
		s.rounds[rules].pay(s.steps - before)
		if stopped {
			return true
		}
	}
	s.newcomers = s.newcomers[:0]
	if !complete {
		s.retry = s.q.now.Add(retryAfter)
	}
	s.unfinished = !complete
	return false
}

// continueRound looks at roles until a job stops others, the round is complete or the credit is spent. It reports the
// first case.
func (s *stopper) continueRound(rule int) (stopped bool) {
	r := &s.rounds[rule]
	if !r.open {
		r.number, r.began = r.number+1, s.polls+s.q.starts
	}
	r.open = false
	s.q.eachLeaf(1<<rule == ForGuarantees, func(t *team) bool {
		if t.looked[rule] == r.number {
			return true
		}
		before := s.steps
		r.open = !s.hasCredit(rule)
		if r.open {
			return false
		}
		stopped = s.stopInRole(t, 1<<rule)
		r.pay(1 + s.steps - before)
		if !stopped {
			t.looked[rule] = r.number
		}
		r.open = stopped
		return !stopped
	})
	return stopped
}

// stopInRole stops jobs for the first job of a leaf for which a rule allows that, and reports whether there is one.
func (s *stopper) stopInRole(t *team, rule Reclaim) bool {
	if s.q.cfg.Behind == Wait {
		first, next := t.lanes[0].first(), firstHopeful(t.lanes, nil, anyLane, anyJob)
		return s.stopBy(first, rule) == madeRoom || next != nil && next != first && s.stopBy(next, rule) == madeRoom
	}
	lowest, most := t.victims.First, s.steps+maxCredit/4
	var failed []*job // a job that needs more than one of them fails, too
	for _, heads := range []bool{true, false} {
		for _, l := range t.lanes {
			outranks := func(j *job) bool { return rule != ForPriority || lowest != nil && j.priority > lowest.Item.priority }
			if !outranks(l.first()) {
				break
			}
			pass := func(v vec) bool {
				s.steps++
				return !slices.ContainsFunc(failed, func(f *job) bool { return f.failsFor(l, demand(v), s.q.windows.Root != nil) }) &&
					s.q.isEntitled(t, l.class, demand(v), rule)
			}
			n := l.jobs.First
			if !heads {
				n = n.FindAfter(pass)
			} else if !pass(n.Own) {
				continue
			}
			for ; n != nil && outranks(n.Item); n = n.FindAfter(pass) {
				switch s.stopBy(n.Item, rule) {
				case madeRoom:
					return true
				case noRoom:
					failed = append(failed, n.Item)
				}
				if s.steps > most && len(s.q.jobs) > smallQueue {
					return false
				}
				if heads {
					break
				}
			}
		}
	}
	return false
}

// failsFor reports whether the later jobs of l with these values can stop nobody, if f cannot.
func (f *job) failsFor(l *lane, d demand, long bool) bool {
	c := l.class
	return f.class.match == c.match && f.class.protected == c.protected && (f.class.gpus == c.gpus || f.needs()[gpus] == 0) &&
		(f.lane == l || f.priority >= l.first().priority) && d.atLeast(f.demand(), long)
}

// stopFor stops jobs for j, if that is allowed and the credit is enough.
func (s *stopper) stopFor(j *job) bool { return s.victims > 0 && s.stopByAnyRule(j, true) }

func (s *stopper) stopByAnyRule(j *job, onCredit bool) bool {
	for rule := range rules {
		if s.q.cfg.Reclaim&(1<<rule) == 0 || onCredit && !s.hasCredit(rule) {
			continue
		}
		before := s.steps
		result := s.stopBy(j, 1<<rule)
		if onCredit {
			s.rounds[rule].pay(s.steps - before)
		}
		if result == madeRoom {
			return true
		}
	}
	return false
}

// outcome is the result of an attempt to stop jobs.
type outcome uint8

const (
	noRoom   outcome = iota
	madeRoom         // or it is on its way
	noNeed           // the job does not wait for running jobs
)

// stopBy stops jobs for j by one rule.
func (s *stopper) stopBy(j *job, rule Reclaim) outcome {
	s.q.settle()
	if !s.q.isEntitled(j.leaf, j.class, j.demand(), rule) || s.q.isNever(j) {
		return noRoom
	}
	h := stopSearch{rule: rule}
	result := h.run(s.q, j)
	// An earlier stop of this Poll may be needed only because of a start. Then that start must not be taken back.
	if result == madeRoom && len(s.named) > 0 && slices.ContainsFunc(h.chosen, func(r *run) bool { return r.fresh }) {
		s.retry, result = s.q.now.Add(retryAfter), noRoom
	}
	if result == madeRoom {
		s.steps -= 8 * len(h.chosen) // only the work that was in vain counts
		s.promise(j, &h)
	}
	return result
}

// isEntitled reports whether a rule may let a job of leaf t stop others. If not, it lets no larger job do so.
func (q *Queue) isEntitled(t *team, c *class, d demand, rule Reclaim) bool {
	if rule == ForPriority {
		return true
	}
	if short := q.shortage(t, c, d, firm); short.isLimit() && short.team.hasOneLeaf() {
		return false // the jobs of other roles do not count under this limit
	}
	if rule == ForGuarantees {
		return t.guarantor(d) != nil
	}
	for ; t != q.root; t = t.parent {
		if len(t.parent.kids) > 1 && t.plain < t.parent.richestKid() && q.shareWith(t, d, 1) <= t.parent.richestKid() {
			return true
		}
	}
	return false
}

// richestKid returns the largest share of the children of t.
func (t *team) richestKid() float64 {
	if !t.richestKnown {
		t.richest, t.richestKnown = slices.MaxFunc(t.kids, func(a, b *team) int { return cmp.Compare(a.plain, b.plain) }).plain, true
	}
	return t.richest
}

// shareWith returns the weighted share of t with a job if sign is 1, and without it if sign is -1.
func (q *Queue) shareWith(t *team, d demand, sign int64) float64 {
	q.scratch = t.uses(q.scratch)
	for r := range d.needs() {
		q.scratch.Add(r, sign*d.total(r))
	}
	return t.weighted(q.shareOf(q.scratch))
}

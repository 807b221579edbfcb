package queue

import (
	"fmt"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/role"
)

// Reason says why a job does not start, or that it runs. Explain says the same in a sentence.
type Reason struct {
	Cause Cause
	// Never says that the job could not start even if no job ran. Only a change of agents or quota can help.
	Never    bool
	Resource string    // the resource that is short, or ""
	Role     role.Name // the role with the limit or the guarantee, or ""
	Job      JobID     // the other job that Cause is about, or ""
	NoStop   NoStop
}

// Cause is the main part of a Reason.
type Cause uint8

// The causes. Later versions may add more.
const (
	NotKnown     Cause = iota // the job was never submitted, or it has ended
	Runs                      // it runs
	BeingStopped              // it runs, and is being stopped for Job
	NextPoll                  // nothing stands in its way but the order of turns
	NoAgents                  // the queue has no agents
	Inactive                  // it needs agents that are not active
	Excluded                  // its constraints allow no agent
	TooSmall                  // the agents that it may use are too small, or too few
	TooFull                   // the agents lack Resource now
	Maintenance               // it would run into planned maintenance
	Limit                     // Role would exceed its limit of Resource
	Guarantee                 // the free amount of Resource is kept for the guarantee of Role
	KeptRoom                  // the free room is kept for Job
	InLine                    // under Wait, Job comes before it and does not fit
	AwaitsStop                // it starts when Job, and perhaps others, have stopped
)

// NoStop says why a waiting job stops no running job. It is 0 without Config.Reclaim, and if the job does not wait for
// running jobs.
type NoStop uint8

// The reasons why a job stops nobody.
const (
	NotEntitled      NoStop = iota + 1 // no rule of Config.Reclaim lets it stop any running job
	VictimsProtected                   // it would have to stop a protected job
	VictimsTooYoung                    // it would have to stop a job that has not run for Config.MinRun
	NotEnough                          // the jobs that it may stop would not make enough room
)

// Why returns the reason of Explain as a value. It changes nothing.
func (q *Queue) Why(id JobID) Reason {
	r, _ := q.why(q.jobs[id])
	return r
}

// Explain says in one sentence why a job does not start, or where it runs. It changes nothing.
func (q *Queue) Explain(id JobID) string {
	j := q.jobs[id]
	r, text := q.why(j)
	if j == nil || j.lane == nil || r.Never || r.Cause == NoAgents {
		return text
	}
	return text + j.turnText() + [...]string{
		NotEntitled:      "; it may stop no running job",
		VictimsProtected: "; it would have to stop protected jobs",
		VictimsTooYoung:  fmt.Sprintf("; it would have to stop jobs that have not run for %v", q.cfg.MinRun),
		NotEnough:        "; the jobs that it may stop would not make enough room",
	}[r.NoStop]
}

func (q *Queue) why(j *job) (Reason, string) {
	switch {
	case j == nil:
		return Reason{Cause: NotKnown}, "is not known: it was never submitted, or it has ended"
	case j.run != nil && j.run.stopping:
		return Reason{Cause: BeingStopped, Job: j.run.stopFor}, fmt.Sprintf("runs on %s, and is being stopped for job %s", j.run.where(), j.run.stopFor)
	case j.run != nil:
		return Reason{Cause: Runs}, "runs on " + j.run.where()
	case len(q.agentOf) == 0:
		return Reason{Cause: NoAgents}, "waits: there are no agents"
	}
	fits := q.fitsNow(j, passesAll)
	if !fits && q.isNever(j) {
		r, text := q.whyNever(j)
		r.Never = true
		return r, "can never start: " + text
	}
	if p := j.promise; p != nil {
		if len(p.links.others) == 0 {
			return Reason{Cause: NextPoll}, "waits for its turn"
		}
		k := p.links.others[len(p.links.others)-1].job.id
		return Reason{Cause: AwaitsStop, Job: k}, fmt.Sprintf("waits until job %s has stopped", k)
	}
	if fits && q.fitsNow(j, obeysAll) {
		return Reason{Cause: NextPoll}, "waits for its turn"
	}
	if fits {
		k := q.search.blocker.job.id
		if q.cfg.Behind == Wait {
			return Reason{Cause: InLine, Job: k}, fmt.Sprintf("waits: job %s comes before it and does not fit yet", k)
		}
		return Reason{Cause: KeptRoom, Job: k}, fmt.Sprintf("waits: the free resources are kept for job %s", k)
	}
	r, text := q.whyBlocked(j)
	if r.Cause != KeptRoom && r.Cause != Maintenance {
		r.NoStop = q.whyNoStop(j)
	}
	return r, "waits: " + text
}

// where lists the agents of r.
func (r *run) where() string {
	var list []string
	for _, p := range r.places[:min(len(r.places), 3)] {
		list = append(list, string(p.agent.spec.ID))
	}
	if more := len(r.places) - len(list); more > 0 {
		return strings.Join(list, ", ") + fmt.Sprintf(" and %d more agents", more)
	}
	return strings.Join(list, ", ")
}

// whyBlocked explains a job that does not fit, even in the room of claims.
func (q *Queue) whyBlocked(j *job) (Reason, string) {
	promises := q.stops.promises
	for _, p := range promises {
		q.release(p, 1)
		q.book(p, -1)
	}
	defer func() {
		for _, p := range promises {
			q.release(p, -1)
			q.book(p, 1)
		}
	}()
	if len(promises) > 0 && q.fitsNow(j, passesAll) {
		at := slices.IndexFunc(promises, func(p *run) bool {
			return slices.ContainsFunc(p.places, func(p place) bool { return p.agent.seen == q.stamp && p.agent.slot >= 0 })
		})
		k := promises[max(at, 0)].job.id
		return Reason{Cause: KeptRoom, Job: k}, fmt.Sprintf("the free resources are kept for job %s", k)
	}
	if t := q.tally(j, false); t.fit < j.count() {
		if t.fit+t.fitDown >= j.count() {
			return Reason{Cause: Maintenance}, t.text(q)
		}
		return Reason{Cause: TooFull, Resource: q.names.List[t.shortest()]}, t.text(q)
	}
	short := q.shortageOf(j)
	if short.guarantee {
		t := q.guaranteed(short, j.leaf, firm)
		return q.reasonOf(short, t), fmt.Sprintf("the free resources are kept for guarantees of other roles (role %s is guaranteed %s)",
			t.name, q.names.Text(short.resource, t.guarantee[short.resource]))
	}
	t, r := short.team, short.resource
	return q.reasonOf(short, t), fmt.Sprintf("role %s has %s of its limit of %s", t.name, q.names.Text(r, t.taken.At(r)), q.names.Text(r, t.limit[r]))
}

func (q *Queue) reasonOf(short allowance, t *team) Reason {
	r := Reason{Cause: Limit, Resource: q.names.List[short.resource], Role: t.name}
	if short.guarantee {
		r.Cause = Guarantee
	}
	return r
}

// guaranteed returns the role with the largest unmet guarantee that has made an allowance of a leaf too small.
func (q *Queue) guaranteed(short allowance, leaf *team, l ledger) (best *team) {
	r := short.resource
	short.team.eachBelow(func(t *team) bool {
		if !leaf.within(t) && t.missing(l, r) > 0 {
			if best == nil || t.missing(l, r) > best.missing(l, r) || t.missing(l, r) == best.missing(l, r) && compareNames(t, best) < 0 {
				best = t
			}
		}
		return true
	})
	return best
}

// whyNever explains a job that would not fit if no job ran.
func (q *Queue) whyNever(j *job) (Reason, string) {
	t := q.tally(j, true)
	if t.fit >= j.count() {
		short := q.shortage(j.leaf, j.class, j.demand(), idle)
		needs, r := q.needsText(j, short.resource), short.resource
		if !short.guarantee {
			return q.reasonOf(short, short.team), fmt.Sprintf("needs %s, but role %s may have at most %s", needs, short.team.name, q.names.Text(r, short.amount))
		}
		other := q.guaranteed(short, j.leaf, idle)
		return q.reasonOf(short, other), fmt.Sprintf("needs %s, but the guarantees of other roles leave %s (role %s is guaranteed %s)",
			needs, q.names.Text(r, short.amount), other.name, q.names.Text(r, other.guarantee[r]))
	}
	active := t.all - t.inactive
	switch {
	case active == 0:
		return Reason{Cause: Inactive}, "no agent is active"
	case t.fit+t.fitDown >= j.count():
		return Reason{Cause: Maintenance}, "it would run into maintenance that has no end"
	case t.fit+t.fitDown+t.fitInactive >= j.count():
		return Reason{Cause: Inactive}, "it needs an agent that is not active"
	case t.excluded == active && t.inactive > 0:
		return Reason{Cause: Excluded}, "its constraints exclude all active agents"
	case t.excluded == 1 && active == 1:
		return Reason{Cause: Excluded}, "its constraints exclude the only agent"
	case t.excluded == active:
		return Reason{Cause: Excluded}, fmt.Sprintf("its constraints exclude all %d agents", active)
	}
	which := ""
	if t.inactive+t.excluded > 0 || q.reservers > 0 {
		which = " that it may use"
	}
	for r, need := range j.needs() {
		if t.largest.At(r) < need {
			return Reason{Cause: TooSmall, Resource: q.names.List[r]},
				fmt.Sprintf("needs %s, but the largest agent%s has %s", q.names.Text(r, need), which, q.names.Text(r, t.largest.At(r)))
		}
	}
	r, needs := Reason{Cause: TooSmall, Resource: q.names.List[t.shortest()]}, q.names.Quantities(j.needs())
	if t.fit+t.fitDown == 0 {
		return r, fmt.Sprintf("needs %s, but no agent%s has all of it", needs, which)
	}
	return r, fmt.Sprintf("needs %d times %s, but the agents%s have room for %d", j.count(), needs, which, t.fit+t.fitDown)
}

func (q *Queue) needsText(j *job, r int) string {
	one := q.names.Text(r, j.needs()[r])
	if j.count() == 1 {
		return one
	}
	return fmt.Sprintf("%d times %s", j.count(), one)
}

// whyNoStop returns why a job that does not fit stops nobody.
func (q *Queue) whyNoStop(j *job) NoStop {
	if q.cfg.Reclaim == 0 {
		return 0
	}
	q.settle()
	steps, retry := q.stops.steps, q.stops.retry
	defer func() { q.stops.steps, q.stops.retry = steps, retry }()
	found := false
	for _, why := range []NoStop{0, VictimsTooYoung, VictimsProtected} {
		for rule := range rules {
			h := stopSearch{rule: 1 << rule, explains: true, young: why != 0, protected: why == VictimsProtected}
			if q.cfg.Reclaim&h.rule == 0 {
				continue
			}
			if h.run(q, j) == madeRoom {
				return why // if it is 0, the job stops others when its turn comes
			}
			found = found || h.found
		}
	}
	if found {
		return NotEnough
	}
	return NotEntitled
}

// turnText says how many jobs of its role come before j.
func (j *job) turnText() string {
	before := 0
	for _, l := range j.leaf.lanes {
		for n := l.jobs.First; n != nil && n.Item.before(j); n = n.Next() {
			before++
		}
	}
	switch before {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("; 1 job of role %s comes before it", j.leaf.name)
	}
	return fmt.Sprintf("; %d jobs of role %s come before it", before, j.leaf.name)
}

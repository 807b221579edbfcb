package queue

import (
	"math"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
)

// runs has the running jobs of a queue.
type runs struct {
	oldest, youngest *run // a list in the order of the starts
	running          int
	starts           int64 // counts runs and promises
	begun            []*run
	lost             []JobID
	ends             jobTree // the jobs with an estimate, by their expected end
	updates          int     // how many of them updateEnds may move

	// A job that has run this long, and twice its estimate, is expected to run for ever. No job waits for its room.
	// It is at least twice the longest run that has ended, of the runs that no estimate explains.
	lasts time.Duration
	// longest is the longest run that has ended.
	longest time.Duration
}

// The first values of runs.lasts. Users of Wait care more about the order than about idle agents.
const (
	lastsUnderBackfill = time.Hour
	lastsUnderWait     = 24 * time.Hour
)

// run is an attempt of a job. A promise is a run that has not begun.
type run struct {
	job        *job
	places     []place
	seq        int64
	since      offer.Time
	prev, next *run
	at         int      // index in line.runs
	finished   *members // see FinishMember

	grew    uint64 // of a fresh run: cluster.grew when its agents were last chosen
	fresh   bool   // it began in this Poll, so the program does not know of it yet
	before  waited
	insists bool // its job was late, or has insisted on its room; see insist.go
	lifted  bool // a trial has taken it off the books
	runStop

	onePlace [1]place // memory for the usual case
	twoParts [2]part
}

// waited is what a job had earned by waiting, in case its start is taken back.
type waited struct {
	front, head, hadClaim bool
	passed, displaced     uint8
}

// place has some members of a job on one agent.
type place struct {
	agent *agent
	run   *run
	count int32
	at    int32 // index in agent.places
	parts []part
	left  []part // the parts that become free when the run ends; the others are promised to a job
}

func newRun(j *job) *run {
	r := &run{job: j}
	r.places = r.onePlace[:0]
	return r
}

// occupy puts n members of a new run on g.
func (q *Queue) occupy(r *run, g *agent, n int, devices [][]int, reserved *room) {
	var parts []part
	if len(r.places) == 0 {
		parts = r.twoParts[:0]
	}
	parts = g.take(parts, r.job, n, devices, reserved)
	r.places = append(r.places, place{agent: g, run: r, count: int32(n), parts: parts, left: parts})
	q.touch(g)
}

// list enters a run or promise whose places are complete.
func (q *Queue) list(r *run) {
	q.starts++
	r.seq = q.starts
	r.attach()
	q.book(r, 1)
	q.shareChanged(r.job.leaf)
}

func (r *run) attach() {
	for i := range r.places {
		p := &r.places[i]
		p.at, p.agent.places = int32(len(p.agent.places)), append(p.agent.places, p)
		p.countMembers(1)
	}
}

// unlist undoes list, and frees the room.
func (q *Queue) unlist(r *run) {
	for i := range r.places {
		p := &r.places[i]
		g := p.agent
		g.places[len(g.places)-1].at = p.at
		g.places = without(g.places, int(p.at))
		g.room.give(p.left, 1)
		p.countMembers(-1)
		q.touch(g)
		q.invalidate(g)
	}
	q.book(r, -1)
	q.shareChanged(r.job.leaf)
	q.ease(r.job.leaf)
	q.kept.ended(r)
}

// begin records that a job runs. Its room is taken already.
func (q *Queue) begin(r *run, since offer.Time) {
	j := r.job
	r.since = since
	j.front = false
	q.kept.resetPassing(j)
	q.list(r)
	q.serve(j.leaf)
	q.link(r, q.expectedEnd(r))
	q.updates = min(q.updates+updatesPerStart, maxUpdates)
	q.useChanged(j.leaf)
	q.lobby.began(j)
}

// link adds r to the lists of running jobs. end is its place in Queue.ends.
func (q *Queue) link(r *run, end offer.Time) {
	j := r.job
	j.run = r
	q.running++
	r.prev = q.youngest
	if r.prev != nil {
		r.prev.next = r
	} else {
		q.oldest = r
	}
	q.youngest = r
	r.at, j.leaf.runs = len(j.leaf.runs), append(j.leaf.runs, keyed{run: r})
	q.track(r, end)
}

// track enters r into the lists that depend on its estimate, its priority and its protection.
func (q *Queue) track(r *run, end offer.Time) {
	j, due := r.job, never
	if j.class.estimated {
		due = r.since.Add(j.demand().takes())
	}
	j.leaf.runs[r.at].key = key{int64(due), r.seq}
	if q.tracksEnd(j) {
		q.expect(r, end)
	}
	q.stops.addVictim(r)
}

func (q *Queue) untrack(r *run) {
	q.stops.dropVictim(r)
	if q.tracksEnd(r.job) {
		q.ends.Remove(&r.job.node)
	}
}

func (q *Queue) tracksEnd(j *job) bool { return j.class.estimated && q.cfg.Behind == Backfill }

// end frees the resources of a running job.
func (q *Queue) end(r *run) {
	j, t := r.job, r.job.leaf
	if !r.fresh {
		q.countEnd(j)
		q.kept.chargeRun(r)
	}
	q.unlist(r)
	for i := 0; i < len(r.places) && !r.fresh; i++ {
		r.places[i].agent.lastUsed = q.now
	}
	q.useChanged(t)
	q.kept.endTurn(j)
	q.stops.ended(r)
	q.untrack(r)
	q.lobby.ended(j)
	t.runs[len(t.runs)-1].run.at = r.at
	t.runs = without(t.runs, r.at)
	if r.prev != nil {
		r.prev.next = r.next
	} else {
		q.oldest = r.next
	}
	if r.next != nil {
		r.next.prev = r.prev
	} else {
		q.youngest = r.prev
	}
	j.run, r.prev, r.next = nil, nil, nil
	q.running--
	takes := j.demand().takes()
	q.longest = max(q.longest, q.now.Sub(r.since))
	for r.since.Add(q.lasts/2) < q.now && r.since.Add(takes).Add(takes) <= q.now && q.lasts <= math.MaxInt64/2 {
		q.lasts *= 2
		q.kept.reconsider()
	}
}

// overdue is for jobs that run longer than estimated. Such a job is expected to end 1/overdue of its estimate late.
// Each time that it does not, this delay doubles.
const overdue = 10

// expectedEnd returns when a job with an estimate is expected to end. This is after now.
func (q *Queue) expectedEnd(r *run) offer.Time {
	takes := r.job.demand().takes()
	due := r.since.Add(takes)
	end := due
	for late := takes/overdue + 1; takes > 0 && end <= q.now; late *= 2 {
		end = due.Add(late)
		if late > math.MaxInt64/2 {
			return never
		}
	}
	return end
}

// expect puts r into Queue.ends.
func (q *Queue) expect(r *run, end offer.Time) {
	n := &r.job.node
	n.Key = key{int64(end), r.seq}
	q.ends.Insert(n)
}

// If most jobs of a large cluster are overdue, moving all of them in Queue.ends would cost more than all else. So each
// start pays for a few moves. Until a job has moved, no timed plan counts on its end.
const (
	updatesPerStart = 4
	maxUpdates      = 1000
)

// updateEnds moves the jobs in Queue.ends that should have ended, and returns the first one that is still to end.
func (q *Queue) updateEnds() *node {
	for ; isDue(&q.ends, q.now) && (q.updates > 0 || q.running <= maxUpdates); q.updates = max(q.updates-1, 0) {
		n := q.ends.First
		q.ends.Remove(n)
		q.expect(n.Item.run, q.expectedEnd(n.Item.run))
	}
	return q.ends.After(int64(q.now))
}

// lastsFrom returns the time from which r is expected to run for ever.
func (q *Queue) lastsFrom(r *run) offer.Time {
	takes := r.job.demand().takes()
	return max(r.since.Add(q.lasts), r.since.Add(takes).Add(takes))
}

// staysFrom returns the time from which targets count r as a lasting job. They guess that sooner than lastsFrom, because
// a wrong guess only leaves a role to the ordinary claims.
func (q *Queue) staysFrom(r *run) offer.Time {
	if q.longest == 0 {
		return q.lastsFrom(r)
	}
	twice := max(q.longest, r.job.demand().takes())
	return min(q.lastsFrom(r), r.since.Add(twice).Add(twice))
}

// agents appends the agent of each member.
func (r *run) agents(list []offer.AgentID) []offer.AgentID {
	for _, p := range r.places {
		for range p.count {
			list = append(list, p.agent.spec.ID)
		}
	}
	return list
}

// devices returns the devices of each member, or nil.
func (r *run) devices() [][]int {
	if r.job.class.gpus == noDevices {
		return nil
	}
	var all []int
	for _, p := range r.places {
		for _, part := range p.parts {
			if part.source == onDevice {
				all = append(all, int(part.at))
			}
		}
	}
	return slices.Collect(slices.Chunk(all, len(all)/r.job.count()))
}

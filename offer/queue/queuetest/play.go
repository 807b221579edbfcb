package queuetest

import (
	"container/heap"
	"fmt"
	"hash/fnv"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role/quota"
)

const never = time.Duration(math.MaxInt64)

// player plays one history on a queue. It keeps its own accounting, so that the judge need not trust the queue.
type player struct {
	*setup
	history history
	q       *queue.Queue
	out     queue.Batch
	now     time.Duration
	turn    time.Duration // the longest time that a job runs
	streams []*stream
	jobs    map[queue.JobID]*job
	ends    endHeap // the running jobs
	index   map[offer.AgentID]int
	used    []amounts // by machine
	free    []amounts // by machine: unreserved resources that are surely free
	quotas  []*account

	submitted, starts int
	mostRunning       int
	events            int     // counts the arrivals and the finished jobs
	done, lost        float64 // work: dominant share × hours
	failure           *failure
}

// account has what the jobs in and below a role with quota hold.
type account struct {
	quota.Config
	limit, held amounts
}

type stream struct {
	Stream
	shape
	random   *rand.Rand
	accounts []*account
	arrives  time.Duration // when jobs come next
	waiting  []*job
	running  int

	starts, finished int
	hours            float64 // that its jobs have run until counted
	counted          time.Duration
}

type job struct {
	id         queue.JobID
	stream     *stream
	runs       time.Duration
	on         []offer.AgentID
	began, end time.Duration
	at         int // in player.ends
	stopped    bool

	stops, stopsSince int // how often it was stopped since player.events had this value
}

func newPlayer(s *setup, h history) *player {
	p := &player{setup: s, history: h, jobs: map[queue.JobID]*job{}, index: map[offer.AgentID]int{}}
	p.q, _ = s.newQueue(s.cfg) // newSetup has tried that
	for i, m := range s.machines {
		p.index[m.spec.ID] = i
		p.used, p.free = append(p.used, make(amounts, len(s.names))), append(p.free, slices.Clone(m.unreserved))
	}
	for _, c := range s.cfg.Quota {
		p.quotas = append(p.quotas, &account{c, s.limitOf(c), make(amounts, len(s.names))})
	}
	for _, spec := range h {
		// The run times of a stream stay the same when other streams are left out.
		seed := fnv.New64a()
		seed.Write([]byte(string(spec.Job.Role) + needsText(spec.Job)))
		st := &stream{Stream: spec, shape: s.shapeOf(spec.Job), random: rand.New(rand.NewPCG(seed.Sum64(), 0)), arrives: spec.From}
		for _, a := range p.quotas {
			if spec.Job.Role.IsWithin(a.Role) {
				st.accounts = append(st.accounts, a)
			}
		}
		p.streams, p.turn = append(p.streams, st), max(p.turn, spec.Runs/5*6)
	}
	return p
}

// fail records the first failure of a property that is not skipped. about is the stream whose waiting job the report explains, or nil.
func (p *player) fail(property string, about *stream, format string, args ...any) {
	if p.failure != nil || slices.Contains(p.skipped, property) {
		return
	}
	p.failure = &failure{property: property, at: p.now, text: fmt.Sprintf(format, args...)}
	if about != nil && len(about.waiting) > 0 {
		id := about.waiting[0].id
		p.failure.explained, p.failure.team = fmt.Sprintf("job %s %s", id, p.q.Explain(id)), about.Job.Role
	}
	for _, s := range p.streams {
		p.failure.finished = append(p.failure.finished, s.finished)
	}
}

func (p *player) must(err error) {
	if err != nil {
		p.fail(validCalls, nil, "the queue refuses a valid call: %v", err)
	}
}

// playUntil plays all events up to a time. It returns false if the history cannot go on.
func (p *player) playUntil(until time.Duration) bool {
	for polls := 0; p.failure == nil; polls++ {
		next := never
		if at, due := p.q.NextDeadline(); due {
			next = time.Duration(at)
		}
		if len(p.ends) > 0 {
			next = min(next, p.ends[0].end)
		}
		for _, s := range p.streams {
			next = min(next, s.arrives)
		}
		switch {
		case next > until:
			p.now = until
			return true
		case next > p.now:
			p.now, polls = next, 0
		case polls > 1000+10*len(p.jobs):
			p.fail(endlessStops, nil, "the queue does not come to rest: it has needed %d calls of Poll at one moment", polls)
			return false
		}
		for len(p.ends) > 0 && p.ends[0].end <= p.now {
			p.end(heap.Pop(&p.ends).(*job))
		}
		p.submit()
		p.poll()
	}
	return false
}

// submit adds the jobs that are due. The streams take turns, so that the kinds of one team are mixed in its line.
func (p *player) submit() {
	for more := true; more && p.failure == nil; {
		more = false
		for _, s := range p.streams {
			if s.isEndless() && s.From <= p.now && len(s.waiting) <= s.room || s.arrives <= p.now && len(s.waiting) < s.Burst {
				p.submitted++
				spec := s.Job
				spec.ID = queue.JobID(string(spec.Role) + "-" + strconv.Itoa(p.submitted))
				j := &job{id: spec.ID, stream: s, runs: s.Runs/5*4 + time.Duration(s.random.Int64N(int64(s.Runs/5*2)))}
				p.jobs[j.id], s.waiting, more = j, append(s.waiting, j), true
				p.must(p.q.Submit(offer.Time(p.now), spec))
			}
		}
	}
	for _, s := range p.streams {
		if s.arrives <= p.now {
			p.events++
			s.arrives += s.Every
			if s.isEndless() {
				s.arrives = never
			}
		}
	}
}

func (p *player) poll() {
	p.q.Poll(offer.Time(p.now), &p.out)
	for _, start := range p.out.Start {
		p.start(p.jobs[start.Job], start.On)
	}
	for _, stop := range p.out.Stop {
		p.stop(p.jobs[stop.Job], stop.For)
	}
	for _, invariant := range p.invariants {
		if err := invariant(offer.Time(p.now), p.q); err != nil {
			p.fail(ownInvariant, nil, "%v", err)
		}
	}
}

func (p *player) start(j *job, on []offer.AgentID) {
	s := j.stream
	if at := slices.Index(s.waiting, j); at == 0 {
		s.waiting = s.waiting[1:]
	} else {
		s.waiting = slices.Delete(s.waiting, at, at+1)
	}
	j.on, j.began, j.end, j.stopped = append(j.on[:0], on...), p.now, p.now+j.runs, false
	heap.Push(&p.ends, j)
	p.book(j, 1)
	p.starts, s.starts, p.mostRunning = p.starts+1, s.starts+1, max(p.mostRunning, len(p.ends))
	p.checkSlots(j)

	for r, name := range p.names {
		for _, a := range s.accounts {
			if a.held[r] > a.limit[r] {
				p.fail(limits, nil, "job %s starts, and %s then holds %s:%v. Its limit is %v",
					j.id, a.Role, name, a.held[r]/whole, a.Limits)
			}
		}
		for _, id := range on {
			if i := p.index[id]; p.used[i][r] > p.machines[i].all[r] {
				p.fail(limits, nil, "job %s starts on %s, which has too few %s for it", j.id, id, name)
			}
		}
	}
}

// checkSlots is called when j has started. If the streams of its semaphore disagree, their highest limit counts.
func (p *player) checkSlots(j *job) {
	name := j.stream.Job.Semaphore
	if name == "" {
		return
	}

	held, limit := 0, 0
	for _, s := range p.streams {
		if s.Job.Semaphore == name {
			held += s.running
			limit = max(limit, s.Job.SemaphoreLimit)
		}
	}
	if held > limit {
		p.fail(limits, nil, "job %s starts, and %d jobs then hold the semaphore %q. Its limit is %d", j.id, held, name, limit)
	}
}

func (p *player) stop(j *job, forJob queue.JobID) {
	if j.stopsSince != p.events {
		j.stops, j.stopsSince = 0, p.events
	}
	j.stops++
	if j.stops > mostStops {
		p.fail(endlessStops, nil, "job %s was stopped %d times, last for job %s, while no job came or finished", j.id, j.stops, forJob)
	}
	if end := p.now + j.stream.StopTakes; end < j.end {
		j.end, j.stopped = end, true
		heap.Fix(&p.ends, j.at)
	}
}

func (p *player) end(j *job) {
	s := j.stream
	p.book(j, -1)
	work := s.size * (p.now - j.began).Hours()
	if j.stopped {
		p.lost += work
		s.waiting = slices.Insert(s.waiting, 0, j)
		p.must(p.q.Requeue(offer.Time(p.now), j.id))
		return
	}
	p.done += work
	p.events++
	s.finished++
	delete(p.jobs, j.id)
	p.must(p.q.Finish(offer.Time(p.now), j.id))
}

// book adds a job to the accounting if sign is 1, and removes it if sign is -1.
func (p *player) book(j *job, sign int) {
	s := j.stream
	s.hours, s.counted = s.hoursUntil(p.now), p.now
	s.running += sign
	for _, id := range j.on {
		i := p.index[id]
		p.used[i].add(s.member, float64(sign))
		p.free[i].add(s.takes, float64(-sign))
	}
	for _, a := range s.accounts {
		a.held.add(s.needs, float64(sign))
	}
}

func (s *stream) hoursUntil(now time.Duration) float64 {
	return s.hours + float64(s.running)*(now-s.counted).Hours()
}

// endHeap sorts jobs by their ends.
type endHeap []*job

func (h endHeap) Len() int           { return len(h) }
func (h endHeap) Less(i, k int) bool { return h[i].end < h[k].end }

func (h endHeap) Swap(i, k int) {
	h[i], h[k] = h[k], h[i]
	h[i].at, h[k].at = i, k
}

func (h *endHeap) Push(x any) {
	x.(*job).at = len(*h)
	*h = append(*h, x.(*job))
}

func (h *endHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

package workload

import (
	"container/heap"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// ErrProcessors is returned if the trace does not say how many processors there are, or if it has fewer than agents.
var ErrProcessors = errors.New("the resources of an agent cannot be derived from the trace: set them")

// Options describes the agents for a replay. The zero value is one agent with the processors of the trace.
type Options struct {
	Agents    int                // 0: 1
	Resources resource.Resources // of each agent; empty: an equal part of the trace's processors
	Queue     queue.Config
	Role      func(Job) role.Name  // nil: all jobs have one role
	Progress  func(done, jobs int) // called from time to time; may be nil
	Started   func(Start)          // called when a job starts; may be nil
}

// Start describes a job that starts. Times count from the beginning of the trace.
type Start struct {
	Job  Job
	Role role.Name
	At   time.Duration
	Runs time.Duration // run time, at most the requested time
}

// Result has statistics of a replay. Times are in seconds.
type Result struct {
	Jobs            int                   `json:"jobs"`
	MeanWait        float64               `json:"mean_wait_s"`
	LongestWait     float64               `json:"longest_wait_s"`
	BoundedSlowdown float64               `json:"bounded_slowdown"` // mean of (waited + ran) / ran, jobs shorter than 10 s count as 10 s
	Utilisation     float64               `json:"utilisation"`      // used fraction of the cpu-seconds, from the first submission to the last end
	CPUs            float64               `json:"cpus"`             // of all agents together
	Roles           map[role.Name]float64 `json:"roles"`            // each role's fraction of the used cpu-seconds
	Skipped         int                   `json:"skipped,omitempty"`
	NeverStarted    int                   `json:"never_started,omitempty"`
}

// everybody is the role of all jobs if Options.Role is nil.
const everybody role.Name = "all"

// Replay runs the jobs of t in virtual time. A job ends at the latest when its requested time is over.
func Replay(ctx context.Context, t *Trace, o Options) (*Result, error) {
	q, err := queue.New(o.Queue)
	if err != nil {
		return nil, err
	}
	cpus, err := addAgents(q, t, &o)
	if err != nil {
		return nil, err
	}
	r := &replay{t: t, o: &o, q: q, jobs: make(map[queue.JobID]int, len(t.Jobs))}
	if err := r.run(ctx); err != nil {
		return nil, err
	}
	return r.result(cpus), nil
}

// addAgents adds the agents, and returns the total of their cpus.
func addAgents(q *queue.Queue, t *Trace, o *Options) (float64, error) {
	n, cpus := max(o.Agents, 1), 0.0
	if o.Resources.IsEmpty() && t.Processors < n {
		return 0, fmt.Errorf("%d processors for %d agents: %w", t.Processors, n, ErrProcessors)
	}
	for i := range n {
		total := o.Resources
		if total.IsEmpty() {
			total = resource.MustParse(fmt.Sprintf("cpus:%d", (t.Processors+n-1-i)/n))
		}
		if err := q.AddAgent(0, offer.AgentSpec{ID: offer.AgentID(fmt.Sprintf("agent-%d", i+1)), Total: total}); err != nil {
			return 0, err
		}
		cpus += total.Quantity("cpus").Float()
	}
	return cpus, nil
}

// replay is the state of a Replay.
type replay struct {
	t     *Trace
	o     *Options
	q     *queue.Queue
	batch queue.Batch
	jobs  map[queue.JobID]int // indices in t.Jobs
	next  int                 // index of the next job to submit
	ends  ends

	started  int
	waited   float64 // sum in seconds
	worst    time.Duration
	slowdown float64
	used     map[role.Name]float64
	last     time.Duration
}

// run handles one event after the other. At the same moment, ends come before submissions. Then the queue decides.
func (r *replay) run(ctx context.Context) error {
	r.used = map[role.Name]float64{}
	for steps := 0; r.next < len(r.t.Jobs) || len(r.ends) > 0; steps++ {
		if steps%1024 == 0 {
			if err := context.Cause(ctx); err != nil {
				return err
			}
			if r.o.Progress != nil {
				r.o.Progress(r.started, len(r.t.Jobs))
			}
		}
		now := time.Duration(1<<63 - 1)
		if len(r.ends) > 0 {
			now = r.ends[0].at
		}
		if r.next < len(r.t.Jobs) {
			now = min(now, r.t.Jobs[r.next].Submitted)
		}
		for len(r.ends) > 0 && r.ends[0].at == now {
			if err := r.q.Finish(offer.Time(now), heap.Pop(&r.ends).(end).id); err != nil {
				return err
			}
		}
		for ; r.next < len(r.t.Jobs) && r.t.Jobs[r.next].Submitted == now; r.next++ {
			if err := r.submit(r.next); err != nil {
				return err
			}
		}
		r.q.Poll(offer.Time(now), &r.batch)
		for _, s := range r.batch.Start {
			r.start(now, s.Job)
		}
	}
	return nil
}

var oneCPU = resource.MustParse("cpus:1")

func (r *replay) submit(i int) error {
	j := &r.t.Jobs[i]
	id := queue.JobID(fmt.Sprintf("%d/%d", j.Number, i+1)) // numbers may repeat
	r.jobs[id] = i
	return r.q.Submit(offer.Time(j.Submitted), queue.Job{ID: id, Role: r.roleOf(j), Needs: oneCPU, Count: j.Count, Takes: j.Asked})
}

func (r *replay) roleOf(j *Job) role.Name {
	if r.o.Role == nil {
		return everybody
	}
	return r.o.Role(*j)
}

// short is the shortest run time that counts for the slowdown. Otherwise very short jobs would dominate it.
const short = 10 * time.Second

func (r *replay) start(now time.Duration, id queue.JobID) {
	j := &r.t.Jobs[r.jobs[id]]
	ran := j.Ran
	if j.Asked > 0 {
		ran = min(ran, j.Asked)
	}
	heap.Push(&r.ends, end{now + ran, r.started, id})
	wait := now - j.Submitted
	r.started++
	r.waited += wait.Seconds()
	r.worst = max(r.worst, wait)
	r.slowdown += max(1, float64(wait+ran)/float64(max(ran, short)))
	name := r.roleOf(j)
	r.used[name] += ran.Seconds() * float64(j.Count)
	r.last = max(r.last, now+ran)
	if r.o.Started != nil {
		r.o.Started(Start{Job: *j, Role: name, At: now, Runs: ran})
	}
}

func (r *replay) result(cpus float64) *Result {
	n := float64(max(r.started, 1))
	res := &Result{
		Jobs: r.started, MeanWait: r.waited / n, LongestWait: r.worst.Seconds(), BoundedSlowdown: r.slowdown / n, CPUs: cpus,
		Roles: map[role.Name]float64{}, Skipped: r.t.Skipped, NeverStarted: len(r.t.Jobs) - r.started,
	}
	all := 0.0
	for _, used := range r.used {
		all += used
	}
	for name, used := range r.used {
		res.Roles[name] = used / max(all, 1)
	}
	if span := (r.last - r.t.Jobs[0].Submitted).Seconds(); span > 0 && cpus > 0 {
		res.Utilisation = all / (span * cpus)
	}
	return res
}

// end is the end of a job. Ends at the same time are ordered by the start of the jobs.
type end struct {
	at  time.Duration
	seq int
	id  queue.JobID
}

type ends []end

func (e ends) Len() int { return len(e) }
func (e ends) Less(i, j int) bool {
	return e[i].at < e[j].at || e[i].at == e[j].at && e[i].seq < e[j].seq
}
func (e ends) Swap(i, j int) { e[i], e[j] = e[j], e[i] }
func (e *ends) Push(x any)   { *e = append(*e, x.(end)) }
func (e *ends) Pop() any {
	last := (*e)[len(*e)-1]
	*e = (*e)[:len(*e)-1]
	return last
}

package workload

import (
	"container/heap"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// ErrProcessors is returned if the trace does not say how many processors there are, or if it has fewer than agents.
var ErrProcessors = errors.New("the resources of an agent cannot be derived from the trace: set them")

// Options describes the agents for [Replay]. The zero value is one agent with the processors of the trace.
type Options struct {
	Agents    int                // 0: 1
	Resources resource.Resources // of each agent; empty: an equal part of the trace's processors
	Machines  []offer.AgentSpec  // if there are any, they replace Agents and Resources
	// Queue has the settings of the queue. A job that it stops loses its work, and runs again from the beginning. After 100
	// stops a job is protected, so that the replay ends.
	Queue    queue.Config
	Role     func(Job) role.Name  // nil: the role of the job's Details, or else one role for all
	Progress func(done, jobs int) // called from time to time; may be nil
	Started  func(Start)          // called when a job starts; with Queue.Reclaim, when that run is over; may be nil
}

// Start describes a job that starts. Times count from the beginning of the trace.
type Start struct {
	Job  Job
	Role role.Name
	At   time.Duration
	Runs time.Duration // run time, at most the requested time
	// Stopped is true if the queue stopped the job after Runs.
	Stopped bool
	// Requeued is when the job was last stopped before this start; 0: never.
	Requeued time.Duration
}

// Result has the statistics that [Replay] returns. Times are in seconds. A job waits until its last start.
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

	GPUs           float64 `json:"gpus,omitempty"`
	GPUUtilisation float64 `json:"gpu_utilisation,omitempty"`

	// The work of stopped jobs is lost. It does not count as used.
	Stops          int     `json:"stops,omitempty"`
	LostCPUSeconds float64 `json:"lost_cpu_s,omitempty"`
	LostGPUSeconds float64 `json:"lost_gpu_s,omitempty"`

	// For an endless trace, the utilisations are the fractions that are allocated in the end. GPUsAtFullLoad is that fraction
	// of the gpus when the jobs so far had asked for all of them, or 0 if they never did.
	GPUsAtFullLoad float64 `json:"gpus_at_full_load,omitempty"`
}

// everybody is the role of all jobs if Options.Role is nil.
const everybody role.Name = "all"

// Replay runs the jobs of t in virtual time. A job ends at the latest when its requested time is over.
func Replay(ctx context.Context, t *Trace, o Options) (*Result, error) {
	q, err := queue.New(o.Queue)
	if err != nil {
		return nil, err
	}
	r := &replay{t: t, o: &o, q: q, jobs: map[queue.JobID]*job{}, used: map[role.Name]float64{}}
	if err := r.addAgents(); err != nil {
		return nil, err
	}
	run := r.run
	if t.Endless {
		run = r.place
	}
	if err := run(ctx); err != nil {
		return nil, err
	}
	return r.result(), nil
}

// addAgents adds the agents, and counts their cpus and gpus.
func (r *replay) addAgents() error {
	add := func(s offer.AgentSpec) error {
		r.res.CPUs += s.Total.Quantity("cpus").Float()
		r.res.GPUs += s.Total.Quantity("gpus").Float()
		return r.q.AddAgent(0, s)
	}
	for _, s := range r.o.Machines {
		if err := add(s); err != nil {
			return err
		}
	}
	if len(r.o.Machines) > 0 {
		return nil
	}
	n, processors := max(r.o.Agents, 1), r.t.Processors
	if r.o.Resources.IsEmpty() && processors < n {
		return fmt.Errorf("%d processors for %d agents: %w", processors, n, ErrProcessors)
	}
	for i := range n {
		total := r.o.Resources
		if total.IsEmpty() {
			total = resource.MustParse(fmt.Sprintf("cpus:%d", (processors+n-1-i)/n))
		}
		if err := add(offer.AgentSpec{ID: offer.AgentID(fmt.Sprintf("agent-%d", i+1)), Total: total}); err != nil {
			return err
		}
	}
	return nil
}

// replay is the state of a Replay.
type replay struct {
	t      *Trace
	o      *Options
	q      *queue.Queue
	batch  queue.Batch
	jobs   map[queue.JobID]*job // waiting or running
	next   int                  // index of the next job to submit
	ends   ends
	starts int

	res      Result  // the sums that need no division
	waited   float64 // sum in seconds
	slowdown float64
	used     map[role.Name]float64 // cpu-seconds
	usedGPUs float64
	last     time.Duration
}

// job is a job in the queue.
type job struct {
	Start     // the latest one
	seq   int // of that start; 0: the job waits
}

// progress reports the progress from time to time, and returns the cause if ctx has ended.
func (r *replay) progress(ctx context.Context, steps int) error {
	if steps%1024 != 0 {
		return nil
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if r.o.Progress != nil {
		r.o.Progress(r.starts-r.res.Stops, len(r.t.Jobs))
	}
	return nil
}

// run handles one event after the other. At the same moment, ends come before submissions. Then the queue decides.
func (r *replay) run(ctx context.Context) error {
	for steps := 0; r.next < len(r.t.Jobs) || len(r.ends) > 0; steps++ {
		if err := r.progress(ctx, steps); err != nil {
			return err
		}
		now := time.Duration(1<<63 - 1)
		if len(r.ends) > 0 {
			now = r.ends[0].at
		}
		if r.next < len(r.t.Jobs) {
			now = min(now, r.t.Jobs[r.next].Submitted)
		}
		if due, ok := r.q.NextDeadline(); ok && r.o.Queue.Reclaim != 0 { // stops also depend on the time
			now = min(now, time.Duration(due))
		}
		for len(r.ends) > 0 && r.ends[0].at == now {
			if err := r.finish(heap.Pop(&r.ends).(end)); err != nil {
				return err
			}
		}
		for ; r.next < len(r.t.Jobs) && r.t.Jobs[r.next].Submitted == now; r.next++ {
			if _, err := r.submit(r.next); err != nil {
				return err
			}
		}
		if err := r.poll(now); err != nil {
			return err
		}
	}
	return nil
}

var oneCPU = resource.MustParse("cpus:1")

func (r *replay) submit(i int) (queue.JobID, error) {
	j := &r.t.Jobs[i]
	id := queue.JobID(fmt.Sprintf("%d/%d", j.Number, i+1)) // numbers may repeat
	spec := queue.Job{ID: id, Role: r.roleOf(j), Needs: oneCPU, Count: j.Count, Takes: j.Asked}
	if d := j.Details; d != nil {
		spec.Needs, spec.GPUShare, spec.Priority, spec.Protected = d.Needs, d.GPUShare, d.Priority, d.Protected
		for _, model := range d.Models {
			spec.Constraints = append(spec.Constraints, offer.ConstraintGroup{Attributes: []offer.Constraint{{Name: modelAttribute, Is: offer.Equals, Value: model}}})
		}
	}
	r.jobs[id] = &job{Start: Start{Job: *j, Role: spec.Role}}
	return id, r.q.Submit(offer.Time(j.Submitted), spec)
}

func (r *replay) roleOf(j *Job) role.Name {
	switch {
	case r.o.Role != nil:
		return r.o.Role(*j)
	case j.Details != nil && j.Details.Role != "":
		return j.Details.Role
	}
	return everybody
}

// CPUs returns the cpus of all members.
func (j Job) CPUs() float64 {
	if j.Details == nil {
		return float64(j.Count)
	}
	return float64(j.Count) * j.Details.Needs.Quantity("cpus").Float()
}

// GPUs returns the gpus of all members, including shares of devices.
func (j Job) GPUs() float64 {
	if j.Details == nil {
		return 0
	}
	return float64(j.Count) * (j.Details.Needs.Quantity("gpus").Float() + j.Details.GPUShare)
}

// poll lets the queue decide. Stops take no time.
func (r *replay) poll(now time.Duration) error {
	for {
		r.q.Poll(offer.Time(now), &r.batch)
		for _, s := range r.batch.Start {
			if err := r.start(now, s.Job); err != nil {
				return err
			}
		}
		if len(r.batch.Stop) == 0 {
			return nil
		}
		for _, s := range r.batch.Stop {
			if err := r.stop(now, s.Job); err != nil {
				return err
			}
		}
	}
}

func (r *replay) start(now time.Duration, id queue.JobID) error {
	j := r.jobs[id]
	r.starts++
	j.At, j.Runs, j.seq = now, j.Job.Ran, r.starts
	if j.Job.Asked > 0 {
		j.Runs = min(j.Runs, j.Job.Asked)
	}
	if r.t.Endless {
		r.usedGPUs += j.Job.GPUs()
		return nil
	}
	if now > math.MaxInt64/2 {
		return errors.New("the jobs take more than a century; use more machines, or a part of the trace")
	}
	heap.Push(&r.ends, end{now + j.Runs, j.seq, id})
	if r.o.Queue.Reclaim == 0 {
		r.count(j)
	}
	return nil
}

func (r *replay) stop(now time.Duration, id queue.JobID) error {
	j := r.jobs[id]
	j.seq = 0
	r.res.Stops++
	if r.t.Endless {
		r.usedGPUs -= j.Job.GPUs()
		return r.drop(now, id)
	}
	lost := j.Start
	lost.Runs, lost.Stopped = now-j.At, true
	r.res.LostCPUSeconds += float64(lost.Runs.Seconds() * j.Job.CPUs())
	r.res.LostGPUSeconds += float64(lost.Runs.Seconds() * j.Job.GPUs())
	if r.o.Started != nil {
		r.o.Started(lost)
	}
	j.Requeued = now
	return r.q.Requeue(offer.Time(now), id)
}

func (r *replay) finish(e end) error {
	j := r.jobs[e.id]
	if j == nil || j.seq != e.seq { // that run was stopped
		return nil
	}
	if r.o.Queue.Reclaim != 0 {
		r.count(j)
	}
	delete(r.jobs, e.id)
	return r.q.Finish(offer.Time(e.at), e.id)
}

// short is the shortest run time that counts for the slowdown. Otherwise very short jobs would dominate it.
const short = 10 * time.Second

// count adds the last run of a job to the statistics.
func (r *replay) count(j *job) {
	wait := j.At - j.Job.Submitted
	r.res.Jobs++
	r.waited += wait.Seconds()
	r.res.LongestWait = max(r.res.LongestWait, wait.Seconds())
	r.slowdown += max(1, float64(wait+j.Runs)/float64(max(j.Runs, short)))
	r.used[j.Role] += float64(j.Runs.Seconds() * j.Job.CPUs())
	r.usedGPUs += float64(j.Runs.Seconds() * j.Job.GPUs())
	r.last = max(r.last, j.At+j.Runs)
	if r.o.Started != nil {
		r.o.Started(j.Start)
	}
}

func (r *replay) result() *Result {
	res, n := r.res, float64(max(r.res.Jobs, 1))
	res.MeanWait, res.BoundedSlowdown = r.waited/n, r.slowdown/n
	res.Roles, res.Skipped, res.NeverStarted = map[role.Name]float64{}, r.t.Skipped, len(r.t.Jobs)-res.Jobs
	all := 0.0
	for _, name := range slices.Sorted(maps.Keys(r.used)) {
		all += r.used[name]
	}
	for name, used := range r.used {
		res.Roles[name] = fraction(used, all)
	}
	span := 1.0
	if !r.t.Endless && len(r.t.Jobs) > 0 {
		span = (r.last - r.t.Jobs[0].Submitted).Seconds()
	}
	res.Utilisation, res.GPUUtilisation = fraction(all, span*res.CPUs), fraction(r.usedGPUs, span*res.GPUs)
	return &res
}

func fraction(part, whole float64) float64 {
	if whole <= 0 {
		return 0
	}
	return part / whole
}

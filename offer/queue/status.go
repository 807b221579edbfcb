package queue

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue/internal/vector"
	"github.com/proffer-go/proffer/resource"
)

// State says whether a job waits or runs.
type State uint8

// The states of a job.
const (
	Waiting State = iota
	Running
	Stopping // it runs, and Batch.Stop has named it
)

// String returns "waiting", "running" or "stopping".
func (s State) String() string {
	if s > Stopping {
		return fmt.Sprintf("State(%d)", s)
	}
	return [...]string{"waiting", "running", "stopping"}[s]
}

// Status describes a job of a queue. It shares no memory with the queue.
type Status struct {
	Job       Job // Count is at least 1
	State     State
	Attempt   int             // the number of starts so far
	On        []offer.AgentID // as in Start; nil if the job waits
	Devices   [][]int         // as in Start
	Submitted offer.Time
	Started   offer.Time // of the running attempt
	For       JobID      // the job for which it is being stopped
}

// Status returns the status of a job, and false if the queue has no such job.
func (q *Queue) Status(id JobID) (Status, bool) {
	j := q.jobs[id]
	if j == nil {
		return Status{}, false
	}
	return q.statusOf(j), true
}

// Jobs lists the running jobs in the order of their starts, and then the waiting ones in the order of submission.
func (q *Queue) Jobs() []Status {
	list := make([]Status, 0, len(q.jobs))
	for r := q.oldest; r != nil; r = r.next {
		list = append(list, q.statusOf(r.job))
	}
	for _, j := range q.waitingJobs() {
		list = append(list, q.statusOf(j))
	}
	return list
}

// waitingJobs returns all waiting jobs, in the order of submission.
func (q *Queue) waitingJobs() []*job {
	list := slices.DeleteFunc(slices.Collect(maps.Values(q.jobs)), func(j *job) bool { return j.run != nil })
	slices.SortFunc(list, func(j, k *job) int { return cmp.Compare(j.seq, k.seq) })
	return list
}

func (q *Queue) statusOf(j *job) Status {
	spec := Job{ID: j.id, Role: j.leaf.name, Count: j.count(), Takes: j.demand().takes(), Priority: j.priority, Protected: j.class.protected}
	var needs []resource.Resource
	for i, amount := range j.needs() {
		if i == gpus && j.class.gpus == sharedDevice {
			spec.GPUShare = float64(amount) / whole
			continue
		}
		for left := resource.Scalar(amount); left > 0; left -= resource.MaxScalar { // only a sum can be larger
			needs = append(needs, resource.Resource{Name: q.names.List[i], Kind: resource.KindScalar, Scalar: min(left, resource.MaxScalar)})
		}
	}
	spec.Needs, _ = resource.Build([]resource.Option{resource.ForeignNames(), resource.Stored()}, needs...) // they were valid before
	if m := j.class.match; m != nil {
		spec.Constraints = cloneGroups(m.groups)
	}
	s := Status{Job: spec, Attempt: j.attempt, Submitted: j.submitted}
	if r := j.run; r != nil {
		s.State, s.On, s.Devices, s.Started = Running, r.agents(nil), r.devices(), r.since
		if r.stopping {
			s.State, s.For = Stopping, r.stopFor
		}
	}
	return s
}

// Restore adds a job that already runs, for a new queue after a restart. on names the agent of each member, and since
// the time of the start. First restore the running jobs in the order of their starts, then submit the waiting ones in
// their order. Then the queue makes the same decisions as before the restart, except that it does not know which jobs
// others have passed. You can also restore a job that has ended, without agents. Do this if its role has no more
// running jobs, to keep the role's place in the order of equal shares.
//
// RestoreStatus also restores attempts and devices.
func (q *Queue) Restore(now, since offer.Time, j Job, on ...offer.AgentID) error {
	if len(on) > 0 {
		return q.RestoreStatus(now, Status{Job: j, State: Running, On: on, Submitted: since, Started: since})
	}
	if _, err := q.admit(&j); err != nil {
		return fmt.Errorf("restore job %q: %w", j.ID, err)
	}
	q.change(now)
	q.serve(q.leafFor(j.Role))
	return nil
}

// RestoreStatus adds a waiting or running job as Status describes it. After a restart, add the agents, and then pass
// it each element of Jobs. A job that was being stopped runs again; the queue names it again if it still has to stop.
// If s.Devices is nil, the queue picks the devices. A running job is restored even if its agent has become too small
// for it.
func (q *Queue) RestoreStatus(now offer.Time, s Status) error {
	m, err := q.admit(&s.Job)
	if err == nil {
		err = q.checkStatus(&s)
	}
	if err != nil {
		return fmt.Errorf("restore job %q: %w", s.Job.ID, err)
	}
	q.change(now)
	j := q.add(&s.Job, m)
	j.submitted, j.attempt = s.Submitted, s.Attempt
	if s.State == Waiting {
		j.front = s.Attempt > 0
		q.enqueue(j)
		return nil
	}
	r := newRun(j)
	for from, to := 0, 0; from < len(s.On); from = to {
		for to < len(s.On) && s.On[to] == s.On[from] {
			to++
		}
		var devices [][]int
		if s.Devices != nil {
			devices = s.Devices[from:to]
		}
		q.occupy(r, q.agentOf[s.On[from]], to-from, devices)
	}
	j.attempt = max(j.attempt, 1)
	q.begin(r, s.Started)
	q.kept.doubtAll()
	return nil
}

// checkStatus checks the parts of s besides the job, which is valid.
func (q *Queue) checkStatus(s *Status) error {
	count := max(s.Job.Count, 1)
	switch {
	case s.State > Stopping || s.Attempt < 0:
		return fmt.Errorf("has state %v and attempt %d; take both from Status: %w", s.State, s.Attempt, ErrJob)
	case s.State == Waiting && len(s.On)+len(s.Devices) > 0:
		return fmt.Errorf("the job waits, but has agents or devices; set State to Running: %w", ErrJob)
	case s.State == Waiting:
		return nil
	case len(s.On) != count:
		return fmt.Errorf("the job has %d members, but %d agents are named; name one agent for each member: %w", count, len(s.On), ErrJob)
	}
	for _, id := range s.On {
		if q.agentOf[id] == nil {
			return fmt.Errorf("agent %q: %w", id, offer.ErrUnknownAgent)
		}
	}
	for name, need := range s.Job.Needs.ScalarQuantities().All() {
		sum := vector.Times(int64(need), count)
		if i, known := q.names.Index[name]; known {
			sum += q.root.taken.At(i)
		}
		if sum >= huge {
			return fmt.Errorf("needs %d times %s:%s: %w", count, name, need, offer.ErrClusterTotal)
		}
	}
	if s.Devices == nil {
		return nil
	}
	return q.checkDevices(s)
}

// checkDevices returns an error if s.Devices does not suit the job, or would overbook a device.
func (q *Queue) checkDevices(s *Status) error {
	use, amount := gpusOf(&s.Job)
	if use == noDevices || len(s.Devices) != len(s.On) {
		return fmt.Errorf("has devices for %d members, which does not match its Count and gpus; take them from Start: %w", len(s.Devices), ErrJob)
	}
	type device struct {
		agent  *agent
		number int
	}
	added := map[device]int64{}
	for i, list := range s.Devices {
		if want := int((amount + whole - 1) / whole); len(list) != want {
			return fmt.Errorf("member %d has %d devices, but needs %d: %w", i, len(list), want, ErrJob)
		}
		g := q.agentOf[s.On[i]]
		for _, n := range list {
			if n < 0 || n >= max(g.gpus, maxDevices) {
				return fmt.Errorf("agent %q has no device %d: %w", g.spec.ID, n, ErrJob)
			}
			added[device{g, n}] += min(amount, whole)
			if added[device{g, n}]+g.room.devices.At(n) > whole {
				return fmt.Errorf("device %d of agent %q would be overbooked; check the devices of its jobs: %w", n, g.spec.ID, ErrJob)
			}
		}
	}
	return nil
}

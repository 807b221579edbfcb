package queue

import (
	"fmt"
	"math"

	"github.com/proffer-go/proffer/offer/queue/internal/semaphore"
	"github.com/proffer-go/proffer/resource"
)

// This file checks the jobs that programs pass.

// admit returns the constraints of j, or an error if j is no valid new job for q. It changes nothing.
func (q *Queue) admit(j *Job) (compiled, error) {
	switch {
	case j.ID == "":
		return compiled{}, fmt.Errorf("Job.ID is empty: %w", ErrJob)
	case j.Role != "" && q.jobs[j.ID] != nil:
		return compiled{}, ErrJobExists
	case j.Role != "" && len(q.jobs) >= q.cfg.MaxJobs:
		return compiled{}, fmt.Errorf("the queue already has %d jobs, and Config.MaxJobs allows no more: %w", len(q.jobs), ErrTooMany)
	}
	return q.compile(j)
}

// compiled has the constraints of a job.
type compiled struct {
	match  *match
	prefer []*match
}

// compile is the part of admit that also holds for an update.
func (q *Queue) compile(j *Job) (c compiled, err error) {
	if err := q.check(j); err != nil {
		return c, err
	}
	c.match, err = q.matchFor(j.Constraints, j.Hosts)
	if err != nil || len(j.Prefer) == 0 {
		return c, err
	}
	count := 0
	for i, group := range j.Prefer {
		count += max(len(group.Attributes), 1)
		if count > maxPrefer {
			return c, fmt.Errorf("Job.Prefer has more than %d groups or constraints; leave out the last: %w", maxPrefer, ErrJob)
		}
		m, err := q.matchFor(j.Prefer[i:i+1], nil)
		if err != nil {
			return c, fmt.Errorf("Job.Prefer[%d]: %w", i, err)
		}
		c.prefer = append(c.prefer, m)
	}
	return c, nil
}

func (q *Queue) check(j *Job) error {
	if j.Role == "" {
		return fmt.Errorf("the job has no role; set Job.Role: %w", ErrJob)
	}
	if err := q.checkRole(j.Role); err != nil {
		return err
	}
	share := math.Round(float64(j.GPUShare * whole))
	switch {
	case j.GPUShare != 0 && !(share >= 1 && share <= whole && math.Abs(share/whole-j.GPUShare) < 1e-7):
		return fmt.Errorf("has GPUShare %v; it must be from 0.001 to 1, with at most three decimals: %w", j.GPUShare, ErrJob)
	case j.Needs.IsEmpty() && j.GPUShare == 0:
		return fmt.Errorf("needs nothing; set Needs, for example to cpus:1: %w", ErrJob)
	case j.Count < 0 || j.Count > maxMembers:
		return fmt.Errorf("has Count %d; it must be from 1 to %d: %w", j.Count, maxMembers, ErrJob)
	case j.KeyLimit < 0:
		return fmt.Errorf("has KeyLimit %d; it must be 1 or more, or 0 for 1: %w", j.KeyLimit, ErrJob)
	case len(j.Hosts) > maxAgents:
		return fmt.Errorf("has %d Hosts, and %d is the maximum; select agents by an attribute: %w", len(j.Hosts), maxAgents, ErrJob)
	case j.Takes < 0:
		return fmt.Errorf("has Takes %v; set it to 0 if the time is unknown: %w", j.Takes, ErrJob)
	}
	if err := semaphore.Check(j.Semaphore, j.SemaphoreLimit); err != nil {
		return fmt.Errorf("%w: %w", err, ErrJob)
	}

	for e := range j.Needs.Items() {
		if e.Kind() != resource.KindScalar || e.IsReserved() || !isPlain(e) {
			return fmt.Errorf("needs %s; only plain amounts such as cpus:1 are supported: %w", e.Resource(), ErrJob)
		}
		if j.GPUShare != 0 && e.Name() == "gpus" {
			return fmt.Errorf("has both GPUShare and gpus in Needs; set only one of them: %w", ErrJob)
		}
	}
	if len(q.names.List)+j.Needs.Len() > maxNames {
		return q.roomForNames(j.Needs.Names())
	}
	return nil
}

// isPlain reports whether any job can use any part of e.
func isPlain(e resource.Item) bool {
	return !e.IsRevocable() && !e.IsShared() && (e.Name() != "disk" || e.Resource().Disk == nil)
}

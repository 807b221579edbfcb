package pool

import (
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// SetWeights sets the weights of roles; see queue.Queue.SetWeights.
func (p *Pool) SetWeights(ws ...role.Weight) error {
	return p.change(func(now offer.Time) error { return p.queue.SetWeights(now, ws...) })
}

// SetQuota sets guarantees and limits of roles; see queue.Queue.SetQuota.
//
// A name such as cpu or memory is an error if no agent has it, but one has cpus or mem, unless the quota names both. If such agents come
// later, the pool logs a warning, once for each name. That also covers [queue.Config.Quota].
func (p *Pool) SetQuota(cs ...quota.Config) error {
	var misspelt []misspelling
	err := p.change(func(now offer.Time) error {
		if err := refuseMisspelt(p.queue, cs); err != nil {
			return err
		}
		if err := p.queue.SetQuota(now, cs...); err != nil {
			return err
		}

		misspelt = p.quotaNames.noteQuota(p.queue, cs)
		p.recheckCalls()
		return nil
	})

	logMisspellings(misspelt)
	return err
}

// SetPastUse restores the result of PastUse after a restart.
func (p *Pool) SetPastUse(us ...queue.PastUse) error {
	return p.change(func(now offer.Time) error { return p.queue.SetPastUse(now, us...) })
}

// PastUse returns what queue.Config.HalfLife remembers of each role.
func (p *Pool) PastUse() []queue.PastUse {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.queue.PastUse(p.now())
}

// Held returns the resources that the running jobs of a role, and of the roles below it, hold.
func (p *Pool) Held(r role.Name) resource.Quantities {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.queue.Held(r)
}

// Explain says in one sentence why a job does not start, or where it runs.
func (p *Pool) Explain(id queue.JobID) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.queue.Explain(id)
}

// Why is like Explain, for programs.
func (p *Pool) Why(id queue.JobID) queue.Reason {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.queue.Why(id)
}

// Jobs lists the running jobs, then the waiting ones.
func (p *Pool) Jobs() []queue.Status {
	p.mu.Lock()
	defer p.mu.Unlock()
	list := p.queue.Jobs()
	for i := range list {
		list[i].Submission = p.jobs[list[i].Job.ID].submission
	}
	return list
}

// Roles lists every role with jobs, and the roles above these; see [queue.Queue.Roles].
func (p *Pool) Roles() []queue.RoleStatus {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.queue.Roles()
}

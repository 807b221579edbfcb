package offertest_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// fleet is a correct scheduler that keeps some workers running. A test replaces the functions among its fields.
type fleet struct {
	framework.NopScheduler
	c        *offertest.Cluster
	d        framework.HostDriver
	info     msg.FrameworkInfo
	needs    resource.Resources
	size     int
	workers  []msg.TaskRef
	launches int

	subscribed offer.Time

	offered   func(msg.Offer)
	updated   func(msg.TaskStatus)
	rescinded func(msg.OfferID)
	want      func() error
}

// fleetOf returns the test of a fleet that adapt has changed.
func fleetOf(adapt func(*fleet)) func(*offertest.Cluster) func() error {
	return func(c *offertest.Cluster) func() error {
		f := &fleet{c: c, info: info, needs: resource.MustParse("cpus:0.5;mem:200"), size: 2, rescinded: func(msg.OfferID) {}}
		f.offered, f.updated, f.want = f.plan, f.track, f.isComplete
		adapt(f)

		c.Scheduler(f.info, f)
		return f.want
	}
}

func (f *fleet) isComplete() error {
	if n := len(f.c.Tasks()); n != f.size {
		return fmt.Errorf("%d of %d workers run", n, f.size)
	}
	return nil
}

func (f *fleet) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	f.d, f.subscribed = d.(framework.HostDriver), f.c.Now()
	f.d.After(2*time.Minute, f.reconcile)
}

func (f *fleet) reconcile() {
	_ = f.d.Reconcile(slices.Clone(f.workers)...)
	_ = f.d.Reconcile()
	f.d.After(2*time.Minute, f.reconcile)
}

func (f *fleet) StatusUpdate(_ framework.Driver, u msg.TaskStatus) { f.updated(u) }
func (f *fleet) OfferRescinded(_ framework.Driver, id msg.OfferID) { f.rescinded(id) }

func (f *fleet) ResourceOffers(_ framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		f.offered(o)
	}
}

func (f *fleet) isShort() bool { return len(f.workers) < f.size }

func (f *fleet) nextTask(r resource.Resources) msg.TaskInfo {
	return msg.TaskInfo{ID: msg.TaskID(fmt.Sprint("worker-", f.launches+1)), Resources: r, Command: &msg.CommandInfo{Value: "work"}}
}

// hire records the launch of the next task, and returns that task.
func (f *fleet) hire(o msg.Offer, r resource.Resources) msg.TaskInfo {
	t := f.nextTask(r)
	f.launches++
	f.workers = append(f.workers, msg.TaskRef{Task: t.ID, Agent: o.Agent})
	return t
}

// plan is the correct answer to an offer.
func (f *fleet) plan(o msg.Offer) {
	p := framework.Plan(f.d, o)
	p.RefuseFor = 2 * time.Minute
	for f.isShort() && p.Launch(f.nextTask(f.needs)) {
		f.hire(o, f.needs)
	}
	_ = p.Answer()
}

// answer launches the tasks as they are. Without tasks it declines.
func (f *fleet) answer(o msg.Offer, tasks ...msg.TaskInfo) {
	_ = framework.Answer(f.d, framework.Reply{Tasks: tasks, RefuseFor: 2 * time.Minute}, o)
}

// launchIf launches one worker with these resources if the offer is said to fit.
func (f *fleet) launchIf(fits bool, o msg.Offer, r resource.Resources) {
	if fits && f.isShort() {
		f.answer(o, f.hire(o, r))
	} else {
		f.answer(o)
	}
}

// release unreserves and destroys r, or else plans the offer.
func (f *fleet) release(o msg.Offer, r resource.Resources) {
	if ops := framework.Release(r); len(ops) > 0 {
		_ = framework.Answer(f.d, framework.Reply{Operations: ops}, o)
	} else {
		f.plan(o)
	}
}

// track forgets a worker that has ended, and kills a task that is no worker.
func (f *fleet) track(u msg.TaskStatus) {
	i := slices.IndexFunc(f.workers, func(w msg.TaskRef) bool { return w.Task == u.Task })
	hasEnded := u.State.Terminal() || u.State == msg.TaskUnknown
	switch {
	case i >= 0 && hasEnded:
		f.workers = slices.Delete(f.workers, i, i+1)
	case i < 0 && !hasEnded:
		_ = f.d.Kill(u.Task, u.Agent, msg.KillPolicy{})
	}
}

// trim kills the workers beyond the fleet's size.
func (f *fleet) trim() {
	for len(f.workers) > f.size {
		_ = f.d.Kill(f.workers[0].Task, f.workers[0].Agent, msg.KillPolicy{})
		f.workers = f.workers[1:]
	}
}

package runs

import (
	"time"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// session is the scheduler of a framework. It passes callbacks on under the lock of the Service.
type session struct {
	framework.NopScheduler
	framework *ownerFramework
	scheduler *runner.Scheduler
	driver    gatedDriver
	suffix    string // of the ids of the tasks that it launches
	begun     bool   // it has subscribed

	checkingHomes bool // checkHomes waits for its answer
	nextHomeCheck offer.Time
}

func (x *session) do(f func()) {
	s := x.framework.service
	s.mu.Lock()
	defer s.mu.Unlock()
	if x.framework.session == x {
		f()
	}
}

func (x *session) Registered(_ framework.Driver, id offer.FrameworkID, m msg.MasterInfo) {
	x.do(func() {
		x.framework.refusal = ""
		x.scheduler.Registered(x.driver, id, m)
		if !x.begun {
			x.begun = true
			for _, r := range x.framework.runs {
				r.continuePauses()
			}
		}
	})
}

func (x *session) Reregistered(_ framework.Driver, m msg.MasterInfo) {
	x.do(func() { x.scheduler.Reregistered(x.driver, m) })
}

func (x *session) Disconnected(framework.Driver) { x.do(func() { x.scheduler.Disconnected(x.driver) }) }

func (x *session) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	x.do(func() {
		x.framework.checkRights()
		if x.framework.forbidden != nil {
			_ = framework.Answer(d, framework.Reply{RefuseFor: offer.NoRefusal}, offers...)
			return
		}
		x.scheduler.ResourceOffers(x.driver, offers)
	})
}

func (x *session) OfferRescinded(_ framework.Driver, id msg.OfferID) {
	x.do(func() { x.scheduler.OfferRescinded(x.driver, id) })
}

func (x *session) StatusUpdate(_ framework.Driver, status msg.TaskStatus) {
	x.do(func() {
		if x.framework.service.isSetAside(status.Task) {
			return
		}
		status = blameless(status)
		x.notePeak(status)
		x.scheduler.StatusUpdate(x.driver, status)
		if !status.UUID.IsZero() {
			_ = x.driver.Acknowledge(status)
		}
	})
}

// blameless turns the status of a launch whose rights were withdrawn into that of a launch whose offer was. Neither the command nor its
// agent is at fault in both cases, but package batch lets a job wait again only in the second.
func blameless(s msg.TaskStatus) msg.TaskStatus {
	if s.Source == msg.SourceMaster && s.Reason == msg.ReasonTaskUnauthorized {
		s.State, s.Reason = msg.TaskDropped, msg.ReasonInvalidOffers
	}
	return s
}

func (x *session) AgentLost(_ framework.Driver, id offer.AgentID) {
	x.do(func() { x.scheduler.AgentLost(x.driver, id) })
}

func (x *session) Error(_ framework.Driver, err error) { x.do(func() { x.framework.fail(err) }) }

// gatedDriver holds launches and acknowledgements back until all changes so far are stored. Calls that must not overtake a launch wait,
// too. The errors of later calls are lost: they only say that the session has ended.
type gatedDriver struct {
	framework.HostDriver
	session *session
}

func (d gatedDriver) later(call func() error) error {
	d.session.framework.service.journal.after(func() { _ = call() })
	return nil
}

func (d gatedDriver) Accept(ids []msg.OfferID, ops []msg.Operation, f msg.Filters) error {
	return d.later(func() error { return d.HostDriver.Accept(ids, ops, f) })
}

func (d gatedDriver) Acknowledge(s msg.TaskStatus) error {
	return d.later(func() error { return d.HostDriver.Acknowledge(s) })
}

func (d gatedDriver) Kill(id msg.TaskID, agent offer.AgentID, p msg.KillPolicy) error {
	return d.later(func() error { return d.HostDriver.Kill(id, agent, p) })
}

func (d gatedDriver) Reconcile(tasks ...msg.TaskRef) error {
	return d.later(func() error { return d.HostDriver.Reconcile(tasks...) })
}

// Revive must clear the refusals of earlier launches, so it waits. Suppress must then keep its order with Revive.
func (d gatedDriver) Revive(roles ...role.Name) error {
	return d.later(func() error { return d.HostDriver.Revive(roles...) })
}

func (d gatedDriver) Suppress(roles ...role.Name) error {
	return d.later(func() error { return d.HostDriver.Suppress(roles...) })
}

func (d gatedDriver) After(wait time.Duration, f func()) {
	d.HostDriver.After(wait, func() { d.session.do(f) })
}

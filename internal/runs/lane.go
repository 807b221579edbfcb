package runs

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/runner"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Label marks the frameworks of submitted runs.
const Label = "proffer/submitted"

// A lane's framework must outlast every outage, and a rollback to a release without runs: agents forget the tasks of a removed framework,
// also those whose end was not acknowledged.
const (
	failoverTimeout   = 10 * 365 * 24 * time.Hour
	temporaryFailover = time.Minute // no later master can continue the runs
)

// The master's errors for a scheduler have no code, only these texts.
const (
	removedText   = "Framework has been removed"
	takenOverText = "Framework failed over"
)

var laneID = regexp.MustCompile(`^runs-[0-9a-f]{12}$`)

// newLaneID returns an id for the lane of a first run. The client's key and the time make it unique.
func newLaneID(first header) offer.FrameworkID {
	sum := sha256.Sum256(encode(first))
	return offer.FrameworkID(fmt.Sprintf("runs-%x", sum[:6]))
}

// lane is the framework of one owner's runs. It lasts until the last of them is forgotten, so that it can kill a lost command whose agent
// returns.
type lane struct {
	owner
	service *Service
	id      offer.FrameworkID
	runs    []*run // in the order of their submission
	used    usage
	session *session // nil: the next Tick opens one
	removed bool     // the master has removed the framework; see Host.Ask

	forbidden error  // why the owner may start no commands
	refusal   string // why the master has ended the last session
}

// roles returns the roles of the framework. Without rights it has none, but it still gets the results of its commands.
func (l *lane) roles() []role.Name {
	if l.forbidden != nil {
		return nil
	}
	return []role.Name{l.Role}
}

// open starts a session with the runs that have not ended.
func (l *lane) open() {
	s := l.service
	x := &session{lane: l}
	x.scheduler = runner.NewScheduler(s.cfg.Now, func(answer func(master.AgentsResult, bool)) {
		s.cfg.Ask(l.Principal, msg.GetAgents{}, func(r master.Result) {
			all, ok := r.(master.AgentsResult)
			x.do(func() { answer(all, ok) })
		})
	})
	l.session, l.forbidden = x, s.mayRun(l.owner)
	for _, r := range l.runs {
		if !r.ended() {
			r.start(x.scheduler)
		}
	}
	info := msg.FrameworkInfo{ID: l.id, Name: "proffer submit by " + cmp.Or(l.Principal, l.User), User: l.User, Principal: l.Principal, Roles: l.roles(),
		FailoverTimeout: failoverTimeout, Checkpoint: true, Labels: []resource.Label{{Key: Label}},
		Capabilities: msg.Capabilities{MultiRole: true, ReservationRefinement: true, PartitionAware: true, SharedResources: true}}
	if s.cfg.Temporary {
		info.FailoverTimeout = temporaryFailover
	}
	d, err := s.cfg.Open(framework.SchedulerConfig{Framework: info, ExplicitAck: true}, x)
	if err != nil {
		l.fail(err)
		return
	}
	x.driver = gatedDriver{d, x}
}

// close ends the session. Only if the lane is over, the master removes the framework.
func (l *lane) close(over bool) {
	if x := l.session; x != nil && x.driver.HostDriver != nil {
		x.driver.Stop(!over)
	}
	l.session = nil
	for _, r := range l.runs {
		r.live = nil
	}
}

// fail handles the end of a session. The owner can cause that, by subscribing with the framework's id.
func (l *lane) fail(err error) {
	l.close(false)
	switch text := err.Error(); {
	case strings.Contains(text, removedText):
		const why = "the master has removed the framework of the run"
		l.removed = true
		for _, r := range l.runs {
			r.kill(why)
			r.changeLaunched(func(f *Fate) { f.State, f.Status, f.Text = Failed, 1, "it was killed because "+why })
		}
	case strings.Contains(text, takenOverText):
		// That scheduler can make agents forget tasks. So an unknown task no longer proves that its launch never arrived.
		for _, r := range l.runs {
			r.changeLaunched(func(f *Fate) { f.State = Running })
		}
	case text != l.refusal:
		l.refusal = text
		l.service.cfg.Log.Warn("the master refuses the framework of submitted runs; trying again", "framework", l.id, "cause", err)
	}
}

// checkRights lets the framework leave or join its role when the owner's rights have changed.
func (l *lane) checkRights() {
	was := l.forbidden
	if l.forbidden = l.service.mayRun(l.owner); (was == nil) != (l.forbidden == nil) {
		info := l.session.driver.Framework()
		info.Roles = l.roles()
		_ = l.session.driver.UpdateFramework(info) // an error: the session has ended
	}
}

// session is the scheduler of a lane. It passes callbacks on under the lock of the Service.
type session struct {
	framework.NopScheduler
	lane      *lane
	scheduler *runner.Scheduler
	driver    gatedDriver
}

func (x *session) do(f func()) {
	s := x.lane.service
	s.mu.Lock()
	defer s.mu.Unlock()
	if x.lane.session == x {
		f()
	}
}

func (x *session) Registered(_ framework.Driver, id offer.FrameworkID, m msg.MasterInfo) {
	x.do(func() {
		x.lane.refusal = ""
		x.scheduler.Registered(x.driver, id, m)
	})
}

func (x *session) Reregistered(_ framework.Driver, m msg.MasterInfo) {
	x.do(func() { x.scheduler.Reregistered(x.driver, m) })
}

func (x *session) Disconnected(framework.Driver) { x.do(func() { x.scheduler.Disconnected(x.driver) }) }

func (x *session) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	x.do(func() {
		if x.lane.checkRights(); x.lane.forbidden != nil {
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
		if x.scheduler.StatusUpdate(x.driver, status); !status.UUID.IsZero() {
			_ = x.driver.Acknowledge(status)
		}
	})
}

func (x *session) AgentLost(_ framework.Driver, id offer.AgentID) {
	x.do(func() { x.scheduler.AgentLost(x.driver, id) })
}

func (x *session) Error(_ framework.Driver, err error) { x.do(func() { x.lane.fail(err) }) }

// gatedDriver holds launches and acknowledgements back until all changes so far are stored. Calls that must not overtake a launch wait,
// too. The errors of later calls are lost: they only say that the session has ended.
type gatedDriver struct {
	framework.HostDriver
	session *session
}

func (d gatedDriver) later(call func() error) error {
	d.session.lane.service.journal.after(func() { _ = call() })
	return nil
}

func (d gatedDriver) Accept(ids []msg.OfferID, ops []msg.Operation, f msg.Filters) error {
	//lint:ignore SA1019 framework.Answer calls this method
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

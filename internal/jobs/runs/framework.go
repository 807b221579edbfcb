package runs

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Label marks the frameworks of submitted runs.
const Label = taskmeta.SubmittedLabel

// A framework must outlast every outage, and a rollback to a release without runs: agents forget the tasks of a removed framework,
// also those whose end was not acknowledged.
const (
	failoverTimeout   = 10 * 365 * 24 * time.Hour
	temporaryFailover = time.Minute // no later master can continue the runs
)

var frameworkID = regexp.MustCompile(`^runs-[0-9a-f]{12}$`)

// newFrameworkID returns an id for the framework of a first run. The client's key and the time make it unique.
func newFrameworkID(first header) offer.FrameworkID {
	sum := sha256.Sum256(encode(first))
	return offer.FrameworkID(fmt.Sprintf("runs-%x", sum[:6]))
}

// ownerFramework is the framework of one owner's runs. It lasts until the last of them is forgotten, so that it can kill a lost command
// whose agent returns.
type ownerFramework struct {
	owner
	service *Service
	id      offer.FrameworkID
	runs    []*run // in the order of their submission
	added   int    // runs so far
	used    usage
	session *session // nil: the next Tick opens one
	removed bool     // the master has removed the framework; see Host.Ask

	forbidden error  // why the owner may start no commands
	refusal   string // why the master has ended the last session
}

// roles returns the roles of the framework. Without rights it has no roles, but it still gets the results of its commands.
func (fw *ownerFramework) roles() []role.Name {
	if fw.forbidden != nil {
		return nil
	}
	return []role.Name{fw.Role}
}

// open starts a session with the runs that have not ended.
func (fw *ownerFramework) open() {
	s := fw.service
	s.sessions++
	sum := sha256.Sum256(fmt.Append(nil, s.cfg.Entropy, s.sessions))
	x := &session{framework: fw, suffix: fmt.Sprintf("-%x", sum[:4])}
	x.scheduler = runner.NewScheduler(s.cfg.Now, func(answer func(master.AgentsResult, bool)) {
		s.cfg.Ask(fw.Principal, msg.GetAgents{}, func(r master.Result) {
			all, ok := r.(master.AgentsResult)
			x.do(func() { answer(all, ok) })
		})
	})
	fw.session, fw.forbidden = x, s.mayRun(fw.owner)
	fw.start(fw.runs...)
	info := msg.FrameworkInfo{ID: fw.id, Name: "proffer submit by " + cmp.Or(fw.Principal, fw.User), User: fw.User, Principal: fw.Principal, Roles: fw.roles(),
		FailoverTimeout: failoverTimeout, Checkpoint: true, Labels: []resource.Label{{Key: Label}},
		Capabilities: msg.Capabilities{MultiRole: true, ReservationRefinement: true, PartitionAware: true, SharedResources: true}}
	if fw.Preemptible {
		info.Name, info.Labels = info.Name+" (preemptible)", append(info.Labels, resource.Label{Key: msg.PreemptibleLabel})
	}
	if s.cfg.Temporary {
		info.FailoverTimeout = temporaryFailover
	}

	// The scheduler revives its role after its first hint. An earlier offer would be a whole agent, and get all replicas of a service.
	d, err := s.cfg.Open(framework.SchedulerConfig{Framework: info, Suppressed: fw.roles(), ExplicitAck: true}, x)
	if err != nil {
		fw.fail(err)
		return
	}
	x.driver = gatedDriver{d, x}
}

// start adds runs to the session, with all that earlier sessions have done. It leaves out those that cannot go on now.
func (fw *ownerFramework) start(runs ...*run) {
	x := fw.session
	if x == nil {
		return
	}
	var all, killed []*runner.Run
	for _, r := range runs {
		if r.ended() || r.isHeld() {
			continue
		}
		r.live = r.newLive(x)
		all = append(all, r.live)
		if r.Killed != "" {
			killed = append(killed, r.live)
		}
	}
	fw.limitQueue()
	x.scheduler.Add(all...)
	for _, live := range killed {
		live.Stop()
	}
}

// limitQueue keeps the queue short if the queues of its owner's other roles are long, because they all take the master's memory.
func (fw *ownerFramework) limitQueue() {
	queued := 0
	for _, other := range fw.service.frameworks {
		if other != fw && other.session != nil && other.account() == fw.account() {
			queued += other.session.scheduler.Queued()
		}
	}
	fw.session.scheduler.Crowded = queued >= fw.service.maxQueued
}

// close ends the session. Only if the framework is over, the master removes the framework.
func (fw *ownerFramework) close(over bool) {
	if x := fw.session; x != nil && x.driver.HostDriver != nil {
		x.driver.Stop(!over)
	}
	fw.session = nil
	for _, r := range fw.runs {
		r.live = nil
	}
}

// fail handles the end of a session. The owner can cause that, by subscribing with the framework's id.
func (fw *ownerFramework) fail(err error) {
	fw.close(false)
	switch text := err.Error(); {
	case errors.Is(err, msg.ErrFrameworkRemoved):
		const why = "the master has removed the framework of the run"
		fw.removed = true
		for _, r := range fw.runs {
			r.kill(why)
			r.changeLaunched(func(f *Fate) { f.State, f.Status, f.Text = Failed, 1, "it was killed because "+why })
		}
	case errors.Is(err, msg.ErrFailedOver):
		// That scheduler can make agents forget tasks. So an unknown task no longer proves that its launch never arrived.
		for _, r := range fw.runs {
			r.changeLaunched(func(f *Fate) { f.State = Running })
		}
	case text != fw.refusal:
		fw.refusal = text
		fw.service.cfg.Log.Warn("the master refuses the framework of submitted runs; trying again", "framework", fw.id, "cause", err)
	}
}

// checkRights lets the framework leave or join its role when the owner's rights have changed.
func (fw *ownerFramework) checkRights() {
	was := fw.forbidden
	if fw.forbidden = fw.service.mayRun(fw.owner); (was == nil) != (fw.forbidden == nil) {
		info := fw.session.driver.Framework()
		info.Roles = fw.roles()
		_ = fw.session.driver.UpdateFramework(info) // an error: the session has ended
	}
}

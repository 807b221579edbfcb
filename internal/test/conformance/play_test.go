package conformance_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A play is one scene in one cluster. Its methods are the words of the scenes.
type play struct {
	cluster
	*recorder
	t            *testing.T
	info         msg.FrameworkInfo
	runsCommands bool
	groupGrace   time.Duration // of each task in a group

	// syncAfter ends a step. The harness lets this time pass, and production waits for the callbacks that the harness has made by then.
	syncAfter func(time.Duration)
}

func newPlay(t *testing.T, c cluster, d offertest.Deployment) *play {
	return &play{
		cluster:      c,
		recorder:     &recorder{now: c.clock, heard: transcript{}, delivered: map[msg.UUID]bool{}},
		t:            t,
		info:         msg.FrameworkInfo{Name: "shop", Roles: []role.Name{"web"}, Checkpoint: true, FailoverTimeout: time.Hour},
		runsCommands: d == offertest.DeployDaemons,
	}
}

func (p *play) perform(s scene) {
	if s.framework != nil {
		s.framework(&p.info)
	}
	p.addScheduler(p.info, p.recorder)
	s.steps(p)

	// One more task shows whether the agent is usable, and gives a callback that the harness lacks the time to arrive.
	p.launch(p.task("last"))
}

func (p *play) sync() { p.syncAfter(15 * time.Second) }

func (p *play) driver() framework.HostDriver { return p.current().driver }

// call ends a step that consists of one call.
func (p *play) call(err error) {
	require.NoError(p.t, err)
	p.sync()
}

// markLate marks the callbacks of a step that take longer than d. In real time, all of them must.
func (p *play) markLate(d time.Duration, step func()) {
	p.locked(func() { p.lateFrom = p.clock().Add(d) })
	step()
	p.locked(func() { p.lateFrom = time.Time{} })
}

var small = resource.MustParse("cpus:1;mem:64")

// task returns a task that suits the deployment. It runs until the scene ends it.
func (p *play) task(id msg.TaskID) msg.TaskInfo {
	if p.runsCommands {
		return msg.TaskInfo{ID: id, Resources: small, Command: serve(p.sharedDir(), id)}
	}
	return msg.TaskInfo{ID: id, Resources: small, Executor: &msg.ExecutorInfo{ID: "work"}}
}

// onOffer answers the next offer that fits, and ends the step.
func (p *play) onOffer(a answer) {
	p.locked(func() { p.waiting = append(p.waiting, a) })
	if d := p.driver(); d != nil {
		_ = d.Revive() // an error: the scene has stopped this scheduler
	}
	p.sync()
}

func (p *play) launch(t msg.TaskInfo, volumes ...framework.Volume) {
	p.onOffer(func(d framework.Driver, o msg.Offer) bool {
		plan := framework.Plan(d, o)
		return plan.Launch(t, volumes...) && plan.Answer() == nil
	})
}

// reply answers the next offer, whether it fits or not.
func (p *play) reply(r framework.Reply) {
	p.onOffer(func(d framework.Driver, o msg.Offer) bool { return framework.Answer(d, r, o) == nil })
}

// start launches a usual task with the id "a", and waits until it can take a signal.
func (p *play) start(changes ...func(*msg.TaskInfo)) {
	t := p.task("a")
	for _, change := range changes {
		change(&t)
	}

	p.launch(t)
	p.awaitReady(t.ID)
}

func (p *play) launchCommand(c msg.CommandInfo) {
	p.launch(msg.TaskInfo{ID: "a", Resources: small, Command: &c})
}

func (p *play) launchOn(e msg.ExecutorInfo) {
	p.launch(msg.TaskInfo{ID: "a", Resources: small, Executor: &e})
}

// startGroup launches usual tasks as a group.
func (p *play) startGroup(executor msg.ExecutorID, ids ...msg.TaskID) {
	e := msg.ExecutorInfo{ID: executor, Name: "work"}
	if p.runsCommands {
		e.Type = msg.ExecutorDefault
	}

	p.launchGroup(e, ids...)
	for _, id := range ids {
		p.awaitReady(id)
	}
}

func (p *play) launchGroup(e msg.ExecutorInfo, ids ...msg.TaskID) {
	e.Resources = resource.MustParse("cpus:0.5;mem:256;disk:16")
	e.ShutdownGrace = time.Minute // so that a busy agent does not stop it too early

	p.onOffer(func(d framework.Driver, o msg.Offer) bool {
		group := msg.LaunchGroup{Executor: e}
		group.Executor.Framework = o.Framework
		for _, id := range ids {
			t := p.task(id)
			t.Executor, t.Agent, t.Kill.Grace = nil, o.Agent, p.groupGrace
			group.Tasks = append(group.Tasks, t)
		}
		return framework.Answer(d, framework.Reply{Operations: []msg.Operation{{Do: group}}}, o) == nil
	})
}

func (p *play) end(id msg.TaskID, status int) {
	p.exit(id, status)
	p.sync()
}

func (p *play) kill(id msg.TaskID) { p.call(p.driver().Kill(id, "", msg.KillPolicy{})) }

func (p *play) executor(id msg.ExecutorID) msg.ExecutorRef {
	s := p.current()
	return msg.ExecutorRef{Framework: s.framework, Agent: s.agent, Executor: id}
}

func (p *play) restartAgent() {
	p.crashAgent()
	p.startAgent()
	p.sync()
}

// awaitOffer records the first offer of a kind, and declines it.
func (p *play) awaitOffer(kind string, matches func(msg.Offer) bool) {
	p.onOffer(func(d framework.Driver, o msg.Offer) bool {
		if !matches(o) {
			return false
		}

		p.note("offer", "%s", kind)
		return framework.Answer(d, framework.Reply{}, o) == nil
	})
}

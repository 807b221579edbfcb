package offertest

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
)

// conduct records what the schedulers of one framework heard and did in a run of CheckScheduler.
type conduct struct {
	r       *trial
	name    string
	next    func() framework.Scheduler // nil: it must not crash
	current *watcher
	home    msg.Node // the node of its first scheduler, which faults name
	node    msg.Node // of the latest scheduler
	cfg     framework.SchedulerConfig
	id      offer.FrameworkID
	usedIDs map[msg.TaskID]bool
	refused launchRefusals

	executors map[startedExecutor]bool

	removed   offer.FrameworkID // the latest id that the scheduler knows to be void: it got an error, or it tore the framework down
	abandoned offer.FrameworkID // an id with tasks that a later subscription left out without such a reason
	withoutID int               // the subscriptions that left out a valid id

	// What the scheduler knows. It forgets this in a crash.
	tasks      map[msg.TaskID]*belief
	lostAgents map[offer.AgentID]bool
	suppressed bool

	// What the current subscription owes.
	offers         map[msg.OfferID]offer.Time // when each unanswered offer arrived
	unacknowledged map[msg.UUID]debt
	mustReconcile  bool
	known          knownOffers

	pauses  int    // the active pauses of the scheduler's process
	stopped bool   // the scheduler or the master has ended the session
	refusal string // the master's reason
	minute  tally  // the calls of the current minute
	rest    tally  // the calls since the scheduler should be at rest
}

// belief is what a scheduler last heard of a task.
type belief struct {
	state    msg.TaskState
	agent    offer.AgentID
	changed  offer.Time // when it heard the state first
	returned bool       // the task ran after it was lost or unreachable
	refused  bool       // the master has refused its launch
	killed   offer.Time // when it first asked to kill the task; 0: never
	lastKill offer.Time // when it last asked for that
}

// launchRefusals counts the launches that the master has refused since it last accepted one.
type launchRefusals struct {
	inARow      int
	last        msg.TaskStatus
	anyAccepted bool
}

// hear counts the first status of a task that the scheduler has launched.
func (r *launchRefusals) hear(s msg.TaskStatus) {
	switch {
	case isRefusal(s):
		r.inARow, r.last = r.inARow+1, s
	case s.Source != msg.SourceMaster:
		*r = launchRefusals{anyAccepted: true}
	}
}

func isRefusal(s msg.TaskStatus) bool {
	return s.State == msg.TaskError || s.Reason == msg.ReasonInvalidOffers
}

// debt is an update that needs an acknowledgement.
type debt struct {
	of    string
	since offer.Time
}

// tally counts what a scheduler did since some time.
type tally struct {
	since offer.Time
	calls map[string]int
	all   int
	news  int // changes of tasks that came from their agents: each justifies some calls
	waste int // launches that were refused, and tasks that were killed
}

// Names in tally.calls for several methods of a driver.
const (
	answerCall = "Answer"
	ackCall    = "Acknowledge"
)

// conductOf returns the conduct of a framework. It makes one if there is none.
func (r *trial) conductOf(name string) *conduct {
	if i := slices.IndexFunc(r.conducts, func(k *conduct) bool { return k.name == name }); i >= 0 {
		return r.conducts[i]
	}
	k := &conduct{r: r, name: name, usedIDs: map[msg.TaskID]bool{}, tasks: map[msg.TaskID]*belief{}, lostAgents: map[offer.AgentID]bool{},
		offers: map[msg.OfferID]offer.Time{}, unacknowledged: map[msg.UUID]debt{}, known: knownOffers{}, executors: map[startedExecutor]bool{}}
	k.minute, k.rest = k.newTally(), k.newTally()
	r.conducts = append(r.conducts, k)
	return k
}

// conductAt returns the conduct of the scheduler that a fault names, or nil.
func (r *trial) conductAt(n msg.Node) *conduct {
	for _, k := range r.conducts {
		if k.home == n {
			return k
		}
	}
	return nil
}

func (k *conduct) now() offer.Time { return k.r.net.Now() }

func (k *conduct) newTally() tally { return tally{since: k.now(), calls: map[string]int{}} }

// forget records a crash of the scheduler, and returns the settings of the next one.
func (k *conduct) forget() framework.SchedulerConfig {
	clear(k.tasks)
	clear(k.lostAgents)
	k.suppressed = false
	cfg := k.cfg
	if k.id != "" {
		cfg.Framework.ID = k.id
	}
	return cfg
}

func (k *conduct) subscribed(id offer.FrameworkID) {
	k.mustReconcile = k.id == id
	if k.id != id { // a new framework has no tasks
		if k.id != k.removed && len(k.usedIDs) > 0 {
			k.abandoned = k.id
		}
		clear(k.usedIDs)
		clear(k.tasks)
	}
	k.id = id
}

// disconnect records the end of a subscription. Its offers are void, and its updates will come again.
func (k *conduct) disconnect() {
	k.judgeOffers()
	clear(k.offers)
	clear(k.known)
	clear(k.unacknowledged)
}

// pause records the begin or the end of a pause. A paused scheduler cannot answer, so the time of its offers starts again.
func (k *conduct) pause(begins bool) {
	if begins {
		k.judgeOffers()
		k.pauses++
		return
	}
	k.pauses--
	k.known.restartGrace(k.now())
	for id := range k.offers {
		k.offers[id] = k.now()
	}
}

func (k *conduct) answered(ids []msg.OfferID) {
	for _, id := range ids {
		delete(k.offers, id)
		k.known.answer(id)
	}
}

func (k *conduct) launched(t msg.TaskInfo) {
	k.noteMoment(launchSent, time.Millisecond)
	if k.usedIDs[t.ID] {
		k.fail(ReusedTaskID, "launches a second task with the id %s; a late update of the first would be taken for the second, so use a new id each time", t.ID)
	}
	k.usedIDs[t.ID], k.tasks[t.ID] = true, &belief{state: msg.TaskStaging, agent: t.Agent, changed: k.now()}
}

func (k *conduct) killed(id msg.TaskID) {
	if k.tasks[id] == nil {
		k.tasks[id] = &belief{state: msg.TaskUnknown}
	}

	b := k.tasks[id]
	b.lastKill = k.now()
	if b.killed == 0 {
		b.killed = k.now()
		k.rest.waste++
		k.r.kills++
		k.r.lastKill = k.r.elapsed()
		k.noteMoment(killSent, time.Millisecond)
	}
}

func (k *conduct) told(s msg.TaskStatus) {
	b := k.tasks[s.Task]
	if b == nil {
		b = &belief{state: msg.TaskUnknown}
		k.tasks[s.Task] = b
	}
	if b.state == msg.TaskStaging {
		k.refused.hear(s)
	}
	switch {
	case b.state == s.State, b.refused: // Reconcile may give another state for a refused task, but that is no news
	case b.state == msg.TaskStaging && s.Source == msg.SourceMaster && s.State.Terminal():
		k.rest.waste++
	default:
		k.minute.news++
		k.rest.news++
	}
	b.refused = b.refused || isRefusal(s)
	if b.state != s.State {
		if s.UUID.IsZero() {
			k.noteMoment(lossReported, -time.Millisecond)
		}
		b.changed = k.now()
		b.returned = b.returned || s.State == msg.TaskRunning && (b.state == msg.TaskLost || b.state == msg.TaskUnreachable)
	}
	b.state = s.State
	if s.Agent != "" {
		b.agent = s.Agent
	}
}

func (k *conduct) expectAck(id msg.UUID, of string) {
	if _, known := k.unacknowledged[id]; k.cfg.ExplicitAck && !id.IsZero() && !known {
		k.unacknowledged[id] = debt{of, k.now()}
	}
}

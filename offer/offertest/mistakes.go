package offertest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// Mistake is a common bug of schedulers that [CheckScheduler] detects without any check of yours. To tolerate one, use [WithoutChecks].
type Mistake string

// The mistakes.
const (
	// UnansweredOffer means that the scheduler holds an offer for five minutes without answering. With WithRules or WithDeployment, it
	// also covers an offer that is held until the master's timeout rescinds it.
	UnansweredOffer Mistake = "UnansweredOffer"
	// ReusedTaskID means that the framework launches two tasks with one id, also after a restart of its scheduler.
	ReusedTaskID Mistake = "ReusedTaskID"
	// UnknownTask means that a task still runs at the end, and the restarted scheduler has never learned of it. Call Reconcile after each
	// subscription, and again when agents had time to return.
	UnknownTask Mistake = "UnknownTask"
	// NoReconciliation means that the scheduler has missed the end or the return of a task, and has not called Reconcile
	// since it last subscribed. Name the tasks in that call, and repeat it until each has an answer.
	NoReconciliation Mistake = "NoReconciliation"
	// ForgottenKill means that a task still runs at the end, because the scheduler did not repeat a Kill that was lost.
	ForgottenKill Mistake = "ForgottenKill"
	// UnacknowledgedUpdate means that a scheduler with ExplicitAck never acknowledges an update for which an agent still waits.
	UnacknowledgedUpdate Mistake = "UnacknowledgedUpdate"
	// CallFlood means that the scheduler makes too many calls in one minute: more than 600, plus 120 for each agent, plus 20 for each
	// change of a task's state.
	CallFlood Mistake = "CallFlood"
	// NoRest means that the scheduler does not converge. Ten minutes after the last fault it still keeps killing tasks, launches tasks that
	// are rejected, or makes a call every second although no task changes. Answers to offers do not count.
	NoRest Mistake = "NoRest"
	// MisusedOffer means that the scheduler launches a task although it could know that the master must refuse it. The offer lacks the
	// resources, was answered before, or was rescinded more than 15 seconds ago; or the offers are of different agents. It also covers the
	// release of another framework's reservation or volume; see [WithSharedRole].
	MisusedOffer Mistake = "MisusedOffer"
)

var mistakes = []Mistake{
	UnansweredOffer, ReusedTaskID, UnknownTask, NoReconciliation, ForgottenKill, UnacknowledgedUpdate, CallFlood, NoRest, MisusedOffer,
}

func (c config) tolerates(m Mistake) bool { return slices.Contains(c.allowed, m) }

// judges reports whether a mistake fails the run. In an unforeseen run a correct scheduler may never get what it waits for, so only its
// answers count.
func (r *trial) judges(m Mistake) bool {
	isAboutAnswers := m == MisusedOffer || m == UnansweredOffer
	return !r.cfg.tolerates(m) && (isAboutAnswers || !r.unforeseen)
}

// The limits of the checks.
const (
	longestHold    = 5 * time.Minute  // of an offer
	shortHold      = 30 * time.Second // an offer that times out sooner after its arrival was delayed by a fault
	longestDebt    = 3 * time.Minute  // before an update is acknowledged, or a kill is repeated
	callsPerMinute = 600
	callsPerAgent  = 120 // in a minute: Mesos offers each agent once a second
	callsPerChange = 20
	mostWaste      = 4 // kills and refused launches at rest
)

// reconcileAdvice is for a scheduler that has missed an update. One call is not enough: a new master does not answer for an agent that
// may still return.
const reconcileAdvice = "updates can get lost, so name your tasks in Reconcile after each subscription, " +
	"and repeat that call until each has an answer"

// fail ends the run because of a mistake, unless the test accepts it.
func (k *conduct) fail(m Mistake, format string, args ...any) {
	if k.r.failure == nil && k.r.judges(m) {
		k.r.fail(failureKind{mistake: m}, k.sentence(format, args...))
	}
}

// failBusy is like fail, for a scheduler that makes too many calls. If its launches are refused, it only retries them. Then the
// refusal is the cause, and the usual advice would be wrong.
func (k *conduct) failBusy(m Mistake, what, advice string) {
	cause := k.refusedLaunches()
	if cause == "" {
		k.fail(m, "%s%s", what, advice)
	} else if k.r.judges(m) {
		k.r.fail(failureKind{mistake: m}, fmt.Sprintf("%s Then the scheduler %s.", cause, what))
	}
}

// refusedLaunches returns a sentence if the master keeps refusing the framework's launches, and "" otherwise. A few invalid offers
// are normal: an offer can be rescinded while its answer is on the way.
func (k *conduct) refusedLaunches() string {
	s := k.refused.last
	if k.refused.inARow == 0 || s.Reason == msg.ReasonInvalidOffers && k.refused.inARow <= mostWaste && k.refused.anyAccepted {
		return ""
	}
	return fmt.Sprintf("the master refuses the launches of %q: %s (task %s: %s, %s; %d in a row).", k.name, s.Message, s.Task, s.State, s.Reason, k.refused.inARow)
}

func (k *conduct) sentence(format string, args ...any) string {
	return fmt.Sprintf("the scheduler of %q %s.", k.name, fmt.Sprintf(format, args...))
}

// judgeOffers looks for an offer that is held too long.
func (k *conduct) judgeOffers() {
	for _, id := range slices.Sorted(maps.Keys(k.offers)) {
		if held := k.now().Sub(k.offers[id]); held >= longestHold {
			k.unanswered(id, held)
		}
	}
}

// judgeTimeout looks for an offer that the master takes back because it got no answer. That hides the mistake, which only
// matters with WithRules: otherwise half of the runs have Mesos's rules, under which offers stay.
func (r *trial) judgeTimeout(o host.Observation) {
	e, _ := o.What.(host.MasterEvent)
	ended, _ := e.Event.(master.OfferEnded)
	if ended.How != master.OfferRescinded || ended.Why != offer.RescindTimeout {
		return
	}
	for _, k := range r.conducts {
		if since, open := k.offers[ended.Offer]; open && k.now().Sub(since) >= shortHold {
			k.unanswered(ended.Offer, k.now().Sub(since))
		}
	}
}

func (k *conduct) unanswered(id msg.OfferID, held time.Duration) {
	if k.pauses > 0 {
		return
	}
	k.fail(UnansweredOffer, "has not answered offer %s for %v, so nobody can use these resources; decline every offer that you do not use",
		id, held.Round(time.Second))
}

// count counts a call, and looks for a flood.
func (k *conduct) count(call string) {
	if k.now().Sub(k.minute.since) >= time.Minute {
		k.minute = k.newTally()
	}
	for _, t := range []*tally{&k.minute, &k.rest} {
		t.calls[call]++
		t.all++
	}
	if t := k.minute; t.all > callsPerMinute+callsPerAgent*len(k.r.c.agents)+callsPerChange*t.news {
		k.failBusy(CallFlood, fmt.Sprintf("floods the master with %d calls in %v, most often %s",
			t.all, k.now().Sub(t.since).Round(time.Millisecond), mostCalled(t.calls)), "; wait before you try again")
	}
}

func mostCalled(calls map[string]int) string {
	return slices.MaxFunc(slices.Sorted(maps.Keys(calls)), func(a, b string) int { return cmp.Compare(calls[a], calls[b]) })
}

func (k *conduct) beginRest() { k.rest, k.r.resting = k.newTally(), true }

// judgeEnd looks for the mistakes that show when the cluster is calm.
func (k *conduct) judgeEnd() {
	for _, o := range k.omissions() {
		o.blame()
	}

	if !k.stopped {
		k.judgeRest()
	}
}

// omission is a mistake that a later call of the scheduler would mend.
type omission struct {
	by       *conduct
	mistake  Mistake
	text     string
	liveTask msg.TaskID // empty unless the mistake is about a task that runs
}

func (o omission) blame() { o.by.fail(o.mistake, "%s", o.text) }

// hasLostItsTask reports whether the task has ended since the omission was found, without a recent Kill of the scheduler.
func (o omission) hasLostItsTask() bool {
	if o.liveTask == "" {
		return false
	}

	_, runs := o.by.liveTasks()[o.liveTask]
	b := o.by.tasks[o.liveTask]
	wasKilled := b != nil && o.by.now().Sub(b.lastKill) < longestDebt
	return !runs && !wasKilled
}

// omissions returns the calls that the scheduler owes.
func (k *conduct) omissions() (all []omission) {
	if k.stopped {
		return nil
	}

	add := func(m Mistake, liveTask msg.TaskID, format string, args ...any) {
		all = append(all, omission{by: k, mistake: m, text: fmt.Sprintf(format, args...), liveTask: liveTask})
	}

	if late := k.overdueUpdates(); len(late) > 0 {
		add(UnacknowledgedUpdate, "", "never acknowledges an update of %s, so it gets no later ones; "+
			"acknowledge every status with a uuid, also a repeated one", slices.Min(late))
	}

	live := k.liveTasks()
	for _, id := range slices.Sorted(maps.Keys(live)) {
		switch b := k.tasks[id]; {
		case b == nil:
			add(UnknownTask, id, "was never told about task %s, which runs on %s; "+
				"call Reconcile after each subscription, and again when agents had time to return", id, live[id])
		case b.killed != 0 && k.now().Sub(b.killed) >= longestDebt && !k.masterKills(id):
			add(ForgottenKill, id, "asked to kill task %s, but the call was lost and the task still runs; repeat Kill until the task has ended", id)
		}
	}

	if k.mustReconcile {
		for _, wrong := range k.wrongBeliefs(live, k.lostAgents) {
			add(NoReconciliation, wrong.liveTask, "%s; %s", wrong.text, reconcileAdvice)
		}
	}
	return all
}

func (k *conduct) judgeRest() {
	calls := maps.Clone(k.rest.calls)
	n := k.rest.all - calls[answerCall] - calls[ackCall]
	delete(calls, answerCall)
	delete(calls, ackCall)
	switch {
	case k.rest.waste > mostWaste:
		k.failBusy(NoRest, fmt.Sprintf("does not come to rest: "+
			"in the last %v it killed %d tasks or had their launch refused, long after the last fault", restTime, k.rest.waste), "")
	case n >= int(restTime/time.Second)+callsPerChange*k.rest.news:
		k.failBusy(NoRest, fmt.Sprintf("does not come to rest: in the last %v it made %d calls, most often %s, long after the last fault",
			restTime, n, mostCalled(calls)), "")
	}
}

// liveTasks returns the framework's tasks that have not ended, with their agents. It asks the agents, which also know the
// tasks of a test's own executors.
func (k *conduct) liveTasks() map[msg.TaskID]msg.Node {
	live := map[msg.TaskID]msg.Node{}
	for _, a := range k.r.c.agents {
		k.r.c.engine.agent(a.name, func(m *agent.Machine) {
			for _, t := range m.Tasks() {
				if t.Framework == k.id && !t.State.Terminal() {
					live[t.Info.ID] = a.name
				}
			}
		})
	}
	return live
}

// masterKills reports whether the kill of a task has reached the master. Then the task is in its grace period.
func (k *conduct) masterKills(id msg.TaskID) (kills bool) {
	k.r.c.engine.master(func(m *master.Machine) {
		kills = slices.ContainsFunc(m.Snapshot().Tasks, func(t master.TaskReport) bool { return t.Framework == k.id && t.ID == id && t.Killing })
	})
	return kills
}

// wrongBelief describes a task whose state the scheduler has missed.
type wrongBelief struct {
	text     string
	liveTask msg.TaskID // empty if the task has ended
}

// wrongBeliefs describes the tasks whose end or return the scheduler has missed. Tasks of lost agents count as
// ended.
func (k *conduct) wrongBeliefs(live map[msg.TaskID]msg.Node, lost map[offer.AgentID]bool) (wrong []wrongBelief) {
	for _, id := range slices.Sorted(maps.Keys(k.tasks)) {
		b := k.tasks[id]
		alive := isAlive(b.state)
		switch on, runs := live[id]; {
		case k.now().Sub(b.changed) < time.Minute: // the next update may be on its way
		case runs && !alive:
			text := fmt.Sprintf("last heard that task %s is %s, but it runs on %s", id, b.state, on)
			wrong = append(wrong, wrongBelief{text: text, liveTask: id})
		case !runs && alive && !lost[b.agent] && !k.endsSoon(id):
			text := fmt.Sprintf("last heard that task %s is %s, but it does not run", id, b.state)
			wrong = append(wrong, wrongBelief{text: text})
		}
	}
	return wrong
}

// endsSoon reports whether an agent still has a task, so that its last update is on the way.
func (k *conduct) endsSoon(id msg.TaskID) (has bool) {
	for _, a := range k.r.c.agents {
		k.r.c.engine.agent(a.name, func(m *agent.Machine) {
			has = has || slices.ContainsFunc(m.Tasks(), func(t msg.TaskReport) bool { return t.Framework == k.id && t.Info.ID == id })
		})
	}
	return has
}

// mostNotes limits the notes on tasks in a report.
const mostNotes = 3

// notes returns facts that may explain a failure. It guesses more if no check has named what is wrong.
func (k *conduct) notes(f *failure) (notes []string) {
	if cause := k.refusedLaunches(); cause != "" && !strings.HasPrefix(f.text, cause) {
		notes = append(notes, cause)
	}
	if k.abandoned != "" {
		notes = append(notes, k.sentence("subscribed again without its id %s, so it became a new framework without its earlier tasks; "+
			"store the id, and send it with each later subscription", k.abandoned))
	}
	if k.withoutID > 1 {
		notes = append(notes, k.sentence("subscribed again %d times without its id, so each time it became a new framework; "+
			"find out why its subscriptions end, and whether it stores the id", k.withoutID))
	}
	if k.refusal != "" {
		notes = append(notes, k.sentence("was ended by the master: %s. Its FailoverTimeout is %v", k.refusal, k.cfg.Framework.FailoverTimeout))
	}
	if f.kind != (failureKind{}) || k.stopped {
		return notes
	}
	live := k.liveTasks()
	for _, id := range slices.Sorted(maps.Keys(live)) {
		if b := k.tasks[id]; b != nil && b.returned && len(notes) < mostNotes {
			notes = append(notes, k.sentence("heard that task %s was lost or unreachable, but it came back; kill it or its replacement", id))
		}
	}
	wrong := k.wrongBeliefs(live, nil)
	for _, belief := range wrong[:min(len(wrong), mostNotes)] {
		notes = append(notes, k.sentence("%s; %s", belief.text, reconcileAdvice))
	}
	if k.suppressed && len(notes) == 0 {
		notes = append(notes, k.sentence("has suppressed offers; it gets none until it calls Revive"))
	}
	return notes
}

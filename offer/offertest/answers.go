package offertest

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
)

// This file compares a scheduler's answers with its offers, and finds a MisusedOffer. The test's own check often cannot: the master
// refuses the task, and a retry succeeds.

// rescindGrace is how long a scheduler that answers in rounds may still use a rescinded offer.
const rescindGrace = 15 * time.Second

// offerState says what a scheduler knows of an offer.
type offerState int

const (
	offerOpen offerState = iota
	offerRescinded
	offerAnswered
	offerHidden // by a shortage; the scheduler has never seen it
)

// knownOffer is an offer of the current subscription.
type knownOffer struct {
	state       offerState
	shown       *msg.Offer // nil once it is answered, and if it is hidden
	shrunkUntil offer.Time // when a shortage stops hiding a part of it; 0: it is whole
	rescinded   offer.Time
}

// knownOffers has the offers of the current subscription.
type knownOffers map[msg.OfferID]knownOffer

func (m knownOffers) answer(id msg.OfferID) {
	if _, known := m[id]; known {
		m[id] = knownOffer{state: offerAnswered}
	}
}

// rescind records a rescind, and reports whether the scheduler has seen the offer.
func (m knownOffers) rescind(id msg.OfferID, now offer.Time) bool {
	o, known := m[id]
	if known && o.state == offerOpen {
		o.state, o.rescinded = offerRescinded, now
		m[id] = o
	}
	return o.state != offerHidden
}

// restartGrace is for the end of a pause, in which the scheduler could not act.
func (m knownOffers) restartGrace(now offer.Time) {
	for id, o := range m { // any order: each is changed alone
		if o.state == offerRescinded {
			o.rescinded = now
			m[id] = o
		}
	}
}

// filtersFor ends the decline filter of a shrunk offer with the shortage. A real filter would not cover the hidden part.
func (m knownOffers) filtersFor(ids []msg.OfferID, f msg.Filters, now offer.Time) msg.Filters {
	for _, id := range ids {
		if until := m[id].shrunkUntil; until != 0 {
			f.Refuse = min(f.Refuse, max(until.Sub(now), time.Millisecond))
		}
	}
	return f
}

// startedExecutor is an executor that a framework has launched at some time.
type startedExecutor struct {
	agent offer.AgentID
	id    msg.ExecutorID
}

// answer follows the operations of one Accept, as its scheduler should have.
type answer struct {
	k      *conduct
	offers []msg.Offer
	shrunk bool
	left   resource.Resources
	taken  resource.Resources
}

// accepted judges and records an Accept.
func (k *conduct) accepted(ids []msg.OfferID, ops []msg.Operation) {
	if len(ops) > 0 {
		k.r.lastUse = k.r.elapsed()
	}
	for _, op := range ops {
		if change, ok := op.Do.(msg.Change); ok {
			k.changed(change.Op)
		}
	}

	if slices.ContainsFunc(ops, func(op msg.Operation) bool { return len(op.Tasks()) > 0 }) {
		k.judgeLaunches(ids, ops)
	}

	k.answered(ids)
	for _, op := range ops {
		for _, t := range op.Tasks() {
			k.launched(t)
		}
	}
}

func (k *conduct) changed(op reservation.Op) {
	k.r.reserves = true
	if foreign := takenFromNeighbor(op); !foreign.IsEmpty() {
		k.fail(MisusedOffer, "releases %s, which belongs to another framework; select your own by role, principal or label", foreign)
	}
}

func (k *conduct) judgeLaunches(ids []msg.OfferID, ops []msg.Operation) {
	for _, id := range ids {
		k.judgeValidity(id)
	}

	isUnknown := func(id msg.OfferID) bool { return k.known[id].shown == nil }
	if len(ids) == 0 || slices.ContainsFunc(ids, isUnknown) {
		return
	}

	a := &answer{k: k}
	for _, id := range ids {
		a.addOffer(k.known[id])
	}
	for _, op := range ops {
		if !a.apply(op) {
			return
		}
	}
}

// judgeValidity looks for a launch on an offer that the scheduler knows to be void.
func (k *conduct) judgeValidity(id msg.OfferID) {
	switch o := k.known[id]; {
	case o.state == offerAnswered:
		k.fail(MisusedOffer, "launches on offer %s, which it has answered before; an offer has one answer, so put all its tasks into that", id)
	case k.r.cfg.timing == realTime: // the cluster's clock leaps while such a scheduler thinks
	case o.state == offerRescinded && k.now().Sub(o.rescinded) > rescindGrace:
		k.fail(MisusedOffer, "launches on offer %s long after it was rescinded; forget an offer in OfferRescinded", id)
	}
}

func (a *answer) addOffer(o knownOffer) {
	a.offers = append(a.offers, *o.shown)
	a.left = a.left.Add(o.shown.Resources)
	a.shrunk = a.shrunk || o.shrunkUntil != 0

	if first := a.offers[0]; first.Agent != o.shown.Agent {
		a.k.fail(MisusedOffer, "launches on offers %s and %s together, but they are of different agents; combine only offers of the same agent",
			first.ID, o.shown.ID)
	}
}

// apply returns false if it cannot tell what is left after op.
func (a *answer) apply(op msg.Operation) bool {
	switch do := op.Do.(type) {
	case msg.Change:
		if do.Op == nil {
			return true
		}
		var err error
		a.left, err = reservation.Convert(a.left, reservation.Unallocated(do.Op))
		return err == nil
	case msg.LaunchGroup:
		for _, t := range do.Tasks {
			a.launch(t, &do.Executor)
		}
	case msg.LaunchTasks:
		for _, t := range do.Tasks {
			a.launch(t, t.Executor)
		}
	}
	return true
}

func (a *answer) launch(t msg.TaskInfo, e *msg.ExecutorInfo) {
	own := t.Resources.Unallocate()
	needs := own
	what := "task " + string(t.ID)
	if e != nil && a.starts(e.ID) {
		needs = needs.Add(e.Resources.Unallocate())
		what += " and its executor"
	}

	needs = needs.NonShared()
	if !a.left.Contains(needs) {
		a.k.fail(MisusedOffer, "launches %s with %q, but the offer has only %q left; let framework.Plan fit the tasks", what, needs, a.left)
	}
	a.left = a.left.SubSaturating(needs)
	a.taken = a.taken.Add(needs)

	r, o := a.k.r, a.offers[0]
	r.launches = append(r.launches, launch{at: r.elapsed(), host: o.Hostname, role: o.Role, resources: own, taken: a.taken})
	if a.shrunk && r.cfg.isUnusual(own) {
		r.unforeseen = true
	}
}

// starts reports whether a launch surely starts its executor. One that was launched before may run, although an older offer omits it.
func (a *answer) starts(id msg.ExecutorID) bool {
	key := startedExecutor{a.offers[0].Agent, id}
	mayRun := a.k.executors[key] || slices.ContainsFunc(a.offers, func(o msg.Offer) bool { return slices.Contains(o.Executors, id) })
	a.k.executors[key] = true
	return !mayRun
}

// isUnusual reports whether an added run has a task that the run without faults had not. The scheduler may have adapted it to a small offer.
func (c config) isUnusual(task resource.Resources) bool {
	return c.added != nil && !slices.ContainsFunc(c.usual.launches, func(l launch) bool { return l.resources.Equal(task) })
}

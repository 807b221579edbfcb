package simulate

import (
	"fmt"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// feedback checks operations with ids (docs/failures.md §3):
//
//   - An operation is applied at most once, and reported as FINISHED only if it was applied.
//   - Its agent sends the status to its scheduler until it is acknowledged, and never again after that.
//   - A status uuid belongs to one operation and one state.
//   - At rest, every scheduler knows how its operations ended, or that they are unknown, and nothing is pending.
//
// The invariant keeps its own record of the reports of each agent.
type feedback struct {
	nothing
	w       *world
	told    map[msg.Node]map[msg.UUID]msg.UUID // the unacknowledged status of each operation, by agent
	acked   lately[ackedAt]
	applied lately[ackedAt]      // operations applied by each agent
	stands  lately[saidOf]       // the operation and state of each uuid
	uuids   lately[msg.UUID]     // the same for uuids of operations
	ends    lately[endOf]        // ends that schedulers got with a uuid
	heardOf lately[operationKey] // operations of these ends
}

// saidOf is the meaning of a status uuid.
type saidOf struct {
	status    msg.UUID
	operation msg.UUID
	state     msg.OperationState
}

// endOf is how an operation ended.
type endOf struct {
	operationKey
	state msg.OperationState
}

// operationKey identifies an operation among all frameworks.
type operationKey struct {
	framework offer.FrameworkID
	operation msg.OperationID
}

func newFeedback(w *world) *feedback {
	return &feedback{w: w, told: map[msg.Node]map[msg.UUID]msg.UUID{}, acked: newLately[ackedAt](remembered), applied: newLately[ackedAt](remembered),
		stands: newLately[saidOf](remembered), uuids: newLately[msg.UUID](remembered), ends: newLately[endOf](remembered),
		heardOf: newLately[operationKey](remembered)}
}

func (*feedback) name() string { return "operations" }

func (x *feedback) observe(o host.Observation) error {
	switch e := o.What.(type) {
	case host.AgentEvent:
		if e.Event.Kind == agent.EventOperationApplied && !e.Event.Operation.IsZero() {
			return x.apply(o.Node, e.Event.Operation)
		}
	case host.Sent:
		switch b := e.Body.(type) {
		case msg.OperationUpdate:
			return x.update(o.Node, b.UUID, b.Status)
		case msg.ReregisterAgent:
			for _, r := range b.Operations {
				if err := x.update(o.Node, r.UUID, r.Status); err != nil {
					return err
				}
			}
		}
	case host.Delivered:
		switch b := e.Body.(type) {
		case msg.AckOperation:
			x.ack(o.Node, b)
		case msg.AgentRegistered:
			delete(x.told, o.Node) // it is a new agent now
		}
	case host.Callback:
		if on, ok := e.Call.(framework.OnOperation); ok {
			return x.heard(o.Node, on.Status)
		}
	}
	return nil
}

func (x *feedback) apply(n msg.Node, operation msg.UUID) error {
	at := ackedAt{n, operation}
	if x.applied.has(at) {
		return fmt.Errorf("%s applies operation %v a second time", n, operation)
	}
	x.applied.add(at, x.w.c.Now())
	return nil
}

// update checks a status that an agent sends.
func (x *feedback) update(n msg.Node, operation msg.UUID, s msg.OperationStatus) error {
	if s.UUID.IsZero() {
		return nil // sent once, or still on its way
	}
	said := saidOf{s.UUID, operation, s.State}
	if x.uuids.has(s.UUID) && !x.stands.has(said) {
		return fmt.Errorf("uuid %v, now %s of %v, was already used for another status", s.UUID, s.State, operation)
	}
	x.uuids.add(s.UUID, x.w.c.Now())
	x.stands.add(said, x.w.c.Now())
	if x.told[n] == nil {
		x.told[n] = map[msg.UUID]msg.UUID{}
	}
	if x.w.isShaky(n) { // after a disk fault it may remember more or less than it reported
		x.told[n][operation] = s.UUID
		return nil
	}
	if x.acked.has(ackedAt{n, s.UUID}) {
		return fmt.Errorf("%s says again that %s is %s, which was acknowledged (%v)", n, s.Operation, s.State, s.UUID)
	}
	if before, known := x.told[n][operation]; known && before != s.UUID {
		return fmt.Errorf("%s says %s of %s (%v), but its earlier status (%v) is not acknowledged", n, s.State, s.Operation, s.UUID, before)
	} else if !known && s.State == msg.OperationFinished && !x.applied.has(ackedAt{n, operation}) {
		return fmt.Errorf("%s says that %s is %s, but did not apply it", n, s.Operation, s.State)
	}
	x.told[n][operation] = s.UUID
	return nil
}

// ack: an agent accepts acknowledgements only while it is registered.
func (x *feedback) ack(n msg.Node, a msg.AckOperation) {
	m := x.w.c.Agent(n)
	if m == nil || m.State() != agent.Running && m.State() != agent.Terminating || x.told[n][a.UUID] != a.Status {
		return
	}
	delete(x.told[n], a.UUID)
	x.acked.add(ackedAt{n, a.Status}, x.w.c.Now())
}

// heard checks a status that a scheduler gets.
func (x *feedback) heard(n msg.Node, s msg.OperationStatus) error {
	t := x.w.tenant(string(n))
	if t == nil || s.UUID.IsZero() {
		return nil
	}
	k := operationKey{t.id, s.Operation}
	end := endOf{k, s.State}
	if x.heardOf.has(k) && !x.ends.has(end) {
		return fmt.Errorf("%s is told that %s is %s, but had another report before", n, s.Operation, s.State)
	}
	x.heardOf.add(k, x.w.c.Now())
	x.ends.add(end, x.w.c.Now())
	return nil
}

func (x *feedback) died(n msg.Node) {
	if x.w.isShaky(n) {
		delete(x.told, n)
		x.acked.forget(func(a ackedAt) bool { return a.agent == n })
	}
}

func (x *feedback) wiped(n msg.Node) { delete(x.told, n) }

func (x *feedback) quiet() error {
	for _, t := range x.w.tenants {
		if t.ended || t.id == "" {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(t.ops)) {
			if o := t.ops[id]; o.state != msg.OperationUnreachable || x.w.nodeOf(o.agent) != "" {
				return fmt.Errorf("%s was not told how %s ended at agent %s; its state is %s", t.spec.Name, id, o.agent, o.state)
			}
		}
	}
	for _, a := range x.w.plan.Agents {
		m := x.w.c.Agent(a.Node)
		if m == nil {
			continue
		}
		for _, o := range m.Operations() {
			if t := x.w.tenant(string(o.Framework)); t != nil && !t.ended && t.id == o.Framework {
				return fmt.Errorf("%s of %s is pending at %s after everything came to rest: %s", o.Status.Operation, t.spec.Name, a.Node, o.Status.State)
			}
		}
	}
	return nil
}

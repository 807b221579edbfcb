package simulate

import (
	"errors"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// do starts a piece of work. It skips work that is impossible now, because there is no master, no such agent or no such task.
func (w *world) do(d Work) {
	w.say("work: %v", d)
	if t := w.tenant(d.Who); t != nil {
		if t.spec.Batch {
			t.doWithBatch(d)
		} else {
			t.do(d)
		}
		return
	}
	switch d.Do {
	case Weight:
		w.submit(msg.UpdateWeights{Weights: []role.Weight{{Role: role.Name(d.Who), Weight: float64(d.Number)}}}, nil)
	case Quota:
		w.quota(d)
	case OwnReserve:
		w.ownReserve(d)
	case Deactivate:
		if id := w.agentID(msg.Node(d.Who)); id != "" {
			w.order(msg.DeactivateAgent{Agent: id}, func() { w.c.After(d.For, func() { w.reactivate(id) }) })
		}
	case Gone:
		if id := w.agentID(msg.Node(d.Who)); id != "" {
			w.order(msg.MarkAgentGone{Agent: id}, func() { w.away[msg.Node(d.Who)] = w.c.Now().Add(d.For) })
		}
	case OwnVolume:
		w.ownVolume(d)
	case Drain, DrainGone:
		w.drain(d)
	case Maintain:
		w.maintain(d)
	case StopAgent:
		w.away[msg.Node(d.Who)] = w.c.Now().Add(d.For)
		w.c.StopAgent(msg.Node(d.Who))
	}
}

// operate makes an operator's call, waits for its answer, and reports whether it succeeded.
func (w *world) operate(call msg.OperatorCall) bool {
	if w.c.Master() == nil {
		return false
	}
	done := false
	w.submit(call, func(err error) { done = err == nil })
	w.c.Settle()
	return done
}

// order makes an operator's call, and calls then if it succeeded.
func (w *world) order(call msg.OperatorCall, then func()) {
	w.submit(call, func(err error) {
		if err == nil {
			then()
		}
	})
}

// submit makes an operator's call. It may be called from callbacks.
func (w *world) submit(call msg.OperatorCall, answered func(error)) {
	w.asks++
	n := w.asks
	w.report.Orders.Begun++
	for _, x := range w.watchers {
		x.asked(n, call)
	}
	w.c.Submit(call, func(err error) {
		w.say("operator: %T: %v", call, err)
		if err == nil {
			w.report.Orders.Ended++
		}
		for _, x := range w.watchers {
			w.judge(x, x.answered(n, call, err))
		}
		if answered != nil {
			answered(err)
		}
	})
}

func (w *world) quota(d Work) {
	guarantees := ""
	if d.Number == 1 {
		guarantees = d.Size
	}
	cfg, err := quota.Parse(d.Who, guarantees, d.Size)
	if err != nil {
		return
	}
	w.order(msg.UpdateQuota{Configs: []quota.Config{cfg}}, func() {
		if d.For > 0 {
			w.c.After(d.For, func() { w.lift(role.Name(d.Who)) })
		}
	})
}

// lift removes the quota of a role as soon as there is a master.
func (w *world) lift(r role.Name) {
	w.submit(msg.UpdateQuota{Configs: []quota.Config{{Role: r}}, Force: true}, func(err error) {
		if err != nil {
			w.c.After(askAgain, func() { w.lift(r) })
		}
	})
}

// liftAll removes all quota, including quota whose call got no clear answer.
func (w *world) liftAll() {
	if m := w.c.Master(); m != nil {
		for _, r := range m.Roles() {
			if !r.Limit.IsEmpty() || !r.Guarantee.IsEmpty() {
				w.lift(r.Role)
			}
		}
	}
}

// reservable returns the resources that an operator reserves for d, and their agent.
func (w *world) reservable(d Work) (id offer.AgentID, held resource.Resources, err error) {
	if id = w.agentID(msg.Node(d.Who)); id == "" {
		return id, held, errors.New("no such agent")
	}
	size, err := resource.Parse(d.Size)
	if err != nil {
		return id, held, err
	}
	held, err = size.PushReservation(resource.Reservation{Type: resource.Dynamic, Role: reservedRole})
	return id, held, err
}

func (w *world) ownReserve(d Work) {
	id, held, err := w.reservable(d)
	if err != nil {
		return
	}
	w.order(msg.ChangeAgent{Agent: id, Op: reservation.Reserve{Resources: held}}, func() {
		w.c.After(d.For, func() { w.release(id, held) })
	})
}

// release unreserves an operator's resources. It skips resources that are in use or gone.
func (w *world) release(id offer.AgentID, held resource.Resources) {
	w.submit(msg.ChangeAgent{Agent: id, Op: reservation.Unreserve{Resources: held}}, nil)
}

// do starts a piece of a framework's work.
func (t *tenant) do(d Work) {
	switch d.Do {
	case Launch, Use:
		if size, err := resource.Parse(d.Size); err == nil {
			for range d.Number {
				t.wants = append(t.wants, want{size: size, run: d.For, volume: d.Do == Use})
			}
			_ = t.driver.Revive()
		}
	case KillTasks:
		for i, id := range t.known() {
			if i < d.Number {
				_ = t.driver.Kill(id, t.tasks[id].Agent, msg.KillPolicy{})
			}
		}
	case Reconcile:
		t.reconcile(d.Number != 0)
	case ReconcileOp:
		t.reconcileOperations(d.Number != 0)
	case Message:
		if e, ok := t.anExecutor(); ok {
			_ = t.driver.Message(e, []byte("ping"))
		}
	case StopRunning:
		if e, ok := t.anExecutor(); ok {
			_ = t.driver.Shutdown(e)
		}
	case Suppress:
		_ = t.driver.Suppress()
		t.w.c.After(d.For, func() { _ = t.driver.Revive() })
	case Update:
		t.w.c.After(0, func() { _ = t.driver.UpdateFramework(t.info(d.For)) })
	case Teardown:
		t.driver.Stop(false)
		t.again(d.For)
	case Reserve, Volume:
		if size, err := resource.Parse(d.Size); err == nil {
			h := &hold{size: size, volume: d.Do == Volume, shared: d.Number > 1 && t.spec.Shares}
			t.holds = append(t.holds, h)
			_ = t.driver.Revive()
			t.w.c.After(d.For, func() { t.drop(h) })
		}
	}
}

// drop ends a hold: its resources are released when they are offered.
func (t *tenant) drop(h *hold) {
	for i := range t.holds {
		if t.holds[i] == h {
			t.holds = append(t.holds[:i:i], t.holds[i+1:]...)
			_ = t.driver.Revive()
			return
		}
	}
}

// anExecutor returns the executor of the first task that has one.
func (t *tenant) anExecutor() (msg.ExecutorRef, bool) {
	for _, id := range t.known() {
		if s := t.tasks[id]; s.Executor != "" {
			return msg.ExecutorRef{Agent: s.Agent, Executor: s.Executor}, true
		}
	}
	return msg.ExecutorRef{}, false
}

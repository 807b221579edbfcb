package framework

import (
	"errors"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// maxMessage is the largest number of bytes in one framework message.
const maxMessage = 1 << 20

// NewDriver returns a [Driver] that passes its calls to q. Only hosts need it.
func NewDriver(q Queue) Driver { return driver{q} }

// NewExecutorDriver returns an [ExecutorDriver] that passes its calls to q. Only hosts need it.
func NewExecutorDriver(q Queue) ExecutorDriver { return executorDriver{q} }

type driver struct{ queue Queue }

var _ Driver = driver{}

func (d driver) call(m msg.Message) error { return d.queue.call(m) }

func (d driver) Accept(ids []msg.OfferID, ops []msg.Operation, f msg.Filters) error {
	if len(ids) == 0 {
		return fmt.Errorf("accept: %w: no offers; name at least one", ErrCall)
	}
	for i, op := range ops {
		if op.Do == nil {
			return fmt.Errorf("accept: operation %d: %w: Do is nil", i, ErrCall)
		}
	}
	return d.call(msg.Accept{Offers: ids, Operations: withReadableNames(ops), Filters: f})
}

func (d driver) Launch(ids []msg.OfferID, f msg.Filters, tasks ...msg.TaskInfo) error {
	return d.Accept(ids, []msg.Operation{msg.Launch(tasks...)}, f)
}

func (d driver) Decline(f msg.Filters, ids ...msg.OfferID) error {
	if len(ids) == 0 {
		return fmt.Errorf("decline: %w: no offers; name at least one", ErrCall)
	}
	return d.call(msg.Decline{Offers: ids, Filters: f})
}

func (d driver) Kill(id msg.TaskID, agent offer.AgentID, p msg.KillPolicy) error {
	if err := msg.ValidateID("kill: task", string(id)); err != nil {
		return err
	}
	if p.Grace < 0 {
		return fmt.Errorf("kill %s: %w: grace %v is negative", id, ErrCall, p.Grace)
	}
	return d.call(msg.Kill{Task: id, Agent: agent, Policy: p})
}

func (d driver) Shutdown(e msg.ExecutorRef) error {
	if err := checkRef("shutdown", e); err != nil {
		return err
	}
	return d.call(msg.ShutdownExecutor{Executor: e})
}

func (d driver) Acknowledge(s msg.TaskStatus) error {
	if s.UUID.IsZero() {
		return fmt.Errorf("acknowledge %s: %w", s.Task, ErrNoUUID)
	}
	return d.call(msg.Acknowledge{Agent: s.Agent, Task: s.Task, UUID: s.UUID})
}

func (d driver) Reconcile(tasks ...msg.TaskRef) error {
	for _, t := range tasks {
		if err := msg.ValidateID("reconcile: task", string(t.Task)); err != nil {
			return err
		}
	}
	return d.call(msg.Reconcile{Tasks: tasks})
}

func (d driver) Suppress(roles ...role.Name) error { return d.call(msg.Suppress{Roles: roles}) }
func (d driver) Revive(roles ...role.Name) error   { return d.call(msg.Revive{Roles: roles}) }

func (d driver) Message(e msg.ExecutorRef, data []byte) error {
	if err := checkRef("message", e); err != nil {
		return err
	}
	if err := checkSize("message", data); err != nil {
		return err
	}
	return d.call(msg.ToExecutor{Executor: e, Data: data})
}

func (d driver) AcknowledgeOperation(s msg.OperationStatus) error {
	if s.UUID.IsZero() {
		return fmt.Errorf("acknowledge operation %s: %w", s.Operation, ErrNoUUID)
	}
	return d.call(msg.AcknowledgeOperation{Agent: s.Agent, Operation: s.Operation, UUID: s.UUID})
}

func (d driver) ReconcileOperations(ops ...msg.OperationRef) error {
	for _, o := range ops {
		if err := msg.ValidateID("reconcile: operation", string(o.Operation)); err != nil {
			return err
		}
	}
	return d.call(msg.ReconcileOperations{Operations: ops})
}

func (d driver) AcceptInverseOffers(f msg.Filters, ids ...msg.OfferID) error {
	if len(ids) == 0 {
		return fmt.Errorf("accept inverse offers: %w: no offers; name at least one", ErrCall)
	}
	return d.call(msg.AcceptInverse{Offers: ids, Filters: f})
}

func (d driver) DeclineInverseOffers(f msg.Filters, ids ...msg.OfferID) error {
	if len(ids) == 0 {
		return fmt.Errorf("decline inverse offers: %w: no offers; name at least one", ErrCall)
	}
	return d.call(msg.DeclineInverse{Offers: ids, Filters: f})
}

func (d driver) SetHint(r role.Name, h *offer.Hint) error {
	if h != nil {
		own := *h
		own.Shapes, own.More, own.Services = slices.Clone(h.Shapes), slices.Clone(h.More), slices.Clone(h.Services)
		if len(h.Shapes) > 0 && h.Unit.IsEmpty() {
			own.Unit, own.Count = h.Shapes[0].Unit, h.Shapes[0].Count
		}
		if len(h.Shapes) > offer.MaxShapes {
			return fmt.Errorf("hint for role %s: %w: %d shapes; list the first %d, and put the next ones into More", r, ErrCall, len(h.Shapes), offer.MaxShapes)
		}
		if most := 3 * offer.MaxShapes; len(h.More) > most {
			return fmt.Errorf("hint for role %s: %w: %d shapes in More; list only the first %d", r, ErrCall, len(h.More), most)
		}
		for _, s := range slices.Concat([]offer.Shape{{Unit: own.Unit, Count: own.Count}}, h.Shapes, h.More) {
			if min(s.Count, s.Running, s.Members) < 0 || s.Unit.IsEmpty() {
				return fmt.Errorf("hint for role %s: %w: %d times %q; the unit must not be empty, and the count must not be negative", r, ErrCall, s.Count, s.Unit)
			}
		}
		h = &own
	}
	return d.call(msg.SetHint{Role: r, Hint: h})
}

func (d driver) UpdateFramework(f msg.FrameworkInfo) error {
	if err := checkInfo(f); err != nil {
		return err
	}
	f.Name = readable(f.Name)
	return d.call(msg.UpdateFramework{Framework: f})
}

func (d driver) Stop(failover bool) msg.DriverStatus {
	return end(d.queue, msg.StopDriver{Failover: failover}, msg.DriverStopped)
}

func (d driver) Abort() msg.DriverStatus { return end(d.queue, msg.AbortDriver{}, msg.DriverAborted) }

type executorDriver struct{ queue Queue }

var _ ExecutorDriver = executorDriver{}

func (d executorDriver) SendStatus(s msg.TaskStatus) error {
	if err := msg.ValidateID("status: task", string(s.Task)); err != nil {
		return err
	}
	s.Message = msg.CutText(readable(s.Message), msg.DefaultStatusBounds().Text)
	if err := checkStatus(s); err != nil {
		return err
	}
	bad := checkState(s.State)
	if bad != nil && s.State != msg.TaskStaging {
		return bad
	}
	return errors.Join(d.queue.call(msg.ExecutorUpdate{Status: s}), bad)
}

func (d executorDriver) SendMessage(data []byte) error {
	if err := checkSize("message", data); err != nil {
		return err
	}
	return d.queue(msg.Call{Body: msg.ExecutorMessage{Data: data}})
}

func (d executorDriver) Stop() msg.DriverStatus {
	return end(d.queue, msg.StopDriver{}, msg.DriverStopped)
}

func (d executorDriver) Abort() msg.DriverStatus {
	return end(d.queue, msg.AbortDriver{}, msg.DriverAborted)
}

// end queues the end of a session and returns the new status, then. If the session had already ended, it returns the
// status from that time.
func end(q Queue, in msg.Input, then msg.DriverStatus) msg.DriverStatus {
	var s *StatusError
	if errors.As(q(in), &s) {
		return s.Status
	}
	return then
}

func checkRef(what string, e msg.ExecutorRef) error {
	if err := msg.ValidateID(what+": executor", string(e.Executor)); err != nil {
		return err
	}
	return msg.ValidateID(what+": agent", string(e.Agent))
}

func checkSize(what string, data []byte) error {
	if len(data) > maxMessage {
		return fmt.Errorf("%s: %w: %d bytes; %d are allowed", what, ErrTooLarge, len(data), maxMessage)
	}
	return nil
}

// checkStatus refuses a status that is too large or has an invalid check result.
func checkStatus(s msg.TaskStatus) error {
	if err := s.Check.Validate(); err != nil {
		return fmt.Errorf("status of %s: %w: %w", s.Task, ErrCall, err)
	}
	if err := msg.DefaultStatusBounds().Check(s); err != nil {
		return fmt.Errorf("%w: %w", ErrTooLarge, err)
	}
	return nil
}

// checkState refuses states that only masters and agents report.
func checkState(s msg.TaskState) error {
	if !s.FromExecutor() {
		return fmt.Errorf("%w: %v", ErrState, s)
	}
	return nil
}

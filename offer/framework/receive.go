package framework

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/msg"
)

// receive handles an event of the stream.
func (s *SchedulerSession) receive(m msg.Message) error {
	switch m := m.(type) {
	case msg.Subscribed:
		return s.accept(m)
	case msg.Error:
		if s.retryWithFirstRoles(m) {
			return nil
		}
		s.end(msg.DriverAborted)
		s.emit(OnError(m))
		return nil
	}
	if !isEvent(m) {
		return fmt.Errorf("scheduler session: %w: a master sends no %T", ErrInput, m)
	}
	if !s.subscribed {
		return nil // events before SUBSCRIBED are ignored
	}
	s.alive()

	m, isWhole := s.attributes.Restore(m)
	if !isWhole {
		s.hang(s.link)
		s.down(msg.LinkDown{Link: s.link}) // on a new link, the master sends all attributes again
		return nil
	}

	switch m := m.(type) {
	case msg.Offers:
		s.emit(OnOffers(m))
	case msg.Rescind:
		s.emit(OnRescinded(m))
	case msg.Update:
		s.emit(OnStatus{Status: m.Status, Ack: !s.cfg.ExplicitAck && !m.Status.UUID.IsZero()})
	case msg.UpdateOperation:
		s.emit(OnOperation{Status: m.Status, Ack: !s.cfg.ExplicitAck && !m.Status.UUID.IsZero()})
	case msg.InverseOffers:
		s.emit(OnInverseOffers(m))
	case msg.RescindInverse:
		s.emit(OnInverseRescinded(m))
	case msg.FromExecutor:
		s.emit(OnMessage{From: m.Executor, Data: m.Data})
	case msg.UpdateFrameworkAnswer:
		return s.updateAnswered(m)
	case msg.Failure:
		s.fail(m)
	case msg.Heartbeat:
		if m.Standing != nil {
			s.emit(OnStanding{Standing: *m.Standing})
		}
	}
	return nil
}

func isEvent(m msg.Message) bool {
	switch m.(type) {
	case msg.Offers, msg.Rescind, msg.Update, msg.FromExecutor, msg.Failure, msg.Heartbeat,
		msg.UpdateOperation, msg.InverseOffers, msg.RescindInverse, msg.UpdateFrameworkAnswer:
		return true
	}
	return false
}

func (s *SchedulerSession) fail(m msg.Failure) {
	if m.Executor == "" {
		s.emit(OnAgentLost{Agent: m.Agent})
		return
	}
	s.emit(OnExecutorLost{
		Executor: msg.ExecutorRef{Framework: s.cfg.Framework.ID, Agent: m.Agent, Executor: m.Executor},
		Status:   m.Status,
	})
}

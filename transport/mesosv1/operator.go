package mesosv1

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// operator serves the operator API, with the checks of docs/http.md §3 in their order.
func (s *Server) operator(w http.ResponseWriter, r *http.Request) {
	if !s.leads(w, r) {
		return
	}
	c, err := readCall(s, w, r, wire.DecodeOperatorCall)
	if err == nil && c.Call == nil {
		err = refuse(http.StatusNotImplemented, "This master does not serve the call %s", c.Kind)
	}
	if err != nil {
		answerError(w, err)
		return
	}
	how, err := s.answerForm(r)
	if err != nil {
		answerError(w, err)
		return
	}
	endTurn, err := s.answers.turn(r.Context(), c.Call)
	if err != nil {
		return // the client has gone
	}
	defer endTurn()
	if _, ok := c.Call.(msg.SubscribeEvents); ok {
		how.Extended = c.Extended
		s.follow(w, r, how, endTurn)
		return
	}
	result, err := s.o.Ask(r.Context(), Principal(r.Context()), c.Call)
	if err != nil {
		s.answerOperatorError(w, r, c.Kind, s.unconfirmed(c.Call, err))
		return
	}
	if c.Answer == nil {
		w.WriteHeader(success(c.Call)) // mesos-go does not accept a Content-Type without a body
		return
	}
	answer, err := c.EncodeAnswer(how, result)
	s.answers.sendDocument(w, r, how.Content, answer, err, endTurn)
}

// success returns the HTTP status for a successful call. For operations on an agent it is 202, because the agent carries them out
// later, unless the caller has waited for that.
func success(call msg.OperatorCall) int {
	if c, ok := call.(msg.ChangeAgent); ok && !c.Wait {
		return http.StatusAccepted
	}
	return http.StatusOK
}

// operatorForm returns the format of messages for operators.
func (s *Server) operatorForm(r *http.Request) wire.Form {
	address := s.address(r)
	return wire.Form{MultiRole: true, Operator: true, Master: &address}
}

// answerForm returns the format of the answer that an operator asks for.
func (s *Server) answerForm(r *http.Request) (how wire.Form, err error) {
	how = s.operatorForm(r)
	how.Content, err = answerType(r)
	return how, err
}

// unconfirmed returns the error of a call. If a master loses its lead during a change, the change may have taken effect. A redirect
// would make the client repeat it, and only an idempotent call allows that.
func (s *Server) unconfirmed(call msg.OperatorCall, err error) error {
	if c, ok := call.(msg.ChangeAgent); ok && c.Wait && !s.isLeading() {
		return fmt.Errorf("%w: the master lost its lead meanwhile; read the agent's resources at the new one: %w", master.ErrUnconfirmed, err)
	}
	if isRefusedIfRepeated(call) && !s.isLeading() {
		return unconfirmedError{fmt.Errorf("the master lost its lead meanwhile; read the state at the new one: %w", err)}
	}
	return err
}

// isRefusedIfRepeated reports whether a master refuses a call that has taken effect before.
func isRefusedIfRepeated(call msg.OperatorCall) bool {
	switch call := call.(type) {
	case msg.UpdateQuota:
		return call.Present != nil
	case msg.DrainAgent:
		return call.MarkGone
	case msg.TeardownFramework, msg.StartMaintenance, msg.StopMaintenance:
		return true
	}
	return false
}

// answerOperatorError answers a call of type kind that the master refused.
func (s *Server) answerOperatorError(w http.ResponseWriter, r *http.Request, kind string, err error) {
	if r.Context().Err() != nil {
		return // the client has gone
	}

	if !errors.Is(err, master.ErrUnconfirmed) && !s.isLeading() {
		s.sendToLeader(w, r.URL.RequestURI(), "") // the call may have taken effect
		return
	}

	switch {
	case errors.Is(err, master.ErrBusy):
		httpclient.SetCause(w, httpclient.CauseBusy)
	case errors.Is(err, master.ErrFull):
		httpclient.SetCause(w, httpclient.CauseFull)
	}
	answerError(w, refuse(operatorStatus(kind, err), "%v", err))
}

// operatorStatus returns the HTTP status for an error of the master (docs/http.md §3).
func operatorStatus(kind string, err error) int {
	switch {
	case errors.Is(err, master.ErrUnauthorized):
		return http.StatusForbidden
	case errors.Is(err, master.ErrUnconfirmed):
		return http.StatusBadGateway
	case errors.Is(err, master.ErrNoAgent) && kind == "MARK_AGENT_GONE":
		return http.StatusNotFound
	case errors.Is(err, offer.ErrNotUnused), errors.Is(err, resource.ErrNotContained), errors.Is(err, master.ErrBusy) && kind == "DRAIN_AGENT":
		return http.StatusConflict
	case errors.Is(err, master.ErrBusy), errors.Is(err, master.ErrFull), errors.Is(err, master.ErrNotLeading), errors.Is(err, master.ErrResigned):
		return http.StatusServiceUnavailable
	}
	return http.StatusBadRequest
}

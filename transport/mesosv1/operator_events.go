package mesosv1

import (
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// follow serves an operator's subscription until it ends (docs/http.md §4). It ends if the operator reads too slowly.
func (s *Server) follow(w http.ResponseWriter, r *http.Request, how wire.Form, endTurn func()) {
	if s.o.Follow == nil {
		answerError(w, refuse(http.StatusNotImplemented, "This master does not serve the call SUBSCRIBE"))
		return
	}

	how.NoCommands = true // for its events, the master does not check who may read them
	stream := eventStream{w: w, form: how, timeout: s.o.WriteTimeout}
	first := func(e master.EventsResult) error {
		stream.begun = true
		if err := beginRecords(w, r, how.Content); err != nil {
			return err
		}
		state, err := stream.encode("SUBSCRIBED", func(o *wire.Object) { wire.FirstEvent(o, &e.State, &e.HeartbeatInterval) })
		if err != nil {
			return err
		}
		state = record(state)
		if err := s.answers.send(w, state, len(state), endTurn); err != nil {
			return err
		}
		return stream.event(nil) // some clients handle a record only when the next one begins
	}
	err := s.o.Follow(r.Context(), Principal(r.Context()), maxQueued, first, stream.event)
	if !stream.begun {
		s.answerOperatorError(w, r, "SUBSCRIBE", err)
	}
}

// eventStream writes events for an operator.
type eventStream struct {
	w       http.ResponseWriter
	form    wire.Form
	timeout time.Duration // for the client to read an event
	begun   bool
}

// event writes an event of the master for operators; nil is a heartbeat.
func (s *eventStream) event(e master.Event) error {
	if e == nil {
		return s.write("HEARTBEAT", nil)
	}
	if t, ok := e.(master.TaskUpdated); ok && !t.NewStatus {
		return nil
	}
	for _, k := range wire.OperatorEvents {
		if k.Of == reflect.TypeOf(e) {
			return s.write(k.Kind, func(o *wire.Object) { k.Fields(o, e) })
		}
	}
	return nil
}

// encode encodes an event. Its field has the type's name in lower case. A heartbeat has no field.
func (s *eventStream) encode(kind string, fields func(*wire.Object)) ([]byte, error) {
	return wire.EncodeAs("master.Event", nil, s.form, func(o *wire.Object) {
		wire.Text(o, "type", &kind, wire.Must)
		if fields != nil {
			wire.Message(o, strings.ToLower(kind), wire.Must, fields)
		}
	})
}

func (s *eventStream) write(kind string, fields func(*wire.Object)) error {
	body, err := s.encode(kind, fields)
	if err != nil {
		return err
	}
	_ = http.NewResponseController(s.w).SetWriteDeadline(time.Now().Add(s.timeout)) // a ResponseWriter that cannot has no slow client
	return writeRecord(s.w, body)
}

package mesosv1

import (
	"cmp"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/internal/links"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// scheduler serves the scheduler API, with the checks of docs/http.md §3 in their order.
func (s *Server) scheduler(w http.ResponseWriter, r *http.Request) {
	if !s.leads(w, r) {
		return
	}
	c, err := readCall(s, w, r, wire.DecodeCall)
	if err != nil {
		answerError(w, err)
		return
	}
	p := s.port.Load()
	switch {
	case p == nil:
		err = refuse(http.StatusServiceUnavailable, "This master is shutting down")
	case c.Kind == "UNKNOWN":
		err = refuse(http.StatusNotImplemented, "The call has the type UNKNOWN: set a supported type")
	case c.Kind == "SUBSCRIBE":
		err = s.subscribe(p, w, r, c)
	default:
		err = s.call(p, w, r, c)
	}
	if err != nil {
		answerError(w, err)
	}
}

// hintsHeader in the answer to SUBSCRIBE says that the master takes SET_HINT. It is no capability in MasterInfo, because some clients end
// a stream that has an unknown one.
const hintsHeader = "Proffer-Hints"

// extendedHeader in a SUBSCRIBE asks for the fields of offers that only Proffer has. Some clients of Mesos refuse unknown fields.
const extendedHeader = "Proffer-Extended"

// batchesHeader saves system calls under load. In a SUBSCRIBE it says that the client reads several events from one HTTP chunk. The master
// repeats it in its answer, to say that it takes wire.Acknowledgements.
const batchesHeader = "Proffer-Batches"

// subscribe serves a subscription until it ends. It returns an error if the subscription did not begin.
func (s *Server) subscribe(p *port, w http.ResponseWriter, r *http.Request, c wire.SchedulerCall) error {
	content, err := answerType(r)
	if err != nil {
		return err
	}
	if r.Header.Get("Mesos-Stream-Id") != "" {
		return refuse(http.StatusBadRequest, "A SUBSCRIBE begins a new stream: send no Mesos-Stream-Id")
	}
	first := c.Body.(msg.Subscribe)
	if first.Framework.ID != c.Framework {
		return refuse(http.StatusBadRequest, "framework_id is %.80q and subscribe.framework_info.id is %.80q: "+
			"they must be the same, or both absent", c.Framework, first.Framework.ID)
	}
	if err := readAttempt(r, &first); err != nil {
		return err
	}
	principal := Principal(r.Context())
	if err := s.ownPrincipal(&first.Framework, principal); err != nil {
		return err
	}
	address := s.address(r)
	how := wire.FormOf(first.Framework.Capabilities, &address, content)
	how.Extended = r.Header.Get(extendedHeader) != "" || first.WantsStanding
	stream := newStream(w, principal, how, first.Framework.FailoverTimeout)
	batches := r.Header.Get(batchesHeader) != ""
	begin := func() error {
		if batches {
			w.Header().Set(batchesHeader, "1")
		}
		w.Header().Set("Mesos-Stream-Id", stream.id)
		w.Header().Set(hintsHeader, "1")
		writeMaxRoles(w.Header(), p.maxRoles)
		return beginRecords(w, r, content)
	}
	if c.Refusal != nil {
		if begin() == nil {
			_ = writeEvent(w, event{msg.Error{Message: c.Refusal.Error()}, how}, wire.EncodeEvent)
		}
		return nil
	}
	if err := p.add(stream); err != nil {
		return refuse(http.StatusServiceUnavailable, "%v", err)
	}
	defer p.remove(stream)
	if err := begin(); err != nil {
		return nil // the client has left
	}
	if !p.up(stream, msg.Node(links.HTTPPeer+r.RemoteAddr), first) {
		return nil
	}
	if batches {
		w = unflushed{w}
	}
	p.down(stream, stream.serve(r.Context(), s.o.WriteTimeout, func(e event) error {
		if !e.form.Refinement {
			stream.statics.note(e.body)
		}
		return writeEvent(w, e, wire.EncodeEvent)
	}))
	return nil
}

// ownPrincipal sets the principal of a framework to the authenticated one. It returns an error if the framework names another one.
func (s *Server) ownPrincipal(f *msg.FrameworkInfo, principal string) error {
	if principal == "" {
		return nil
	}
	if f.Principal != "" && f.Principal != principal {
		return refuse(http.StatusBadRequest, "framework_info.principal is %.80q, but %q is authenticated: "+
			"leave it out, or use the authenticated principal", f.Principal, principal)
	}
	f.Principal = principal
	if s.o.PrincipalIsUser {
		f.User = principal
	}
	return nil
}

// address returns the address at which the client reaches this master.
func (s *Server) address(r *http.Request) wire.Address {
	if s.o.Address != "" {
		return wire.ParseAddress(s.o.Address)
	}
	if local, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr); ok {
		return wire.ParseAddress(local.String())
	}
	return wire.ParseAddress(r.Host)
}

// call serves all calls except SUBSCRIBE.
func (s *Server) call(p *port, w http.ResponseWriter, r *http.Request, c wire.SchedulerCall) error {
	if c.Kind == "RECONCILE_OPERATIONS" { // earlier versions of Mesos answered it with a message
		if _, err := answerType(r); err != nil {
			return err
		}
	}
	stream, err := streamOf(p, r, c)
	if err != nil {
		return err
	}
	if !p.in.awaitRoom(r.Context(), stream.link) {
		return refuse(http.StatusServiceUnavailable, "The master is busy")
	}

	switch m := c.Body.(type) {
	case msg.UpdateFramework:
		return s.update(p, w, r, c, stream, m)
	case msg.SetHint:
		stream.noteHint(m.Hint)
	}

	if c.Body != nil && !p.deliver(stream, func() {
		p.in.to.Deliver(msg.Envelope{Link: stream.link, Body: stream.statics.restore(c.Body)})
		for _, m := range c.Refused {
			if u, ok := m.(msg.Update); ok {
				u.Status.Time = offer.Time(time.Now().UnixNano())
				m = u
			}
			if err := stream.push(m); err != nil {
				stream.end(err, s.o.WriteTimeout) // like the master's host, for a subscriber that is too slow
				return
			}
		}
	}) {
		return errNoStream
	}
	for _, ack := range c.More {
		if !p.in.awaitRoom(r.Context(), stream.link) || !p.deliver(stream, func() { p.in.to.Deliver(msg.Envelope{Link: stream.link, Body: ack}) }) {
			return errNoStream
		}
	}
	w.WriteHeader(http.StatusAccepted)
	return nil
}

var errNoStream = &refusal{http.StatusForbidden, "The framework is not subscribed: SUBSCRIBE first"}

// streamOf returns the subscription of a call, by the rules of docs/http.md §3.
func streamOf(p *port, r *http.Request, c wire.SchedulerCall) (*stream, error) {
	f, known := p.subscriberOf(c.Framework)
	id := r.Header.Get("Mesos-Stream-Id")
	switch {
	case c.Framework == "":
		return nil, refuse(http.StatusBadRequest, "The field framework_id is missing: send the id from the SUBSCRIBED event")
	case !known:
		return nil, refuse(http.StatusBadRequest, "Framework %.80q is not known here: SUBSCRIBE first", c.Framework)
	case f.principal != Principal(r.Context()):
		return nil, refuse(http.StatusBadRequest, "Framework %s belongs to another principal", c.Framework)
	case f.stream == nil:
		return nil, errNoStream
	case id == "":
		return nil, refuse(http.StatusBadRequest, "The header Mesos-Stream-Id is missing: copy it from the response to SUBSCRIBE")
	case id != f.stream.id:
		return nil, refuse(http.StatusBadRequest, "Mesos-Stream-Id does not match the current subscription: another instance of the framework has subscribed since")
	}
	return f.stream, nil
}

// update serves UPDATE_FRAMEWORK. The answer says whether the update took effect.
func (s *Server) update(p *port, w http.ResponseWriter, r *http.Request, c wire.SchedulerCall, stream *stream, m msg.UpdateFramework) error {
	if c.Refusal != nil {
		return c.Refusal
	}
	if m.Framework.ID == "" {
		m.Framework.ID = c.Framework
	}
	if err := s.ownPrincipal(&m.Framework, stream.principal); err != nil {
		return err
	}
	e := msg.Envelope{Link: stream.link, Body: m}
	if s.o.Hand == nil {
		if !p.deliver(stream, func() { p.in.to.Deliver(e) }) {
			return errNoStream
		}
		w.WriteHeader(http.StatusAccepted)
		return nil
	}
	verdict := make(chan error, 1)
	if !p.deliver(stream, func() { s.o.Hand(e, func(err error) { verdict <- err }) }) {
		return errNoStream
	}
	select {
	case err := <-verdict:
		if err != nil {
			return refuse(s.statusOf(err), "%v", err)
		}
	case <-r.Context().Done():
		return nil
	}
	stream.adopt(m.Framework)
	content, _ := answerType(r)
	w.Header().Set("Content-Type", cmp.Or(content, wire.JSON)) // for mesos-go a 200 without it is an error
	w.Header().Set("Content-Length", "0")
	w.WriteHeader(http.StatusOK)
	return nil
}

// statusOf returns the HTTP status for a call that the master refused.
func (s *Server) statusOf(err error) int {
	switch {
	case s.o.Leading != nil && !s.o.Leading():
		return http.StatusServiceUnavailable
	case errors.Is(err, master.ErrUnauthorized):
		return http.StatusForbidden
	case errors.Is(err, master.ErrNotSubscribed), errors.Is(err, master.ErrLink), errors.Is(err, master.ErrNoFramework):
		return http.StatusConflict
	case errors.Is(err, master.ErrNotLeading), errors.Is(err, master.ErrResigned), errors.Is(err, transport.ErrFull):
		return http.StatusServiceUnavailable
	}
	return http.StatusBadRequest
}

package mesosv1

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// Options configures a [Server]. The zero value serves a master that always leads.
type Options struct {
	// Leading reports whether the master accepts calls. Otherwise the answer is 503. nil: it always does.
	Leading func() bool
	// Leader returns the host:port of another master that leads. Calls are redirected there with a 307. nil or "": unknown.
	Leader func() string
	// Hand passes a message to the master as if it had arrived on its link, and reports the result: host.MasterNode.Hand. It is called only
	// while Leading. nil: the answer to UPDATE_FRAMEWORK is 202, before the update takes effect.
	Hand func(e msg.Envelope, answered func(error))
	// Ask makes an operator's call: host.MasterNode.Ask. It is also called while the master does not lead, for metrics and settings. nil:
	// there is no API for operators.
	Ask func(ctx context.Context, principal string, call msg.OperatorCall) (master.Result, error)
	// Follow subscribes an operator to the master's events: host.MasterNode.Follow. nil: operators cannot subscribe.
	Follow func(ctx context.Context, principal string, queue int, first func(master.EventsResult) error, next func(master.Event) error) error
	// Address is the host:port of this master for clients, in SUBSCRIBED. "": the address that received the request.
	Address string
	// Version is the version in GET /version, in numbers and dots. Some clients check it before they subscribe. "": 1.12.0, the version of
	// the API.
	Version string
	// Files are the files of an agent that its master may read (Server.ReadFile). nil: no files.
	Files *Sandboxes
	// ExecutorKey is the key for the tokens of executors, for WrapAgent. Executors that outlive their agent keep their token, so the agent
	// needs the same key when it restarts. nil: a random key.
	ExecutorKey []byte
	// PrincipalIsUser replaces the user in each framework's info with its authenticated principal.
	PrincipalIsUser bool
	// MoreMetrics adds text in the format of Prometheus to GET /metrics. It may be nil.
	MoreMetrics func(io.Writer)

	Body         int64         // largest request in bytes, after decompression; 0: 16 MiB
	Streams      int           // largest number of concurrent subscriptions; 0: 1,000
	ReadTimeout  time.Duration // for a whole request; 0: 30 s
	WriteTimeout time.Duration // for a subscriber to read an event, and for an operator to read 64 KiB of an answer; 0: 1 min
}

// Server is a [transport.Transport] for one master, and the [http.Handler] for its schedulers and operators. [Wrap] makes one.
type Server struct {
	inner   transport.Transport
	o       Options
	answers *answerer
	port    atomic.Pointer[port] // the master's, nil while it has none
}

var (
	_ transport.Transport = (*Server)(nil)
	_ http.Handler        = (*Server)(nil)
)

// Wrap returns the Server of a master that reaches its agents through inner. Only the master may open its port on the Server; other nodes
// use inner.
//
// If inner is nil, the Server is no transport. It then serves only the operators of a master that runs on another one, through o.Ask.
func Wrap(inner transport.Transport, o Options) *Server {
	o.Version = cmp.Or(o.Version, wire.MesosVersion)
	o.Body = cmp.Or(max(o.Body, 0), 16<<20)
	o.Streams = cmp.Or(max(o.Streams, 0), 1000)
	o.ReadTimeout = cmp.Or(max(o.ReadTimeout, 0), 30*time.Second)
	o.WriteTimeout = cmp.Or(max(o.WriteTimeout, 0), time.Minute)
	return &Server{inner: inner, o: o, answers: newAnswerer(o.WriteTimeout)}
}

// Open opens the master's port. Subscriptions over HTTP are links of this port. If several ports are open, schedulers reach the latest.
func (s *Server) Open(ctx context.Context, self msg.Node, in transport.Inbox) (transport.Port, error) {
	if s.onlyOperators() {
		return nil, errors.New("mesosv1: the Server has no inner transport; give one to Wrap")
	}

	p := newPort(s, in)
	p.maxRoles = maxRolesOf(in)
	p.files = newFileLinks(p, in)
	p.in.to = p.files
	inner, err := s.inner.Open(ctx, self, p.in)
	if err != nil {
		return nil, err
	}
	p.inner = inner
	s.port.Store(p)
	return p, nil
}

// ServeHTTP serves POST /api/v1/scheduler, GET /health, /version and /redirect, and for operators POST /api/v1, the legacy
// endpoints and, for Prometheus, GET /metrics. All are served under /master, too.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch path := strings.TrimPrefix(r.URL.Path, "/master"); {
	case under(path, "/api/v1/scheduler") && s.onlyOperators():
		http.Error(w, nobodyJoins, http.StatusForbidden)
	case under(path, "/api/v1/scheduler"):
		s.scheduler(w, r)
	case s.o.Ask != nil && under(path, "/api/v1"):
		s.operator(w, r)
	case under(path, "/health"):
		w.WriteHeader(http.StatusOK)
	case under(path, "/version"):
		w.Header().Set("Content-Type", wire.JSON)
		_, _ = w.Write(append(wire.AppendString([]byte(`{"version":`), s.o.Version), "}\n"...))
	case path == "/metrics" && s.o.Ask != nil:
		s.metrics(w, r)
	case path == "/redirect" && !s.onlyOperators():
		s.redirect(w, r)
	default:
		if e, rest, ok := legacyEndpointOf(path); ok && s.o.Ask != nil {
			s.legacy(w, r, e, rest)
			return
		}
		s.notFound(w)
	}
}

func (s *Server) onlyOperators() bool { return s.inner == nil }

const nobodyJoins = "This address serves only operators. Schedulers and agents use the transport of the master's program; " +
	"proffer run and proffer agent need the daemon, proffer master."

// notFound answers with the paths that this Server has.
func (s *Server) notFound(w http.ResponseWriter) {
	schedulers := "Schedulers POST to /api/v1/scheduler."
	if s.onlyOperators() {
		schedulers = nobodyJoins
	}

	operators := "Operators POST to /api/v1."
	if s.o.Ask == nil {
		operators = "For operators and /metrics, the program must set mesosv1.Options.Ask, or use console.Embed."
	}

	httpclient.SetCause(w, httpclient.CauseNoSuchPath)
	http.Error(w, httpclient.NoSuchPath+" "+schedulers+" "+operators+" GET /health tells that the master runs.", http.StatusNotFound)
}

// under reports whether path is an endpoint or a path below it, because some clients add to the path.
func under(path, endpoint string) bool {
	rest, ok := strings.CutPrefix(path, endpoint)
	return ok && (rest == "" || rest[0] == '/')
}

// isLeading reports whether this master accepts calls.
func (s *Server) isLeading() bool {
	hasMaster := s.onlyOperators() || s.port.Load() != nil
	return hasMaster && (s.o.Leading == nil || s.o.Leading())
}

// leader returns the address of another master that leads, or "" if it is unknown.
func (s *Server) leader() string {
	if s.o.Leader == nil {
		return ""
	}
	if leader := s.o.Leader(); leader != s.o.Address {
		return leader
	}
	return ""
}

// leads reports whether this master leads. If not, it answers the request, which must not have had an effect.
func (s *Server) leads(w http.ResponseWriter, r *http.Request) bool {
	if s.isLeading() {
		return true
	}
	httpclient.SetCause(w, httpclient.CauseNoEffect)
	s.sendToLeader(w, r.URL.RequestURI(), httpclient.NoEffect)
	return false
}

// sendToLeader redirects the client to the same path at the leading master. If none is known, it adds note to its refusal.
func (s *Server) sendToLeader(w http.ResponseWriter, place, note string) {
	if leader := s.leader(); leader != "" {
		w.Header().Set("Location", "//"+leader+place)
		w.WriteHeader(http.StatusTemporaryRedirect)
		return
	}
	w.Header().Set("Retry-After", "1")
	http.Error(w, "This master does not lead yet, and knows no other leader. Try again soon."+note, http.StatusServiceUnavailable)
}

package mesosv1

import (
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// legacyEndpoint is a path from before the v1 API, such as /state. The package's overview lists them.
type legacyEndpoint struct {
	read   func(*legacyRequest) ([]byte, error) // nil: the path cannot be read
	write  legacyWrites                         // by HTTP method
	always bool                                 // a standby answers it, too
}

// legacyWrites has a function for each HTTP method that reads the call in a request.
type legacyWrites map[string]func(*legacyRequest) (msg.OperatorCall, error)

// legacyEndpoints are all paths of that kind.
var legacyEndpoints = map[string]legacyEndpoint{
	"/state":                {read: legacyState},
	"/state-summary":        {read: legacySummary},
	"/slaves":               {read: legacySlaves},
	"/frameworks":           {read: legacyFrameworks},
	"/tasks":                {read: legacyTasks},
	"/roles":                {read: legacyRoles},
	"/flags":                {read: legacyFlags, always: true},
	"/metrics/snapshot":     {read: legacyMetrics, always: true},
	"/weights":              {read: legacyWeights, write: legacyWrites{"PUT": putWeights}},
	"/quota":                {read: legacyQuota, write: legacyWrites{"POST": postQuota, "DELETE": deleteQuota}},
	"/maintenance/schedule": {read: legacySchedule, write: legacyWrites{"POST": postSchedule}},
	"/maintenance/status":   {read: legacyMaintenance},
	"/machine/down":         {write: legacyWrites{"POST": postMachinesDown}},
	"/machine/up":           {write: legacyWrites{"POST": postMachinesUp}},
	"/reserve":              {write: legacyWrites{"POST": postReserve}},
	"/unreserve":            {write: legacyWrites{"POST": postUnreserve}},
	"/create-volumes":       {write: legacyWrites{"POST": postVolumes}},
	"/destroy-volumes":      {write: legacyWrites{"POST": postDestroy}},
	"/teardown":             {write: legacyWrites{"POST": postTeardown}},
}

// legacyEndpointOf finds the endpoint of a path. rest is the part of the path after it.
func legacyEndpointOf(path string) (e legacyEndpoint, rest string, ok bool) {
	for at, e := range legacyEndpoints {
		if under(path, at) {
			return e, strings.Trim(path[len(at):], "/"), true
		}
	}
	return e, "", false
}

// legacyRequest is a request for such an endpoint.
type legacyRequest struct {
	server *Server
	http   *http.Request
	form   wire.Form
	rest   string // of the path
	body   []byte // of a request that changes something
	err    error  // of the master, the first one
	inTurn func() // ends the turn in which the answer is made; nil: it has none
}

// fetch makes a call, unless an earlier call has failed.
func fetch[R master.Result](l *legacyRequest, call msg.OperatorCall) (r R) {
	if l.err == nil && l.inTurn == nil && l.server.answers.turnsFor(call) != nil {
		l.inTurn, l.err = l.server.answers.turn(l.http.Context(), call)
	}
	if l.err == nil {
		var x master.Result
		x, l.err = l.server.o.Ask(l.http.Context(), Principal(l.http.Context()), call)
		r, _ = x.(R)
	}
	return r
}

func (l *legacyRequest) endTurn() {
	if l.inTurn != nil {
		l.inTurn()
	}
}

// document writes an object.
func (l *legacyRequest) document(f func(*wire.Object)) ([]byte, error) {
	return wire.Encode(nil, l.form, f)
}

// query returns the parameters of the request's URL.
func (l *legacyRequest) query() url.Values { return l.http.URL.Query() }

// legacy serves a legacy endpoint. Some clients use POST to read.
func (s *Server) legacy(w http.ResponseWriter, r *http.Request, e legacyEndpoint, rest string) {
	if !e.always && !s.leads(w, r) {
		return
	}
	l := &legacyRequest{server: s, http: r, form: s.operatorForm(r), rest: rest}
	defer l.endTurn()
	switch write := e.write[r.Method]; {
	case write != nil:
		s.legacyWrite(w, l, write)
	case e.read != nil && (r.Method == http.MethodGet || r.Method == http.MethodHead || r.Method == http.MethodPost && e.write == nil):
		document, err := e.read(l)
		if l.err != nil {
			s.answerOperatorError(w, r, "", l.err)
			return
		}
		s.answers.sendDocument(w, r, wire.JSON, document, err, l.endTurn)
	default:
		allow := slices.Sorted(maps.Keys(e.write))
		if e.read != nil {
			allow = append(allow, http.MethodGet)
		}
		w.Header().Set("Allow", strings.Join(allow, ", "))
		http.Error(w, r.Method+" is not possible here.", http.StatusMethodNotAllowed)
	}
}

// legacyWrite makes the call in a request.
func (s *Server) legacyWrite(w http.ResponseWriter, l *legacyRequest, read func(*legacyRequest) (msg.OperatorCall, error)) {
	var err error
	if l.body, err = s.readBody(w, l.http); err != nil {
		answerError(w, err)
		return
	}
	call, err := read(l)
	if err != nil {
		answerError(w, err)
		return
	}
	switch fetch[master.Result](l, call); {
	case errors.Is(l.err, quota.ErrOvercommit):
		answerError(w, refuse(http.StatusConflict, "%v", l.err))
	case l.err != nil:
		s.answerOperatorError(w, l.http, "", s.unconfirmed(call, l.err))
	default:
		w.WriteHeader(success(call))
	}
}

// redirect redirects users and scripts to the leading master. It does not serve paths below /redirect, because they could cause a redirect
// loop.
func (s *Server) redirect(w http.ResponseWriter, r *http.Request) {
	if !s.isLeading() {
		s.sendToLeader(w, "", "")
		return
	}
	w.Header().Set("Location", "//"+s.address(r).String())
	w.WriteHeader(http.StatusTemporaryRedirect)
}

package runs

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/base/strictjson"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const (
	// Path begins the paths of the API.
	Path = "/runs"
	// refusedHeader marks the refusals of the Service, because a proxy uses the same statuses.
	refusedHeader = "Proffer-Refused"

	maxBody      = maxListBytes + maxIndexBytes + 2*maxSpecBytes
	maxKeyBytes  = 64
	maxUserBytes = 256
	bodyTimeout  = 5 * time.Minute
)

// submission is the request for a new run: a line of JSON, and then the list. A retry has only a key, a user and changes.
type submission struct {
	Key  string `json:"key"`
	User string `json:"user"`
	Spec spec   `json:"spec,omitzero"`
	Options
	After
	Changes Changes `json:"changes,omitzero"`
}

// request has the parts of a request. Each route uses some of them.
type request struct {
	submission
	list             string
	principal, id    string
	query            url.Values
	index            *int // nil: all commands
	from, last, rank int
}

// routes is the API. Every request may be repeated.
var routes = map[string]func(*Service, request) (any, error){
	"GET /runs": func(s *Service, q request) (any, error) {
		return s.list(q.principal, q.query.Get("name"), q.query.Has("all"), q.last), nil
	},
	"GET /runs/waiting": func(s *Service, q request) (any, error) { return s.waitingRuns(q.principal), nil },
	"POST /runs": func(s *Service, q request) (any, error) {
		return s.submit(q.principal, q.submission, q.list)
	},
	"GET /runs/{id}": func(s *Service, q request) (any, error) { return s.report(q.principal, q.id, q.query.Has("why")) },
	"GET /runs/{id}/commands": func(s *Service, q request) (any, error) {
		return s.page(q.principal, q.id, q.index, q.from, q.query.Has("waiting"))
	},
	"GET /runs/{id}/failures":  func(s *Service, q request) (any, error) { return s.failures(q.principal, q.id, q.from) },
	"GET /runs/{id}/addresses": func(s *Service, q request) (any, error) { return s.addresses(q.principal, q.id) },
	"POST /runs/{id}/kill":     func(s *Service, q request) (any, error) { return s.kill(q.principal, q.id, q.index) },
	"POST /runs/{id}/kill-now": func(s *Service, q request) (any, error) { return s.killNow(q.principal, q.id, q.index) },
	"POST /runs/{id}/retry":    func(s *Service, q request) (any, error) { return s.retry(q.principal, q.id, q.submission, q.list) },
}

// Handler serves the API, and passes other requests to next. Principals come from mesosv1.Access.Protect.
func (h *Host) Handler(next http.Handler) http.Handler {
	mux := http.NewServeMux()
	for pattern, route := range routes {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { h.serve(w, r, route) })
	}
	// These need no Service, so that proffer run works while the store of runs fails.
	for path, result := range map[string]any{Path + "/leader": true, timeLimitsPath: h.TimeLimits} {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, r *http.Request) {
			if !h.sendToLeader(w, r) {
				writeResult(w, result)
			}
		})
	}
	protected := http.NewCrossOriginProtection().Handler(mux)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path+"/", Path+"/") {
			protected.ServeHTTP(w, r)
		} else {
			next.ServeHTTP(w, r)
		}
	})
}

// sendToLeader answers a request if this master does not lead, and reports that.
func (h *Host) sendToLeader(w http.ResponseWriter, r *http.Request) bool {
	if h.Master.Leading() {
		return false
	}
	if leader := h.Leader(); leader != "" {
		http.Redirect(w, r, "//"+leader+r.URL.RequestURI(), http.StatusTemporaryRedirect)
	} else {
		http.Error(w, "this master does not lead yet, and knows no other leader", http.StatusServiceUnavailable)
	}
	return true
}

func (h *Host) serve(w http.ResponseWriter, r *http.Request, route func(*Service, request) (any, error)) {
	if h.sendToLeader(w, r) {
		return
	}
	q, err := readRequest(w, r)
	if err != nil {
		http.Error(w, "the request is invalid: "+err.Error(), http.StatusBadRequest)
		return
	}
	if h.PrincipalIsUser {
		q.User = q.principal
	}
	result, err := h.call(r.Context(), func(s *Service) (any, error) { return route(s, q) })
	if needed, ok := result.(listNeeded); ok && err == nil {
		if q.list, err = h.loadList(r.Context(), needed); err == nil {
			result, err = h.call(r.Context(), func(s *Service) (any, error) { return route(s, q) })
		}
	}
	if err == nil {
		result, err = h.complete(r.Context(), q, result)
	}
	if refused, ok := errors.AsType[*mesosv1.StatusError](err); ok { // routes have no other errors
		w.Header().Set(refusedHeader, "1")
		http.Error(w, refused.Text, refused.Code)
		return
	}
	writeResult(w, result)
}

// complete adds what only the master or an agent knows, because the Service must not wait for them.
func (h *Host) complete(ctx context.Context, q request, result any) (any, error) {
	ask := func(call msg.OperatorCall) (master.Result, error) { return h.Master.Ask(ctx, q.principal, call) }

	switch result := result.(type) {
	case Report:
		if result.spec != nil {
			result.explain(ask)
		}
		return result, nil
	case backlogs:
		h.answers.explain(q.principal, result, ask)
	case commandOutput:
		return h.readOutput(ctx, result, q.query)
	}
	return result, nil
}

func writeResult(w http.ResponseWriter, result any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(encode(result)) // an error: the client has gone
}

func readRequest(w http.ResponseWriter, r *http.Request) (q request, err error) {
	q = request{principal: mesosv1.Principal(r.Context()), id: r.PathValue("id"), query: r.URL.Query(), last: math.MaxInt}
	if q.query.Has("index") {
		q.index = new(int)
	}
	for name, n := range map[string]*int{"index": q.index, "from": &q.from, "last": &q.last, "rank": &q.rank} {
		if q.query.Has(name) {
			if *n, err = strconv.Atoi(q.query.Get(name)); err != nil || *n < 0 {
				return q, fmt.Errorf("its %s must be a number from 0 on", name)
			}
		}
	}
	if r.Method != http.MethodPost || strings.Contains(r.Pattern, "/kill") {
		return q, nil
	}
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyTimeout)) // not every writer has deadlines
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	line, list, _ := bytes.Cut(body, []byte("\n"))
	q.list = string(list)
	switch err = cmp.Or(err, strictjson.Unmarshal(line, &q.submission)); {
	case errors.As(err, new(*http.MaxBytesError)):
		err = errListSize
	case err != nil:
	case q.Key == "" || len(q.Key) > maxKeyBytes || q.User == "" || len(q.User) > maxUserBytes:
		err = errors.New("it needs a short key and a user")
	case q.id == "":
		err = q.Spec.check(q.list)
	case q.list != "":
		err = errors.New("a retry has no list")
	}
	return q, err
}

package runs

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/runner"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const (
	// Path begins the paths of the API.
	Path = "/runs"

	maxBody      = maxListBytes + 2*maxSpecBytes
	maxKeyBytes  = 64
	maxUserBytes = 256
	bodyTimeout  = 5 * time.Minute
	// holdTime is how long a request waits for the store to be read, or for the end of a run.
	holdTime = 5 * time.Second
)

// Handler serves the API, and passes other requests to next. Principals come from mesosv1.Access.Protect. Every request may be repeated.
func (h *Host) Handler(next http.Handler) http.Handler {
	routes := http.NewServeMux()
	for pattern, f := range map[string]func(*request) (any, error){
		"GET /runs/leader":        func(*request) (any, error) { return true, nil },
		"GET /runs":               (*request).list,
		"POST /runs":              (*request).submit,
		"GET /runs/{id}":          (*request).report,
		"GET /runs/{id}/commands": (*request).page,
		"POST /runs/{id}/kill":    (*request).kill,
		"POST /runs/{id}/retry":   (*request).retry,
	} {
		routes.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { h.serve(w, r, f) })
	}
	protected := http.NewCrossOriginProtection().Handler(routes)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if p := r.URL.Path; p == Path || len(p) > len(Path) && p[:len(Path)+1] == Path+"/" {
			protected.ServeHTTP(w, r)
		} else {
			next.ServeHTTP(w, r)
		}
	})
}

func (h *Host) serve(w http.ResponseWriter, r *http.Request, f func(*request) (any, error)) {
	q := &request{Request: r, w: w, host: h, lead: h.await(), principal: mesosv1.Principal(r.Context()), id: r.PathValue("id")}
	var result any
	err := errNotReady
	switch leader := h.Leader(); {
	case h.Master.Leading() && q.lead != nil:
		result, err = f(q)
	case h.Master.Leading():
	case leader != "":
		w.Header().Set("Location", "//"+leader+r.URL.RequestURI())
		w.WriteHeader(http.StatusTemporaryRedirect)
		return
	default:
		err = refuse(http.StatusServiceUnavailable, "this master does not lead yet, and knows no other leader")
	}
	if err != nil {
		refused, _ := errors.AsType[*mesosv1.StatusError](err)
		refused = cmp.Or(refused, &mesosv1.StatusError{Code: http.StatusBadRequest, Text: "the request is invalid: " + err.Error()})
		http.Error(w, refused.Text, refused.Code)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(encode(result)) // an error: the client has gone
}

// request is a request that a Service can answer.
type request struct {
	*http.Request
	w         http.ResponseWriter
	host      *Host
	lead      *lead
	principal string
	id        string // of the run
}

func (q *request) call(f func(*Service) (any, error)) (any, error) {
	return q.lead.call(q.Context(), f)
}

func (q *request) has(flag string) bool { return q.URL.Query().Has(flag) }

// number returns a parameter, or nil if it is missing.
func (q *request) number(name string) (*int, error) {
	if !q.has(name) {
		return nil, nil
	}
	n, err := strconv.Atoi(q.URL.Query().Get(name))
	return &n, err
}

func (q *request) submission() (s submission, err error) {
	_ = http.NewResponseController(q.w).SetReadDeadline(time.Now().Add(bodyTimeout)) // not every writer has deadlines
	var body strings.Builder
	_, err = io.Copy(&body, http.MaxBytesReader(q.w, q.Body, maxBody))
	if errors.As(err, new(*http.MaxBytesError)) {
		return s, errListSize
	}
	line, list, _ := strings.Cut(body.String(), "\n")
	s.list = strings.Clone(list) // the run keeps it, so it must not have spare room
	if err = cmp.Or(err, decode([]byte(line), &s)); err == nil && (s.Key == "" || len(s.Key) > maxKeyBytes || s.User == "" || len(s.User) > maxUserBytes) {
		err = errors.New("it needs a short key and a user")
	}
	return s, err
}

func (q *request) submit() (any, error) {
	in, err := q.submission()
	if err != nil {
		return nil, err
	}
	spec, err := in.Spec.check(in.list)
	if err != nil {
		return nil, err
	}
	return q.call(func(s *Service) (any, error) {
		return s.accept(owner{q.principal, in.User, spec.Role}, in.Key, in.Spec, spec, in.list)
	})
}

func (q *request) retry() (any, error) {
	in, err := q.submission()
	if err != nil {
		return nil, err
	}
	return q.call(func(s *Service) (any, error) { return s.retry(q.principal, q.id, in) })
}

func (q *request) kill() (any, error) {
	index, err := q.number("index")
	if err != nil {
		return nil, err
	}
	return q.call(func(s *Service) (any, error) { return s.kill(q.principal, q.id, index) })
}

func (q *request) list() (any, error) {
	last, err := q.number("last")
	if err != nil {
		return nil, err
	}
	return q.call(func(s *Service) (any, error) {
		rows := s.list(q.principal, q.URL.Query().Get("name"), q.has("all"))
		if last != nil {
			rows = rows[len(rows)-min(max(*last, 0), len(rows)):]
		}
		return rows, nil
	})
}

func (q *request) page() (any, error) {
	index, err := q.number("index")
	from, other := q.number("from")
	if err = cmp.Or(err, other); err != nil {
		return nil, err
	}
	return q.call(func(s *Service) (any, error) {
		return s.page(q.principal, q.id, index, *cmp.Or(from, new(0)), q.has("waiting"))
	})
}

// report answers with "wait" only when the run has ended, or after holdTime. With "why" it adds the reason why commands wait.
func (q *request) report() (any, error) {
	for began, pause := time.Now(), 2*time.Millisecond; ; pause = min(pause+time.Millisecond, 100*time.Millisecond) {
		result, err := q.call(func(s *Service) (any, error) { return s.report(q.principal, q.id, q.has("why")) })
		r, _ := result.(Report)
		if r.spec != nil {
			r.Reason, r.Never = runner.WhyWaiting(func(call msg.OperatorCall) (master.Result, error) {
				return q.host.Master.Ask(q.Context(), q.principal, call)
			}, r.Framework, r.spec)
		}
		if err != nil || !q.has("wait") || r.State.Ended() || time.Since(began) > holdTime {
			return r, err
		}
		time.Sleep(pause)
	}
}

package ticket

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"sync/atomic"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const (
	renewAfter = Life / 3        // the rest of a ticket's life outlasts a failover
	renewLimit = 3 * time.Second // for a renewal while the old ticket is valid
	otherLimit = time.Second     // for the other masters, after a 404 that may be from a proxy
)

// errNoTickets means that the masters issue none.
var errNoTickets = errors.New("the master issues no tickets for agents; start it with --ticket-key")

// errUnrouted is a 404 that may be from a proxy, which has lost its route to a master or does not pass Path on.
var errUnrouted = errors.New("404 Not Found, probably from a proxy")

// A Source gets a user's tickets from the masters.
type Source struct {
	Masters        []string // URLs
	HTTP           *http.Client
	User, Password string
	// PasswordIfNone shows the password to agents if the masters issue no tickets.
	PasswordIfNone bool

	none   atomic.Bool // they issue none
	routes httpclient.Routes
}

// For returns a client that adds a ticket to its requests. They must all go to one agent, over HTTPS.
func (s *Source) For(agent *http.Client) mesosv1.Doer {
	return &holder{source: s, agent: withoutRedirects(agent), turn: make(chan struct{}, 1)}
}

func withoutRedirects(c *http.Client) *http.Client {
	own := *c
	own.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &own
}

// issue asks all masters at once, because a standby signs as well as the leader, and any of them may be frozen.
func (s *Source) issue(ctx context.Context, c claims) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		ticket string
		err    error
	}
	answers := make(chan answer, len(s.Masters))
	for _, master := range s.Masters {
		go func() {
			ticket, err := s.issueAt(ctx, master, c)
			answers <- answer{ticket, err}
		}()
	}
	var worst error // a refusal says more than a failed connection
	for range s.Masters {
		a := <-answers
		switch {
		case a.err == nil:
			s.routes.Add(Path)
			return a.ticket, nil
		case a.err == errNoTickets:
			return "", a.err
		case a.err == errUnrouted && !s.routes.HasWorked(Path):
			worst = errNoTickets
			defer time.AfterFunc(otherLimit, cancel).Stop()
		case worst == errNoTickets:
		case worst == nil || errors.As(a.err, new(*mesosv1.StatusError)):
			worst = a.err
		}
	}

	if worst == errNoTickets {
		return "", worst
	}
	return "", fmt.Errorf("no master gives a ticket for the agent: %w", worst)
}

func (s *Source) issueAt(ctx context.Context, master string, c claims) (string, error) {
	body, _ := json.Marshal(c) // strings always have a JSON form
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, master+Path, bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	r.SetBasicAuth(s.User, s.Password)
	answer, err := httpclient.Do(withoutRedirects(s.HTTP), r)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusOK {
		ticket, err := io.ReadAll(io.LimitReader(answer.Body, maxSize))
		return string(ticket), err
	}
	// A proxy may pass only the paths that it knows. No challenge of an agent must lead to these cases.
	refused := (*mesosv1.StatusError)(httpclient.ReadRefusal(answer))
	if httpclient.Unrouted((*httpclient.Refusal)(refused)) {
		return "", errUnrouted
	}
	if code := refused.Code; code == http.StatusNotFound || code == http.StatusMethodNotAllowed ||
		code == http.StatusForbidden && refused.Proxy != "" {
		return "", errNoTickets
	}
	return "", refused
}

// holder has the ticket for one agent.
type holder struct {
	source *Source
	agent  *http.Client

	turn             chan struct{} // guards the rest
	ticket           string
	renewAt, expires time.Time
}

// Do sends a request. It sends it again with a new ticket if the agent refuses the old one, as it does after a restart.
func (h *holder) Do(r *http.Request) (*http.Response, error) {
	for refused := ""; ; {
		ticket, err := h.current(r, refused)
		next := r.Clone(r.Context())
		switch {
		case err == errNoTickets && h.source.PasswordIfNone:
			h.source.none.Store(true)
			next.SetBasicAuth(h.source.User, h.source.Password)
			return httpclient.Do(h.agent, next)
		case err == errNoTickets:
			return nil, &mesosv1.StatusError{Code: http.StatusUnauthorized, Text: err.Error()}
		case err != nil:
			return nil, err
		}
		next.Header.Set("Authorization", "Bearer "+ticket)
		if refused != "" && r.GetBody != nil {
			if next.Body, err = r.GetBody(); err != nil {
				return nil, err
			}
		}
		answer, err := httpclient.Do(h.agent, next)
		if err != nil || answer.StatusCode != http.StatusUnauthorized || refused != "" || r.Body != nil && r.GetBody == nil {
			return answer, err
		}
		answer.Body.Close()
		refused = ticket
	}
}

// current returns a ticket for r, other than the refused one.
func (h *holder) current(r *http.Request, refused string) (string, error) {
	ctx := r.Context()
	select {
	case h.turn <- struct{}{}:
		defer func() { <-h.turn }()
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
	if h.source.none.Load() {
		return "", errNoTickets
	}
	began := time.Now()
	valid := h.ticket != refused && began.Before(h.expires)
	if valid && began.Before(h.renewAt) {
		return h.ticket, nil
	}
	if valid {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, renewLimit)
		defer cancel()
	}
	switch ticket, err := h.fetch(ctx, r.URL.Host); {
	case err == nil:
		h.ticket, h.renewAt, h.expires = ticket, began.Add(renewAfter), began.Add(Life)
	case valid:
		h.renewAt = time.Now().Add(renewLimit)
	default:
		return "", err
	}
	return h.ticket, nil
}

var challengeForm = regexp.MustCompile(`^[\w.-]{1,200}$`)

// fetch gets a new ticket for the agent at an address.
func (h *holder) fetch(ctx context.Context, address string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+"/health", nil)
	if err != nil {
		return "", err
	}
	answer, err := httpclient.Do(h.agent, r)
	if err != nil {
		return "", err
	}
	answer.Body.Close()
	// Only the master may say that there are no tickets. Otherwise an agent could get the password by saying so.
	challenge := challengeForm.FindString(answer.Header.Get(ChallengeHeader))
	ticket, err := h.source.issue(ctx, claims{Agent: keyOf(answer.TLS.PeerCertificates[0]), Challenge: challenge})
	if err == nil && challenge == "" {
		err = &mesosv1.StatusError{Code: http.StatusUnauthorized, Text: "the agent takes no tickets; start it with --ticket-issuer"}
	}
	return ticket, err
}

package runs

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const (
	probeTimeout  = holdTime + 2*time.Second
	answerTimeout = 20 * time.Second // and a second more for each slowBytes of a request
	slowBytes     = 100 << 10
	maxAnswer     = 1 << 30
	proxyPatience = 10 * time.Second // the least Patience with errors that do not come from a master
	maxRedirects  = 5
	longestPoll   = 500 * time.Millisecond
)

// Forever is the Client.Patience that also waits for a master that does not listen.
const Forever time.Duration = math.MaxInt64

// ErrUnsure means that a request has had no answer, so it may have had its effect or not.
var ErrUnsure = errors.New("the master has not confirmed it")

// errLeaderSilent means that a standby has named a leader. So a master listens, and the address is not wrong.
var errLeaderSilent = errors.New("the leader does not answer")

// Client uses the API of the leading master. A refusal is a *mesosv1.StatusError. Its code is 410 for an unknown run, and 404 if the master
// is of a release without runs.
type Client struct {
	Masters        []string // URLs
	HTTP           *http.Client
	User, Password string
	// Patience is how long a request is repeated while no master answers it. Retrying, if set, is told the first cause.
	Patience time.Duration
	Retrying func(error)
	// Routes, if set, lets the client retry a 404 after a request has worked. The clients of one command share it.
	Routes *httpclient.Routes
}

// Submit stores a run, at most once. Its commands run as a Unix user.
func (c *Client) Submit(ctx context.Context, user string, s *runner.Spec, o Options, after ...After) (Receipt, error) {
	list := listOf(s.Many, func(int) bool { return true })
	if isTooLong(list) {
		return Receipt{}, errListSize
	}
	q := submission{Key: rand.Text(), User: user, Spec: spec{*s}, Options: o}
	for _, a := range after {
		q.After = After{append(q.Success, a.Success...), append(q.End, a.End...)}
	}
	return ask[Receipt](ctx, c, Path, append(append(encode(q), '\n'), list...))
}

// Retry stores a run with the commands of another one that did not succeed, at most once.
func (c *Client) Retry(ctx context.Context, user, id string, changes Changes) (Receipt, error) {
	return ask[Receipt](ctx, c, pathOf(id, "/retry", nil), encode(submission{Key: rand.Text(), User: user, Changes: changes}))
}

// Kill ends a run, or its command with an index. killed is false if that had ended before the first attempt.
func (c *Client) Kill(ctx context.Context, id string, index *int) (killed bool, err error) {
	return c.kill(ctx, pathOf(id, "/kill", withIndex(index)))
}

// KillNow is like Kill, without a grace period. It also ends that of an earlier kill.
func (c *Client) KillNow(ctx context.Context, id string, index *int) (killed bool, err error) {
	return c.kill(ctx, pathOf(id, "/kill-now", withIndex(index)))
}

// kill counts an ended run as killed after an unconfirmed attempt, because that attempt may have ended it.
func (c *Client) kill(ctx context.Context, path string) (killed bool, err error) {
	killed, unconfirmed, err := askRepeatedly[bool](ctx, c, path, []byte{})
	return killed || unconfirmed && err == nil, err
}

// List returns the runs with a name or an id, or all if name is "".
func (c *Client) List(ctx context.Context, name string, withEnded bool) ([]Row, error) {
	query := url.Values{"name": {name}}
	if withEnded {
		query.Set("all", "")
	}
	return ask[[]Row](ctx, c, Path+"?"+query.Encode(), nil)
}

// Why describes a run, with the reason why its commands wait.
func (c *Client) Why(ctx context.Context, id string) (Report, error) {
	return ask[Report](ctx, c, pathOf(id, "", url.Values{"why": {""}}), nil)
}

// Addresses returns host:port of the running commands of a run.
func (c *Client) Addresses(ctx context.Context, id string) ([]string, error) {
	return ask[[]string](ctx, c, pathOf(id, "/addresses", nil), nil)
}

// Wait describes a run when it has ended. It notices if a restore gives the id to another run.
func (c *Client) Wait(ctx context.Context, id string) (r Report, err error) {
	Poll(ctx, func() bool {
		submitted := r.Submitted
		if r, err = ask[Report](ctx, c, pathOf(id, "", nil), nil); err == nil && !submitted.IsZero() && !submitted.Equal(r.Submitted) {
			err = fmt.Errorf("%s is lost: the master's registry was replaced, and another run has that id now", id)
		}
		return err != nil || r.State.Ended()
	})
	return r, err
}

// Poll calls done until it returns true, which it must do after the end of ctx. The pauses add about 5 % to the whole time.
func Poll(ctx context.Context, done func() bool) {
	for began := time.Now(); !done(); {
		select {
		case <-time.After(min(5*time.Millisecond+time.Since(began)/10, longestPoll)):
		case <-ctx.Done():
		}
	}
}

// Commands returns the command with an index, or else those from a position on. Without withWaiting it leaves out those that wait.
func (c *Client) Commands(ctx context.Context, id string, index *int, from int, withWaiting bool) (Page, error) {
	query := withIndex(index)
	query.Set("from", strconv.Itoa(from))
	if withWaiting {
		query.Set("waiting", "")
	}
	return ask[Page](ctx, c, pathOf(id, "/commands", query), nil)
}

func pathOf(id, rest string, query url.Values) string {
	return Path + "/" + url.PathEscape(id) + rest + "?" + query.Encode()
}

func withIndex(index *int) url.Values {
	if index == nil {
		return url.Values{}
	}
	return url.Values{"index": {strconv.Itoa(*index)}}
}

// ask makes a request until a master answers it. It gives up at once if no master listens and no change was sent, because the address is
// probably wrong. A request with a body is a change: its error wraps ErrUnsure if the master may have it.
func ask[R any](ctx context.Context, c *Client, path string, body []byte) (R, error) {
	result, _, err := askRepeatedly[R](ctx, c, path, body)
	return result, err
}

// askRepeatedly is like ask. It also reports whether a master may have had a change without confirming it.
func askRepeatedly[R any](ctx context.Context, c *Client, path string, body []byte) (result R, unconfirmed bool, err error) {
	began := time.Now()
	told := c.Retrying == nil
	var sent, routeIsLost bool

	Poll(ctx, func() bool {
		var master string
		if master, err = c.leader(ctx); err == nil {
			_, err = c.send(ctx, answerTimeout+time.Duration(len(body)/slowBytes)*time.Second, master+path, body, &result)
			sent = sent || body != nil && !unreachable(err) && !final(err) && codeOf(err) != http.StatusTooManyRequests
		}

		patience, wait := c.Patience, time.Duration(0)
		if refused, ok := errors.AsType[*mesosv1.StatusError](err); ok {
			wait = refused.RetryAfter
			if refused.Code != http.StatusServiceUnavailable || refused.Proxy != "" {
				patience = max(patience, proxyPatience)
			}
		}

		routeIsLost = unrouted(err) && (sent || c.Routes.HasWorked(Path))
		isFinal := final(err) && !routeIsLost
		nobodyListens := patience != Forever && !sent && unreachable(err)
		if isFinal || nobodyListens || ctx.Err() != nil || time.Since(began) >= patience {
			return true
		}
		if !told && time.Since(began)+wait > time.Second {
			told = true
			c.Retrying(err)
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
		}
		return false
	})

	switch code := codeOf(err); {
	case err == nil:
		c.Routes.Add(Path)
	case sent && (!final(err) || code == http.StatusUnauthorized || code == http.StatusNotFound):
		err = fmt.Errorf("%w: %v", ErrUnsure, err)
	case routeIsLost: // without the status, which would stand for a master without runs
		err = fmt.Errorf("a proxy has probably lost its route to the master: %v", err)
	}
	return result, sent, err
}

// unrouted reports whether err is a 404 that may come from a proxy, while the master behind it restarts.
func unrouted(err error) bool {
	refused, ok := errors.AsType[*mesosv1.StatusError](err)
	return ok && httpclient.Unrouted((*httpclient.Refusal)(refused))
}

func codeOf(err error) int {
	if refused, ok := errors.AsType[*mesosv1.StatusError](err); ok {
		return refused.Code
	}
	return 0
}

// final reports whether a request has had an answer that another attempt would not change.
func final(err error) bool {
	return err == nil || httpclient.Final(codeOf(err)) || errors.As(err, new(limitError)) || errors.Is(err, http.ErrSchemeMismatch) ||
		errors.As(err, new(*tls.CertificateVerificationError))
}

// limitError is the master's own 429: the user has reached a limit. Unlike a proxy's 429 it does not pass soon.
type limitError struct{ error }

func (e limitError) Unwrap() error { return e.error }

func unreachable(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && (op.Op == "dial" || op.Op == "proxyconnect")
}

// leader asks all masters at once, so that no request waits for one that is frozen.
func (c *Client) leader(ctx context.Context) (string, error) {
	if len(c.Masters) == 1 {
		return c.Masters[0], nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		master string
		err    error
	}
	answers := make(chan answer, len(c.Masters))
	for _, master := range c.Masters {
		go func() {
			leader, err := c.send(ctx, probeTimeout, master+Path+"/leader", nil, new(bool))
			answers <- answer{strings.TrimSuffix(leader, Path+"/leader"), err}
		}()
	}
	var worst error
	for range c.Masters {
		a := <-answers
		if a.err == nil {
			return a.master, nil
		}
		if worst == nil || significance(a.err) > significance(worst) {
			worst = a.err
		}
	}
	return "", worst
}

// significance ranks the errors of several masters by how much they say about the cluster.
func significance(err error) int {
	switch {
	case unreachable(err):
		return 0
	case unrouted(err):
		return 2
	case final(err):
		return 4
	case codeOf(err) != 0 || errors.Is(err, errLeaderSilent):
		return 3
	}
	return 1 // no answer
}

// send makes one attempt, and returns the URL that has answered.
func (c *Client) send(ctx context.Context, timeout time.Duration, to string, body []byte, result any) (string, error) {
	client, method, redirected := *cmp.Or(c.HTTP, httpclient.Default()), http.MethodGet, false
	client.Timeout = timeout
	if body != nil {
		method = http.MethodPost
	}
	r, err := http.NewRequestWithContext(ctx, method, to, bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	if c.User != "" {
		r.SetBasicAuth(c.User, c.Password)
	}
	// A standby names only the host of the leader. The leader needs the password, so the scheme must stay, too.
	client.CheckRedirect = func(next *http.Request, earlier []*http.Request) error {
		if next.Response.StatusCode != http.StatusTemporaryRedirect || len(earlier) > maxRedirects {
			return http.ErrUseLastResponse
		}
		next.URL.Scheme, next.Header, redirected = r.URL.Scheme, r.Header, true
		return nil
	}
	answer, err := httpclient.Do(&client, r)
	if err != nil && redirected {
		return "", fmt.Errorf("%w: %v", errLeaderSilent, err)
	} else if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		refused := (*mesosv1.StatusError)(httpclient.ReadRefusal(answer))
		if refused.Code == http.StatusTooManyRequests && answer.Header.Get(refusedHeader) != "" {
			return "", limitError{refused}
		}
		return "", refused
	}
	return answer.Request.URL.String(), json.NewDecoder(io.LimitReader(answer.Body, maxAnswer)).Decode(result)
}

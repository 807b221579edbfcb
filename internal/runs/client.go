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

	"github.com/proffer-go/proffer/internal/runner"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const (
	probeTimeout  = holdTime + 2*time.Second
	answerTimeout = 20 * time.Second // and a second more for each slowBytes of a request
	slowBytes     = 100 << 10
	maxAnswer     = 1 << 30
	maxRedirects  = 5
)

// Forever is the Client.Patience that also waits for a master that does not listen.
const Forever time.Duration = math.MaxInt64

// ErrUnsure means that a request has had no answer, so it may have had its effect or not.
var ErrUnsure = errors.New("the master has not confirmed it")

// Client uses the API of the leading master. A refusal is a *mesosv1.StatusError. Its code is 410 for an unknown run, and 404 if the master
// is of a release without runs.
type Client struct {
	Masters        []string // URLs
	HTTP           *http.Client
	User, Password string
	// Patience is how long a request is repeated while no master answers it. Retrying, if set, is told the first cause.
	Patience time.Duration
	Retrying func(error)
}

// Submit stores a run, at most once. Its commands run as a Unix user.
func (c *Client) Submit(ctx context.Context, user string, s *runner.Spec) (Receipt, error) {
	list := listOf(s.Many, func(int) bool { return true })
	if len(list) > maxListBytes {
		return Receipt{}, errListSize
	}
	return ask[Receipt](ctx, c, Path, append(append(encode(submission{Key: rand.Text(), User: user, Spec: specOf(s)}), '\n'), list...))
}

// Retry stores a run with the commands of another one that did not succeed, at most once.
func (c *Client) Retry(ctx context.Context, user, id string) (Receipt, error) {
	return ask[Receipt](ctx, c, pathOf(id, "/retry", nil), encode(submission{Key: rand.Text(), User: user}))
}

// Kill ends a run, or its command with an index. killed is false if that had ended before.
func (c *Client) Kill(ctx context.Context, id string, index *int) (killed bool, err error) {
	return ask[bool](ctx, c, pathOf(id, "/kill", withIndex(index)), []byte{})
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

// Wait describes a run when it has ended, or after some seconds.
func (c *Client) Wait(ctx context.Context, id string) (Report, error) {
	return ask[Report](ctx, c, pathOf(id, "", url.Values{"wait": {""}}), nil)
}

// Commands returns the command with an index, or else those from a position on. Without withWaiting it leaves out those that wait.
func (c *Client) Commands(ctx context.Context, id string, index *int, from int, withWaiting bool) (Page, error) {
	query := withIndex(index)
	if query.Set("from", strconv.Itoa(from)); withWaiting {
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

func ask[R any](ctx context.Context, c *Client, path string, body []byte) (result R, err error) {
	err = c.call(ctx, path, body, &result)
	return result, err
}

// call makes a request until a master answers it. It gives up at once if no master listens and no change was sent, because the address is
// probably wrong. A request with a body is a change: its error wraps ErrUnsure if the master may have it.
func (c *Client) call(ctx context.Context, path string, body []byte, result any) error {
	sent := false
	for began, pause, told := time.Now(), 10*time.Millisecond, false; ; pause = min(2*pause, time.Second) {
		master, err := c.leader(ctx)
		if err == nil {
			_, err = c.send(ctx, answerTimeout+time.Duration(len(body)/slowBytes)*time.Second, master, path, body, result)
			sent = sent || body != nil && !unreachable(err) && !final(err)
		}
		if err != nil && ctx.Err() == nil && !final(err) && time.Since(began) < c.Patience && (c.Patience == Forever || sent || !unreachable(err)) {
			if !told && c.Retrying != nil && time.Since(began) > time.Second {
				told = true
				c.Retrying(err)
			}
			select {
			case <-time.After(pause):
				continue
			case <-ctx.Done():
			}
		}
		if code := codeOf(err); err != nil && sent && (!final(err) || code == http.StatusUnauthorized || code == http.StatusNotFound) {
			return fmt.Errorf("%w: %v", ErrUnsure, err)
		}
		return err
	}
}

func codeOf(err error) int {
	if refused, ok := errors.AsType[*mesosv1.StatusError](err); ok {
		return refused.Code
	}
	return 0
}

// final reports whether a request has had an answer that another attempt would not change.
func final(err error) bool {
	code := codeOf(err)
	return err == nil || code/100 == 4 || code == http.StatusInsufficientStorage || errors.Is(err, http.ErrSchemeMismatch) ||
		errors.As(err, new(*tls.CertificateVerificationError))
}

func unreachable(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial"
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
			leader, err := c.send(ctx, probeTimeout, master, Path+"/leader", nil, new(bool))
			answers <- answer{leader, err}
		}()
	}
	var worst error // an answer says more than a refused connection
	for range c.Masters {
		a := <-answers
		if a.err == nil {
			return a.master, nil
		}
		if worst == nil || unreachable(worst) || final(a.err) {
			worst = a.err
		}
	}
	return "", worst
}

// send makes one attempt, and returns the master that has answered. It follows redirects itself, with the same scheme and password.
func (c *Client) send(ctx context.Context, timeout time.Duration, master, path string, body []byte, result any) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	client, method := *cmp.Or(c.HTTP, http.DefaultClient), http.MethodGet
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	if body != nil {
		method = http.MethodPost
	}
	for redirects := 0; ; redirects++ {
		r, err := http.NewRequestWithContext(ctx, method, master+path, bytes.NewReader(body))
		if err != nil {
			return "", err
		}
		if c.User != "" {
			r.SetBasicAuth(c.User, c.Password)
		}
		answer, err := client.Do(r)
		if err != nil {
			if redirects > 0 {
				err = fmt.Errorf("the leader does not answer: %v", err) // a master listens, so this is no wrong address
			}
			return "", err
		}
		text, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswer))
		answer.Body.Close()
		leader, noLeader := answer.Location()
		switch {
		case err != nil:
			return "", err
		case answer.StatusCode == http.StatusOK:
			return master, json.Unmarshal(text, result)
		case answer.StatusCode != http.StatusTemporaryRedirect || noLeader != nil || redirects == maxRedirects:
			return "", &mesosv1.StatusError{Code: answer.StatusCode, Text: strings.TrimSpace(string(text[:min(len(text), 4<<10)]))}
		}
		master = strings.Replace(master, r.URL.Host, leader.Host, 1)
	}
}

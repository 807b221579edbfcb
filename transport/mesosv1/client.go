package mesosv1

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// Errors of a Client.
var (
	// ErrMalformed means that a text is not a valid message of the API.
	ErrMalformed = wire.ErrMalformed
	// ErrRefused means that the master answered a call with an error status. The error has the master's text.
	ErrRefused = errors.New("mesosv1: refused")
	// ErrSubscription means that the master ended the subscription with an error. The error has the master's text.
	ErrSubscription = errors.New("mesosv1: subscription ended by the master")
	// ErrSilent means that several heartbeats in a row did not arrive.
	ErrSilent = errors.New("mesosv1: the master is silent")
)

// Doer sends a request. It is an *http.Client or a wrapper of one, for example for other authentication. It must have no timeout for the
// body of an answer, because a subscription is one long answer.
type Doer interface {
	Do(r *http.Request) (*http.Response, error)
}

// Client is a client of the leading master. Schedulers call Subscribe, or use the Client as the transport of host.RunScheduler. Operators
// call Ask and Follow.
type Client struct {
	URL            string // of any master, such as http://127.0.0.1:5050; a standby redirects to the leader
	HTTP           Doer   // nil: http.DefaultClient
	User, Password string // for basic authentication; User "" sends none
	Protobuf       bool   // use protobuf instead of JSON; masters understand both
}

const (
	schedulerPath = "/api/v1/scheduler"
	operatorPath  = "/api/v1"
)

// content returns the content type of requests and answers.
func (c *Client) content() string {
	if c.Protobuf {
		return wire.Protobuf
	}
	return wire.JSON
}

// Stream is a subscription.
type Stream struct {
	// Subscribed is the master's answer. It has the framework's id.
	Subscribed msg.Subscribed

	client *Client
	master string // URL of the leader
	id     string // Mesos-Stream-Id
	body   io.ReadCloser
	read   *bufio.Reader
	cancel context.CancelCauseFunc
	ctx    context.Context
}

// Subscribe opens a framework's subscription and waits for the master's answer to it. The subscription ends with ctx.
func (c *Client) Subscribe(ctx context.Context, sub msg.Subscribe) (*Stream, error) {
	s, err := c.open(ctx, sub)
	if err != nil {
		return nil, err
	}
	first, err := s.Next()
	if err != nil {
		s.Close()
		return nil, err
	}
	if _, ok := first.(msg.Subscribed); !ok {
		s.Close()
		return nil, fmt.Errorf("%w: the first event is a %T, not SUBSCRIBED", ErrMalformed, first)
	}
	return s, nil
}

// open opens a subscription. It does not wait for the first event.
func (c *Client) open(ctx context.Context, sub msg.Subscribe) (*Stream, error) {
	sub.Framework.Capabilities.MultiRole = true // so that offers name their role
	body, err := wire.EncodeCall(c.content(), sub.Framework.ID, sub)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	answer, master, err := c.post(ctx, c.URL, schedulerPath, "", body)
	if err != nil {
		cancel(nil)
		return nil, err
	}
	return &Stream{client: c, master: master, id: answer.Header.Get("Mesos-Stream-Id"), body: answer.Body,
		read: bufio.NewReader(answer.Body), cancel: cancel, ctx: ctx}, nil
}

// silence is the number of missing heartbeats after which the client ends the subscription.
const silence = 5

// Next waits for the next event: msg.Offers, msg.Rescind, msg.Update, msg.Failure, msg.FromExecutor, msg.InverseOffers,
// msg.RescindInverse or msg.UpdateOperation. It skips heartbeats. An error ends the subscription: subscribe again with the framework's id.
// Only one goroutine may call Next; any number may call the other methods.
func (s *Stream) Next() (msg.Message, error) {
	for {
		m, err := s.next()
		if err != nil {
			s.cancel(err)
			return nil, err
		}
		switch m := m.(type) {
		case msg.Heartbeat:
		case msg.Error:
			err := fmt.Errorf("%w: %s", ErrSubscription, m.Message)
			s.cancel(err)
			return nil, err
		default:
			return m, nil
		}
	}
}

func (s *Stream) next() (msg.Message, error) {
	if every := s.Subscribed.HeartbeatInterval; every > 0 {
		alarm := time.AfterFunc(max(msg.Times(every, silence), time.Second), func() { s.cancel(ErrSilent) })
		defer alarm.Stop()
	}
	b, err := readRecord(s.read)
	if err != nil {
		if cause := context.Cause(s.ctx); cause != nil {
			err = cause
		}
		return nil, fmt.Errorf("mesosv1: the subscription ended: %w", err)
	}
	m, err := wire.DecodeEvent(s.client.content(), b)
	if welcome, ok := m.(msg.Subscribed); ok && s.Subscribed.Framework == "" {
		s.Subscribed = welcome
	}
	return m, err
}

// Call sends a scheduler's call, such as msg.Accept, msg.Acknowledge or msg.Kill. If it returns nil, the master has accepted the call, but
// may not have carried it out yet.
func (s *Stream) Call(ctx context.Context, call msg.Message) error {
	if update, ok := call.(msg.UpdateFramework); ok {
		update.Framework.Capabilities.MultiRole = true
		call = update
	}
	body, err := wire.EncodeCall(s.client.content(), s.Subscribed.Framework, call)
	if err != nil {
		return err
	}
	answer, _, err := s.client.post(ctx, s.master, schedulerPath, s.id, body)
	if err != nil {
		return err
	}
	_, _ = io.Copy(io.Discard, answer.Body)
	return answer.Body.Close()
}

// Close ends the subscription. A framework without a failover timeout ends with it.
func (s *Stream) Close() error {
	s.cancel(context.Canceled)
	return s.body.Close()
}

// maxRedirects limits the redirects on the way to the leader.
const maxRedirects = 10

// post sends a call to a master. If the master redirects to the leader, post follows. It returns the leader's URL.
func (c *Client) post(ctx context.Context, master, path, stream string, body []byte) (*http.Response, string, error) {
	for range maxRedirects {
		answer, err := c.send(ctx, master, path, stream, body)
		if err != nil {
			return nil, "", err
		}
		if answer.StatusCode == http.StatusTemporaryRedirect {
			answer.Body.Close()
			if master, err = leaderOf(master, answer.Header.Get("Location")); err != nil {
				return nil, "", err
			}
			continue
		}
		if answer.StatusCode/100 == 2 {
			return answer, master, nil
		}
		return nil, "", fmt.Errorf("%w: %w", ErrRefused, refuse(answer.StatusCode, "%s", errorText(answer)))
	}
	return nil, "", fmt.Errorf("%w: %d masters in turn named another leader", ErrRefused, maxRedirects)
}

func (c *Client) send(ctx context.Context, master, path, stream string, body []byte) (*http.Response, error) {
	r, err := newCall(ctx, strings.TrimSuffix(master, "/")+path, c.content(), body)
	if err != nil {
		return nil, err
	}
	if stream != "" {
		r.Header.Set("Mesos-Stream-Id", stream)
	}
	if c.User != "" {
		r.SetBasicAuth(c.User, c.Password)
	}
	return c.doer().Do(r)
}

// newCall returns the HTTP request for a call. It asks for an answer with the same content type.
func newCall(ctx context.Context, url, content string, body []byte) (*http.Request, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", content)
	r.Header.Set("Accept", content)
	return r, nil
}

// errorText returns the status and text of an error answer, and closes the answer.
func errorText(answer *http.Response) string {
	why, _ := io.ReadAll(io.LimitReader(answer.Body, 4<<10))
	answer.Body.Close()
	return answer.Status + ": " + strings.TrimSpace(string(why))
}

// doer returns c.HTTP. It turns off the redirects of an *http.Client, which would not send the password to another host. post follows them.
func (c *Client) doer() Doer {
	own, plain := c.HTTP.(*http.Client)
	if c.HTTP != nil && !plain {
		return c.HTTP
	}
	client := *cmp.Or(own, http.DefaultClient)
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &client
}

// leaderOf returns the master's URL with the host and port of location. The scheme stays the same, so that a redirect to plain HTTP cannot
// reveal the password.
func leaderOf(master, location string) (string, error) {
	u, err := url.Parse(master)
	if err != nil {
		return "", err
	}
	l, err := url.Parse(location)
	if err != nil || l.Host == "" {
		return "", fmt.Errorf("%w: the master does not lead, and names no leader: Location is %.80q", ErrRefused, location)
	}
	u.Host = l.Host
	return u.String(), nil
}

// Open makes c the transport of a scheduler: host.RunScheduler(ctx, &client, info, scheduler) runs a scheduler over HTTP in the same way as
// inside the master's program. Every dialed node is the master. Hints are not sent, because the API has no call for them.
func (c *Client) Open(_ context.Context, _ msg.Node, in transport.Inbox) (transport.Port, error) {
	return newClientPort(in, c.caller), nil
}

// caller returns a function for the calls of a subscription. The first call opens it.
func (c *Client) caller(deliver func(msg.Message)) caller {
	var s *Stream
	subscribed := make(chan struct{})
	welcome := sync.OnceFunc(func() { close(subscribed) })
	return func(ctx context.Context, call msg.Message) (nextEvent, error) {
		switch call := call.(type) {
		case msg.SetHint:
			return nil, nil
		case msg.Subscribe:
			var err error
			if s, err = c.open(ctx, call); err != nil {
				if r := (*refusal)(nil); errors.As(err, &r) && r.status != http.StatusServiceUnavailable { // a retry would be refused, too
					deliver(msg.Error{Message: err.Error()})
				}
				return nil, err
			}
			return func() (msg.Message, error) {
				event, err := s.next()
				if err != nil {
					s.Close()
				}
				if _, ok := event.(msg.Subscribed); ok {
					welcome()
				}
				return event, err
			}, nil
		}
		select {
		case <-subscribed:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		err := s.Call(ctx, call)
		if errors.Is(err, ErrRefused) || errors.Is(err, ErrMalformed) { // the call has no effect, as inside one program
			return nil, nil
		}
		return nil, err
	}
}

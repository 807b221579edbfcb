package mesosv1

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// Errors of a Client.
var (
	// ErrMalformed means that a text is not a valid message of the API.
	ErrMalformed = wire.ErrMalformed
	// ErrRefused means that the master answered a call with an error status. errors.As finds the *StatusError.
	ErrRefused = errors.New("mesosv1: refused")
	// ErrSubscription means that the master ended the subscription with an error. The error has the master's text, and
	// errors.Is finds its [msg.ErrorCode].
	ErrSubscription = errors.New("mesosv1: subscription ended by the master")
	// ErrSilent means that heartbeats did not arrive, or that a master or an agent did not answer in time. A call may still take effect.
	ErrSilent = errors.New("mesosv1: the master is silent")
)

// Doer sends a request. It is an *http.Client or a wrapper of one, for example for other authentication. It must have no timeout for the
// body of an answer, because a subscription is one long answer.
type Doer interface {
	Do(r *http.Request) (*http.Response, error)
}

// Client is a client of the leading master. Schedulers call [Client.Subscribe], or use the Client as the transport of [host.RunScheduler].
// Operators call [Client.Ask] and [Client.Follow].
type Client struct {
	// URL names a master, such as http://127.0.0.1:5050, or several, separated by commas. A standby redirects to the leader. With several
	// masters, the client works although some are down or frozen, and waits for an election. It never sends a call twice.
	URL            string
	HTTP           Doer   // nil: like http.DefaultClient, but it pings HTTP/2 connections. Set HTTP2.SendPingTimeout in your own transport
	User, Password string // for basic authentication; User "" sends none
	Protobuf       bool   // use protobuf instead of JSON; masters understand both
	// Timeout is how long a request may wait for an answer, or for more of it. 0: 30 seconds, and for the calls of a subscription at least
	// five heartbeats.
	Timeout time.Duration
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

	client   *Client
	master   string // URL of the leader
	id       string // Mesos-Stream-Id
	hints    bool   // the master accepts hints
	batches  bool   // the master accepts several acknowledgements in one call
	maxRoles int    // of a framework; 0: unknown
	body     io.ReadCloser
	read     *bufio.Reader
	cancel   context.CancelCauseFunc
	ctx      context.Context
}

// Subscribe opens a framework's subscription and waits for the master's answer to it. The subscription ends with ctx.
func (c *Client) Subscribe(ctx context.Context, sub msg.Subscribe) (*Stream, error) {
	s, err := c.open(ctx, c.URL, sub)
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
func (c *Client) open(ctx context.Context, masters string, sub msg.Subscribe) (*Stream, error) {
	sub.Framework.Capabilities.MultiRole = true // so that offers name their role
	body, err := wire.EncodeCall(c.content(), sub.Framework.ID, sub)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	answer, master, err := c.post(withAttempt(ctx, sub), masters, schedulerPath, "", body)
	if err != nil {
		cancel(nil)
		return nil, err
	}
	return &Stream{client: c, master: master, id: answer.Header.Get("Mesos-Stream-Id"), hints: answer.Header.Get(hintsHeader) != "",
		batches: answer.Header.Get(batchesHeader) != "", maxRoles: readMaxRoles(answer.Header),
		body: answer.Body, read: bufio.NewReader(answer.Body), cancel: cancel, ctx: ctx}, nil
}

// silence is the number of missing heartbeats after which the client ends the subscription.
const silence = 5

func (s *Stream) silenceLimit() time.Duration {
	return max(msg.Times(s.Subscribed.HeartbeatInterval, silence), time.Second)
}

// Next waits for the next event: msg.Offers, msg.Rescind, msg.Update, msg.Failure, msg.FromExecutor, msg.InverseOffers,
// msg.RescindInverse or msg.UpdateOperation. It skips heartbeats without a Standing. An error ends the subscription: subscribe again with
// the framework's id. Only one goroutine may call Next; any number may call the other methods.
func (s *Stream) Next() (msg.Message, error) {
	for {
		m, err := s.next()
		if err != nil {
			s.cancel(err)
			return nil, err
		}
		switch m := m.(type) {
		case msg.Heartbeat:
			if m.Standing != nil {
				return m, nil
			}
		case msg.Error:
			err := fmt.Errorf("%w: %w", ErrSubscription, masterError(m))
			s.cancel(err)
			return nil, err
		default:
			return m, nil
		}
	}
}

// masterError has the master's text, and matches its code.
type masterError msg.Error

func (e masterError) Error() string        { return e.Message }
func (e masterError) Is(target error) bool { return msg.Error(e).HasCode(target) }

func (s *Stream) next() (msg.Message, error) {
	if every := s.Subscribed.HeartbeatInterval; every > 0 {
		alarm := time.AfterFunc(s.silenceLimit(), func() { s.cancel(ErrSilent) })
		defer alarm.Stop()
		waiting, stop := context.WithCancel(s.ctx)
		defer stop()
		overdue := time.AfterFunc(every+every/10, func() { s.watchLeader(waiting) })
		defer overdue.Stop()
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
// may not have carried it out yet. A msg.SetHint is dropped if the master does not know hints, as Mesos does not.
func (s *Stream) Call(ctx context.Context, call msg.Message) error {
	if _, hint := call.(msg.SetHint); hint && !s.hints {
		return nil
	}
	if update, ok := call.(msg.UpdateFramework); ok {
		update.Framework.Capabilities.MultiRole = true
		call = update
	}
	body, err := wire.EncodeCall(s.client.content(), s.Subscribed.Framework, call)
	if err != nil {
		return err
	}
	limit := s.client.timeout()
	if s.client.Timeout <= 0 { // a pause of the master that the stream survives must not fail a call
		limit = max(limit, s.silenceLimit())
	}
	answer, _, err := s.client.postWithin(ctx, limit, s.master, schedulerPath, s.id, body)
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

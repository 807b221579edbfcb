package mesosv1

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
)

// defaultTimeout is the default of Client.Timeout and AgentClient.Timeout.
const defaultTimeout = 30 * time.Second

// StatusError is an answer of a master or an agent with an error status.
type StatusError struct {
	Code int    // such as 403
	Text string // the body of the answer, for people
	// RetryAfter is how long to wait before the next request, if the answer has the header Retry-After. It is at most five minutes.
	RetryAfter time.Duration
	// Proxy names the proxy that has made the answer or passed it on, if one is known.
	Proxy string
	// Cause is the header Proffer-Cause, such as "BUSY". It tells apart some answers with the same status.
	Cause string
}

func (e *StatusError) hasCause(cause string) bool { return (*httpclient.Refusal)(e).HasCause(cause) }

// Error returns the status, the proxy and the text.
func (e *StatusError) Error() string { return (*httpclient.Refusal)(e).Error() }

// statusError reads an error answer, and closes it.
func statusError(answer *http.Response) *StatusError {
	return (*StatusError)(httpclient.ReadRefusal(answer))
}

// errorText returns the status and text of an error answer, and closes the answer.
func errorText(answer *http.Response) string { return statusError(answer).Error() }

// statusCode returns the code of a StatusError in err, or 0.
func statusCode(err error) int {
	if s, ok := errors.AsType[*StatusError](err); ok {
		return s.Code
	}
	return 0
}

// refusedForGood reports whether the server has refused a request, and would refuse it again.
func refusedForGood(err error) bool { return httpclient.Final(statusCode(err)) }

// unrouted reports whether err is a 404 that may come from a proxy, while the master behind it restarts.
func unrouted(err error) bool {
	s, ok := errors.AsType[*StatusError](err)
	return ok && httpclient.Unrouted((*httpclient.Refusal)(s))
}

// unroutedError is such a 404, if it need not be final. It hides the status.
type unroutedError struct{ answer error }

func (e unroutedError) Error() string { return e.answer.Error() }

// retryAfter returns how long to wait before the next request, after err.
func retryAfter(err error) time.Duration {
	s, ok := errors.AsType[*StatusError](err)
	if !ok || s.Code == http.StatusServiceUnavailable && s.RetryAfter == time.Second && s.Proxy == "" {
		return 0 // a standby asks for the shortest time that the header allows, but a failover must not wait for it
	}
	return s.RetryAfter
}

// throttled reports whether a request has had no effect, although the server may be well: usually a proxy limits the rate. A master's
// own 503 does not count, because then another master may lead.
func throttled(err error) bool {
	s, ok := errors.AsType[*StatusError](err)
	return ok && httpclient.Busy(s.Code) && (s.Code != http.StatusServiceUnavailable || s.Proxy != "")
}

// untrusted reports whether err means that the client and the server do not agree on TLS.
func untrusted(err error) bool {
	return errors.As(err, new(*tls.CertificateVerificationError)) || errors.Is(err, http.ErrSchemeMismatch) || errors.As(err, new(tls.RecordHeaderError))
}

// silentError means that a request had no answer in time.
type silentError struct{ limit time.Duration }

func (e silentError) Error() string      { return fmt.Sprintf("no answer within %v", e.limit) }
func (silentError) Is(target error) bool { return target == ErrSilent }

// checkURL returns an error if text is not the URL of a master or an agent.
func checkURL(text string) error {
	if u, err := url.Parse(text); err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		text = text[strings.LastIndexByte(text, '@')+1:] // do not show a password
		return fmt.Errorf("mesosv1: %.80q is not a URL such as http://127.0.0.1:5050: it must begin with http:// or https://, and name a host", text)
	}
	return nil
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

// doWithin sends a request. It fails with ErrSilent if the answer does not begin within limit, or stalls for that long. A stream may
// pause after its first bytes: heartbeats protect the rest.
func doWithin(d Doer, r *http.Request, limit time.Duration) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(r.Context())
	b := &timedBody{ctx: ctx, cancel: cancel, limit: limit, alarm: time.AfterFunc(limit, func() { cancel(silentError{limit}) })}
	answer, err := httpclient.Do(d, r.WithContext(ctx))
	b.alarm.Stop()
	if err != nil {
		if cause := context.Cause(ctx); errors.Is(cause, ErrSilent) && !errors.Is(err, ErrSilent) {
			err = fmt.Errorf("%s: %w", r.URL.Host, cause)
		}
		cancel(nil)
		return nil, err
	}
	b.body, b.stream = answer.Body, answer.ContentLength < 0 && !answer.Uncompressed
	answer.Body = b
	return answer, nil
}

// maxIdle is the longest time that a connection may have been idle before a scheduler's call. A master closes a connection that was
// never used after 10 s.
const maxIdle = 5 * time.Second

// freshConnections is a Doer that avoids connections which the server may be about to close. If it closes one while a call is on its
// way, nobody knows whether the call has arrived, and the subscription has to end. A scheduler has many idle connections after a burst.
type freshConnections struct{ Doer }

func (d freshConnections) Do(r *http.Request) (*http.Response, error) {
	var stale atomic.Bool // the request's latest connection was closed here, before anything was written
	r = r.WithContext(httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) {
		secure, _ := c.Conn.(*tls.Conn)
		shared := secure != nil && secure.ConnectionState().NegotiatedProtocol == "h2"
		stale.Store(c.IdleTime > maxIdle && !shared)
		if stale.Load() {
			c.Conn.Close()
		}
	}}))
	for {
		answer, err := httpclient.Do(d.Doer, r)
		if err == nil || !stale.Swap(false) {
			return answer, err
		}
		r = r.Clone(r.Context())
		if r.Body, err = r.GetBody(); err != nil {
			return nil, err
		}
	}
}

// timedBody is the body of an answer whose reads have a timeout.
type timedBody struct {
	body   io.ReadCloser
	ctx    context.Context
	cancel context.CancelCauseFunc
	limit  time.Duration
	alarm  *time.Timer
	stream bool
	begun  bool
}

func (b *timedBody) Read(p []byte) (int, error) {
	if !b.stream || !b.begun {
		b.alarm.Reset(b.limit)
		defer b.alarm.Stop()
	}
	n, err := b.body.Read(p)
	b.begun = b.begun || n > 0
	if err != nil && errors.Is(context.Cause(b.ctx), ErrSilent) {
		err = context.Cause(b.ctx)
	}
	return n, err
}

func (b *timedBody) Close() error {
	defer b.cancel(nil)
	return b.body.Close()
}

// pause waits, and reports whether ctx is still alive.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

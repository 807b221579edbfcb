package mesosv1

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// change makes an operator's call that changes something. A master that loses its lead during the commit redirects the call like a
// standby, although the change may be stored. The next leader may then refuse the call because of that very change.
func (c *Client) change(ctx context.Context, q wire.OperatorCall) error {
	body, err := q.Encode(c.content())
	if err != nil {
		return err
	}

	target, hasLed, err := c.chooseMaster(ctx, c.URL)
	if err != nil {
		return err
	}

	leaderHasChanged := false
	for range maxRedirects {
		var sent atomic.Bool
		traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { sent.Store(true) }})

		answer, leader, err := c.postOnce(traced, c.timeout(), target, operatorPath, "", body)
		switch {
		case answer != nil:
			return checkAccepted(q.Call, answer)
		case err != nil && leaderHasChanged:
			return unconfirmedAfterFailover(err)
		case err != nil && mayHaveTakenEffect(err, sent.Load()):
			return unconfirmedError{err}
		case err != nil:
			return err
		}

		leaderHasChanged = hasLed
		target = leader
		hasLed = true
	}
	return unconfirmedError{errRedirects}
}

// checkAccepted closes a successful answer. Its status says all, so a broken body is no error.
func checkAccepted(call msg.OperatorCall, answer *http.Response) error {
	answer.Body.Close()

	if change, _ := call.(msg.ChangeAgent); change.Wait && answer.StatusCode == http.StatusAccepted {
		return fmt.Errorf("%w: the master has accepted it, but is too old to wait for the agent; upgrade it", master.ErrUnconfirmed)
	}
	return nil
}

// mayHaveTakenEffect reports whether a master may have applied a change, although the attempt has failed with err.
func mayHaveTakenEffect(err error, sent bool) bool {
	refused, hasStatus := errors.AsType[*StatusError](err)
	if !hasStatus || !errors.Is(err, ErrRefused) { // a proxy's answer to CONNECT has a status, too
		return sent
	}

	// A master that has lost its lead answers with the same status.
	if refused.Code == http.StatusServiceUnavailable {
		return !refused.hasCause(httpclient.CauseNoEffect) && !refused.hasCause(httpclient.CauseBusy) && !refused.hasCause(httpclient.CauseFull)
	}
	return refused.Code >= 500 && refused.Code != http.StatusNotImplemented
}

// unconfirmedAfterFailover hides the status of a final refusal, because that says nothing about the attempt at the former leader.
func unconfirmedAfterFailover(err error) error {
	if refusedForGood(err) {
		refused, _ := errors.AsType[*StatusError](err)
		err = fmt.Errorf("the master lost its lead during the call, and the next one answers %v", refused)
	}
	return unconfirmedError{err}
}

// unconfirmedError means that a change may have taken effect.
type unconfirmedError struct{ cause error }

func (e unconfirmedError) Error() string      { return "unconfirmed: " + e.cause.Error() }
func (e unconfirmedError) Unwrap() error      { return e.cause }
func (unconfirmedError) Is(target error) bool { return target == master.ErrUnconfirmed }

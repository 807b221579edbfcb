package mesosv1

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// maxAnswer limits the size of an answer to an operator.
const maxAnswer = 1 << 30

// Ask makes an operator's call, such as msg.UpdateQuota, like host.MasterNode.Ask. For a call that reads, it returns the master's answer:
// for example master.AgentsResult for msg.GetAgents. Fields that are missing in the API, such as AgentReport.Node, are zero. An agent is
// Connected if the master offers its resources.
//
// If a change has failed but may have taken effect, the error wraps [master.ErrUnconfirmed]; test for that before [ErrRefused]. This
// happens if the answer is lost, or the master loses its lead during the call. Then read the state to find out. With masters of earlier
// releases, list all of them in URL, because the client takes a redirect of a single master for that of a standby.
func (c *Client) Ask(ctx context.Context, call msg.OperatorCall) (master.Result, error) {
	q, err := wire.CallOf(call)
	if err != nil {
		return nil, err
	}

	if _, subscribes := call.(msg.SubscribeEvents); q.Answer == nil && !subscribes {
		return nil, c.change(ctx, q)
	}

	_, readsState := call.(msg.GetState)
	q.Brief = readsState && httpclient.IsBrief(ctx)

	answer, err := c.ask(ctx, q)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswer+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("mesosv1: the answer to %s: %w", q.Kind, err)
	case len(text) > maxAnswer:
		return nil, fmt.Errorf("%w: the answer to %s has more than %d bytes", wire.ErrMalformed, q.Kind, maxAnswer)
	case q.Answer == nil:
		return nil, nil
	}
	return q.DecodeAnswer(c.content(), text)
}

// ask sends a call and returns its answer.
func (c *Client) ask(ctx context.Context, q wire.OperatorCall) (*http.Response, error) {
	body, err := q.Encode(c.content())
	if err != nil {
		return nil, err
	}
	answer, _, err := c.post(ctx, c.URL, operatorPath, "", body)
	return answer, err
}

// Follow subscribes to the master's events. It calls first with the current state, and next for each change: master.TaskAdded, TaskUpdated,
// AgentAdded, AgentRemoved, FrameworkAdded, FrameworkUpdated and FrameworkRemoved. If one of them returns an error, Follow returns it. It
// also returns an error when the subscription ends. Then call Follow again: it also finds a new leader.
func (c *Client) Follow(ctx context.Context, first func(master.StateResult) error, next func(master.Event) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	answer, err := c.ask(ctx, wire.SubscribeCall)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	heartbeat := time.Duration(0)
	for records := bufio.NewReader(answer.Body); ; {
		var alarm *time.Timer
		if heartbeat > 0 {
			alarm = time.AfterFunc(max(msg.Times(heartbeat, silence), time.Second), func() { cancel(ErrSilent) })
		}
		b, err := readRecordUpTo(records, maxAnswer) // the first one has the whole state
		if alarm != nil {
			alarm.Stop()
		}
		if err != nil {
			return fmt.Errorf("mesosv1: the subscription ended: %w", cmp.Or(context.Cause(ctx), err))
		}
		var state *master.StateResult
		var event master.Event
		if err := wire.DecodeAs(c.content(), "master.Event", b, func(o *wire.Object) { state, event = wire.ReadOperatorEvent(o, &heartbeat) }); err != nil {
			return err
		}
		switch {
		case state != nil:
			err = first(*state)
		case event != nil:
			err = next(event)
		}
		if err != nil {
			return err
		}
	}
}

package inproc

import (
	"time"

	"github.com/proffer-go/proffer/internal/protocol/refusals"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// longestAnswer limits the wait for a master's answer. With the default timeouts, a master answers or resigns much sooner.
const longestAnswer = time.Hour

// Operate makes an operator's call, settles, and returns the answer. If the answer takes time, as after a slow commit, Operate advances
// the clock until it is there.
//
// It cannot wait for a paused master, or inside a timer or callback; use [Cluster.Submit] there. Its error then wraps
// [master.ErrUnconfirmed], because the call may still take effect. After a failure of the cluster it makes no call, and returns that failure.
func (c *Cluster) Operate(call msg.OperatorCall) error {
	_, err := c.Ask(call)
	return refusals.WithReservationCure("", call, err)
}

// Ask is like Operate, for a call that reads. The type of the result is named after the call: msg.GetAgents gives a
// master.AgentsResult.
func (c *Cluster) Ask(call msg.OperatorCall) (master.Result, error) {
	leader := c.leading()
	switch {
	case c.err != nil:
		return nil, c.err
	case leader == nil:
		return nil, ErrNoMaster
	}

	var answer *master.Answer
	leader.SubmitAsk("", call, func(a master.Answer) { answer = &a })
	c.Settle()

	for end := c.now.Add(longestAnswer); answer == nil && c.canWaitFor(leader.Node()); {
		next, ok := c.NextDeadline()
		if !ok || next > end {
			break
		}
		c.Advance(next.Sub(c.now))
	}

	switch {
	case c.err != nil:
		return nil, c.err
	case answer == nil:
		return nil, unansweredError{}
	}
	return answer.Result, answer.Err
}

// canWaitFor reports whether Ask may advance the clock for a node's answer. Inside a timer or callback, the outer Advance would turn the
// clock back afterwards.
func (c *Cluster) canWaitFor(name msg.Node) bool {
	e := c.roster.entries[name]
	isAwake := e != nil && e.pauses == 0
	return isAwake && c.settling == 0 && c.err == nil
}

// unansweredError is a master.ErrUnconfirmed without its text, which speaks of an agent.
type unansweredError struct{}

func (unansweredError) Error() string {
	return "inproc: the master has not answered yet, so the call may still take effect; " +
		"no call can wait for a paused master, or inside a timer or callback"
}

func (unansweredError) Is(target error) bool { return target == master.ErrUnconfirmed }

// Submit makes an operator's call and returns at once. It may be called from callbacks. answered gets the answer. Without a master
// it gets ErrNoMaster, before Submit returns.
func (c *Cluster) Submit(call msg.OperatorCall, answered func(error)) {
	n := c.leading()
	if n == nil {
		answered(ErrNoMaster)
		return
	}
	n.Submit("", call, answered)
}

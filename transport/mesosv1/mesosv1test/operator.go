package mesosv1test

import (
	"context"
	"errors"

	"github.com/proffer-go/proffer/internal/test/pace"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// unconfirmedError has the status 502. It is a master.ErrUnconfirmed without its text, which speaks of an agent.
type unconfirmedError string

func (e unconfirmedError) Error() string      { return string(e) }
func (unconfirmedError) Is(target error) bool { return target == master.ErrUnconfirmed }

const (
	errPaused unconfirmedError = "the master is paused and has not answered; a change may take effect when it resumes"
	errEnded  unconfirmedError = "the master has ended before it answered; a change may have taken effect"
)

// ask serves an operator's call. The cluster runs on while the answer takes time, as after SlowCommits.
//
// A pause can last minutes, so ask does not wait for its end. In a bubble, that would hang a framework that asks under a mutex.
func (c *Cluster) ask(ctx context.Context, _ string, call msg.OperatorCall) (master.Result, error) {
	answers := make(chan master.Answer, 1)

	var isPaused bool
	c.Do(func(o *offertest.Cluster) {
		leader := o.Leader()
		taken := pace.SubmitAsk(o, call, func(a any) {
			delete(c.sessions.paused, leader)
			answers <- a.(master.Answer)
		})

		isPaused = !taken && len(answers) == 0
		if isPaused {
			c.sessions.paused[leader] = true
		}
	})
	if isPaused {
		return nil, errPaused
	}

	select {
	case a := <-answers:
		return a.Result, forOperator(a.Err)
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-c.over:
		return nil, errEnded
	}
}

// forOperator replaces the errors of the simulation, which would get the status 400.
func forOperator(err error) error {
	switch {
	case errors.Is(err, inproc.ErrNoMaster):
		return master.ErrNotLeading // has the status 503
	case errors.Is(err, host.ErrEnded):
		return errEnded
	}
	return err
}

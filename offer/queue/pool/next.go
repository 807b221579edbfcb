package pool

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
)

// answer is the result of a call of Next.
type answer struct {
	start queue.Start
	err   error
}

// Next asks for one member of a job on an agent, and waits for it. It returns the start that the function of the job's
// [Pool.Do] gets as well. The job holds its resources until that function returns. Without [queue.Config.Pull], Next
// returns [queue.ErrConfig].
//
// Several goroutines may ask for one agent; the oldest call is served first. A job with several members needs a call
// for each of them at the same time, and all these calls return the same start.
//
// If ctx ends first, Next returns its error, and no job is bound to the agent. If a job starts at the same time, Next
// returns the start. For an agent that was removed or never added, the error wraps [ErrAgentRemoved].
func (p *Pool) Next(ctx context.Context, id offer.AgentID) (queue.Start, error) {
	if !p.pull {
		return queue.Start{}, fmt.Errorf("agent %q asks for a job, but Config.Pull is not set: %w", id, queue.ErrConfig)
	}
	if ctx.Err() != nil {
		return queue.Start{}, errorOf(ctx)
	}
	reply := make(chan answer, 1)
	err := p.changeAgent(id, func(now offer.Time) error { return p.setAskers(now, id, append(p.askers[id], reply)) })
	if errors.Is(err, offer.ErrUnknownAgent) {
		err = fmt.Errorf("%w, or never added: %w", ErrAgentRemoved, err)
	}
	if err != nil {
		return queue.Start{}, err
	}
	var a answer
	select {
	case a = <-reply:
	case <-ctx.Done():
		_ = p.change(func(now offer.Time) error {
			i := slices.Index(p.askers[id], reply)
			if i < 0 {
				return nil // it has its answer already
			}
			reply <- answer{err: errorOf(ctx)}
			return p.setAskers(now, id, slices.Delete(p.askers[id], i, i+1))
		})
		a = <-reply
	}
	return clone(a.start, nil), a.err
}

// setAskers sets the calls of Next that wait for an agent.
func (p *Pool) setAskers(now offer.Time, id offer.AgentID, list []chan answer) error {
	err := p.queue.Ask(now, id, len(list))
	if err == nil {
		p.askers[id] = list
	}
	return err
}

// handOut answers one call of Next for each member. The queue has used up their asks already.
func (p *Pool) handOut(s queue.Start) {
	for _, id := range s.On {
		p.askers[id][0] <- answer{start: s}
		p.askers[id] = p.askers[id][1:]
	}
}

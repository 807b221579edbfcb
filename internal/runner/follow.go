package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"sync"
	"time"

	"github.com/proffer-go/proffer/internal/builtin"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// follower copies the output of a command.
type follower struct {
	ran      bool // the command has run, so its files must exist
	hasEnded bool
	lost     bool // its output may be out of reach

	cancel context.CancelFunc
	ended  chan struct{} // closed when the command no longer writes
	done   chan struct{} // closed when errs is complete
	errs   [2]error      // of stdout and stderr
}

func outputPath(c *Command, file string) string {
	return path.Join("/frameworks", string(c.On.Framework), "executors", string(c.Task), "runs/latest", file)
}

func (s *session) agent(o msg.Offer) (client *mesosv1.AgentClient, err error) {
	if client = s.agents[o.Agent]; client == nil {
		if client, err = s.cfg.Agent(o); err == nil {
			s.agents[o.Agent] = client
		}
	}
	return client, err
}

// follow returns the follower of a command, and starts it at the first call.
func (s *session) follow(c *Command) *follower {
	if f := s.followers[c]; f != nil {
		return f
	}
	ctx, cancel := context.WithCancel(s.ctx)
	f := &follower{cancel: cancel, ended: make(chan struct{}), done: make(chan struct{})}
	s.followers[c] = f
	agent, noAgent := s.agent(c.On)
	var copying sync.WaitGroup
	for i, file := range []string{"stdout", "stderr"} {
		if builtin.IsEmpty(c.Status, file) {
			continue
		}
		name, to := outputPath(c, file), s.console.writer(i)
		copying.Go(func() {
			err := noAgent
			if err == nil {
				err = agent.Copy(ctx, to, name, f.ended)
				err = cmp.Or(to.finish(), err)
			}
			if err == nil {
				return
			}
			f.errs[i] = fmt.Errorf("%s of the command: %w", file, err)
			if ctx.Err() == nil && (to.err != nil || !isClosed(f.ended)) {
				s.soon(func() { s.outputFailed(f.errs[i]) })
			}
		})
	}
	go func() {
		copying.Wait()
		cancel()
		close(f.done)
	}()
	return f
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// end lets the follower copy the rest of the output.
func (f *follower) end(last msg.TaskStatus) {
	f.hasEnded, f.ran = true, f.ran || last.State == msg.TaskFinished
	switch last.State {
	case msg.TaskFinished, msg.TaskFailed, msg.TaskKilled:
	case msg.TaskError, msg.TaskDropped:
		f.lost = true
		f.cancel()
	default:
		f.lost = true
		time.AfterFunc(leaveTimeout, f.cancel)
	}
	close(f.ended)
}

// missing says why the output is not complete, or returns nil. A command that was lost has failed anyway.
func (f *follower) missing() error {
	errs := f.errs
	for i, err := range errs {
		if f.lost || !f.ran && errors.Is(err, mesosv1.ErrNoFile) {
			errs[i] = nil
		}
	}
	if errs[0] != nil && errors.As(errs[1], new(*mesosv1.MissingError)) {
		return fmt.Errorf("%w; %w", errs[0], errs[1])
	}
	return cmp.Or(errs[0], errs[1])
}

package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/internal/task/attach"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// digestOf returns taskmeta.Options.Attach for a client, which may be nil.
func digestOf(client *attach.Client) string {
	if client == nil {
		return ""
	}
	return client.Digest()
}

func (s *Spec) hasTerminal() bool { return s.Attach != nil && s.Attach.HasTerminal() }

// warnOfTimeLimit tells the user of a terminal when the time limit comes close. Call it when the command runs. A shell ignores SIGTERM,
// so SIGKILL would come without notice.
func (s *session) warnOfTimeLimit() {
	limit := s.cfg.Time
	if limit == 0 || s.timing || !s.cfg.hasTerminal() {
		return
	}
	s.timing = true
	for _, left := range []time.Duration{5 * time.Minute, 30 * time.Second} {
		if left < limit {
			s.driver.After(limit-left, func() { s.console.tell(fmt.Sprintf("the time limit ends the command in %v", left)) })
		}
	}
	s.driver.After(limit, func() { s.warnOfEnd("the time limit is reached") })
}

// warnOfKill tells the user of a terminal that the grace period has begun.
func (s *session) warnOfKill(c *Command) {
	if c.Status.Reason == msg.ReasonAgentDraining {
		s.warnOfEnd("an operator drains " + c.On.Hostname)
	} else if !c.Killed {
		s.warnOfEnd("the agent on " + c.On.Hostname + " stops")
	}
}

func (s *session) warnOfEnd(cause string) {
	s.console.tell(fmt.Sprintf("%s, so the command is killed within %v", cause, cmp.Or(s.cfg.Grace, defaultGrace).Round(time.Millisecond)))
}

// attachTo returns a follower that connects a client to a member's command, in place of reading its files.
func (s *session) attachTo(ctx context.Context, client *attach.Client, m Member) *follower {
	ctx, cancel := context.WithCancel(ctx)
	f := &follower{cancel: cancel, turn: make(chan struct{}), ended: make(chan struct{}), done: make(chan struct{})}
	agent, err := s.agent(m.On)
	go func() {
		defer close(f.done)
		defer cancel()
		if err == nil {
			task := attach.Task{Framework: string(m.On.Framework), ID: string(m.Task)}
			err = client.Run(ctx, attachableAgent(agent), task, f.ended, [2]io.Writer{s.console.writer(0), s.console.writer(1)})
		}
		switch {
		case errors.Is(err, attach.ErrNotStarted): // its status says why
			f.errs[0] = fmt.Errorf("%w: %w", attach.ErrLost, mesosv1.ErrNoFile)
			return
		case errors.Is(err, attach.ErrLost):
			err = fmt.Errorf("%w on %s; a command with --pty or --stdin ends when its agent restarts, or the network fails",
				err, m.On.Hostname)
		case err != nil:
			err = fmt.Errorf("the input and output of the command on %s: %w", m.On.Hostname, err)
		}
		f.errs[0] = err
		if err != nil && ctx.Err() == nil && !isClosed(f.ended) {
			s.soon(func() { s.outputFailed(err) })
		}
	}()
	return f
}

func attachableAgent(c *mesosv1.AgentClient) attach.Agent {
	return attach.Agent{URL: c.URL, Do: func(r *http.Request) (*http.Response, error) {
		if c.User != "" {
			r.SetBasicAuth(c.User, c.Password)
		}
		return httpclient.Do(cmp.Or[mesosv1.Doer](c.HTTP, httpclient.Default()), r)
	}}
}

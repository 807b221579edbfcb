package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/internal/task/attach"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// digestOf returns taskmeta.Options.Attach for a client, which may be nil.
func digestOf(client *attach.Client) string {
	if client == nil {
		return ""
	}
	return client.Digest()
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
		return httpclient.Do(cmp.Or[mesosv1.Doer](c.HTTP, http.DefaultClient), r)
	}}
}

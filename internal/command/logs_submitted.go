package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"sync"
	"time"

	"github.com/proffer-go/proffer/internal/cli"
	"github.com/proffer-go/proffer/internal/runner"
	"github.com/proffer-go/proffer/internal/runs"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// upgradePatience is how long logs --follow waits for an agent that refuses connections, after the end of a command.
const upgradePatience = time.Minute

// runLogs prints the output of the commands of a submitted run.
type runLogs struct {
	*operator
	client *runs.Client
	id     string
	follow bool
	page   runs.Page // the latest one

	addresses map[offer.AgentID]msg.AgentInfo // when logs began
	agents    map[string]*mesosv1.AgentClient // by their addresses in commands
	away      map[*mesosv1.AgentClient]bool   // they have not answered, so they are not asked again
	skipped   int                             // commands on these
	failed    bool
}

func (o *operator) logsOfRun(id string, index *int, follow bool) error {
	call := *o.Call
	own := *o
	own.Call, call.Stderr = &call, &lockedWriter{w: o.Stderr}
	l := &runLogs{operator: &own, client: own.runs(busyPatience), id: id, follow: follow, agents: map[string]*mesosv1.AgentClient{}, away: map[*mesosv1.AgentClient]bool{}}
	if follow {
		l.client.Patience = runs.Forever
	}
	started, err := l.printAll(index)
	switch {
	case o.Ctx.Err() != nil:
		return cli.Exit(cli.ExitInterrupted, nil)
	case err != nil:
		return explainRunError(err)
	case l.skipped > 0:
		return fmt.Errorf("the output of %d more commands is missing, because their agents do not answer", l.skipped)
	case l.failed:
		return cli.Exit(cli.ExitFail, nil)
	case !started && index != nil:
		return fmt.Errorf("command %d of %s has not started; proffer why says why", *index, id)
	case !started:
		return fmt.Errorf("%s has started no command; proffer why says why", id)
	}
	return nil
}

func (l *runLogs) printAll(index *int) (started bool, err error) {
	for from := 0; ; from = l.page.Next {
		if l.page, err = l.client.Commands(l.Ctx, l.id, index, from, l.follow); err != nil {
			return false, err
		}
		if from == 0 {
			l.readAddresses()
		}
		for _, c := range l.page.Commands {
			if l.follow && !c.State.Ended() {
				c, err = l.followCommand(c.Index)
			} else {
				ended := make(chan struct{})
				close(ended)
				err = l.copy(l.Ctx, c, ended)
			}
			if started = started || c.Task != ""; err != nil {
				return started, err
			}
		}
		if l.page.Next == 0 {
			return started, nil
		}
	}
}

// await returns a command when done accepts it. Its State is "" if it will never start.
func (l *runLogs) await(ctx context.Context, index int, done func(runs.Command) bool) (c runs.Command, err error) {
	var only *int
	if l.page.Many {
		only = &index
	}
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, 500*time.Millisecond) {
		p, err := l.client.Commands(ctx, l.id, only, 0, true)
		if err != nil || len(p.Commands) == 0 {
			return c, err
		}
		if done(p.Commands[0]) {
			return p.Commands[0], nil
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done(): // the next request says so
		}
	}
}

// followCommand prints the output of a command until it ends. A launch that started nothing is followed by another one.
func (l *runLogs) followCommand(index int) (c runs.Command, err error) {
	for {
		if c, err = l.await(l.Ctx, index, func(now runs.Command) bool { return now.State == runs.Running || now.State.Ended() }); err != nil {
			return c, err
		}
		ctx, stop := context.WithCancel(l.Ctx)
		ended, last := make(chan struct{}), c
		var unknown error
		go func() {
			defer close(ended)
			if c.State == runs.Running {
				if last, unknown = l.await(ctx, c.Index, func(now runs.Command) bool { return now.State.Ended() || now.Task != c.Task }); last.Task != c.Task {
					stop()
				}
			}
		}()
		if err = l.copy(ctx, c, ended); err != nil {
			stop()
		}
		<-ended
		stop()
		if err = cmp.Or(err, unknown); err != nil || last.Task == c.Task {
			return c, err
		}
	}
}

// copy prints the files of a command. It tells the user what is missing. Its error is that of the terminal.
func (l *runLogs) copy(ctx context.Context, c runs.Command, ended <-chan struct{}) error {
	if c.Task == "" || c.NoStdout && c.NoStderr {
		return nil
	}
	agent, err := l.agent(c)
	if err != nil {
		return err
	}
	if l.away[agent] {
		l.skipped++
		return nil
	}
	var errs [2]error
	var unreachable [2]bool
	var copying sync.WaitGroup
	out := &checkedWriter{w: l.Stdout}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for i, file := range []string{"stdout", "stderr"} {
		if [2]bool{c.NoStdout, c.NoStderr}[i] {
			continue
		}
		copying.Go(func() {
			var since time.Time
			err := agent.CopyPatiently(ctx, [2]io.Writer{out, l.Stderr}[i], runner.OutputPath(l.page.Framework, c.Task, file), ended, func(error) bool {
				since = cmp.Or(since, time.Now())
				return l.follow && time.Since(since) < upgradePatience
			})
			if i == 0 && out.err != nil {
				stop()
			}
			if err != nil && ctx.Err() == nil && (c.State != runs.Launched || !errors.Is(err, mesosv1.ErrNoFile)) {
				unreachable[i] = errors.As(err, new(*url.Error)) || errors.Is(err, mesosv1.ErrSilent)
				errs[i] = fmt.Errorf("%s of %s: %w", file, c.Task, explainOutput(taskRow{Host: c.Host}, err))
			}
		})
		if !l.follow || c.State.Ended() { // so that the two files are not mixed
			if copying.Wait(); unreachable[i] {
				break
			}
		}
	}
	copying.Wait()
	if err := cmp.Or(errs[:]...); err != nil {
		l.failed, l.away[agent] = true, unreachable[0] || unreachable[1]
		l.Tell(printable(err.Error()))
	}
	return cmp.Or(out.err, l.Ctx.Err())
}

// readAddresses asks the master for its agents. If that fails, the stored addresses will do.
func (l *runLogs) readAddresses() {
	all, _ := askMaster[master.AgentsResult](l.operator, msg.GetAgents{})
	l.addresses = map[offer.AgentID]msg.AgentInfo{}
	for _, a := range all.Agents {
		l.addresses[a.Info.ID] = a.Info
	}
}

// agent returns a client for the agent of a command. The agent may have another address by now.
func (l *runLogs) agent(c runs.Command) (client *mesosv1.AgentClient, err error) {
	key := fmt.Sprint(c.Agent, " ", c.IP, " ", c.Port)
	if l.agents[key] == nil {
		at := msg.AgentInfo{Hostname: c.Host, IP: c.IP, Port: c.Port, TLS: c.TLS}
		if now, known := l.addresses[c.Agent]; known {
			at = now
		}
		l.agents[key], err = l.remote.agentClient(at.Hostname, at.IP, at.Port, at.TLS)
	}
	return l.agents[key], err
}

// checkedWriter remembers the error of a writer.
type checkedWriter struct {
	w   io.Writer
	err error
}

func (c *checkedWriter) Write(p []byte) (n int, err error) {
	n, c.err = c.w.Write(p)
	return n, c.err
}

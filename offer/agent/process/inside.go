package process

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"slices"

	"github.com/proffer-go/proffer/internal/protocol/readonly"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/task/builtin"
	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// A separate executor costs several times as much as a small command. Most commands need none to outlive the agent: their parent process
// keeps their output, their time limit and their exit status. So their executor runs inside this program, and the next run makes it anew.

// insider is an executor in this program whose command outlives it. For the launcher it acts like a process.
type insider struct {
	*executor
	record record // executor.mu guards it after the start
	missed bool   // the agent has restarted before the command began
	node   *host.ExecutorNode
	killed order
}

// startInside starts the executor of s.
func (l *Launcher) startInside(s agent.Start, dir string) (process, error) {
	r := record{Agent: s.Agent, Framework: s.Framework.ID, Container: s.Container, Task: s.Task.ID, Killing: s.Framework.Capabilities.TaskKillingState,
		Recovery: s.RecoveryTimeout, Shutdown: s.ShutdownGrace, KillGrace: s.Task.Kill.Grace, Limit: s.Task.MaxCompletion,
		GraceAtLimit: taskmeta.GraceAtLimit(s.Task) > 0, Sandbox: dir}
	err := l.makeDir(s.Container)
	if err == nil {
		err = l.lasting.write(r)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCommand, err)
	}
	x := newExecutor(l, s, dir)
	x.env = l.taskEnv(s)
	return l.openInside(x, r)
}

func (l *Launcher) openInside(x *executor, r record) (in *insider, err error) {
	in = &insider{executor: x, record: r, killed: newOrder()}
	x.inside, x.group = in, l.opts.Limits.group(r.Container)
	cfg := framework.ExecutorConfig{Agent: r.Agent, Framework: r.Framework, Executor: msg.ExecutorID(r.Task), Container: r.Container,
		Checkpoint: true, Recovery: r.Recovery}
	rand.Read(cfg.Entropy[:]) // or the updates of two runs could have the same uuid
	opts := append(slices.Clone(l.sessions), host.As(""))
	if in.node, err = host.OpenExecutor(readonly.Promise(context.Background()), l.network, cfg, in, opts...); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCommand, err)
	}
	x.driver = in.node.Driver()
	return in, nil
}

// adoptInside makes the executor of an earlier run anew.
func (l *Launcher) adoptInside(r record) (process, error) {
	f := msg.FrameworkInfo{Capabilities: msg.Capabilities{TaskKillingState: r.Killing}}
	x := newExecutor(l, agent.Start{Command: true, Framework: f, ShutdownGrace: r.Shutdown}, "")
	in, err := l.openInside(x, r)
	if err != nil {
		return nil, err
	}
	if in.missed = reaper.NeverBegan(l.lasting.dir(r.Container)); in.missed {
		return in, nil // the agent drops the task when the executor subscribes without it
	}
	t := &task{info: r.task(), dir: r.Sandbox, cancel: func() {}, proc: reaper.Adopt(l.lasting.dir(r.Container))}
	x.step(func(m *builtin.Machine, now offer.Time) {
		x.tasks[r.Task] = t
		m.Launch(now, t.info)
		m.Started(now, r.Task)
		if r.Overdue {
			m.TimeUp(now, r.Task)
		}
		if r.Force != 0 {
			m.Kill(now, r.Task, msg.KillPolicy{Grace: max(r.Force.Sub(now), 1)})
		}
		// The earlier run has carried out these effects. But the agent may have missed the updates, so the last one is sent again.
		var last builtin.Effect
		for _, e := range m.Effects() {
			if _, ok := e.(builtin.Update); ok {
				last = e
			}
		}
		x.do(last)
	})
	x.working.Go(func() { x.await(t) })
	return in, nil
}

// Registered ends an executor whose task has not reached it before the agent's restart.
func (in *insider) Registered(_ framework.ExecutorDriver, _ msg.ExecutorInfo, _ msg.FrameworkInfo, _ msg.AgentInfo) {
	if in.missed {
		in.step((*builtin.Machine).Shutdown)
	}
}

// begin starts the command.
func (in *insider) begin(t *task, c reaper.Command) (p process, err error) {
	s := in.start
	l := reaper.Lasting{Dir: in.l.lasting.dir(s.Container), Patience: s.RecoveryTimeout, Grace: s.ShutdownGrace, Limit: t.info.MaxCompletion,
		LimitGrace: taskmeta.GraceAtLimit(t.info)}
	err = in.l.withOutput(t.ctx, c, func(c reaper.Command, stdout, stderr *os.File) error {
		if p, err = reaper.StartLasting(c, l, stdout, stderr); err != nil {
			return fmt.Errorf("%w: %w", ErrCommand, err)
		}
		return nil
	})
	return p, err
}

// noteKill records that the task gets a signal, so that the next run completes the kill. It does nothing if in is nil.
func (in *insider) noteKill() {
	if in == nil {
		return
	}
	force, due := in.machine.NextDeadline()
	if !due {
		force = in.now()
	}
	in.record.Force, in.record.Overdue = force, in.machine.Overdue(in.record.Task)
	_ = in.l.lasting.write(in.record) // an error: after a restart the task would end as if it had failed
}

// explainCut tells the machine why the parent process has ended a command.
func explainCut(m *builtin.Machine, now offer.Time, id msg.TaskID, why reaper.Cut) {
	switch why {
	case reaper.AtLimit:
		m.TimeUp(now, id)
	case reaper.Unwatched:
		m.Shutdown(0)
	}
}

// Signal asks the executor to end, or with kill ends it at once.
func (in *insider) Signal(kill bool) {
	if !kill {
		in.step((*builtin.Machine).Close)
		return
	}
	in.killed.give()
}

// Leave stops watching the command.
func (in *insider) Leave() {
	in.mu.Lock()
	in.left = true
	in.alarm.Stop()
	if !in.ended {
		in.ended = true
		close(in.over)
	}
	for _, t := range in.tasks {
		if t.proc != nil {
			t.proc.Leave()
		}
	}
	in.mu.Unlock()
	in.killed.give()
}

// Wait runs the executor until it and its command have ended, or until Leave.
func (in *insider) Wait() (reaper.Exit, error) {
	defer context.AfterFunc(in.killed, func() {
		_ = in.node.Close()
		in.kill() // a callback may wait for the command
	})()
	err := in.node.Run(context.Background())
	in.kill()
	in.mu.Lock()
	left, r := in.left, in.record
	in.mu.Unlock()
	switch {
	case left:
		return reaper.Exit{}, reaper.ErrLeft
	case in.killed.Err() != nil:
		return reaper.Exit{Signal: "Killed"}, nil
	case err != nil:
		return reaper.Exit{Status: 1}, nil
	}
	if _, updates := in.node.Session().Unacknowledged(); updates == 0 { // the agent has recorded the task's end
		in.l.spareDir(r.Container)
	}
	return reaper.Exit{}, nil
}

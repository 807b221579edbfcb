package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/task/builtin"
	"github.com/proffer-go/proffer/internal/task/cgroup"
	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// maxMessage limits the text of a status, because errors quote texts of the framework.
const maxMessage = 4 << 10

// executor carries out the decisions of a builtin.Machine.
type executor struct {
	framework.NopExecutor
	l       *Launcher
	start   agent.Start
	dir     string       // the sandbox
	group   string       // the directory of its control group; "": it has none
	env     []msg.EnvVar // the variables of Mesos that its tasks inherit
	inside  *insider     // nil: its commands end with this process
	began   time.Time
	over    chan struct{} // closed after the last task
	working sync.WaitGroup

	mu      sync.Mutex
	machine *builtin.Machine
	driver  framework.ExecutorDriver
	ended   bool // over is closed
	left    bool // the next run of the agent takes over, so nothing more is done
	tasks   map[msg.TaskID]*task
	traces  map[msg.TaskID]traces // for the last status
	alarm   *time.Timer

	survivors string // of its commands that have ended
}

// task is a task that has not ended.
type task struct {
	ctx    context.Context // ends with the task, or when a signal arrives before the process has started
	cancel context.CancelFunc
	info   msg.TaskInfo
	setup  taskmeta.Setup
	image  image
	dir    string
	proc   process // nil: not started yet
}

var (
	_ framework.Executor     = (*executor)(nil)
	_ framework.GroupHandler = (*executor)(nil)
)

func newExecutor(l *Launcher, s agent.Start, dir string) *executor {
	x := &executor{l: l, start: s, dir: dir, began: time.Now(), over: make(chan struct{}), tasks: map[msg.TaskID]*task{},
		traces:  map[msg.TaskID]traces{},
		machine: builtin.New(builtin.Config{Killing: s.Framework.Capabilities.TaskKillingState, ShutdownGrace: s.ShutdownGrace})}
	x.alarm = time.AfterFunc(time.Hour, func() { x.step((*builtin.Machine).Tick) })
	x.alarm.Stop()
	return x
}

// step passes an input to the machine and carries out the effects.
func (x *executor) step(input func(m *builtin.Machine, now offer.Time)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	input(x.machine, x.now())
	if x.left {
		return
	}
	for _, e := range x.machine.Effects() {
		x.do(e)
	}
	if at, ok := x.machine.NextDeadline(); ok {
		x.alarm.Reset(at.Sub(x.now()))
	} else {
		x.alarm.Stop()
	}
}

// now returns the current time. It never goes back.
func (x *executor) now() offer.Time {
	return offer.Time(x.began.UnixNano()).Add(time.Since(x.began))
}

func (x *executor) do(e builtin.Effect) {
	switch e := e.(type) {
	case builtin.Start:
		t := &task{info: e.Task, dir: x.directory(e.Task.ID)}
		t.info.Command, t.setup = taskmeta.Unwrap(e.Task)
		t.ctx, t.cancel = context.WithCancel(context.Background())
		x.tasks[e.Task.ID] = t
		x.working.Go(func() { x.run(t) })
	case builtin.Signal:
		t := x.tasks[e.Task]
		if t == nil {
			return // it has just ended
		}
		x.inside.noteKill()
		if t.proc != nil {
			t.proc.Signal(e.Kill)
		} else {
			t.cancel()
		}
	case builtin.Check:
		t := x.tasks[e.Task]
		x.working.Go(func() {
			result, cause := x.look(t, e.Info)
			x.step(func(m *builtin.Machine, now offer.Time) { m.CheckedBecause(now, e.Task, e.Health, result, cause) })
		})
	case builtin.Update:
		if e.Status.State.Terminal() {
			id := e.Status.Task
			x.traces[id].addTo(&e.Status)
			blame(cmp.Or(x.traces[id].excess, cgroup.ExcessOf(x.group)), x.start.Command, &e.Status)
			delete(x.traces, id)
		}
		e.Status.Message = strings.ToValidUTF8(e.Status.Message[:min(len(e.Status.Message), maxMessage)], "?")
		_ = x.driver.SendStatus(e.Status) // an error: the session has ended, and the agent reports the end of the task
	case builtin.End:
		x.ended = true
		close(x.over)
		if x.driver != nil {
			x.driver.Stop()
		}
	}
}

// run runs a task's command from its start to its end.
func (x *executor) run(t *task) {
	defer t.cancel()
	id := t.info.ID
	p, err := x.launch(t)
	if err != nil {
		removeImageDir(t.dir)
		x.step(func(m *builtin.Machine, now offer.Time) {
			delete(x.tasks, id)
			switch {
			case errors.Is(err, reaper.ErrMayHaveRun): // NotStarted would let its scheduler launch it again
				x.traces[id] = traces{remark: "; " + err.Error()}
				m.Exited(now, id, builtin.Exit{Status: -1})
			case errors.Is(err, reaper.ErrNotFound): // as the shell of taskmeta.Setup would end
				x.traces[id] = traces{remark: ": " + err.Error(), labels: []resource.Label{{Key: taskmeta.UnstartedLabel}}}
				m.Exited(now, id, builtin.Exit{Status: 127})
			default:
				m.NotStarted(now, id, err.Error())
			}
		})
		return
	}
	x.step(func(m *builtin.Machine, now offer.Time) {
		t.proc = p
		if x.left {
			p.Leave()
		}
		m.Started(now, id)
	})
	x.await(t)
}

// await waits for the end of a task's command, and reports it.
func (x *executor) await(t *task) {
	exit, err := t.proc.Wait()
	t.cancel()
	hadImage := t.dir != "" && !errors.Is(err, reaper.ErrLeft) && removeImageDir(t.dir)
	x.step(func(m *builtin.Machine, now offer.Time) {
		if x.left {
			return
		}
		id := t.info.ID
		if p, ok := t.proc.(*reaper.LastingProcess); ok {
			explainCut(m, now, id, p.Cut())
		}
		x.traces[id] = readTraces(t, exit, hadImage)
		x.noteSurvivors(id, t.proc.Survivors())
		delete(x.tasks, id)
		if err != nil {
			m.NotStarted(now, id, fmt.Sprintf("%v: %v", ErrCommand, err))
		} else {
			m.Exited(now, id, builtin.Exit(exit))
		}
	})
}

// kill ends all processes at once and waits for them.
func (x *executor) kill() {
	x.step(func(m *builtin.Machine, now offer.Time) {
		m.Shutdown(now) // so that no other task starts
		for _, id := range m.Tasks() {
			m.Kill(now, id, msg.KillPolicy{Grace: 1})
		}
	})
	x.working.Wait()
}

// use stores the driver. If the executor has ended already, it stops the driver.
func (x *executor) use(d framework.ExecutorDriver) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.driver = d
	if x.ended {
		d.Stop()
	}
}

// Registered begins the session.
func (x *executor) Registered(d framework.ExecutorDriver, _ msg.ExecutorInfo, _ msg.FrameworkInfo, _ msg.AgentInfo) {
	x.use(d)
}

// LaunchTask starts a task.
func (x *executor) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	x.LaunchGroup(d, []msg.TaskInfo{t})
}

// LaunchGroup starts the tasks of a group.
func (x *executor) LaunchGroup(_ framework.ExecutorDriver, tasks []msg.TaskInfo) {
	x.step(func(m *builtin.Machine, now offer.Time) { m.Launch(now, tasks...) })
}

// KillTask ends a task.
func (x *executor) KillTask(_ framework.ExecutorDriver, id msg.TaskID, p msg.KillPolicy) {
	x.step(func(m *builtin.Machine, now offer.Time) { m.Kill(now, id, p) })
}

// Shutdown ends all tasks and waits for them, because the session ends with this call. If it takes too long, the agent stops the executor,
// which kills the tasks.
func (x *executor) Shutdown(d framework.ExecutorDriver) {
	x.use(d)
	x.step((*builtin.Machine).Shutdown)
	<-x.over
}

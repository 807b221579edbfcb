package simulate

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

// taskKey identifies a task among all frameworks.
type taskKey struct {
	framework offer.FrameworkID
	task      msg.TaskID
}

func (k taskKey) compare(o taskKey) int {
	return cmp.Or(cmp.Compare(k.framework, o.framework), cmp.Compare(k.task, o.task))
}

// player is an executor. The data of a task says how long it runs. Tasks also end when they are killed.
type player struct {
	framework.NopExecutor
	w       *world
	info    host.StartInfo
	node    msg.Node
	d       framework.ExecutorDriver
	running map[msg.TaskID]msg.TaskInfo
	killed  bool // by the crash of its agent; its function may still run
	slow    bool // see delayShutdown
}

func newPlayer(w *world, i host.StartInfo) *player {
	p := &player{w: w, info: i, node: executorNode(i.Agent, i.Container), running: map[msg.TaskID]msg.TaskInfo{}}
	w.players[p.node] = p
	return p
}

// lasts reports whether p can outlive its agent. Some cannot despite Checkpoint, like the commands of proffer run --pty.
func (p *player) lasts() bool { return p.info.Framework.Checkpoint && p.node[len(p.node)-1]%3 > 0 }

func (p *player) key(id msg.TaskID) taskKey { return taskKey{p.info.Framework.ID, id} }

func (p *player) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	p.d = d
	p.running[t.ID] = t
	for _, x := range p.w.watchers {
		p.w.judge(x, x.began(p, t))
	}
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
	if run := runTime(t); run > 0 {
		p.finishIn(run, t.ID)
	}
}

// runTime returns how long a task runs; 0: until it is killed.
func runTime(t msg.TaskInfo) time.Duration {
	run, _ := time.ParseDuration(string(t.Data))
	return run
}

// finishIn finishes a task after d, or later if the run is still at that time.
func (p *player) finishIn(d time.Duration, id msg.TaskID) {
	p.w.c.After(d, func() {
		if p.w.still {
			p.finishIn(time.Minute, id)
			return
		}
		p.end(id, msg.TaskFinished)
	})
}

// KillTask ends a task at once or after a while, depending on its id, but within its grace period. Some borrowers take much longer.
func (p *player) KillTask(_ framework.ExecutorDriver, id msg.TaskID, k msg.KillPolicy) {
	d := time.Duration(id[len(id)-1]%4) * time.Second
	if k.Grace > 0 {
		d = min(d, k.Grace)
	}
	if p.w.borrowers[p.info.Framework.ID] && id[len(id)-1]%5 == 0 {
		d = 2 * time.Minute
	}
	if d == 0 {
		p.end(id, msg.TaskKilled)
		return
	}
	p.w.c.After(d, func() { p.end(id, msg.TaskKilled) })
}

func (p *player) FrameworkMessage(d framework.ExecutorDriver, data []byte) { _ = d.SendMessage(data) }

func (p *player) Shutdown(framework.ExecutorDriver) {
	for _, id := range slices.Sorted(maps.Keys(p.running)) {
		p.end(id, msg.TaskKilled)
	}
}

// shutdownGrace is how long an agent lets a player end by itself.
const shutdownGrace = 45 * time.Second

// delayShutdown makes most executors of a framework that has ended hear of that late, some after their grace period. So their tasks run
// on, like processes that are slow to end.
func (w *world) delayShutdown(o host.Observation) {
	d, _ := o.What.(host.Delivered)
	b, ok := d.Body.(msg.ShutdownFramework)
	if !ok {
		return
	}
	for _, n := range slices.Sorted(maps.Keys(w.players)) {
		if p := w.players[n]; p.info.Agent == o.Node && p.info.Framework.ID == b.Framework {
			delays := [...]time.Duration{0, 3 * time.Second, shutdownGrace / 2, 2 * shutdownGrace}
			w.c.Network().Slow(o.Node, n, delays[int(n[len(n)-1])%len(delays)])
			p.slow = true
		}
	}
}

// end ends a running task.
func (p *player) end(id msg.TaskID, s msg.TaskState) {
	t, ok := p.running[id]
	if !ok {
		return
	}
	delete(p.running, id)
	status := msg.TaskStatus{Task: id, State: s}
	if t.Command != nil { // as the executor of real commands does
		defer p.d.Stop()
		if left := p.w.survivors.kill(p.node); left != nil {
			status.Labels = []resource.Label{{Key: taskmeta.SurvivorsLabel, Value: new(left.id)}}
		}
	}
	for _, x := range p.w.watchers {
		x.ended(p, t)
	}
	_ = p.d.SendStatus(status) // fails if the executor has ended; then its agent reports the task
}

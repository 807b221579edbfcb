package agent

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// recoveryManager rebuilds the state of the former run from its checkpoint. It owns the progress of that work.
type recoveryManager struct {
	*bookkeeper
	gpus         *gpuManager
	tasks        *taskManager
	executors    *executorManager
	lending      *lendingManager
	operations   *operationManager
	intake       *intakeManager
	registration *registrationManager

	restored bool // the checkpoint was read
	ensuring int  // volume directories that are being checked
}

// restore starts the agent from the checkpoint of its former run (docs/failures.md §6). If this is impossible, the agent ends at
// once and leaves the checkpoint unchanged.
func (m *recoveryManager) restore(in msg.Restored) error {
	if !m.recovering || m.restored {
		return fault(ErrInput, "a checkpoint is read once, first of all, and only with Config.Checkpoint")
	}
	m.restored = true
	if in.Err != nil {
		m.journal.halt(fmt.Errorf("%w: reading it: %w", ErrCheckpoint, in.Err))
		return nil
	}
	c, err := readCheckpoint(in.Entries)
	if err != nil {
		m.journal.halt(fmt.Errorf("%w: %w; nothing was changed: repair its store, or put an intact copy in its place", ErrCheckpoint, err))
		return nil
	}

	former := c.last
	c.rebooted = c.boot != "" && m.cfg.BootID != "" && c.boot != m.cfg.BootID
	anew, loss := m.startsAnew(c)
	if anew {
		c = checkpoint{saved: c.saved}
	}

	total, err := m.compatible(m.cfg.withoutLostCards(c))
	if err != nil {
		m.journal.halt(err)
		return nil
	}

	if loss != "" {
		m.out.emit(Event{Kind: EventTasksAbandoned, Text: loss})
	}
	if anew {
		m.forgetFormer(in.Entries)
	}
	m.total = total
	if anew && former != nil {
		m.operations.keepTotal() // without the operation that made it, which belonged to the former agent
	}
	m.rebuild(c)
	return nil
}

// forgetFormer removes the records of a former agent that ended permanently. Reservations and volumes belong to the machine and
// stay.
func (m *recoveryManager) forgetFormer(entries []msg.Entry) {
	for _, e := range entries {
		if e.Key != keyTotal {
			m.journal.unrecord(e.Key)
		}
	}
}

// rebuild restores the state of the former run, and asks the host for its executors.
func (m *recoveryManager) rebuild(c checkpoint) {
	if c.agent != nil {
		m.id = c.agent.ID
		m.stopUntold = c.hasStopped()
		m.registration.hurry()
		m.rewriteAgent(c)
	}
	for _, k := range c.frameworks {
		m.frameworks[k.Info.ID] = &framework{info: k.Info, written: c.values[frameworkKey(k.Info.ID)],
			executors: map[msg.ExecutorID]*executor{}, tasks: map[msg.TaskID]*task{}}
	}
	adopt, used := &Adopt{}, map[msg.ContainerID]bool{}
	var ended []msg.KeptExecutor
	for _, k := range c.executors {
		used[k.Container] = k.Used
		if f := m.frameworks[k.Info.Framework]; f != nil && !c.rebooted {
			adopt.Containers = append(adopt.Containers, m.executors.restoreExecutor(f, k).container)
		} else {
			ended = append(ended, k)
		}
	}
	delivered := map[string]bool{} // by taskKey: the task's executor may have it
	for _, k := range c.tasks {
		delivered[taskKey(k.Framework, k.Info.ID)] = used[k.Container]
		m.restoreTask(k, c.updates[taskKey(k.Framework, k.Info.ID)])
		delete(c.updates, taskKey(k.Framework, k.Info.ID))
	}
	for _, key := range sortedKeys(c.updates) { // of tasks whose removal was interrupted
		for _, u := range c.updates[key] {
			m.journal.unrecord(updateKey(u.Framework, u.Status.Task, u.N))
		}
	}
	for _, k := range c.frameworks {
		m.frameworks[k.Info.ID].restoreTenants()
	}
	m.gpus.restoreGPUs()
	m.operations.restoreOutcomes(c)
	m.remount()
	m.settleTasks(c.rebooted, delivered)
	for _, k := range ended { // only now: if the write is interrupted, the next start must still see who got a task
		m.journal.unrecord(executorKey(k.Info.Framework, k.Info.ID))
	}
	if m.drain = c.drain; m.drain != nil {
		m.intake.killAll()
	}
	m.ensureVolumes(c.saved)
	m.out.adopt(adopt)
}

// rewriteAgent records the agent's changed description.
func (m *recoveryManager) rewriteAgent(c checkpoint) {
	now, err := written(m.keptAgent())
	if err == nil && string(now) != string(c.values[keyAgent]) {
		m.journal.recordValue(keyAgent, now)
	}
}

// restoreTask restores a task with its updates. It is unknown which of the unacknowledged ones were sent before, so all are sent.
func (m *recoveryManager) restoreTask(k msg.KeptTask, updates []msg.KeptUpdate) {
	f := m.frameworks[k.Framework]
	if f == nil {
		m.journal.removeTaskRecords(&task{framework: &framework{info: msg.FrameworkInfo{ID: k.Framework}}, info: k.Info, recorded: true})
		return
	}
	t := &task{framework: f, executor: k.Executor, role: k.Role, info: k.Info, recorded: true}
	if e := f.executors[k.Executor]; e != nil && e.container == k.Container {
		t.exec = e
	}
	m.tasks.bookTask(t)
	m.tasks.restoreUpdates(t, updates)
	if t.exec != nil && !t.state.Terminal() {
		t.devices = k.Devices
		m.tasks.join(t.exec, t)
	}
	if t.exec != nil && t.stream.count > 0 {
		t.exec.ever = true
	}
	m.lending.restorePreemption(t, k.Preempted)
	m.tasks.trimRecent(t)
}

// settleTasks ends the tasks whose executor was not started or has ended, and removes empty frameworks.
func (m *recoveryManager) settleTasks(rebooted bool, delivered map[string]bool) {
	staging, running := "the agent was restarted before it was delivered", "its executor ended while the agent was away"
	if rebooted {
		staging, running = "its machine was rebooted before it was delivered", "its machine was rebooted"
	}
	for _, fid := range sortedKeys(m.frameworks) {
		f := m.frameworks[fid]
		for _, id := range sortedKeys(f.tasks) {
			switch t := f.tasks[id]; {
			case t.state.Terminal() && len(t.stream.pending) == 0:
				m.tasks.forget(t)
			case t.state.Terminal() || t.exec != nil:
			case t.state == msg.TaskStaging && delivered[taskKey(fid, id)]:
				m.tasks.report(t, msg.TaskFailed, msg.ReasonAgentRestarted, running+", and it may have started")
			case t.state == msg.TaskStaging:
				m.tasks.report(t, msg.TaskDropped, msg.ReasonAgentRestarted, staging)
			default:
				m.tasks.report(t, msg.TaskFailed, msg.ReasonExecutorTerminated, running)
			}
		}
		m.tasks.sweep(f)
	}
}

// remount restores the links of volumes in sandboxes: those of executors, then of delivered tasks, then of tasks that may have
// begun.
func (m *recoveryManager) remount() {
	for _, e := range m.allExecutors() {
		m.remountAll(e, e.info.Resources)
		for _, ran := range []bool{true, false} {
			for _, id := range sortedKeys(e.live) {
				if t := e.live[id]; (t.stream.count > 0) == ran {
					t.mounts = m.remountAll(e, t.info.Resources)
				}
			}
		}
	}
}

func (m *recoveryManager) remountAll(e *executor, r resource.Resources) (paths []string) {
	for v := range r.PersistentVolumes().All() {
		at, err := inSandbox(e.directory, v)
		if err != nil {
			continue
		}
		target, _, err := volumePath(m.cfg.WorkDir, v)
		if err != nil {
			continue
		}
		want := mount{target: target, readOnly: v.Disk.Volume.Mode == resource.ReadOnly}
		if had := e.mounts[at]; had == nil {
			e.mounts[at] = &want
		} else if had.target != want.target || had.readOnly != want.readOnly {
			continue // the task never began
		}
		e.mounts[at].users++
		paths = append(paths, at)
	}
	return paths
}

// ensureVolumes lets the host check the directories of all volumes, and correct their modes. It recreates none: see Volume.Restored.
func (m *recoveryManager) ensureVolumes(saved resource.Resources) {
	todo, err := m.operations.volumeWork(VolumeCreate, saved)
	if err != nil {
		return // volumes on this disk cannot be used either
	}
	for _, v := range todo {
		v.Restored = true
		m.ensuring++
		m.ask(&work{volume: v})
	}
}

// volumeChecked takes an answer for ensureVolumes. If the check failed, linking the volume will report the error.
func (m *recoveryManager) volumeChecked() { m.ensuring-- }

// adoptedCommand reports whether e is the executor of a command that the host has found running, and has not returned yet. It has no
// deadline, because the host reports its end.
func (e *executor) adoptedCommand() bool {
	return e.command && e.restored && e.started && e.ever && e.state == execRegistering
}

// mustKill reports whether a kill waits for the executor of a command.
func (e *executor) mustKill() bool {
	t := e.live[msg.TaskID(e.id)]
	return t != nil && t.kill != nil
}

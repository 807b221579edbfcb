package offline

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

const demoExecutor = "worker"

// tenant is a scheduler of the demo. It runs as many equal tasks as the story wants.
type tenant struct {
	framework.NopScheduler
	name   string
	team   role.Name
	needs  resource.Resources
	uncut  bool // it wants whole agents, and not offers that are cut to its tasks
	driver framework.Driver
	id     offer.FrameworkID

	waiting, launched, preempted int
	running                      map[msg.TaskID]bool
	failure                      error // the first one
}

// want sets the number of waiting tasks.
func (t *tenant) want(tasks int) {
	t.waiting = tasks
	t.fail(t.driver.SetHint(t.team, &offer.Hint{Unit: t.needs.Quantities(), Count: tasks, Uncut: t.uncut && tasks > 0}))
}

func (t *tenant) Registered(_ framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	t.id = id
	t.want(0)
}

func (t *tenant) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		p := framework.Plan(d, o)
		for t.waiting > 0 && p.Launch(t.nextTask()) {
			t.waiting, t.launched = t.waiting-1, t.launched+1
		}
		t.fail(p.Answer())
	}
	t.want(t.waiting)
}

func (t *tenant) nextTask() msg.TaskInfo {
	return msg.TaskInfo{ID: msg.TaskID(fmt.Sprint(t.name, "-", t.launched+1)), Resources: t.needs, Executor: &msg.ExecutorInfo{ID: demoExecutor}}
}

func (t *tenant) StatusUpdate(_ framework.Driver, s msg.TaskStatus) {
	delete(t.running, s.Task)
	switch {
	case s.State == msg.TaskRunning:
		t.running[s.Task] = true
	case s.Preempted():
		t.preempted++
	case s.State.Terminal() && s.State != msg.TaskFinished:
		t.fail(fmt.Errorf("task %s: %s: %s", s.Task, s.State, s.Message))
	}
}

func (t *tenant) Error(_ framework.Driver, err error) { t.fail(err) }

func (t *tenant) fail(err error) {
	if err != nil && t.failure == nil {
		t.failure = fmt.Errorf("%s: %w", t.name, err)
	}
}

// worker is the executor of all tenants. Its tasks run until the story ends them, or until they are killed.
type worker struct {
	framework.NopExecutor
	framework offer.FrameworkID
	driver    framework.ExecutorDriver
	tasks     []msg.TaskID
}

func (w *worker) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	w.driver, w.tasks = d, append(w.tasks, t.ID)
	w.report(t.ID, msg.TaskRunning)
}

func (w *worker) KillTask(_ framework.ExecutorDriver, id msg.TaskID, _ msg.KillPolicy) {
	w.tasks = slices.DeleteFunc(w.tasks, func(t msg.TaskID) bool { return t == id })
	w.report(id, msg.TaskKilled)
}

func (w *worker) finishAll() {
	for _, id := range w.tasks {
		w.report(id, msg.TaskFinished)
	}
	w.tasks = nil
}

// report sends a status. After an error the executor has been ended, and its agent reports the end of the task.
func (w *worker) report(id msg.TaskID, state msg.TaskState) {
	_ = w.driver.SendStatus(msg.TaskStatus{Task: id, State: state})
}

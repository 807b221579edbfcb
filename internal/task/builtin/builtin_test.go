package builtin_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/task/builtin"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// rig plays the host of a machine: each line of did is an effect.
type rig struct {
	*builtin.Machine
	t   *testing.T
	now offer.Time
}

func newRig(t *testing.T, cfg builtin.Config) *rig { return &rig{builtin.New(cfg), t, 0} }

// did requires the effects since the last call.
func (r *rig) did(want ...string) {
	r.t.Helper()
	var got []string
	for _, e := range r.Effects() {
		switch e := e.(type) {
		case builtin.Start:
			got = append(got, fmt.Sprintf("start %s", e.Task.ID))
		case builtin.Signal:
			got = append(got, fmt.Sprintf("%s %s", map[bool]string{false: "TERM", true: "KILL"}[e.Kill], e.Task))
		case builtin.Check:
			got = append(got, fmt.Sprintf("%s %s", map[bool]string{false: "check", true: "health"}[e.Health], e.Task))
		case builtin.End:
			got = append(got, "end")
		case builtin.Update:
			line := fmt.Sprintf("%s %s", e.Status.Task, strings.TrimPrefix(e.Status.State.String(), "TASK_"))
			for _, more := range []string{string(e.Status.Reason), e.Status.Message} {
				if more != "" {
					line += ": " + more
				}
			}
			got = append(got, line)
		}
	}
	require.Equal(r.t, want, got)
}

// wait lets time pass until the next deadline, which must be in d.
func (r *rig) wait(d time.Duration) {
	r.t.Helper()
	at, ok := r.NextDeadline()
	require.True(r.t, ok, "nothing is due")
	require.Equal(r.t, d, at.Sub(r.now))
	r.now = at
	r.Tick(at)
}

// run launches tasks together and has them started.
func (r *rig) run(tasks ...msg.TaskInfo) {
	r.t.Helper()
	r.Launch(r.now, tasks...)
	var want []string
	for _, t := range tasks {
		want = append(want, string(t.ID)+" STARTING", "start "+string(t.ID))
	}
	r.did(want...)
	for _, t := range tasks {
		r.Started(r.now, t.ID)
		r.did(string(t.ID) + " RUNNING")
	}
}

func task(id msg.TaskID) msg.TaskInfo { return msg.TaskInfo{ID: id} }

// docs/frameworks.md §4: a task ends as its process does, and the executor after its last task.
func TestEnds(t *testing.T) {
	for _, c := range []struct {
		exit builtin.Exit
		want string
	}{
		{builtin.Exit{}, "t FINISHED: Command exited with status 0"},
		{builtin.Exit{Status: 7}, "t FAILED: Command exited with status 7"},
		{builtin.Exit{Signal: "Killed"}, "t FAILED: Command terminated with signal Killed"},
		{builtin.Exit{Status: -1}, "t FAILED: Command ended with an unknown status"},
	} {
		r := newRig(t, builtin.Config{})
		r.run(task("t"))
		r.Exited(r.now, "t", c.exit)
		r.did(c.want, "end")
		_, due := r.NextDeadline()
		require.False(t, due)
	}
}

// docs/frameworks.md §4: a command that cannot be started is a failed launch.
func TestNotStarted(t *testing.T) {
	r := newRig(t, builtin.Config{})
	r.Launch(0, task("t"))
	r.Effects()
	r.NotStarted(0, "t", "no such program")
	r.did("t FAILED: CONTAINER_LAUNCH_FAILED: no such program", "end")
}

// docs/failures.md §8: TASK_KILLING for those who know it, SIGTERM, after the grace SIGKILL; TASK_KILLED even at status 0. The
// grace is the one of the kill, else of the task, else 3 s.
func TestKill(t *testing.T) {
	own := task("t")
	own.Kill.Grace = 10 * time.Second
	for _, c := range []struct {
		task  msg.TaskInfo
		kill  time.Duration
		grace time.Duration
	}{{task("t"), 0, 3 * time.Second}, {own, 0, 10 * time.Second}, {own, time.Second, time.Second}} {
		r := newRig(t, builtin.Config{Killing: true})
		r.run(c.task)
		r.Kill(r.now, "t", msg.KillPolicy{Grace: c.kill})
		r.did("t KILLING", "TERM t")
		r.wait(c.grace)
		r.did("KILL t")
		_, due := r.NextDeadline()
		require.False(t, due, "SIGKILL is sent once")
		r.Exited(r.now, "t", builtin.Exit{})
		r.did("t KILLED: Command exited with status 0", "end")
	}
	r := newRig(t, builtin.Config{})
	r.run(task("t"))
	r.Kill(r.now, "t", msg.KillPolicy{})
	r.did("TERM t")
}

// docs/failures.md §8: a second kill may only shorten what is left.
func TestKillAgain(t *testing.T) {
	r := newRig(t, builtin.Config{})
	r.run(task("t"))
	r.Kill(r.now, "t", msg.KillPolicy{Grace: 20 * time.Second})
	r.did("TERM t")
	r.now = r.now.Add(4 * time.Second)
	r.Kill(r.now, "t", msg.KillPolicy{Grace: 30 * time.Second})
	r.did()
	r.Kill(r.now, "t", msg.KillPolicy{Grace: 5 * time.Second})
	r.did()
	r.wait(time.Second)
	r.did("KILL t")
}

// A task that is killed while its process is being started gets the signal again once it runs.
func TestKillWhileStarting(t *testing.T) {
	r := newRig(t, builtin.Config{})
	r.Launch(0, task("t"))
	r.Kill(0, "t", msg.KillPolicy{})
	r.did("t STARTING", "start t", "TERM t")
	r.Started(0, "t")
	r.did("TERM t")
	r.Exited(0, "t", builtin.Exit{Signal: "Terminated"})
	r.did("t KILLED: Command terminated with signal Terminated", "end")

	r = newRig(t, builtin.Config{})
	r.Launch(0, task("t"))
	r.Kill(0, "t", msg.KillPolicy{})
	r.wait(3 * time.Second)
	r.did("t STARTING", "start t", "TERM t", "KILL t")
	r.Started(r.now, "t")
	r.did("KILL t")

	r = newRig(t, builtin.Config{})
	r.Launch(0, task("t"))
	r.Kill(0, "t", msg.KillPolicy{})
	r.Effects()
	r.NotStarted(0, "t", "given up")
	r.did("t KILLED: killed before its command was started", "end")
}

// docs/failures.md §8: a task that fails or is killed ends the rest of its group, and no other group; one that finishes does not.
func TestGroups(t *testing.T) {
	r := newRig(t, builtin.Config{Killing: true})
	r.run(task("a1"), task("a2"), task("a3"))
	r.run(task("b1"), task("b2"))
	r.Exited(r.now, "a1", builtin.Exit{})
	r.did("a1 FINISHED: Command exited with status 0")
	r.Exited(r.now, "a2", builtin.Exit{Status: 1})
	r.did("a2 FAILED: Command exited with status 1", "a3 KILLING", "TERM a3")
	r.Exited(r.now, "a3", builtin.Exit{Signal: "Terminated"})
	r.did("a3 KILLED: Command terminated with signal Terminated; task a2 of its group ended with TASK_FAILED")
	require.Equal(t, []msg.TaskID{"b1", "b2"}, r.Tasks())
	r.Kill(r.now, "b1", msg.KillPolicy{})
	r.did("b1 KILLING", "TERM b1")
	r.Exited(r.now, "b1", builtin.Exit{Signal: "Terminated"})
	r.did("b1 KILLED: Command terminated with signal Terminated", "b2 KILLING", "TERM b2")
	r.Exited(r.now, "b2", builtin.Exit{})
	r.did("b2 KILLED: Command exited with status 0; task b1 of its group ended with TASK_KILLED", "end")
}

// docs/failures.md §8: SHUTDOWN ends all tasks, early enough for their last updates; nothing new is begun.
func TestShutdown(t *testing.T) {
	patient := task("t2")
	patient.Kill.Grace = time.Hour
	r := newRig(t, builtin.Config{ShutdownGrace: 10 * time.Second})
	r.run(task("t1"))
	r.run(patient)
	r.Shutdown(r.now)
	r.did("TERM t1", "TERM t2")
	r.Launch(r.now, task("t3"))
	r.did("t3 KILLED: killed before its command was started")
	r.wait(3 * time.Second)
	r.did("KILL t1")
	r.wait(6 * time.Second)
	r.did("KILL t2")
	r.Exited(r.now, "t2", builtin.Exit{Signal: "Killed"})
	r.did("t2 KILLED: Command terminated with signal Killed; its executor was shut down")
	r.Exited(r.now, "t1", builtin.Exit{Signal: "Killed"})
	r.did("t1 KILLED: Command terminated with signal Killed; its executor was shut down", "end")

	r = newRig(t, builtin.Config{})
	r.Shutdown(0)
	r.did("end")
}

// docs/failures.md §2: a task that takes too long is killed without grace, and has failed.
func TestMaxCompletion(t *testing.T) {
	i := task("t")
	i.MaxCompletion = time.Minute
	r := newRig(t, builtin.Config{Killing: true})
	r.run(i)
	r.wait(time.Minute)
	r.did("TERM t", "KILL t")
	r.Exited(r.now, "t", builtin.Exit{Signal: "Killed"})
	r.did("t FAILED: MAX_COMPLETION_TIME_REACHED: Command terminated with signal Killed; it ran longer than its maximum of 1m0s", "end")
}

// docs/design.md §4 checks: delay, interval, and an update for each change.
func TestCheck(t *testing.T) {
	i := task("t")
	i.Check = &msg.CheckInfo{Command: &msg.CommandInfo{}}
	r := newRig(t, builtin.Config{})
	r.run(i)
	answer := func(code *int) {
		r.Checked(r.now, "t", false, msg.CheckStatus{Kind: msg.CheckCommand, ExitCode: code})
	}
	r.wait(15 * time.Second)
	r.did("check t")
	_, due := r.NextDeadline()
	require.False(t, due, "one at a time")
	answer(new(1))
	r.did("t RUNNING: TASK_CHECK_STATUS_UPDATED")
	for _, code := range []*int{new(1), new(0), nil} {
		r.wait(10 * time.Second)
		r.did("check t")
		answer(code)
		if code != nil && *code == 1 {
			r.did()
			continue
		}
		r.did("t RUNNING: TASK_CHECK_STATUS_UPDATED")
	}
	answer(new(5)) // nobody asked
	r.did()
}

// docs/design.md §4 health: failures count after the grace, or after a success; the third in a row kills.
func TestHealth(t *testing.T) {
	i := task("t")
	i.HealthCheck = &msg.HealthCheckInfo{CheckInfo: msg.CheckInfo{HTTP: &msg.HTTPCheck{Port: 80}, Delay: time.Second, Interval: 2 * time.Second},
		Grace: 4 * time.Second}
	const changed = "t RUNNING: TASK_HEALTH_CHECK_STATUS_UPDATED"
	r := newRig(t, builtin.Config{})
	r.run(i)
	wait := time.Second
	look := func(status int, want ...string) {
		t.Helper()
		r.wait(wait)
		r.did("health t")
		r.Checked(r.now, "t", true, msg.CheckStatus{Kind: msg.CheckHTTP, HTTPStatus: &status})
		r.did(want...)
		wait = 2 * time.Second
	}
	look(500)          // at 1 s
	look(500)          // at 3 s
	look(500, changed) // the grace is over
	look(302, changed)
	look(200)
	look(404, changed)
	look(404, changed)
	look(404, changed, "TERM t")
	r.Exited(r.now, "t", builtin.Exit{Signal: "Terminated"})
	last := r.Effects()[0].(builtin.Update).Status
	require.Equal(t, msg.TaskKilled, last.State)
	require.False(t, *last.Healthy)
	require.Equal(t, "Command terminated with signal Terminated; its health check failed 3 times in a row", last.Message)
}

// Inputs about tasks that are not there do nothing, and times do not overflow.
func TestOddInputs(t *testing.T) {
	r := newRig(t, builtin.Config{ShutdownGrace: math.MaxInt64})
	r.Kill(0, "t", msg.KillPolicy{})
	r.Started(0, "t")
	r.NotStarted(0, "t", "")
	r.Exited(0, "t", builtin.Exit{})
	r.Checked(0, "t", true, msg.CheckStatus{})
	r.did()
	r.now = 5
	r.run(task("t"))
	r.Started(r.now, "t")
	r.Checked(r.now, "t", true, msg.CheckStatus{})
	r.Checked(r.now, "t", false, msg.CheckStatus{})
	r.Kill(r.now, "t", msg.KillPolicy{Grace: math.MaxInt64})
	r.did("TERM t")
	_, due := r.NextDeadline()
	require.False(t, due)
}

// A brief task that ends at once has one update. One that runs for longer is reported as running.
func TestBriefTasks(t *testing.T) {
	brief := []resource.Label{{Key: taskmeta.BriefLabel}}
	r := newRig(t, builtin.Config{})
	r.Launch(0, msg.TaskInfo{ID: "short", Labels: brief}, msg.TaskInfo{ID: "long", Labels: brief})
	r.Started(0, "short")
	r.Started(0, "long")
	r.Exited(0, "short", builtin.Exit{})
	r.did("start short", "start long", "short FINISHED: Command exited with status 0")
	r.wait(100 * time.Millisecond)
	r.did("long RUNNING")
	_, due := r.NextDeadline()
	require.False(t, due)
}

// During a kill the next deadline is the SIGKILL, also for a brief task. An executor stores that time for the next run of its agent.
func TestKillOfABriefTask(t *testing.T) {
	r := newRig(t, builtin.Config{})
	r.Launch(0, msg.TaskInfo{ID: "t", Labels: []resource.Label{{Key: taskmeta.BriefLabel}}})
	r.Started(0, "t")
	r.Kill(0, "t", msg.KillPolicy{Grace: time.Minute})
	r.did("start t", "t RUNNING", "TERM t")
	r.wait(time.Minute)
	r.did("KILL t")
}

// With GraceLabel a task gets its grace period at its time limit.
func TestGraceAtTheLimit(t *testing.T) {
	i := task("t")
	i.MaxCompletion, i.Kill.Grace, i.Labels = time.Minute, 7*time.Second, []resource.Label{{Key: taskmeta.GraceLabel}}
	r := newRig(t, builtin.Config{Killing: true})
	r.run(i)
	r.wait(time.Minute)
	r.did("TERM t")
	r.wait(7 * time.Second)
	r.did("KILL t")
	r.Exited(r.now, "t", builtin.Exit{})
	r.did("t FAILED: MAX_COMPLETION_TIME_REACHED: Command exited with status 0; it ran longer than its maximum of 1m0s", "end")
}

// An executor that is closed before its task arrives still answers for that task.
func TestCloseWaitsForTheTask(t *testing.T) {
	r := newRig(t, builtin.Config{})
	r.Close(r.now)
	r.did()
	r.Launch(r.now, task("t"))
	did := r.Effects()
	require.Len(t, did, 2)
	require.True(t, taskmeta.HasLabel(did[0].(builtin.Update).Status.Labels, taskmeta.UnstartedLabel))
	require.Equal(t, builtin.End{}, did[1])
}

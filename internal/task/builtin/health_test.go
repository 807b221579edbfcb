package builtin_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/builtin"
	"github.com/proffer-go/proffer/offer/msg"
)

// runChecked starts the task "t", with a health check every second.
func (r *rig) runChecked(failures int, grace time.Duration) {
	r.t.Helper()
	check := msg.CheckInfo{TCP: &msg.TCPCheck{Port: 80}, Delay: time.Second, Interval: time.Second}
	r.run(msg.TaskInfo{ID: "t", HealthCheck: &msg.HealthCheckInfo{CheckInfo: check, Failures: failures, Grace: grace}})
}

// answerCheck waits for the next health check, and gives its result.
func (r *rig) answerCheck(passes bool) {
	r.t.Helper()
	r.wait(time.Second)
	r.did("health t")
	r.CheckedBecause(r.now, "t", true, msg.CheckStatus{Kind: msg.CheckTCP, Connected: &passes}, "refused")
}

// docs/frameworks.md §5
func TestNeverKillReportsOnlyChanges(t *testing.T) {
	const passed = "t RUNNING: TASK_HEALTH_CHECK_STATUS_UPDATED"
	const failed = passed + ": its health check failed: refused"

	for _, failures := range []int{msg.NeverKill, math.MaxInt} {
		r := newRig(t, builtin.Config{})
		r.runChecked(failures, time.Second)
		r.answerCheck(false)
		r.did() // in the grace period

		for _, passes := range []bool{false, true, false, true} {
			r.answerCheck(passes)
			r.did(map[bool]string{true: passed, false: failed}[passes])

			for range 5 {
				r.answerCheck(passes)
				r.did()
			}
		}
	}
}

// docs/frameworks.md §5
func TestEndingTaskHasNoHealth(t *testing.T) {
	ends := map[string]func(*rig){
		"finishes":     func(r *rig) { r.Exited(r.now, "t", builtin.Exit{}) },
		"fails":        func(r *rig) { r.Exited(r.now, "t", builtin.Exit{Status: 1}) },
		"is killed":    func(r *rig) { r.Kill(r.now, "t", msg.KillPolicy{}) },
		"is shut down": func(r *rig) { r.Shutdown(r.now) },
		"is overdue":   func(r *rig) { r.TimeUp(r.now, "t") },
	}

	for name, end := range ends {
		for _, wasHealthy := range []bool{true, false} {
			r := newRig(t, builtin.Config{Killing: true})
			r.runChecked(msg.NeverKill, 1)
			r.answerCheck(wasHealthy)
			require.Equal(t, []*bool{&wasHealthy}, r.healthOfUpdates())

			end(r)
			r.Exited(r.now, "t", builtin.Exit{Signal: "Terminated"})

			reported := r.healthOfUpdates()
			require.NotEmpty(t, reported, name)
			require.Equal(t, make([]*bool, len(reported)), reported, name)
		}
	}
}

// docs/frameworks.md §5
func TestKillByHealthCheckStaysUnhealthy(t *testing.T) {
	r := newRig(t, builtin.Config{Killing: true})
	r.runChecked(1, 1)
	r.answerCheck(false)
	r.Exited(r.now, "t", builtin.Exit{Signal: "Terminated"})

	require.Equal(t, []*bool{new(false), new(false), new(false)}, r.healthOfUpdates(), "RUNNING, KILLING and KILLED")
}

// healthOfUpdates takes the effects, and returns Healthy of each update.
func (r *rig) healthOfUpdates() (all []*bool) {
	for _, e := range r.Effects() {
		if u, ok := e.(builtin.Update); ok {
			all = append(all, u.Status.Healthy)
		}
	}
	return all
}

package framework_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/private"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// A corruption is a wrong value for a field of a session.
type corruption struct {
	field string
	value any
}

// docs/design.md §4: Check finds every inconsistency in a scheduler's session.
func TestSchedulerCheckNamesWhatIsCorrupt(t *testing.T) {
	for name, c := range map[string]corruption{
		"subscribed without a link":       {"link", 0},
		"dialing with a link":             {"dialing", true},
		"while not running":               {"status", msg.DriverStopped},
		"a link without a peer":           {"peer", ""},
		"silence alarm":                   {"silence.on", false},
		"retry alarm":                     {"retry.on", true},
		"subscribed but never registered": {"registered", false},
		"registered without an id":        {"cfg.Framework.ID", ""},
		"a hint is nil":                   {"hints", map[role.Name]msg.SetHint{"b": {}}},
		"set and list of roles disagree":  {"roles", map[role.Name]bool{"b": true}},
	} {
		s, err := framework.NewScheduler(framework.SchedulerConfig{Entropy: [16]byte{1}})
		require.NoError(t, err)
		for _, in := range []msg.Input{
			msg.Leader{Master: "m"}, msg.LinkUp{Link: 1, Peer: "m"}, msg.Envelope{Link: 1, Body: msg.Subscribed{Framework: "F1"}},
		} {
			require.NoError(t, s.Step(0, in))
			require.NoError(t, s.Check())
		}
		private.Set(s, c.field, c.value)
		require.ErrorIs(t, s.Check(), framework.ErrBroken, name)
		require.ErrorContains(t, s.Check(), name)
	}
}

// docs/design.md §4: Check finds every inconsistency in an executor's session.
func TestExecutorCheckNamesWhatIsCorrupt(t *testing.T) {
	twice := []msg.TaskStatus{{Task: "t1", UUID: msg.UUID{1}}, {Task: "t1", UUID: msg.UUID{1}}}

	for name, c := range map[string]corruption{
		"subscribed without a link":       {"link", 0},
		"dialing with a link":             {"dialing", true},
		"while not running":               {"status", msg.DriverStopped},
		"subscribed but never registered": {"registered", false},
		"retry alarm":                     {"retry.on", true},
		"recovery alarm":                  {"recovery.on", true},
		"more updates than allowed":       {"cfg.MaxUpdates", 0},
		"more updates than were sent":     {"sent", 0},
		"twice or none":                   {"updates", twice},
	} {
		s, err := framework.NewExecutor(framework.ExecutorConfig{Entropy: [16]byte{1}, Agent: "a", Framework: "F1", Executor: "e1", Container: "c1"})
		require.NoError(t, err)
		for _, in := range []msg.Input{
			msg.Tick{}, msg.LinkUp{Link: 1, Peer: "a"}, msg.Envelope{Link: 1, Body: msg.ExecutorSubscribed{}},
			msg.Call{Body: msg.ExecutorUpdate{Status: msg.TaskStatus{Task: "t1", State: msg.TaskRunning}}},
		} {
			require.NoError(t, s.Step(0, in))
			require.NoError(t, s.Check())
		}
		private.Set(s, c.field, c.value)
		require.ErrorIs(t, s.Check(), framework.ErrBroken, name)
		require.ErrorContains(t, s.Check(), name)
	}
}

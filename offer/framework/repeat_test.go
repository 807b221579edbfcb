package framework_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// docs/frameworks.md §1: the 75 s begin with the link. Otherwise a scheduler with a slow dial would never wait for its answer.
func TestASlowDialDoesNotShortenTheWaitForTheAnswer(t *testing.T) {
	r := newRig(t, func(c *framework.SchedulerConfig) { c.Framework.FailoverTimeout = time.Second })
	r.step(msg.Leader{Master: "m1"})
	r.now = r.now.Add(2 * time.Minute)
	r.up()

	var waited time.Duration
	for len(r.last.Closes) == 0 {
		waited += r.tick()
	}
	require.GreaterOrEqual(t, waited, 75*time.Second)
	require.LessOrEqual(t, waited, 78*time.Second)
}

// withRoles returns the description of the rig's framework with other roles.
func withRoles(roles ...role.Name) msg.FrameworkInfo {
	info := schedulerConfig().Framework
	info.Roles = roles
	return info
}

// subscribing returns a rig that waits for the answer to its first or its second subscription. The role b is suppressed.
func subscribing(t *testing.T, isFirst bool) *rig {
	r := newRig(t, func(c *framework.SchedulerConfig) { c.Suppressed = []role.Name{"b"} })
	r.step(msg.Leader{Master: "m1"})
	r.up()
	if isFirst {
		return r
	}

	r.master(msg.Subscribed{Framework: "F1"})
	r.step(msg.LinkDown{Link: r.link})
	r.tick()
	r.up()
	return r
}

func TestARepetitionHasTheFirstDescriptionAndThePresentSuppression(t *testing.T) {
	for _, isFirst := range []bool{true, false} {
		r := subscribing(t, isFirst)
		want := r.sent()[0].(msg.Subscribe)

		r.drive(r.d.Suppress("a"))
		r.drive(r.d.UpdateFramework(withRoles("a", "c")))
		r.drive(r.d.Suppress("c"))
		r.tick()

		want.Suppressed = []role.Name{"a", "b"} // b stays if the master refuses the update
		require.Equal(t, []msg.Message{want}, r.sent())
	}
}

// The master may have accepted any copy of the subscription, and refuses an update as a whole.
func TestSuppressionDoesNotDependOnAnUpdate(t *testing.T) {
	for name, c := range map[string]struct {
		call func(framework.Driver) error
		want []msg.Message // before the update
	}{
		"no call": {
			func(d framework.Driver) error { return d.Reconcile() },
			[]msg.Message{},
		},
		"Revive": {
			func(d framework.Driver) error { return d.Revive() },
			[]msg.Message{msg.Revive{Roles: []role.Name{"a", "b"}}},
		},
		"Suppress": {
			func(d framework.Driver) error { return d.Suppress() },
			[]msg.Message{msg.Suppress{Roles: []role.Name{"a", "b"}}},
		},
		"a new role": {
			func(d framework.Driver) error { return d.Suppress("c") },
			[]msg.Message{msg.Suppress{Roles: []role.Name{"b"}}, msg.Revive{Roles: []role.Name{"a"}}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			for _, isFirst := range []bool{true, false} {
				r := subscribing(t, isFirst)
				r.drive(r.d.UpdateFramework(withRoles("a", "b", "c")))
				r.drive(c.call(r.d))
				r.master(msg.Subscribed{Framework: "F1"})

				sent := r.sent()
				update := slices.IndexFunc(sent, func(m msg.Message) bool { _, is := m.(msg.UpdateFramework); return is })
				require.Equal(t, len(sent)-1, update)
				require.Equal(t, c.want, sent[:update])
			}
		})
	}
}

func TestANewLinkHasAnUpdateFromBeforeTheFirstAnswer(t *testing.T) {
	r := subscribing(t, true)
	r.drive(r.d.UpdateFramework(withRoles("c")))
	r.step(msg.LinkDown{Link: r.link})
	r.tick()
	r.up()

	require.Equal(t, withRoles("c"), r.sent()[0].(msg.Subscribe).Framework)
}

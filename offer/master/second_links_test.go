package master_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// secondLink opens another link from a peer. The rig knows it by its alias.
func (r *rig) secondLink(peer, alias string) {
	l := r.up(alias)
	require.NoError(r.t, r.step(msg.LinkDown{Link: l}))
	require.NoError(r.t, r.step(msg.LinkUp{Link: l, Peer: msg.Node(peer)}))
}

func TestOnlyASuccessorEndsAScheduler(t *testing.T) {
	for name, c := range map[string]struct {
		session msg.UUID
		attempt uint64
		ends    bool
	}{
		"its own abandoned attempt": {msg.UUID{1}, 2, false},
		"a successor":               {msg.UUID{2}, 1, true},
		"one of an older release":   {msg.UUID{}, 0, true},
	} {
		r, i := newRig(t), info("web")
		r.up("s")
		r.say("s", msg.Subscribe{Framework: i, Session: msg.UUID{1}, Attempt: 3})
		i.ID = last[msg.Subscribed](r, "s").Framework
		r.secondLink("s", "late")
		r.say("late", msg.Subscribe{Framework: i, Session: c.session, Attempt: c.attempt})
		require.Equal(t, c.ends, len(all[msg.Error](r, "s")) > 0, name)
		require.Equal(t, c.ends, len(all[msg.Subscribed](r, "late")) > 0, name)
	}
}

// docs/failures.md §1 two agents with one name
func TestOneOfTwoAgentsKeepsTheirName(t *testing.T) {
	r, i := newRig(t), info("web")
	i.Checkpoint = true
	report := r.report(r.agent("a", "cpus:4;mem:1024"))
	r.secondLink("a", "second")
	r.say("second", registration("a", "cpus:4;mem:1024")) // it may be the same machine after a loss of power
	second := last[msg.AgentRegistered](r, "second").Agent
	r.secondLink("a", "first")
	require.ErrorIs(t, r.try("first", report), master.ErrTaken)
	require.Contains(t, last[msg.Error](r, "first").Message, "give each agent its own name")

	r.launch("s", r.offer(r.scheduler("s", i)), task("t", second, "cpus:1;mem:32"))
	r.down("second")
	require.ErrorIs(t, r.try("first", report), master.ErrTaken, "a broken link must not cost the task")
	r.advance(2 * time.Minute)
	r.say("first", report)
	require.Equal(t, report.Info.ID, last[msg.AgentReregistered](r, "first").Agent)
}

func TestEndThatIsLostWithItsLinkIsReported(t *testing.T) {
	for _, noticed := range []bool{true, false} {
		i := info("web")
		i.Checkpoint = false
		r, a, f := running(t, i)
		u := status(f, "t", msg.TaskRunning, 9)
		u.Latest = msg.TaskFinished
		r.say("a", u)
		r.took("s")
		if noticed {
			r.down("a")
		} else {
			r.secondLink("a", "rebooted")
			r.say("rebooted", r.report(a, func(b *msg.ReregisterAgent) { b.Tasks = nil }))
		}
		require.Equal(t, []string{"t TASK_LOST AGENT_DISCONNECTED"}, r.states("s"))
	}
}

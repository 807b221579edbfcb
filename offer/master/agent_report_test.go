package master_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
)

// inParts splits a report, with one task in each message.
func inParts(r msg.ReregisterAgent) (parts []msg.ReregisterAgent) {
	for _, task := range r.Tasks {
		parts = append(parts, msg.ReregisterAgent{Info: msg.AgentInfo{ID: r.Info.ID}, Tasks: []msg.TaskReport{task}, More: true})
	}
	r.Tasks = nil
	return append(parts, r)
}

// docs/failures.md §5 a report in several messages counts as one: nothing happens before the last one. Then all tasks are there,
// with everything that operators can read of them.
func TestReportInParts(t *testing.T) {
	r, a, f := running(t, info("web"))
	back := r.report(a)
	back.Tasks[0].State = msg.TaskRunning
	for i := range 12 {
		one := described(a)
		one.ID, one.Resources, one.Data = msg.TaskID(fmt.Sprint(i)), resource.MustParse("cpus:0.1"), []byte("data")
		back.Tasks = append(back.Tasks, msg.TaskReport{Framework: f, Role: "web", Executor: msg.ExecutorID(one.ID), State: msg.TaskRunning, Info: one})
	}
	parts := inParts(back)
	for name, lose := range map[string]time.Duration{"link broke": 0, "unreachable": 76 * time.Second} {
		t.Run(name, func(t *testing.T) {
			r.down("a")
			r.advance(lose)
			r.up("a")
			r.say("a", parts[0]) // from an earlier, incomplete attempt
			r.down("a")
			r.up("a")
			r.took("a")
			for _, p := range parts[:len(parts)-1] {
				r.undisturbed(func() { r.say("a", p) })
			}
			r.say("a", parts[len(parts)-1])
			require.Len(t, all[msg.AgentReregistered](r, "a"), 1)
			require.Len(t, r.m.Tasks(), 13)
			row, _ := r.task(f, "7")
			require.Equal(t, []any{msg.TaskRunning, "nobody", msg.ExecutorID("")}, []any{row.State, row.Details.User, row.Executor})
		})
	}
}

// docs/design.md §4 the parts of a report are limited together. Parts of an agent that may not register are not kept. If a part is
// refused, all later ones are refused too: with half a report, the agent would seem to have lost the other half.
func TestPartsAreBounded(t *testing.T) {
	r, a, f := running(t, info("web"), func(c *master.Config) { c.Bounds.AgentTasks = 3 })
	back := r.report(a)
	long := back
	for range 4 {
		long.Tasks = append(long.Tasks, back.Tasks[0])
	}
	r.down("a")
	r.up("a")
	for i, p := range inParts(long) {
		r.undisturbed(func() {
			if err := r.try("a", p); i < 3 {
				require.NoError(t, err)
			} else {
				require.ErrorIs(t, err, master.ErrTooLarge)
			}
		})
	}
	r.say("a", back)
	require.Len(t, all[msg.AgentReregistered](r, "a"), 1, "it began anew")
	_, known := r.task(f, back.Tasks[0].Info.ID)
	require.True(t, known)

	r = newRig(t, func(c *master.Config) {
		c.Authorize = func(q master.Request) error {
			if q.Action == master.RegisterAgent {
				return master.ErrUnauthorized
			}
			return nil
		}
	})
	r.up("a")
	for _, p := range inParts(back) {
		r.undisturbed(func() { require.ErrorIs(t, r.try("a", p), master.ErrUnauthorized) })
	}
}

// docs/failures.md §7: a new leader drops messages of agents until it has its registry. It does not mistake the rest of a report
// for a whole one.
func TestReportThatBeganBeforeTheLead(t *testing.T) {
	r, a, _ := running(t, info("web"))
	parts := inParts(r.report(a))
	heir, err := master.New(master.Config{Entropy: [16]byte{9}})
	require.NoError(t, err)
	next := &rig{t: t, m: heir, now: r.now, store: r.store, links: map[string]msg.Link{}, names: map[msg.Link]string{}, inbox: map[string][]msg.Message{}, follow: heir.Snapshot()}
	next.up("a")
	require.ErrorIs(t, next.try("a", parts[0]), master.ErrNotLeading)
	require.NoError(t, next.step(registry.Load(t.Context(), r.store)))
	require.ErrorIs(t, next.try("a", parts[1]), master.ErrNotLeading)
	require.Empty(t, next.took("a"))
	for _, p := range parts {
		next.say("a", p)
	}
	require.Len(t, next.m.Tasks(), 1)
}

// docs/failures.md §5 an agent returns without its many tasks. The master asks about all of them, in several messages if necessary.
func TestManyMissingTasks(t *testing.T) {
	long.Only(t, "has very many tasks")
	r, a, f, o := cluster(t, "cpus:4;mem:1024", info("web"), func(c *master.Config) { c.Bounds.TasksPerAccept = 12_000 })
	empty := r.report(a)
	var list []msg.TaskInfo
	for i := range 12_000 {
		list = append(list, task(msg.TaskID(fmt.Sprint(i)), a, "mem:0.01"))
	}
	var answers []msg.AgentReregistered
	for _, in := range []msg.Input{ // not through the rig, because it checks every event
		msg.Envelope{Link: r.links["s"], Body: accept([]msg.Operation{msg.Launch(list...)}, o)},
		msg.LinkDown{Link: r.links["a"]},
		msg.LinkUp{Link: 99, Peer: "a"},
		msg.Envelope{Link: 99, Body: empty},
	} {
		require.NoError(t, r.m.Step(r.now, in))
		for r.m.Ready(&r.rd) {
			for _, e := range r.rd.Sends {
				if yes, ok := e.Body.(msg.AgentReregistered); ok {
					answers = append(answers, yes)
				}
			}
		}
	}
	asked := map[msg.TaskID]bool{}
	for _, yes := range answers {
		_, err := msg.Marshal(yes)
		require.NoError(t, err)
		for _, q := range yes.Reconcile {
			require.Equal(t, f, q.Framework)
			asked[q.Task] = true
		}
	}
	require.Len(t, asked, 12_000)
}

package simtest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

const usualWait = 3 * time.Millisecond

// newLiveWorld has the rules of a live master, and one agent for each slot.
func newLiveWorld(t *testing.T, seed uint64, slots int, change func(*offer.Config)) *world {
	cfg := offer.Config{Seed: seed, Rules: offer.DefaultRules(offer.V2)}
	cfg.Live = true
	if change != nil {
		change(&cfg)
	}

	w := newWorld(t, cfg)
	for range slots {
		w.agent("cpus:1;mem:1024")
	}
	return w
}

// caller adds a tenant without work, whose tasks last this long.
func (w *world) caller(name role.Name, lasts time.Duration) *tenant {
	return w.add(&tenant{role: name, task: cpusWithMem(1), each: endless, hinted: true, refuse: offer.NoRefusal, lasts: w.between(lasts, lasts)})
}

func (w *world) call(f *tenant, tasks int) {
	f.left += tasks
	w.renewHint(f)
}

func TestWhoWaitsForMoreChanges(t *testing.T) {
	for _, tc := range []struct {
		name        string
		change      func(*offer.Config)
		held, tasks int
		want        time.Duration
	}{
		{name: "a first task", tasks: 1},
		{name: "two tasks", tasks: 2, want: usualWait},
		{name: "a team that holds something", held: 1, tasks: 1, want: usualWait},
		{name: "by hand", change: func(c *offer.Config) { c.Live = false }, tasks: 1, want: usualWait},
		{name: "a shorter wait", change: func(c *offer.Config) { c.Rules.Coalesce = time.Millisecond }, tasks: 1, want: time.Millisecond},
		{name: "a longer wait", change: func(c *offer.Config) { c.Rules.Coalesce = 2 * usualWait }, tasks: 1, want: 2 * usualWait},
		{name: "past use counts", change: func(c *offer.Config) { c.Rules.HalfLife = time.Hour }, tasks: 1, want: usualWait},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newLiveWorld(t, 1, 4, tc.change)
			f := w.caller("team/ann", time.Hour)
			w.call(w.caller("team/bob", time.Hour), tc.held)
			w.run(1500 * time.Millisecond)

			asked := w.now
			w.call(f, tc.tasks)
			w.run(time.Second)
			require.Len(t, f.started, tc.tasks)
			require.Equal(t, tc.want, f.started[0].Sub(asked))
		})
	}
}

func TestBacklogRefillsASlotAtOnce(t *testing.T) {
	const lasts = 10 * time.Millisecond
	w := newLiveWorld(t, 1, 4, nil)
	f := w.caller("a", lasts)
	w.call(f, 100)
	w.run(10 * lasts)

	for i, at := range f.started[4:] {
		require.Equal(t, lasts, at.Sub(f.started[i]))
	}
}

// Tenants ask task by task, one after the other, within the usual wait. The cluster is empty, or all its tasks end during that time.
func TestBurstsDivideByWeightAtALiveMaster(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 300, 30)) {
		slots := 8 << (seed % 3)
		w := newLiveWorld(t, seed, slots, nil)

		var tenants []*tenant
		var weights []role.Weight
		var sum float64
		for i := range 2 + w.random.IntN(2) {
			weight := role.Weight{Role: role.Name(fmt.Sprint("t", i)), Weight: float64(1 + w.random.IntN(5))}
			tenants, weights, sum = append(tenants, w.caller(weight.Role, time.Hour)), append(weights, weight), sum+weight.Weight
		}
		w.ok(w.a.SetWeights(w.now, weights))

		const quiet = 500 * time.Millisecond
		if seed%2 == 1 {
			w.call(w.caller("earlier", quiet-usualWait+w.between(0, usualWait/2)()), slots)
		}
		w.run(quiet)

		for _, f := range tenants {
			for range slots {
				w.call(f, 1)
				w.run(usualWait / time.Duration(4*slots))
			}
		}
		w.run(time.Second)

		for i, f := range tenants {
			require.InDelta(t, float64(slots)*weights[i].Weight/sum, len(f.started), 1.5, "seed %d, weights %v", seed, weights)
		}
	}
}

// A tenant asks for its next task only when the last one has ended. Long tasks of another tenant must not take its slot meanwhile, even if
// no room rests for it.
func TestCallerWithoutABacklogKeepsItsSlot(t *testing.T) {
	const lasts = 100 * time.Millisecond

	for _, slots := range []int{1, 4} {
		w := newLiveWorld(t, 1, slots, func(c *offer.Config) { c.Rules.KeepWhole = 0 })
		caller, other := w.caller("a", lasts), w.caller("b", time.Hour)
		w.call(caller, 1)
		w.run(lasts / 2)
		w.call(other, slots)

		ended := caller.started[0].Add(lasts)
		w.run(ended.Sub(w.now) + usualWait/2)
		require.Len(t, other.started, slots-1, "%d slots", slots)
	}
}

// After a crash, the tasks of an agent end one by one. Its scheduler must hear of all before it fills the agent again.
func TestAnAgentThatIsBackIsNotRefilledAtOnce(t *testing.T) {
	const lasts = 100 * time.Millisecond
	w := newLiveWorld(t, 1, 1, nil)
	f := w.caller("a", lasts)
	w.call(f, 100)
	w.run(lasts / 2)

	w.ok(w.a.SetAgentActive(w.now, "agent0", false))
	w.ok(w.a.SetAgentActive(w.now, "agent0", true))
	w.run(20 * lasts)

	require.Equal(t, lasts+usualWait, f.started[1].Sub(f.started[0]))
	require.Equal(t, lasts, f.started[16].Sub(f.started[15]))
}

package offer_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A hint cuts integral names to whole units: what only rides along down, what the units need up.
//
// docs/allocator.md §3
func TestHintCutsToWholeUnits(t *testing.T) {
	for unit, want := range map[string]string{
		"cpus:1;mem:64":           "cpus:1; mem:64",
		"cpus:1;mem:64;slots:0.4": "cpus:1; mem:64; slots:1",
		"cpus:1;mem:64;slots:1.1": "cpus:1; mem:64; slots:2",
	} {
		rules := offer.DefaultRules(offer.V2)
		rules.Integral = []string{"slots"}
		l := newLoop(t, offer.Config{Rules: rules})
		l.framework("F", "r")
		quantities, err := resource.ParseQuantities(unit)
		require.NoError(t, err)
		require.NoError(t, l.a.SetHint(0, "F", "r", &offer.Hint{Unit: quantities, Count: 1}))
		require.NoError(t, l.a.AddAgent(0, offer.AgentSpec{ID: "A", Total: resource.MustParse("cpus:4;mem:1024;slots:3")}))
		got := l.wait(20 * time.Millisecond)
		require.Len(t, got, 1)
		require.Equal(t, want, got[0].Resources.String())
	}
}

// An offer holds no more of any name than the hinted tasks need, whatever the agent runs out of first.
//
// docs/allocator.md §6
func TestHintLeavesWhatTasksDoNotNeed(t *testing.T) {
	volume := `{"name":"disk","type":"SCALAR","scalar":{"value":9},"reservations":[{"type":"STATIC","role":"r"}],` +
		`"disk":{"persistence":{"id":"v"},"volume":{"container_path":"v","mode":"RW"}}}`
	mount := func(size float64) string { return diskText(`{"type":"MOUNT","mount":{"root":"/m"}}`, size) }
	for _, test := range []struct {
		what, unit string
		count      int
		total      string
		want       string
	}{
		{"one name is used up", "cpus:2;mem:64", 1, "cpus:8;mem:64", "cpus:2; mem:64"},
		{"fewer tasks fit than wait", "cpus:2;mem:64", 5, "cpus:8;mem:128", "cpus:4; mem:128"},
		{"names that are not needed", "cpus:2;mem:64", 1, "cpus:8;mem:64;disk:100;gizmos:3;ports:[1-9]", "cpus:2; mem:64"},
		{"ports", "cpus:1;mem:32;ports:2", 2, "cpus:8;mem:64;ports:[1-9]", "cpus:2; mem:64; ports:[1-4]"},
		{"no mem is named", "cpus:2", 1, "cpus:8;mem:64;disk:8", "cpus:2; mem:16"},
		{"neither cpus nor mem is named", "ports:1", 1, "cpus:8;mem:64;ports:[1-4]", "cpus:2; mem:16; ports:[1-1]"},
		{"reserved first", "cpus:2;mem:64", 1, "cpus(r):1;cpus:8;mem(r):100;mem:64", "cpus:1; cpus(reservations: [(STATIC,r)]):1; mem(reservations: [(STATIC,r)]):64"},
		{"revocable last", "cpus:2;mem:64", 1, list(revocableText("cpus", 8), scalarText("cpus", 1), scalarText("mem", 99)), "cpus:1; cpus{REV}:1; mem:64"},
		{"volumes go along", "cpus:2;mem:64", 1, list(volume, scalarText("cpus", 8), scalarText("mem", 64)), "cpus:2; disk(reservations: [(STATIC,r)])[v:v]:9; mem:64"},
		{"a mount disk is not cut", "cpus:1;mem:64;disk:5", 1, list(mount(50), scalarText("disk", 3), scalarText("cpus", 8), scalarText("mem", 64)), "cpus:1; disk[MOUNT:/m]:50; mem:64"},
	} {
		t.Run(test.what, func(t *testing.T) {
			s := ours(t)
			f := spec("F", "r:rev")
			s.ok(s.a.AddFramework(s.now, f))
			unit, err := resource.ParseQuantities(test.unit)
			require.NoError(t, err)
			s.ok(s.a.SetHint(s.now, "F", "r", &offer.Hint{Unit: unit, Count: test.count}))
			s.agent("A", test.total)
			s.expect("A -> F/r: " + test.want)
		})
	}
}

// The regular part was refused: what the hint needs of the revocable one is offered.
//
// docs/allocator.md §4
func TestHintOfARefusedRegularPart(t *testing.T) {
	s := ours(t)
	s.framework("F", "r:rev")
	s.ok(s.a.SetHint(s.now, "F", "r", &offer.Hint{Unit: resource.MustParse("cpus:2").Quantities(), Count: 1}))
	s.agent("A", list(revocableText("cpus", 8), scalarText("cpus", 4)))
	s.expect("A -> F/r: cpus:2")
	s.decline("F", "A", time.Hour)
	s.expect("A -> F/r: cpus{REV}:2")
	s.decline("F", "A", time.Hour)
	s.expect()
}

// What a hint left of an agent is offered once the client waits for more again: an offer that it had elsewhere is gone.
//
// docs/allocator.md §9
func TestWhatAHintLeftIsOfferedLater(t *testing.T) {
	rules := offer.DefaultRules(offer.V2)
	rules.Coalesce, rules.Interval, rules.CapOffers, rules.MinAllocatable = 0, 0, false, nil
	l := newLoop(t, offer.Config{Rules: rules, AgentOrder: offer.OrderByName})
	l.framework("F", "r")
	unit, err := resource.ParseQuantities("cpus:1")
	require.NoError(t, err)
	require.NoError(t, l.a.SetHint(l.now, "F", "r", &offer.Hint{Unit: unit, Count: 2}))
	require.NoError(t, l.a.AddAgent(l.now, offer.AgentSpec{ID: "A", Total: resource.MustParse("cpus:1")}))
	require.NoError(t, l.a.AddAgent(l.now, offer.AgentSpec{ID: "B", Total: resource.MustParse("cpus:4")}))
	out := l.wait(0)
	require.Len(t, out, 2)
	require.Equal(t, "cpus:1", out[1].Resources.String(), "one of two units is on A")
	require.NoError(t, l.a.RemoveAgent(l.now, "A"))
	out = l.wait(0)
	require.Len(t, out, 1)
	require.Equal(t, "cpus:1", out[0].Resources.String())
	require.Equal(t, offer.AgentID("B"), out[0].Agent)
}

// What a hint left of an agent was less than the client's minimum: when more units wait, since another offer came back, the agent
// is looked at again.
//
// docs/allocator.md §6
func TestHintThatLeftTooLittleIsLookedAtAgain(t *testing.T) {
	rules := offer.DefaultRules(offer.V2)
	rules.Coalesce, rules.Interval = 0, 0
	a, err := offer.New(offer.Config{Rules: rules, AgentOrder: offer.OrderByName})
	require.NoError(t, err)
	f := spec("F", "r")
	f.MinAllocatable = map[role.Name][]resource.Quantities{"r": {resource.MustParse("cpus:2").Quantities()}}
	require.NoError(t, a.AddFramework(0, f))
	var b offer.Batch
	offered := func() (out []string) {
		b.Reset()
		a.Poll(0, &b)
		for _, o := range b.Offers {
			out = append(out, string(o.Agent)+" "+o.Resources.String())
		}
		return out
	}
	require.NoError(t, a.AddAgent(0, offer.AgentSpec{ID: "A1", Total: resource.MustParse("cpus:2")}))
	require.Equal(t, []string{"A1 cpus:2"}, offered())
	require.NoError(t, a.AddAgent(0, offer.AgentSpec{ID: "A2", Total: resource.MustParse("cpus:2.2")}))
	require.Equal(t, []string{"A2 cpus:2.2"}, offered())
	require.NoError(t, a.SetHint(0, "F", "r", &offer.Hint{Unit: resource.MustParse("cpus:1").Quantities(), Count: 3}))
	require.Empty(t, offered())
	require.NoError(t, a.Do(0, offer.Decline{Offers: []offer.OfferID{1}}))
	require.Empty(t, offered(), "one unit waits, and one is too little")
	require.NoError(t, a.Do(0, offer.Decline{Offers: []offer.OfferID{2}}))
	require.Equal(t, []string{"A1 cpus:2"}, offered())
}

// Where a policy fills a guarantee that is less than one hinted task needs, it offers no part of a task: all of it comes as a whole.
//
// docs/allocator.md §6
func TestPolicyOffersWholeHintedTasks(t *testing.T) {
	for _, policy := range []offer.Policy{nil, offer.Pack(), offer.Spread()} {
		rules := offer.DefaultRules(offer.V2)
		rules.Coalesce = 0
		l := newLoop(t, offer.Config{Rules: rules, Policy: policy})
		quotas(t, l, "q", "cpus:1", "")
		l.framework("F", "q")
		require.NoError(t, l.a.SetHint(0, "F", "q", &offer.Hint{Unit: resource.MustParse("cpus:2;mem:64").Quantities(), Count: 1}))
		require.NoError(t, l.a.AddAgent(0, offer.AgentSpec{ID: "A", Total: resource.MustParse("cpus:8;mem:640")}))
		got := l.wait(time.Second)
		require.Len(t, got, 1)
		require.Equal(t, "cpus:2; mem:64", got[0].Resources.String())
	}
}

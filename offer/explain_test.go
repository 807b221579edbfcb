package offer_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role/quota"
)

// While the allocator offers nothing to anybody, Explain says so, and Metrics counts the runs that did not take place.
//
// docs/allocator.md §9
func TestExplainTellsTheAllocatorsOwnState(t *testing.T) {
	ready := func(s *stand) *stand {
		s.framework("F", "r")
		s.agent("A", "cpus:4")
		return s
	}
	under(t, func(t *testing.T, s *stand) {
		s.a.Pause(s.now)
		ready(s)
		v := s.a.Explain("F", "r", "A")
		s.gate(offer.GatePaused, "F", "r", "A")
		require.Equal(t, "the allocator is paused: nothing is offered until it is resumed", v.Reason)
		require.True(t, v.Offer.IsEmpty())
		s.expect()
		require.NotZero(t, s.a.Metrics().Withheld[offer.GatePaused-offer.GateHeld])
		s.a.Resume(s.now)
		require.Zero(t, s.a.Explain("F", "r", "A").Gate)
		s.after(time.Second, "A -> F/r: cpus:4")
	})
	t.Run("held after a failover", func(t *testing.T) {
		s := strict(t)
		c, err := quota.Parse("q", "cpus:1", "")
		require.NoError(t, err)
		s.ok(s.a.Recover(s.now, 5, []quota.Config{c}))
		ready(s)
		s.after(time.Minute)
		v := s.a.Explain("F", "r", "A")
		s.gate(offer.GateHeld, "F", "r", "A")
		require.Equal(t, `nothing is offered yet: after a failover 3 more agents are awaited, for 9m0s at most, because of the quota of "q"`, v.Reason)
		require.NotZero(t, s.a.Metrics().Withheld[0])
	})
	t.Run("no run is due", func(t *testing.T) {
		s := ready(strict(t))
		s.expect("A -> F/r: cpus:4")
		s.decline("F", "A", 0)
		require.Equal(t, "it would be offered cpus:4 by the next run of the timer, in 1s", s.a.Explain("F", "r", "A").Reason)
		s = ready(strict(t, noTimer))
		s.expect("A -> F/r: cpus:4")
		s.decline("F", "A", 0)
		s.gate(offer.GateNoRun, "F", "r", "A")
		s.expect()
	})
}

// Each cause has a reason of its own, which names what is missing.
//
// docs/allocator.md §9
func TestExplainNamesTheCause(t *testing.T) {
	s := ours(t)
	s.ok(s.a.AddFramework(s.now, offer.FrameworkSpec{ID: "idle"}))
	s.ok(s.a.AddAgent(s.now, offer.AgentSpec{ID: "empty"}))
	s.framework("F", "r")
	s.framework("X", "x")
	s.agent("gpu", "cpus:1;gpus:1")
	s.agent("far", "cpus:1", "region=us")
	s.agent("loose", list(revocableText("cpus", 2)))
	s.agent("deep", list(scalarText("cpus", 2, "r", "r/s")))
	s.framework("S", "r/s")
	s.expect()
	for _, test := range []struct {
		f    offer.FrameworkID
		r    string
		g    offer.AgentID
		want string
	}{
		{"idle", "r", "gpu", `framework "idle" has no roles`},
		{"F", "x", "gpu", `framework "F" is not in role "x"`},
		{"F", "r", "empty", `agent "empty" has no resources`},
		{"F", "r", "gpu", `agent "gpu" has gpus, and framework "F" lacks the capability GPU_RESOURCES`},
		{"F", "r", "far", `agent "far" is in region "us", and framework "F" lacks the capability REGION_AWARE`},
		{"F", "r", "loose", `for what is free on agent "loose", framework "F" lacks the capability REVOCABLE_RESOURCES`},
		{"S", "r/s", "deep", `for what is free on agent "deep", framework "S" lacks the capability RESERVATION_REFINEMENT`},
	} {
		require.Equal(t, test.want, s.a.Explain(test.f, roleList(test.r)[0], test.g).Reason)
	}
}

// Explain tells apart why a hint keeps an agent from a framework.
//
// docs/allocator.md §6
func TestExplainNamesThePartOfAHint(t *testing.T) {
	s := ours(t)
	s.framework("F", "r")
	hint := func(unit string, count int) {
		s.ok(s.a.SetHint(s.now, "F", "r", &offer.Hint{Unit: resource.MustParse(unit).Quantities(), Count: count}))
	}
	why := func(g offer.AgentID) string { return s.a.Explain("F", "r", g).Reason }
	hint("cpus:2", 0)
	s.agent("A", "cpus:1")
	require.Equal(t, `framework "F" says that no task waits in role "r"`, why("A"))
	hint("cpus:2", 1)
	require.Equal(t, `agent "A" has too little free: framework "F" waits with tasks of cpus:2, which do not fit`, why("A"))
	s.agent("B", "cpus:4")
	s.expect("B -> F/r: cpus:2")
	require.Equal(t, `framework "F" is already offered room for the 1 tasks that wait in role "r"`, why("B"))
}

// Who removes an agent can learn what ran there.
//
// docs/allocator.md §7
func TestEvictAgent(t *testing.T) {
	under(t, func(t *testing.T, s *stand) {
		s.framework("F", "r")
		s.agent("A", "cpus:4", "used=late/x/cpus:1", "used=F/r/cpus:2")
		ran, err := s.a.EvictAgent(s.now, "A")
		require.NoError(t, err)
		require.Equal(t, []offer.Use{
			{Framework: "F", Role: "r", Resources: resource.MustParse("cpus:2")},
			{Framework: "late", Role: "x", Resources: resource.MustParse("cpus:1")},
		}, ran)
		_, err = s.a.EvictAgent(s.now, "A")
		require.ErrorIs(t, err, offer.ErrUnknownAgent)
		require.Empty(t, s.a.Agents())
		require.NoError(t, s.a.Check())
	})
}

// nobody is a policy that offers nothing.
type nobody struct{}

func (nobody) Plan(*offer.Cycle) {}

// Explain does not promise what a policy decides, and names the framework that an agent is offered to.
//
// docs/allocator.md §9
func TestExplainTellsWhoDecided(t *testing.T) {
	l := newLoop(t, offer.Config{Policy: nobody{}})
	l.framework("F", "r")
	require.NoError(t, l.a.AddAgent(0, offer.AgentSpec{ID: "A", Total: resource.MustParse("cpus:4")}))
	require.Equal(t, "it may be offered cpus:4, if the policy does so", l.a.Explain("F", "r", "A").Reason)
	require.Empty(t, l.wait(time.Second))
	require.Equal(t, "no rule keeps cpus:4 from it, but the policy did not offer it", l.a.Explain("F", "r", "A").Reason)

	s := ours(t)
	s.framework("F", "r")
	s.agent("A", "cpus:4")
	s.expect("A -> F/r: cpus:4")
	s.framework("G", "g")
	require.Equal(t, `agent "A" has nothing free that role "g" may have: its resources are offered to framework "F"`, s.a.Explain("G", "g", "A").Reason)
}

// Where nothing but a limit is at stake after a failover, Explain tells the short time that this takes.
//
// docs/allocator.md §2
func TestExplainTellsHowLongALimitWaits(t *testing.T) {
	s := ours(t)
	c, err := quota.Parse("q", "", "cpus:4")
	require.NoError(t, err)
	s.ok(s.a.Recover(s.now, 10, []quota.Config{c}))
	s.framework("Q", "q/sub")
	s.agent("A", "cpus:4;mem:1024")
	v := s.a.Explain("Q", "q/sub", "A")
	require.Equal(t, offer.GateHeld, v.Gate)
	require.Contains(t, v.Reason, "9 more agents are awaited, for 30s at most")
	s.after(30*time.Second - 1)
	s.after(1, "A -> Q/q/sub: cpus:4; mem:1024")
}

// A reason speaks of the role's part of the free resources, and says for whom the rest is reserved.
func TestExplainSetsReservationsOfOtherRolesApart(t *testing.T) {
	const rest = `; other free resources there are reserved for role "db"`

	for name, test := range map[string]struct {
		total, used, hint, want string
	}{
		"below the minimum": {
			total: "cpus:4;mem:2048;cpus(db):8;mem(db):4096", used: "cpus:4;mem:512",
			want: `what is free on agent "A" for role "web", mem:1536, is below the minimum of an offer (cpus:0.01; mem:32); ` +
				`a framework can set a lower MinAllocatable` + rest,
		},
		"nothing free": {
			total: "cpus:4;mem:2048;cpus(db):8;cpus(ml):1;mem(db):64", used: "cpus:4;mem:2048",
			want: `agent "A" has nothing free that role "web" may have` + rest + " and 1 more",
		},
		"the task would fit into the reservation": {
			total: "cpus:4;mem:2048;cpus(db):8", used: "cpus:3", hint: "cpus:2",
			want: `agent "A" has too little free: framework "F" waits with tasks of cpus:2, which do not fit` + rest,
		},
		"the task would fit nowhere": {
			total: "cpus:4;mem:2048;cpus(db):8", used: "cpus:3", hint: "cpus:20",
			want: `agent "A" has too little free: framework "F" waits with tasks of cpus:20, which do not fit`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLoop(t, offer.Config{Rules: offer.DefaultRules(offer.V2)})
			l.framework("F", "web")
			require.NoError(t, l.a.AddAgent(0, offer.AgentSpec{ID: "A", Total: resource.MustParse(test.total)}))
			require.NoError(t, l.a.Charge(0, offer.Allocation{Framework: "F", Role: "web", Agent: "A"}, resource.MustParse(test.used)))
			if test.hint != "" {
				require.NoError(t, l.a.SetHint(0, "F", "web", &offer.Hint{Unit: resource.MustParse(test.hint).Quantities(), Count: 1}))
			}

			require.Equal(t, test.want, l.a.Explain("F", "web", "A").Reason)
		})
	}
}

// An offer of another role's reservation takes nothing from a role.
func TestExplainBlamesNoOfferOfAnotherRolesReservation(t *testing.T) {
	s := ours(t)
	s.framework("D", "db")
	s.agent("A", "cpus(db):4")
	s.expect("A -> D/db: cpus(reservations: [(STATIC,db)]):4")

	s.framework("F", "web")
	require.Equal(t, `agent "A" has nothing free that role "web" may have`, s.a.Explain("F", "web", "A").Reason)
}

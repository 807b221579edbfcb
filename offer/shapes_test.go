package offer_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// The tests of this file are about docs/allocator.md §6.

func shape(count int, unit string) offer.Shape {
	return offer.Shape{Unit: resource.MustParse(unit).Quantities(), Count: count}
}

func gangOf(members int, unit string) offer.Shape {
	s := shape(members, unit)
	s.Members = members
	return s
}

func (s *stand) shapes(f offer.FrameworkID, r role.Name, list ...offer.Shape) {
	s.t.Helper()
	s.ok(s.a.SetHint(s.now, f, r, &offer.Hint{Shapes: list}))
}

// keptOn returns the agents on which room is kept for f.
func (s *stand) keptOn(f offer.FrameworkID) []offer.AgentID {
	for _, k := range s.a.KeptRoom() {
		if k.Framework == f {
			return k.Agents
		}
	}
	return nil
}

// fullAgents adds agents of 4 cpus, on which the tasks of S leave so many cpus free.
func (s *stand) fullAgents(free ...int) {
	for i, n := range free {
		s.agent(offer.AgentID(fmt.Sprint("A", i+1)), "cpus:4", fmt.Sprint("used=S/s/cpus:", 4-n))
	}
}

func TestTheFirstShapeThatFitsGetsTheRoom(t *testing.T) {
	s := ours(t)
	s.framework("F", "f")
	elsewhere := shape(9, "cpus:1")
	elsewhere.Hosts = []offer.AgentID{"B"}
	s.shapes("F", "f", shape(1, "cpus:16"), elsewhere, shape(9, "cpus:3"), shape(1, "cpus:0.5"))
	s.agent("A", "cpus:8")
	s.expect("A -> F/f: cpus:6.5")
}

func TestAnAgentIsDealtToHintsByWeight(t *testing.T) {
	s := ours(t)
	s.ok(s.a.SetWeights(0, []role.Weight{{Role: "g", Weight: 2}}))
	s.framework("F", "f")
	s.framework("G", "g")
	s.hint("F", "f", 99, "cpus:1")
	s.hint("G", "g", 99, "cpus:1")
	s.agent("A", "cpus:6")
	s.expect("A -> F/f: cpus:2", "A -> G/g: cpus:4")
}

func TestOnlyTheNeededRoomIsKept(t *testing.T) {
	s := keeping(t)
	s.agent("A", "cpus:8;mem:800", "used=S/s/cpus:1;mem:700")
	s.framework("L", "l")
	s.shapes("L", "l", shape(1, "cpus:2;mem:400"))
	s.ok(s.a.ReleaseTask(0, offer.Task{Allocation: offer.Allocation{Framework: "S", Role: "s", Agent: "A"}, Resources: resources("mem:100")}))
	s.expect()
	own := spec("S", "s")
	own.MinAllocatable = map[role.Name][]resource.Quantities{"s": nil}
	s.ok(s.a.AddFramework(0, own))
	s.expect("A -> S/s: cpus:5")
}

func TestRoomIsKeptOnlyWhereTheShapeCanRun(t *testing.T) {
	for name, limit := range map[string]func(*offer.Shape){
		"hosts": func(x *offer.Shape) { x.Hosts = []offer.AgentID{"Z", "A2"} },
		"avoid": func(x *offer.Shape) { x.Avoid = []offer.AgentID{"A1"} },
		"constraints": func(x *offer.Shape) {
			x.Constraints = []offer.ConstraintGroup{{Attributes: []offer.Constraint{{By: offer.ByHostname, Is: offer.NotEquals, Value: "A1"}}}}
		},
		"volumes": func(x *offer.Shape) { x.Volumes = []string{"v"} },
	} {
		s := keeping(t)
		s.fullAgents(3, 1)
		s.total("A2", list(scalarText("cpus", 4), `{"name":"disk","type":"SCALAR","scalar":{"value":9},"reservations":[{"type":"STATIC","role":"l"}],`+
			`"disk":{"persistence":{"id":"v"},"volume":{"container_path":"v","mode":"RW"}}}`))
		large := shape(1, "cpus:4")
		limit(&large)
		s.framework("L", "l")
		s.shapes("L", "l", large)
		s.expect()
		require.Equal(t, []offer.AgentID{"A2"}, s.keptOn("L"), name)
	}
}

// Nothing ends on the agent that lacks least. The user pauses for as long as it was idle, and then keeps another agent.
func TestKeptRoomMovesIfNothingEnds(t *testing.T) {
	s := keeping(t)
	s.fullAgents(2, 0, 0)
	s.play(time.Hour)
	s.release("S", "s", "A3", "cpus:1") // so tasks of an hour are usual
	s.framework("L", "l")
	s.hint("L", "l", 1, "cpus:4")
	s.play(time.Minute - 1)
	require.Equal(t, []offer.AgentID{"A1"}, s.keptOn("L"))
	s.play(1)
	require.Equal(t, "room was kept for its user in vain, so others have their turn for 1m0s", s.a.KeptRoom()[0].WhyNot)
	s.play(time.Minute)
	require.Equal(t, []offer.AgentID{"A3"}, s.keptOn("L"))
}

func TestProgressOutlastsKeepWhole(t *testing.T) {
	s := keeping(t)
	ofSmallTasks(s)
	for range 3 {
		s.release("S", "s", "A1", "cpus:1")
		s.after(59*time.Second, []string(nil)...)
	}
	s.release("S", "s", "A1", "cpus:1")
	s.expect("A1 -> L/l: cpus:4")
}

func TestLaterShapesNeitherCountNorGetKeptRoom(t *testing.T) {
	for running, want := range map[int]string{4: "", 0: "it would then have more than its share"} {
		s := keeping(t)
		s.agent("A1", "cpus:4", "used=S/s/cpus:2", "used=L/l/cpus:2")
		s.agent("A2", "cpus:4", "used=S/s/cpus:2", "used=L/l/cpus:2")
		small := shape(9, "cpus:1")
		small.Running = running
		s.framework("L", "l")
		s.shapes("L", "l", shape(1, "cpus:4"), small)
		s.framework("S", "s")
		s.expect()
		if s.release("L", "l", "A1", "cpus:1"); want == "" {
			s.expect()
		} else {
			s.expect("A1 -> L/l: cpus:1")
		}
		require.Equal(t, want, s.a.KeptRoom()[0].WhyNot)
	}
}

func TestAGangIsOfferedAllOrNothing(t *testing.T) {
	s := keeping(t)
	s.fullAgents(3, 0, 1)
	gang := gangOf(2, "cpus:2")
	gang.Apart = true
	s.framework("G", "g")
	s.shapes("G", "g", gang)
	s.framework("S", "s")
	s.expect("A1 -> S/s: cpus:1")
	require.Equal(t, []offer.AgentID{"A1", "A3"}, s.keptOn("G"), "it counts as one for Bounds.KeptWhole")
	require.Contains(t, s.a.Explain("G", "g", "A1").Reason, "start together")
	s.release("S", "s", "A3", "cpus:1")
	s.expect("A1 -> G/g: cpus:2", "A3 -> G/g: cpus:2")
	require.Empty(t, s.keptOn("G"))
}

func TestNoRoomIsKeptForAGangThatNeverFits(t *testing.T) {
	s := keeping(t)
	s.fullAgents(1, 1)
	gang := gangOf(3, "cpus:1")
	gang.Apart = true
	s.framework("G", "g")
	s.shapes("G", "g", gang)
	s.framework("S", "s")
	s.expect("A1 -> S/s: cpus:1", "A2 -> S/s: cpus:1")
	require.Equal(t, "it would not fit even if nothing else ran", s.a.KeptRoom()[0].WhyNot)
}

func TestAGangMustCollectIfNoRoomIsKept(t *testing.T) {
	s := keeping(t, neverKept)
	s.framework("G", "g")
	s.shapes("G", "g", gangOf(9, "cpus:1"))
	s.agent("A", "cpus:4;disk:9")
	s.expect("A -> G/g: cpus:4; disk:9")
}

func TestUncutOffersLeaveKeptRoomOut(t *testing.T) {
	s := keeping(t)
	s.fullAgents(3, 1)
	s.together(func() {
		s.framework("L", "l")
		s.ok(s.a.SetHint(0, "L", "l", &offer.Hint{Shapes: []offer.Shape{shape(1, "cpus:4")}, Uncut: true}))
	})
	s.expect("A2 -> L/l: cpus:1")
}

func TestFreedRoomRestsOnlyForAClientWithAHint(t *testing.T) {
	for _, hinted := range []bool{true, false} {
		s := keeping(t)
		s.agent("A", "cpus:4", "used=S/s/cpus:3", "used=F/f/cpus:1")
		s.framework("S", "s")
		s.framework("F", "f")
		if hinted {
			s.hint("F", "f", 1, "cpus:1")
		}
		s.ok(s.a.Suppress(0, "F"))
		if s.release("F", "f", "A", "cpus:1"); !hinted {
			s.expect("A -> S/s: cpus:1")
			continue
		}
		s.after(99*time.Millisecond, []string(nil)...)
		s.ok(s.a.Revive(s.now, "F"))
		s.expect("A -> F/f: cpus:1")
	}
}

// A program waits for both of its tasks before it asks for more. So its first rest is in vain.
func TestFreedRoomAlwaysRestsBesideLongTasks(t *testing.T) {
	s := keeping(t)
	s.agent("A", "cpus:6", "used=S/s/cpus:4", "used=F/f/cpus:2")
	s.framework("S", "s")
	s.framework("F", "f")
	s.hint("F", "f", 1, "cpus:1")
	s.ok(s.a.Suppress(0, "F"))

	s.release("F", "f", "A", "cpus:1")
	s.after(time.Second, "A -> S/s: cpus:1")
	s.accept("S", "A", "", 0)

	s.release("F", "f", "A", "cpus:1")
	s.after(99 * time.Millisecond)
	s.ok(s.a.Revive(s.now, "F"))
	s.expect("A -> F/f: cpus:1")
}

// A hint may still count a task that was launched. All room of tasks that end then must rest.
func TestFreedRoomRestsDespiteAnOldHint(t *testing.T) {
	s := keeping(t)
	s.agent("A", "cpus:6", "used=S/s/cpus:4", "used=F/f/cpus:2")
	s.framework("S", "s")
	s.framework("F", "f")
	s.hint("F", "f", 1, "cpus:1")
	s.together(func() {
		s.release("F", "f", "A", "cpus:1")
		s.release("F", "f", "A", "cpus:1")
	})
	s.expect("A -> F/f: cpus:1")
	s.hint("F", "f", 2, "cpus:1")
	s.expect("A -> F/f: cpus:1")
}

func TestBadShapesAreRefused(t *testing.T) {
	s := keeping(t)
	s.framework("F", "f")
	one := shape(1, "cpus:1")
	for _, bad := range [][]offer.Shape{
		{one, {Count: 1}}, {shape(-1, "cpus:1")}, {{Unit: one.Unit, Members: -1}}, {{Unit: one.Unit, Running: -1}},
		{one, one, one, one, one, one, one, one, one},
	} {
		require.ErrorIs(t, s.a.SetHint(0, "F", "f", &offer.Hint{Shapes: bad}), offer.ErrSpec)
	}
	one.Constraints = []offer.ConstraintGroup{{ReservedOnly: true}}
	require.ErrorIs(t, s.a.SetHint(0, "F", "f", &offer.Hint{Shapes: []offer.Shape{one}}), offer.ErrConstraint)
	const most = 1<<31 - 1
	s.shapes("F", "f", offer.Shape{Unit: one.Unit, Count: most, Members: most}, offer.Shape{Unit: one.Unit, Count: most, Running: most})
	s.agent("A", "cpus:2")
	s.expect("A -> F/f: cpus:2")
}

// A framework has a gang of two members, and small tasks that come after it. The gang gets both offers at once.
func ExampleShape() {
	a, _ := offer.New(offer.Config{Rules: offer.DefaultRules(offer.V2), AgentOrder: offer.OrderByName})
	for _, id := range []offer.AgentID{"a1", "a2"} {
		_ = a.AddAgent(0, offer.AgentSpec{ID: id, Total: resource.MustParse("cpus:5;mem:5120")})
	}
	_ = a.AddFramework(0, offer.FrameworkSpec{ID: "train", Roles: []role.Name{"ml"}})
	_ = a.SetHint(0, "train", "ml", &offer.Hint{Shapes: []offer.Shape{
		{Unit: resource.MustParse("cpus:4;mem:4096").Quantities(), Count: 2, Members: 2, Apart: true},
		{Unit: resource.MustParse("cpus:1;mem:512").Quantities(), Count: 100},
	}})
	var batch offer.Batch
	a.Poll(offer.Time(time.Second), &batch)
	for _, o := range batch.Offers {
		fmt.Println(o.Agent, o.Resources)
	}
	// Output:
	// a1 cpus:1; mem:512
	// a2 cpus:1; mem:512
	// a1 cpus:4; mem:4096
	// a2 cpus:4; mem:4096
}

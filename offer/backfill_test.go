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

// The tests of this file are about docs/large-tasks.md.

// Bob needs the whole machine, and Ann's task may run for another hour. Eve's short task starts meanwhile.
func ExampleAllocator_DescribeTask() {
	a, _ := offer.New(offer.Config{Rules: offer.DefaultRules(offer.V2)})
	machine, half := resource.MustParse("cpus:4"), resource.MustParse("cpus:2")
	_ = a.AddAgent(0, offer.AgentSpec{ID: "a1", Total: machine, Used: []offer.Use{{Framework: "ann", Role: "lab", Resources: half}}})
	ofAnn := offer.Allocation{Framework: "ann", Role: "lab", Agent: "a1"}
	_ = a.DescribeTask(0, offer.Task{Allocation: ofAnn, Resources: half, TimeLimit: time.Hour})

	var now offer.Time
	var batch offer.Batch
	ask := func(f offer.FrameworkID, needs resource.Resources, limit time.Duration) {
		_ = a.AddFramework(now, offer.FrameworkSpec{ID: f, Roles: []role.Name{"lab"}})
		_ = a.SetHint(now, f, "lab", &offer.Hint{Shapes: []offer.Shape{{Unit: needs.Quantities(), Count: 1, TimeLimit: limit}}})
		now = now.Add(time.Second)
		a.Poll(now, &batch)
	}
	ask("bob", machine, 0)
	ask("eve", half, 10*time.Minute)
	o := batch.Offers[0]
	fmt.Println(o.Framework, "borrows", o.Resources, "for", o.TimeLimit)
	fmt.Println("bob starts within", a.KeptRoom()[0].FreeIn)
	// Output:
	// eve borrows cpus:2 for 10m0s
	// bob starts within 59m58s
}

// timed returns a stand with agents of 4 cpus. On each, a task of S holds 3 until its time limit. L keeps room for one job, and B is about
// to ask for some.
func timed(t *testing.T, job offer.Shape, limits ...time.Duration) *stand {
	s := keeping(t, func(r *offer.Rules) { r.KeepWhole = 72 * time.Hour })
	s.together(func() {
		for i, limit := range limits {
			id := offer.AgentID(fmt.Sprint("A", i+1))
			s.agent(id, "cpus:4", "used=S/s/cpus:3")
			s.ok(s.a.DescribeTask(0, taskOf("S", "s", id, "cpus:3", 0, limit)))
		}
		s.framework("L", "l")
		s.framework("B", "b")
		s.hint("B", "b", 0, "cpus:1")
		s.ok(s.a.SetHint(0, "L", "l", &offer.Hint{Shapes: []offer.Shape{job}}))
	})
	s.after(time.Minute)
	return s
}

func taskOf(f offer.FrameworkID, r role.Name, g offer.AgentID, holds string, started offer.Time, limit time.Duration) offer.Task {
	return offer.Task{Allocation: offer.Allocation{Framework: f, Role: r, Agent: g}, Resources: resources(holds), Started: started, TimeLimit: limit}
}

func single(unit string) offer.Shape {
	return offer.Shape{Unit: resources(unit).Quantities(), Count: 1}
}

// borrow lets B ask for one cpu.
func (s *stand) borrow(limit time.Duration) {
	task := single("cpus:1")
	task.TimeLimit = limit
	s.ok(s.a.SetHint(s.now, "B", "b", &offer.Hint{Shapes: []offer.Shape{task}}))
}

func TestKeptRoomIsLentOnlyUntilItsJobCanStart(t *testing.T) {
	for _, limit := range []time.Duration{0, 59*time.Minute + 1} {
		s := timed(t, single("cpus:4"), time.Hour)
		s.borrow(limit)
		s.expect()
		kept := s.a.KeptRoom()
		require.Equal(t, 59*time.Minute, kept[0].FreeIn)
		require.Equal(t, 59*time.Minute, kept[1].BackfillLimit)

		s.borrow(kept[1].BackfillLimit)
		for _, s := range []*stand{{t: t, a: s.a.Fork(), now: s.now}, s} {
			s.expect("A1 -> B/b: cpus:1")
			o, _ := s.a.Outstanding(s.offers("B", "A1")[0])
			require.Equal(t, 59*time.Minute, o.TimeLimit)
		}
	}
}

func TestRoomThatTheJobWillNotNeedIsLentToAnyTask(t *testing.T) {
	s := timed(t, single("cpus:3"), time.Hour)
	s.borrow(0)
	s.expect("A1 -> B/b: cpus:1")
	o, _ := s.a.Outstanding(s.offers("B", "A1")[0])
	require.Zero(t, o.TimeLimit)
}

func TestRoomIsKeptWhereItIsFreeFirst(t *testing.T) {
	s := timed(t, single("cpus:4"), 0, 3*time.Hour, time.Hour, 2*time.Hour)
	require.Equal(t, []offer.AgentID{"A3"}, s.a.KeptRoom()[0].Agents)
}

func TestNoRoomIsKeptOrLentIntoMaintenance(t *testing.T) {
	job, down := single("cpus:4"), offer.Window{Start: offer.Time(30 * time.Minute), Duration: time.Minute}
	s := timed(t, job, time.Hour)
	s.ok(s.a.SetUnavailability(s.now, "A1", down))
	s.borrow(40 * time.Minute)
	s.expect()
	require.Equal(t, 29*time.Minute, s.a.KeptRoom()[1].BackfillLimit)
	s.borrow(29 * time.Minute)
	s.expect("A1 -> B/b: cpus:1")

	job.TimeLimit = time.Hour
	s = timed(t, job, 10*time.Minute, 20*time.Minute)
	s.ok(s.a.SetUnavailability(s.now, "A1", down))
	s.after(time.Minute)
	require.Equal(t, []offer.AgentID{"A2"}, s.a.KeptRoom()[0].Agents)
	s.ok(s.a.SetUnavailability(s.now, "A2", down))
	s.after(5 * time.Minute)
	require.Contains(t, s.a.KeptRoom()[0].WhyNot, "maintenance")
}

// A borrower may overrun its limit, or accept so late that its limit reaches beyond the job's start.
func TestWhoHoldsLentRoomTooLongBorrowsNoMore(t *testing.T) {
	for _, x := range []struct {
		answers, runs time.Duration
		again         []string
	}{{0, 10 * time.Minute, []string{"A1 -> B/b: cpus:1"}}, {0, 20 * time.Minute, nil}, {50 * time.Minute, time.Minute, nil}} {
		s := timed(t, single("cpus:4"), time.Hour)
		s.borrow(10 * time.Minute)
		s.after(x.answers, "A1 -> B/b: cpus:1")
		s.accept("B", "A1", "", 0)
		task := taskOf("B", "b", "A1", "cpus:1", s.now, 10*time.Minute)
		s.ok(s.a.DescribeTask(s.now, task))
		s.now = s.now.Add(x.runs)
		s.ok(s.a.ReleaseTask(s.now, task))
		s.borrow(time.Minute)
		s.after(time.Second, x.again...)
	}
}

func TestWrongDescriptionsDoNoHarm(t *testing.T) {
	s := timed(t, single("cpus:4"), time.Hour)
	require.ErrorIs(t, s.a.DescribeTask(0, taskOf("S", "s", "A9", "cpus:1", 0, 1)), offer.ErrUnknownAgent)
	require.ErrorIs(t, s.a.DescribeTask(0, taskOf("S", "s", "A1", "cpus:4", 0, 1)), offer.ErrNotHeld)
	require.ErrorIs(t, s.a.ReleaseTask(0, taskOf("S", "s", "A1", "cpus:1", 0, -1)), offer.ErrSpec)
	for _, at := range []offer.Time{-1 << 63, 0, 1<<63 - 1} {
		s.ok(s.a.DescribeTask(0, taskOf("S", "s", "A1", "cpus:3", at, 1<<63-1)))
		s.expect()
	}
	s.release("S", "s", "A1", "cpus:3")
	s.expect("A1 -> L/l: cpus:4")
}

func TestOnlyHintedTasksThatEndArePacked(t *testing.T) {
	for _, who := range []string{"tasks", "services", "no hints", "no rule"} {
		rules := offer.DefaultRules(offer.V2)
		rules.PackTasks = who != "no rule"
		a, err := offer.New(offer.Config{Rules: rules})
		require.NoError(t, err)
		s, used := &stand{t: t, a: a}, map[offer.AgentID]bool{}
		for i := range 8 {
			s.agent(offer.AgentID(fmt.Sprint("A", i)), "cpus:8")
		}
		s.framework("idle", "i")
		s.hint("idle", "i", 0, "cpus:1")
		s.framework("F", "f")
		for range 8 {
			if task := single("cpus:1"); who != "no hints" {
				task.Service = who == "services"
				s.ok(a.SetHint(s.now, "F", "f", &offer.Hint{Shapes: []offer.Shape{task}}))
			}
			var out offer.Batch
			s.now = s.now.Add(time.Second)
			a.Poll(s.now, &out)
			used[out.Offers[0].Agent] = true
			s.accept("F", out.Offers[0].Agent, "cpus:1", 0)
			for _, o := range out.Offers[1:] {
				s.ok(a.Withdraw(s.now, o.ID))
			}
		}
		require.Equal(t, who == "tasks", len(used) == 1, "%s use %d agents", who, len(used))
	}
}

// A scheduler that crashes on each offer must not drain the agent again and again.
func TestOnlyTheFirstLostOfferIsExcused(t *testing.T) {
	s := timed(t, single("cpus:4"), time.Hour)
	for _, kept := range []int{1, 0} {
		s.release("S", "s", "A1", "cpus:3")
		s.expect("A1 -> L/l: cpus:4")
		s.ok(s.a.SetFrameworkActive(s.now, "L", false))
		s.ok(s.a.RemoveAgent(s.now, "A1"))
		s.agent("A1", "cpus:4", "used=S/s/cpus:3")
		s.expect()
		s.ok(s.a.SetFrameworkActive(s.now, "L", true))
		s.expect()
		require.Len(t, s.a.KeptRoom()[0].Agents, kept)
	}
}

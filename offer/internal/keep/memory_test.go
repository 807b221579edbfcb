package keep_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// changingSite is a full cluster on which Bob has a backlog, and Ann has none. So the fair shares follow her demand.
type changingSite struct {
	*offer.Allocator
	now      offer.Time
	random   *rand.Rand
	waiting  map[offer.FrameworkID]int
	running  []offer.Allocation
	launches []offer.Allocation
	out      offer.Batch
}

var changingTask = resource.MustParse("cpus:2")

func newChangingSite(t testing.TB, cfg offer.Config) *changingSite {
	base := newSite(t, cfg)
	base.addAgents(50)
	base.addUser("ann", changingTask, nil)
	base.addUser("bob", changingTask, nil)

	s := &changingSite{Allocator: base.Allocator, random: base.random, waiting: map[offer.FrameworkID]int{}}
	s.submit("ann", 50)
	s.submit("bob", 300)
	s.pass(10 * time.Second)
	require.Len(t, s.running, 200)
	return s
}

// check is for code that runs on other goroutines, or whose allocations are counted.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func (s *changingSite) submit(user offer.FrameworkID, tasks int) {
	s.waiting[user] += tasks
	check(s.SetHint(s.now, user, role.Name(user), &offer.Hint{Unit: changingTask.Quantities(), Count: s.waiting[user]}))
}

func (s *changingSite) pass(d time.Duration) {
	end := s.now.Add(d)
	for at, ok := s.NextDeadline(); ok && at <= end; at, ok = s.NextDeadline() {
		s.now = max(s.now, at)
		s.out.Reset()
		s.Poll(s.now, &s.out)

		for _, o := range s.out.Offers {
			s.launch(o)
		}
	}
	s.now = end
}

func (s *changingSite) launch(o offer.Offer) {
	at := offer.Allocation{Framework: o.Framework, Role: o.Role, Agent: o.Agent}

	var reply offer.Reply
	tasks := min(s.waiting[o.Framework], int(o.Resources.Quantity("cpus")/changingTask.Quantity("cpus")))
	for range tasks {
		reply.Used = reply.Used.Add(changingTask)
		s.running = append(s.running, at)
		s.launches = append(s.launches, at)
	}

	_, err := s.Answer(s.now, reply, o.ID)
	check(err)
	s.submit(o.Framework, -tasks)
}

// replace ends so many random tasks. A quarter of the new ones are Ann's.
func (s *changingSite) replace(tasks int) {
	for range tasks {
		s.submit([]offer.FrameworkID{"ann", "bob", "bob", "bob"}[s.random.IntN(4)], 1)

		at, last := s.random.IntN(len(s.running)), len(s.running)-1
		check(s.ReleaseTask(s.now, offer.Task{Allocation: s.running[at], Resources: changingTask}))
		s.running[at] = s.running[last]
		s.running = s.running[:last]

		s.pass(3 * time.Second)
	}
}

func (s *changingSite) fork() *changingSite {
	return &changingSite{
		Allocator: s.Fork(),
		now:       s.now,
		random:    rand.New(rand.NewPCG(1, 1)),
		waiting:   map[offer.FrameworkID]int{"ann": s.waiting["ann"], "bob": s.waiting["bob"]},
		running:   append([]offer.Allocation(nil), s.running...),
	}
}

func BenchmarkChangingDemand(b *testing.B) {
	s := newChangingSite(b, v2())
	b.ReportAllocs()
	for b.Loop() {
		s.replace(1)
	}
}

func TestChangingDemandAllocatesLittleForEachTask(t *testing.T) {
	for halfLife, most := range map[time.Duration]float64{0: 110, time.Hour: 120} {
		cfg := v2()
		cfg.Rules.HalfLife = halfLife
		s := newChangingSite(t, cfg)
		s.replace(20)

		const tasks = 100
		perTask := testing.AllocsPerRun(1, func() { s.replace(tasks) }) / tasks
		t.Logf("half-life %v: %.0f allocations for each task", halfLife, perTask)
		if perTask > most {
			t.Errorf("want at most %.0f", most)
		}
	}
}

// The race detector finds memory that the copies share. Without it, shared records of past use still show.
func TestForksShareNoMemory(t *testing.T) {
	cfg := v2()
	cfg.Rules.HalfLife = time.Minute
	original := newChangingSite(t, cfg)
	original.replace(10)

	sites := []*changingSite{original, original.fork(), original.fork()}
	original.random, original.launches = rand.New(rand.NewPCG(1, 1)), nil
	idle := original.fork()
	past := idle.PastUse(idle.now)

	var group sync.WaitGroup
	for _, s := range sites {
		group.Go(func() { s.replace(50) })
	}
	group.Wait()

	require.Equal(t, past, idle.PastUse(idle.now))
	for _, s := range sites {
		require.NoError(t, s.Check())
		require.Len(t, s.launches, 50)
		require.Equal(t, original.launches, s.launches)
		require.Equal(t, original.PastUse(s.now), s.PastUse(s.now))
	}
}

func TestTheMemoryOfALargeModelIsFreed(t *testing.T) {
	const users = 1000
	s := newSite(t, v2())
	for i := range users {
		s.addUser(role.Name(fmt.Sprint("user", i)), changingTask, nil)
	}

	before := liveHeap()
	s.pollAt(time.Second)
	require.Positive(t, s.keeper.LastTargets())
	require.Less(t, liveHeap()-before, 1000*users, "bytes")
	runtime.KeepAlive(s)
}

func liveHeap() int {
	runtime.GC()

	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

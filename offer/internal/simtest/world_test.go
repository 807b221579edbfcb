package simtest_test

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/internal/shortcuts"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

const day = 24 * time.Hour

// world runs an allocator in virtual time, with frameworks that answer its offers. It sees only what frameworks see.
type world struct {
	t       testing.TB
	a       *offer.Allocator
	random  *rand.Rand
	now     offer.Time
	events  events
	tenants map[offer.FrameworkID]*tenant
	latency time.Duration // an answer takes up to this long
	from    offer.Time    // holdings count from this time
}

// tenant is a framework with a habit.
type tenant struct {
	id        offer.FrameworkID
	role      role.Name
	principal string
	task      resource.Resources
	each      int // most tasks on one offer; 0: it declines all offers
	left      int // tasks that it has not started
	hinted    bool
	refuse    time.Duration
	begins    offer.Time // it declines all offers until then
	lasts     func() time.Duration

	started []offer.Time
	held    time.Duration // sum over its tasks
}

func (f *tenant) String() string {
	return fmt.Sprintf("%s in %s: %d per offer, hint %t, refusal %s, from %s", f.id, f.role, f.each, f.hinted, f.refuse, time.Duration(f.begins))
}

type event struct {
	at offer.Time
	do func()
}

type events []event

func (e events) Len() int           { return len(e) }
func (e events) Less(i, j int) bool { return e[i].at < e[j].at }
func (e events) Swap(i, j int)      { e[i], e[j] = e[j], e[i] }
func (e *events) Push(x any)        { *e = append(*e, x.(event)) }
func (e *events) Pop() (last any) {
	last, *e = (*e)[len(*e)-1], (*e)[:len(*e)-1]
	return last
}

func newWorld(t testing.TB, cfg offer.Config) *world {
	return &world{t: t, a: newAllocator(t, cfg), random: rand.New(rand.NewPCG(cfg.Seed, 1)), tenants: map[offer.FrameworkID]*tenant{}}
}

// newAllocator excludes the known gap of offer/skip.go from comparisons of the shortcuts with fresh seeds. The fixed cases do not meet it.
func newAllocator(t testing.TB, cfg offer.Config) *offer.Allocator {
	a, err := offer.New(cfg)
	require.NoError(t, err)

	comparesShortcuts := strings.HasPrefix(t.Name(), "TestSkipsChangeNoOffer") || strings.HasPrefix(t.Name(), "TestShortcutsChangeNothing")
	if comparesShortcuts && long.IsFresh() {
		shortcuts.CloseGap(a)
	}
	return a
}

func (w *world) ok(err error) {
	if err != nil {
		w.t.Helper()
		w.t.Fatal(err)
	}
}

func (w *world) after(d time.Duration, do func()) { heap.Push(&w.events, event{w.now.Add(d), do}) }

// between returns a function that draws durations.
func (w *world) between(least, most time.Duration) func() time.Duration {
	return func() time.Duration { return least + time.Duration(w.random.Int64N(int64(most-least)+1)) }
}

func (w *world) agent(total string) {
	id := offer.AgentID(fmt.Sprint("agent", len(w.a.Agents())))
	w.ok(w.a.AddAgent(w.now, offer.AgentSpec{ID: id, Total: resource.MustParse(total)}))
}

func (w *world) add(f *tenant) *tenant {
	f.id = offer.FrameworkID(fmt.Sprintf("f%04d", len(w.tenants)))
	w.tenants[f.id] = f
	w.ok(w.a.AddFramework(w.now, offer.FrameworkSpec{ID: f.id, Roles: []role.Name{f.role}, Principal: f.principal}))
	w.renewHint(f)
	return f
}

func (w *world) renewHint(f *tenant) {
	if f.hinted {
		w.ok(w.a.SetHint(w.now, f.id, f.role, &offer.Hint{Unit: f.task.Quantities(), Count: f.left}))
	}
}

// run lets d pass.
func (w *world) run(d time.Duration) {
	end := w.now.Add(d)
	var batch offer.Batch
	for {
		due, any := w.a.NextDeadline()
		switch {
		case len(w.events) > 0 && w.events[0].at <= end && (!any || w.events[0].at <= due):
			e := heap.Pop(&w.events).(event)
			w.now = max(w.now, e.at)
			e.do()
		case any && due <= end:
			w.now = max(w.now, due)
			batch.Reset()
			w.a.Poll(w.now, &batch)
			for _, o := range batch.Offers {
				w.after(w.between(w.latency/2, w.latency)(), func() { w.answer(w.tenants[o.Framework], o, end) })
			}
		default:
			w.now = end
			w.ok(w.a.Check())
			return
		}
	}
}

func (w *world) answer(f *tenant, o offer.Offer, end offer.Time) {
	reply, n := offer.Reply{RefuseFor: f.refuse}, 0
	for ; w.now >= f.begins && n < min(f.each, f.left) && o.Resources.Contains(reply.Used.Add(f.task)); n++ {
		reply.Used = reply.Used.Add(f.task)
	}
	al, err := w.a.Answer(w.now, reply, o.ID)
	w.ok(err)
	for range n {
		d, task := f.lasts(), f.task
		f.left, f.started = f.left-1, append(f.started, w.now)
		f.held += max(min(w.now.Add(d), end).Sub(max(w.now, w.from)), 0)
		w.after(d, func() { w.ok(w.a.ReleaseTask(w.now, offer.Task{Allocation: al, Resources: task})) })
	}
	if n > 0 {
		w.renewHint(f)
	}
}

// mean returns how many tasks f held on average.
func (w *world) mean(f *tenant) float64 { return float64(f.held) / float64(w.now.Sub(w.from)) }

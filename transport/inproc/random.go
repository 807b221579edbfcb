package inproc

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
)

// Targets limits the faults that [RandomSchedule] draws.
type Targets struct {
	Masters    []msg.Node
	Agents     []msg.Node
	Schedulers []msg.Node
	Kinds      []Kind        // empty: those of Kinds(); a kind that is listed twice is drawn twice as often
	Over       time.Duration // the time in which faults begin
}

// RandomSchedule draws n faults. Equal seeds and targets give equal schedules. Most faults are short; some last longer than the
// pings (75 s), and some longer than an agent's time to return (10 min). A master is down, or a clock ahead, for
// a few minutes at most. It draws only faults that have a target, and returns none if no kind has one.
func RandomSchedule(seed uint64, n int, t Targets) Schedule {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 0xfa017)), Targets: t}
	if len(g.Kinds) == 0 {
		g.Kinds = Kinds()
	}
	s := make(Schedule, 0, max(n, 0))
	for misses := 0; len(s) < n && misses < maxMisses; {
		g.missed = false
		f := g.fault()
		if g.missed {
			misses++
		} else {
			s, misses = append(s, f), 0
		}
	}
	s.sort()
	return s
}

// maxMisses is the number of faults in a row without a target after which RandomSchedule gives up.
const maxMisses = 10_000

type generator struct {
	rng    *rand.Rand
	missed bool // the latest fault needs a node of an empty list
	Targets
}

func (g *generator) fault() Fault {
	f := Fault{At: g.within(g.Over), Kind: pick(g, g.Kinds)}
	u := uses[f.Kind]
	if u.nodes == 2 {
		f.A, f.B = g.between()
	}
	if f.Kind == Snip && g.rng.IntN(2) == 0 {
		f.A = pick(g, g.Agents)
		f.B = f.A + "/*"
	}
	if u.number {
		f.Number = 1 + g.rng.IntN(4)
	}
	if u.lasts {
		f.For = g.length()
	}
	switch f.Kind {
	case Kill:
		f.A = g.mortal()
		if slices.Contains(g.Masters, f.A) {
			f.For = g.within(2 * time.Minute)
		}
	case Pause:
		f.A = g.sleeper()
		if slices.Contains(g.Masters, f.A) {
			f.For = g.within(3 * time.Minute)
		}
	case Destroy, KillExecutor, Reboot, StopAgent, Unkillable:
		f.A = pick(g, g.Agents)
	case Maintenance:
		f.A = pick(g, g.Agents)
		f.By = 2*time.Minute + g.within(8*time.Minute)
	case Clock:
		f.A, f.By = g.mortal(), g.within(4*time.Minute)
	case Blind:
		f.A = pick(g, g.Agents)
		if g.rng.IntN(2) == 0 {
			g.missed = false
			f.A = pick(g, g.Schedulers)
		}
	case Slow:
		f.By = g.within(15 * time.Second)
	case RecordSlow, RecordLate:
		f.A, f.By, f.For = pick(g, g.Agents), g.within(10*time.Second), g.within(time.Minute)
	case RecordLost, RecordRefused, RecordUnsure:
		f.A, f.For = pick(g, g.Agents), g.within(time.Minute)
	case CommitSlow, CommitLate:
		f.By, f.For = g.within(30*time.Second), g.within(time.Minute)
	case CommitLost, CommitRefused, CommitUnsure:
		f.For = g.within(time.Minute)
	}
	return f
}

// between draws two nodes that exchange messages, in either order.
func (g *generator) between() (a, b msg.Node) {
	switch g.rng.IntN(6) {
	case 0, 1:
		a, b = pick(g, g.Schedulers), pick(g, g.Masters)
	case 2:
		a = pick(g, g.Agents)
		b = a + "/*"
	default:
		a, b = pick(g, g.Agents), pick(g, g.Masters)
	}
	if g.rng.IntN(2) == 0 {
		a, b = b, a
	}
	return a, b
}

// mortal draws a node for a kill or a clock leap.
func (g *generator) mortal() msg.Node {
	switch g.rng.IntN(4) {
	case 0:
		return pick(g, g.Masters)
	case 1:
		return pick(g, g.Schedulers)
	}
	return pick(g, g.Agents)
}

// sleeper draws a node for a pause. Half of them are masters, because a master's timeouts affect everybody.
func (g *generator) sleeper() msg.Node {
	return pick(g, pick(g, [][]msg.Node{g.Masters, g.Masters, g.Agents, g.Schedulers}))
}

// length draws the duration of a fault.
func (g *generator) length() time.Duration {
	switch g.rng.IntN(6) {
	case 0:
		return 0
	case 1:
		return g.within(2 * time.Second)
	case 2, 3:
		return g.within(time.Minute)
	case 4:
		return time.Minute + g.within(4*time.Minute)
	}
	return 9*time.Minute + g.within(6*time.Minute)
}

// within draws a duration up to d, in milliseconds.
func (g *generator) within(d time.Duration) time.Duration {
	return time.Duration(g.rng.Int64N(int64(max(d, 0)/time.Millisecond)+1)) * time.Millisecond
}

func pick[T any](g *generator, list []T) T {
	if len(list) == 0 {
		g.missed = true
		return *new(T)
	}
	return list[g.rng.IntN(len(list))]
}

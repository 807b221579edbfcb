package simulate

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/inproc"
)

// usage: the stored use of the cluster is what tasks have really held, apart from crashes and late news (docs/cluster/usage.md). Each write
// must add, for every user and role:
//
//   - At least what processes have held on the leader's agents. After a failover that includes the time since the last write, for
//     processes that still run when their agent returns.
//   - At most the time from each launch until the news of its end has reached the leader, and no time that is stored already.
//
// Without faults the sums must be what processes have held, apart from the time that messages take.
type usage struct {
	nothing
	w       *world
	rng     *rand.Rand
	jobs    map[msg.Holder]*job
	terms   map[msg.Node]*term
	ahead   map[msg.Node]time.Duration // of each clock
	crashed map[msg.Node]offer.Time    // when each agent ended last
	faults  []inproc.Fault             // the active ones that affect writes

	data    map[string][]byte            // the store
	writer  *term                        // it has fenced all others
	stored  sums                         // what data says
	until   offer.Time                   // of the last write, on the writer's clock
	awaited map[offer.AgentID]offer.Time // earlier times for agents that had not returned to that writer

	held, slack sums // of the whole run: what processes have held, and how much the store may differ without faults
}

// job is a task or an executor that a master has launched, or the capacity of an agent.
type job struct {
	rows     []string // in which it counts
	size     [len(counted)]float64
	agent    offer.AgentID
	executor msg.ExecutorID
	launched offer.Time
	ran      span // of its processes; zero: it has not begun
	survived bool // a process of its executor has survived SIGKILL
}

var counted = [...]string{"cpus", "gpus", "mem"}

func newJob(r resource.Resources, rows ...string) *job {
	j := &job{rows: rows}
	for i, name := range counted {
		j.size[i] = r.Quantity(name).Float()
	}
	return j
}

// span is a time on the cluster's clock.
type span struct{ from, to offer.Time }

// endless is the end of a span that goes on.
const endless = offer.Time(math.MaxInt64)

func (s span) within(o span) span { return span{max(s.from, o.from), min(s.to, o.to)} }

func (s span) length() time.Duration { return max(s.to, s.from).Sub(s.from) }

// sums has resources multiplied by seconds, for rows such as "user ann".
type sums map[string][len(counted)]float64

func (s sums) add(j *job, d time.Duration) {
	for _, row := range j.rows {
		sum := s[row]
		for i := range sum {
			sum[i] += j.size[i] * d.Seconds()
		}
		s[row] = sum
	}
}

const (
	capacityRow = "the agents"
	// messageTime is the most that the messages about a launch and an end take without faults.
	messageTime = 50 * time.Millisecond
	rounding    = 1e-3
)

func newUsage(w *world) *usage {
	return &usage{w: w, rng: rand.New(rand.NewPCG(w.plan.Seed, 0xb00c)), jobs: map[msg.Holder]*job{}, terms: map[msg.Node]*term{},
		ahead: map[msg.Node]time.Duration{}, crashed: map[msg.Node]offer.Time{}, data: map[string][]byte{}, stored: sums{}, held: sums{},
		slack: sums{}}
}

func (*usage) name() string { return "use counted wrongly" }

// takes and frees are called when processes really begin and end.
func (x *usage) takes(u spaceUse) {
	if j := x.jobs[u.holder()]; j != nil {
		j.ran = span{x.w.c.Now(), endless}
		if x.w.plan.Lend > 0 { // it may have waited for borrowers to stop
			x.slack.add(j, j.ran.from.Sub(j.launched))
		}
	}
}

func (x *usage) frees(u spaceUse) {
	j := x.jobs[u.holder()]
	if j == nil {
		return
	}
	j.ran.to = x.w.c.Now()
	x.held.add(j, j.ran.length())
	if u.by.slow {
		x.slack.add(j, shutdownGrace)
	}
	if x.w.tenant(u.by.info.Framework.Name).spec.Explicit { // the news of its end waits until its start is acknowledged
		x.slack.add(j, max(ackDelay-j.ran.length(), 0))
	}
}

// survives is called when a process of an executor has survived SIGKILL. The agent cannot tell to which of its tasks it belongs.
func (x *usage) survives(p *player) {
	for h, j := range x.jobs { // any order: each changes only itself
		j.survived = j.survived || h.Framework == p.info.Framework.ID && j.executor == p.info.Executor.ID
	}
}

func (x *usage) fault(f inproc.Fault, begins bool) {
	switch at := slices.Index(x.faults, f); {
	case f.Kind == inproc.Clock:
		x.ahead[f.A] += f.By
	case !begins && at >= 0:
		x.faults = slices.Delete(x.faults, at, at+1)
	case f.Kind == inproc.Pause || strings.HasPrefix(string(f.Kind), "commit-"):
		x.faults = append(x.faults, f)
	}
}

// bounds returns the least and the most that the store may have after a write of t now.
func (x *usage) bounds(t *term) (least, most sums) {
	least, most = maps.Clone(x.stored), maps.Clone(x.stored)
	now, leap := x.w.c.Now(), x.ahead[t.node]-t.ahead
	unstored := span{max(t.wrote, x.until.Add(-t.ahead)), now}
	for _, b := range t.beliefs {
		most.add(b.job, b.within(unstored).length()+leap)
	}
	for _, v := range t.stays {
		sure := v.within(unstored).within(span{0, t.replaced})
		least.add(v.capacity, sure.length())
		most.add(v.capacity, v.within(unstored).length()+leap)
		for _, j := range x.jobs { // any order: it only adds
			if j.agent == v.agent {
				least.add(j, sure.within(j.ran).length())
			}
		}
		if v.gap != nil && x.storedUntil(v.agent) > 0 {
			x.addGap(v, least, most)
		}
	}
	return least, most
}

func (x *usage) storedUntil(a offer.AgentID) offer.Time {
	if until, ok := x.awaited[a]; ok {
		return until
	}
	return x.until
}

// addGap adds the time between the last write for an agent and its return to a new leader.
func (x *usage) addGap(v *stay, least, most sums) {
	gap := span{x.storedUntil(v.agent).Add(-v.gap.ahead), v.from}
	least.add(v.capacity, gap.length())
	most.add(v.capacity, gap.length())
	for h, j := range x.jobs { // any order: it only adds
		earliest, latest := j.launched.Add(-x.ahead[v.node]), j.ran.from.Add(v.gap.delay)
		if h.Task == "" || j.survived || x.crashed[v.node] >= j.launched { // the agent may not know its age
			earliest, latest = gap.from, max(latest, v.from.Add(-time.Hour))
		}
		if v.gap.reported[h] {
			most.add(j, gap.within(span{earliest, endless}).length())
		}
		if j.agent == v.agent && j.ran.to > v.from {
			least.add(j, gap.within(span{latest, endless}).length())
		}
	}
}

// written checks a write that has reached the store, or that a meter has left out because nothing has changed.
func (x *usage) written(t *term, changed bool) error {
	least, most := x.bounds(t)
	before, now := x.stored, x.w.c.Now()
	x.stored = x.read()
	awaited := map[offer.AgentID]offer.Time{}
	for a := range t.awaited { // any order: it fills a map
		awaited[a] = x.storedUntil(a)
	}
	if changed {
		x.until, x.awaited = max(x.until, x.clock(t)), awaited
	}
	t.forgetPast(now, x.ahead[t.node])
	maps.DeleteFunc(x.jobs, func(_ msg.Holder, j *job) bool { return max(j.launched, j.ran.to) < now.Add(-2*time.Hour) })
	for _, row := range slices.Concat(slices.Sorted(maps.Keys(least)), slices.Sorted(maps.Keys(x.stored))) {
		for i, is := range x.stored[row] {
			was := before[row][i]
			if is < least[row][i]-rounding || is > most[row][i]+rounding {
				return fmt.Errorf("%s adds %.2f seconds of %s for %s; it must be %.2f to %.2f",
					t.node, is-was, counted[i], row, least[row][i]-was, most[row][i]-was)
			}
		}
	}
	return nil
}

func (x *usage) over() error {
	if t := x.terms[x.w.election.Leader()]; t != nil {
		x.write(t)
	}
	if len(x.w.plan.Faults) > 0 {
		return nil
	}
	for _, row := range slices.Sorted(maps.Keys(x.held)) {
		for i, held := range x.held[row] {
			if is := x.stored[row][i]; math.Abs(is-held) > x.slack[row][i]+rounding {
				return fmt.Errorf("without faults, %s has held %.2f seconds of %s, but the store has %.2f", row, held, counted[i], is)
			}
		}
	}
	return nil
}

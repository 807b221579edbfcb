package keep

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

const noon = 12 * time.Hour

// noonBooks have some free room on every agent.
type noonBooks struct {
	openBooks
	agents int
}

func (noonBooks) Now() time.Duration { return noon }
func (noonBooks) HasCosts() bool     { return false }
func (b noonBooks) Cluster() Cluster { return Cluster{Roomy: amount.Set{1<<b.agents - 1}} }

func cpusOnly(n int64) *amount.Bundle { return &amount.Bundle{All: ofCPUs(n)} }

// waitingSince11 adds a client with one shape.
func waitingSince11(k *Keeper, cpus int64, kind Kind) *shape {
	kind.Members, kind.Apart = max(kind.Members, 1), kind.Members > 1
	c := &client{index: int32(len(k.clients)), answerBy: never}
	c.shapes = []*shape{{Shape: Shape{Kind: &kind}, client: c, unit: ofCPUs(cpus), since: noon - time.Hour}}
	k.clients = append(k.clients, c)
	return c.shapes[0]
}

// keptUntil1 returns the backfill of agents with 8 cpus. Half are free, and time limits free the others in an hour. The first agents are kept
// for one job.
func keptUntil1(agents int, cpus int64, kind Kind) *Backfill {
	k := New(Config{MostIdle: noon}, Allocator{Books: noonBooks{agents: agents}})
	s := waitingSince11(k, cpus, kind)
	for i := range agents {
		g := &agent{Agent: Agent{Total: cpusOnly(8), Offerable: true}, index: int32(i), free: cpusOnly(4)}
		g.addEnd(end{at: noon + time.Hour, holds: cpusOnly(4)})
		if i < s.Members {
			g.claim = &claim{shape: s, agent: g, tasks: 1}
			s.kept++
		}
		k.agents = append(k.agents, g)
	}
	return k.newBackfill()
}

// start backfills one job as a cycle does, and returns its agents, or nil.
func start(b *Backfill, cpus int64, kind Kind) (on []int32) {
	s := waitingSince11(b.k, cpus, kind)
	offered := b.Lend(s.client.index, 0, func(l *Loan) bool {
		for g := range l.Agents() {
			if len(on) < s.Members && l.Add(g, cpusOnly(cpus)) {
				on = append(on, g)
			}
		}
		return len(on) == s.Members
	})
	if !offered {
		return nil
	}
	for _, i := range on {
		g := b.k.agents[i]
		g.free = &amount.Bundle{All: amount.Less(&g.free.All, &s.unit)}
		if s.TimeLimit > 0 {
			g.addEnd(end{noon + s.TimeLimit, cpusOnly(cpus), openOffer})
		}
	}
	return on
}

func TestLoansDelayNoKeptJob(t *testing.T) {
	type try struct {
		cpus int64
		kind Kind
		want []int32
	}
	endless, pair, short := Kind{}, Kind{Members: 2}, Kind{TimeLimit: time.Hour}
	first, second := []int32{0}, []int32{1}
	for name, x := range map[string]struct {
		kept  *Backfill
		tries []try
	}{
		"a job must end in time":       {keptUntil1(1, 8, endless), []try{{1, endless, nil}, {1, Kind{TimeLimit: time.Hour + 1}, nil}, {1, short, first}}},
		"it must fit now":              {keptUntil1(1, 8, endless), []try{{5, short, nil}, {3, short, first}, {2, short, nil}}},
		"unneeded room needs no limit": {keptUntil1(1, 6, endless), []try{{3, endless, nil}, {2, endless, first}, {1, endless, nil}, {2, short, first}}},
		"a fixed port may be needed":   {keptUntil1(1, 6, Kind{Tokens: []string{"/80"}}), []try{{1, endless, nil}, {1, short, first}}},
		"a gang has no spare agent":    {keptUntil1(2, 8, pair), []try{{4, endless, nil}}},
		"a spare agent counts once":    {keptUntil1(3, 8, pair), []try{{4, endless, first}, {4, endless, nil}, {4, short, second}}},
		"two count twice":              {keptUntil1(4, 8, pair), []try{{4, endless, first}, {4, endless, second}}},
		"a failed loan spends nothing": {keptUntil1(3, 8, pair), []try{{4, Kind{Members: 3}, nil}, {4, endless, first}}},
	} {
		for i, try := range x.tries {
			require.Equal(t, try.want, start(x.kept, try.cpus, try.kind), "%s: job %d", name, i)
		}
	}
}

func TestAnOverrunCountsForTheJobsThatWaited(t *testing.T) {
	for ago, trusted := range map[time.Duration]bool{time.Minute: false, 2 * time.Hour: true} {
		b := keptUntil1(1, 8, Kind{})
		b.k.users[User{}] = userRecord{overran: noon - ago}
		require.Equal(t, trusted, slices.Contains(start(b, 1, Kind{TimeLimit: time.Minute}), 0), "%v ago", ago)
	}
}

func TestALoanMustBeUsedInTime(t *testing.T) {
	b := keptUntil1(1, 8, Kind{})
	start(b, 1, Kind{TimeLimit: 45 * time.Minute})
	require.Equal(t, noon+15*time.Minute, b.k.clients[1].answerBy)
}

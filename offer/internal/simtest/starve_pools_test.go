package simtest_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/internal/shortcuts"
	"github.com/proffer-go/proffer/role"
)

// In these clusters, the team ml has a partition of its own. The other teams share the main partition, where prod has a guarantee.

// partitions describes such a cluster. The main partition has the first agents.
type partitions struct {
	main, ml   []int // the cpus of each agent
	guarantee  int   // of prod
	prodAlsoOn int   // prod may also use so many agents of ml
	webOnlyOn  int   // web may use only so many agents of the main partition; 0: all
}

func (p partitions) start(t *testing.T, seed uint64) *lab {
	places := map[offer.AgentID]int{}
	pools := offer.Ranking{Allow: func(r role.Name, g offer.Agent) bool {
		switch place := places[g.ID()]; r {
		case "ml":
			return place >= len(p.main)
		case "prod":
			return place < len(p.main)+p.prodAlsoOn
		case "web":
			return place < cmp.Or(p.webOnlyOn, len(p.main))
		default:
			return place < len(p.main)
		}
	}}

	l := rankedLab(t, offer.Config{Seed: seed, Policy: pools}, 0)
	for place, cpus := range slices.Concat(p.main, p.ml) {
		places[offer.AgentID(fmt.Sprint("agent", place))] = place
		l.agent(fmt.Sprintf("cpus:%d;mem:%d", cpus, 4096*cpus))
	}

	l.guarantee("prod", p.guarantee)
	return l
}

// backlogOf adds a team with a permanent backlog of jobs that take about a minute. The members of a gang end together.
func (l *lab) backlogOf(team role.Name, members, cpus int) *kind {
	k := l.jobs(endless, cpus, time.Minute)
	if members > 1 {
		k.members = members
		k.lasts = func() time.Duration { return time.Minute }
	}

	l.join("", team, k)
	return k
}

// requireGuaranteeIsFree checks that prod can start so many cpus at once.
func (l *lab) requireGuaranteeIsFree(cpus int, story ...any) {
	prod := l.jobs(cpus, 1, time.Hour)
	l.join("", "prod", prod)
	l.run(time.Second)
	require.Equal(l.t, cpus, prod.running, story...)
}

// The idle partition has much room beyond the guarantee, but neither the large tasks nor prod may use it.
func TestLargeTasksGetRoomBesideAnIdlePartition(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 5, 1)) {
		l := partitions{main: []int{8, 8, 8, 8}, ml: []int{16, 16}, guarantee: 4}.start(t, seed)
		small := l.backlogOf("small", 1, 1)
		l.run(time.Minute)
		large := l.backlogOf("large", 1, 8)
		l.run(3 * time.Minute)

		means := l.meanOf(5*time.Minute, small, large)
		require.Greater(t, means[0], 7., "seed %d", seed)
		require.Greater(t, means[1], .9, "seed %d", seed)
		l.requireGuaranteeIsFree(4, "seed %d", seed)
	}
}

// If the guarantee were held in the idle partition, both teams would be due 8 of 15 cpus. The small tasks would get theirs, and 3 cpus
// would idle for ever, for a second large task.
func TestNoRoomIsKeptInVainBesideAnIdlePartition(t *testing.T) {
	l := partitions{main: []int{4, 4, 4, 4}, ml: []int{4}, guarantee: 1}.start(t, 1)
	small := l.backlogOf("small", 1, 1)
	l.run(time.Minute)
	large := l.backlogOf("large", 1, 4)
	l.run(3 * time.Minute)

	means := l.meanOf(5*time.Minute, small, large)
	require.Greater(t, means[0]+4*means[1], 14.)
}

// The guarantee leaves 4 cpus, so the tasks of 2 and of 3 cpus exclude each other.
func TestTeamsTakeTurnsInWhatTheGuaranteeLeavesOfTheirPartition(t *testing.T) {
	l := partitions{main: []int{4, 4}, ml: []int{16}, guarantee: 4}.start(t, 1)
	small := l.backlogOf("small", 1, 2)
	l.run(time.Minute)
	large := l.backlogOf("large", 1, 3)
	l.run(3 * time.Minute)

	means := l.meanOf(10*time.Minute, small, large)
	require.Greater(t, means[0], .3)
	require.Greater(t, means[1], .3)
}

// The gang needs all agents. If the small tasks were due more than the 2 cpus beside it, they would keep an agent, and nothing would run.
func TestAGangAndSmallTasksDoNotWaitForEachOtherInAPartition(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 5, 1)) {
		l := partitions{main: []int{8, 8, 8, 8}, ml: []int{16}, guarantee: 6}.start(t, seed)
		small := l.backlogOf("small", 1, 1)
		l.backlogOf("ml", 1, 4)
		l.run(time.Minute)
		gang := l.backlogOf("large", 4, 6)
		l.run(3 * time.Minute)

		means := l.meanOf(10*time.Minute, small, gang)
		require.Greater(t, means[1], .5, "seed %d", seed)
		require.Greater(t, means[0]+6*means[1], 18., "seed %d", seed)
	}
}

// No room is kept beside the guarantee of a sibling. So the larger tasks get their turn only while the targets count that room too.
func TestSubRolesShareTheirPartitionBesideTheGuaranteeOfASibling(t *testing.T) {
	l := partitions{main: []int{4, 4}, ml: []int{16}}.start(t, 1)
	l.guarantee("dept", 3)
	l.guarantee("dept/prod", 3)
	l.backlogOf("dept/small", 1, 2)
	l.run(time.Minute)
	first, second := l.backlogOf("dept/first", 1, 3), l.backlogOf("dept/second", 1, 3)
	l.run(5 * time.Minute)

	means := l.meanOf(10*time.Minute, first, second)
	require.Greater(t, means[0]+means[1], .5)
}

// The gang needs 32 - 4 cpus.
func TestAGangGetsAllThatTheGuaranteeLeavesOfItsPartition(t *testing.T) {
	l := partitions{main: []int{16, 16}, ml: []int{16, 16}, guarantee: 4}.start(t, 1)
	l.backlogOf("small", 1, 1)
	l.run(time.Minute)

	gang := l.backlogOf("large", 2, 14)
	l.run(8 * time.Minute)
	require.NotEmpty(t, gang.starts)
}

// The gang needs the whole main partition. So the guarantee must move to the one agent of ml that prod may use, although that is busy.
func TestAGuaranteeMovesOutOfThePartitionOfAGang(t *testing.T) {
	l := partitions{main: []int{4, 4}, ml: []int{4, 16}, guarantee: 2, prodAlsoOn: 1}.start(t, 1)
	pinned := l.jobs(endless, 1, time.Minute)
	pinned.hosts = []offer.AgentID{"agent2"}
	l.join("", "ml", pinned)
	l.backlogOf("small", 1, 1)
	l.run(time.Minute)

	gang := l.backlogOf("large", 2, 4)
	l.run(8 * time.Minute)
	require.NotEmpty(t, gang.starts)
}

func TestAJobThatCanNeverStartIdlesNoPartition(t *testing.T) {
	for name, c := range map[string]struct {
		members, cpus  int
		prod, services int // cpus that are in use
		comesFirst     bool
	}{
		"a gang for all agents":       {members: 2, cpus: 8},
		"on empty agents":             {members: 2, cpus: 8, comesFirst: true},
		"a partly used guarantee":     {members: 2, cpus: 7, prod: 1},
		"a gang that services impede": {members: 2, cpus: 6, services: 2},
	} {
		t.Run(name, func(t *testing.T) {
			l := partitions{main: []int{8, 8}, ml: []int{8}, guarantee: 4}.start(t, 1)
			l.join("", "prod", l.jobs(c.prod, 1, day))
			services := l.jobs(c.services, 1, day)
			services.service = true
			l.join("", "web", services)
			l.run(time.Second)

			if c.comesFirst {
				l.backlogOf("large", c.members, c.cpus)
				l.run(time.Minute)
			}
			small := l.backlogOf("small", 1, 1)
			ml := l.backlogOf("ml", 1, 1)
			l.run(time.Minute)
			if !c.comesFirst {
				l.backlogOf("large", c.members, c.cpus)
			}

			means := l.meanOf(6*time.Minute, small, ml)
			require.InDelta(t, 16-4-c.services, means[0], .2)
			require.InDelta(t, 8, means[1], .2)
			require.Equal(t, "the guarantees of other roles leave too little for it", l.keptRoomOf("large").WhyNot)
		})
	}
}

// prod could hold its guarantee on either half of the main partition, which the pool of web divides. But the gang needs both halves.
func TestAJobThatCanNeverStartIdlesNoDividedPartition(t *testing.T) {
	l := partitions{main: []int{8, 8}, ml: []int{8}, guarantee: 4, webOnlyOn: 1}.start(t, 1)
	l.guarantee("web", 1)
	small := l.backlogOf("small", 1, 1)
	l.run(time.Minute)
	l.backlogOf("large", 2, 7)

	require.InDelta(t, 16-4-1, l.meanOf(6*time.Minute, small)[0], .2)
}

func (l *lab) keptRoomOf(team role.Name) offer.KeptRoom {
	list := l.a.KeptRoom()
	at := slices.IndexFunc(list, func(k offer.KeptRoom) bool { return k.Role == team })
	require.GreaterOrEqual(l.t, at, 0, "%s does not wait", team)
	return list[at]
}

// Room is kept beside the guarantee for only one job. That must not be the largest if it can never start.
func TestAJobThatCanNeverStartStarvesNoOtherLargeJob(t *testing.T) {
	l := partitions{main: []int{8, 8}, ml: []int{16}, guarantee: 4}.start(t, 1)
	l.backlogOf("small", 1, 1)
	l.backlogOf("gang", 2, 8)
	l.run(time.Minute)

	large := l.backlogOf("large", 1, 6)
	l.run(3 * time.Minute)
	require.Greater(t, l.meanOf(5*time.Minute, large)[0], .9)
}

// Nor must it be a larger job that waits in a partition without guarantees.
func TestAJobOfAnotherPartitionStarvesNoLargeJob(t *testing.T) {
	l := partitions{main: []int{8, 8}, ml: []int{16}, guarantee: 4}.start(t, 1)
	l.backlogOf("small", 1, 1)
	first := l.jobs(1, 1, time.Hour)
	first.limit = 2 * time.Hour
	l.join("ann", "ml", first)
	l.run(time.Second)
	l.join("bob", "ml", l.jobs(1, 16, time.Hour))
	l.run(5 * time.Minute)

	large := l.backlogOf("large", 1, 6)
	l.run(3 * time.Minute)
	require.Greater(t, l.meanOf(5*time.Minute, large)[0], .9)
}

func TestLargeTasksWithoutAHintGetRoomBesideAnIdlePartition(t *testing.T) {
	l := partitions{main: []int{8, 8}, ml: []int{16}, guarantee: 4}.start(t, 1)
	l.backlogOf("small", 1, 1)
	l.run(time.Minute)

	large := l.jobs(endless, 4, time.Minute)
	l.joinSilently("", "large", large)
	l.run(10 * time.Minute)
	require.Greater(t, l.meanOf(5*time.Minute, large)[0], .9)
}

// The large tasks of prod avoid the idle agent of their pool. That their own guarantee can be held there gives them no room.
func TestLargeTasksGetRoomBesideAgentsThatTheyAvoid(t *testing.T) {
	l := partitions{main: []int{8, 8}, ml: []int{16}, guarantee: 4, prodAlsoOn: 1}.start(t, 1)
	l.guarantee("web", 4)
	l.backlogOf("small", 1, 1)
	l.run(time.Minute)

	large := l.jobs(endless, 6, time.Minute)
	large.hosts = []offer.AgentID{"agent0", "agent1"}
	l.join("", "prod", large)
	l.run(3 * time.Minute)
	require.Greater(t, l.meanOf(5*time.Minute, large)[0], .9)
}

// Tasks of ml end after the last cycle, while room is kept beside the guarantee. Their room must count at once.
func TestExplainSeesThePresentRoomOfAnotherPartition(t *testing.T) {
	l := partitions{main: []int{8}, ml: []int{8}, guarantee: 2}.start(t, 1)
	l.join("", "small", l.jobs(endless, 1, day))
	own := l.join("", "ml", l.jobs(0, 1, day))
	l.run(time.Second)

	filler := offer.Allocation{Framework: own.id, Role: "ml", Agent: "agent1"}
	own.kinds[0].left = 8
	l.hint(own)
	l.join("", "large", l.jobs(1, 4, day))
	l.run(time.Minute)
	require.False(t, l.keptRoomOf("large").Unit.IsEmpty())
	require.Equal(t, 8, own.kinds[0].running)

	own.kinds[0].left = 3
	l.hint(own)
	l.run(time.Second)
	l.ok(l.a.ReleaseTask(l.now, offer.Task{Allocation: filler, Resources: cpusWithMem(3)}))

	verdict := l.a.Explain(own.id, "ml", "agent1")
	require.Equal(t, 3, cpusIn(verdict.Offer), verdict)

	l.run(time.Second)
	require.Zero(t, own.kinds[0].left)
}

// Check compares the keeper's sum of the room in other partitions with the agents.
func TestRoomOfAnotherPartitionFollowsEachChange(t *testing.T) {
	l := partitions{main: []int{8}, ml: []int{8, 8}, guarantee: 2}.start(t, 1)
	l.join("", "small", l.jobs(endless, 1, day))
	l.backlogOf("ml", 1, 3)
	l.run(time.Second)
	large := l.join("", "large", l.jobs(1, 4, day))

	choosy := offer.FrameworkSpec{
		ID: large.id, Roles: []role.Name{large.role}, Constraints: offer.Constraints{large.role: offer.Where(map[string]string{"rack": "none"})},
	}
	for _, change := range []func(){
		func() { l.agent("cpus:1;mem:4096") },
		func() { l.ok(l.a.SetAgentActive(l.now, "agent2", false)) },
		func() { l.guarantee("ml", 4) },
		func() { l.ok(l.a.UpdateFramework(l.now, choosy)) },
	} {
		l.run(10 * time.Second)
		kept := l.keptRoomOf("large")
		require.False(t, kept.Unit.IsEmpty(), kept.WhyNot)

		change()
		l.ok(l.a.Check())
	}
}

// The guarantee is held in the main partition, so it is no reason to keep short tasks out of the kept room of ml, even if prod may use that.
func TestBackfillGoesOnInAPartitionWithoutGuarantees(t *testing.T) {
	for shared := range 2 {
		l := partitions{main: []int{16}, ml: []int{8}, guarantee: 4, prodAlsoOn: shared}.start(t, 1)
		join := func(user string, cpus int, limit time.Duration) *kind {
			k := l.jobs(1, cpus, limit/2)
			k.limit = limit
			l.join(user, "ml", k)
			l.run(time.Second)
			return k
		}

		join("ann", 4, 4*time.Hour)
		join("bob", 8, time.Hour)
		l.run(30 * time.Minute)
		require.NotEmpty(t, l.keptRoomOf("ml").Agents)

		require.Equal(t, 1, join("eve", 1, time.Minute).running, "%d shared agents", shared)
	}
}

// The large job can never use the agents of ml, so none of its room is kept there.
func TestAnotherPartitionFillsWhileRoomIsKeptBesideTheGuarantee(t *testing.T) {
	l := partitions{main: []int{8}, ml: []int{2, 2, 2}, guarantee: 2}.start(t, 1)
	l.join("", "small", l.jobs(endless, 1, day))
	l.run(time.Second)
	l.join("", "large", l.jobs(1, 4, day))
	l.run(time.Minute)
	require.False(t, l.keptRoomOf("large").Unit.IsEmpty())

	own := l.jobs(6, 1, day)
	l.join("", "ml", own)
	l.run(time.Second)
	require.Equal(t, 6, own.running)
}

// A poolStory has a large job beside a permanent backlog of small tasks.
type poolStory struct {
	partitions
	members, cpus int // of the large job
	prodUses      int // cpus of its guarantee, for services
	cpusOfML      int // of each task in its backlog; 0: ml is idle
}

func newPoolStory(seed uint64) (s poolStory) {
	random := rand.New(rand.NewPCG(seed, 3))
	size := 4 << random.IntN(2)

	s.main = slices.Repeat([]int{size}, 2+random.IntN(3))
	s.ml = slices.Repeat([]int{8 << random.IntN(2)}, 1+random.IntN(2))
	s.guarantee = 1 + random.IntN(size)
	s.prodUses = random.IntN(2) * random.IntN(s.guarantee)
	s.members = 1 + random.IntN(2)*random.IntN(len(s.main))
	s.cpus = size - random.IntN(size/2+1)
	s.cpusOfML = []int{0, 0, 1, s.ml[0]}[random.IntN(4)]
	return s
}

// beyondGuarantee returns the cpus of the main partition that are not guaranteed.
func (s poolStory) beyondGuarantee() int { return len(s.main)*s.main[0] - s.guarantee }

// leastOfSmall returns the cpus that the team of small jobs must exceed beside a large job that fits. Ranking.Allow states the exception.
func (s poolStory) leastOfSmall() float64 {
	least := float64(s.beyondGuarantee()) / 16
	if rest := s.beyondGuarantee() - s.members*s.cpus; s.cpusOfML == 1 && rest > 0 {
		return min(least, .9*float64(rest))
	}
	return least
}

// A poolOutcome has the mean cpus of each team.
type poolOutcome struct {
	small, large, ml float64
	jobFits          bool // beside the guarantee and the services
}

func (s poolStory) play(t *testing.T, seed uint64, skips bool) poolOutcome {
	l := s.start(t, seed)
	if !skips {
		shortcuts.Disable(l.a)
	}

	prod := l.jobs(s.prodUses, 1, day)
	prod.service = true
	l.join("", "prod", prod)
	l.run(time.Second)

	tooFull := func(busy int) bool { return busy+s.cpus > s.main[0] }
	roomy := slices.DeleteFunc(l.busyAgents()[:len(s.main)], tooFull)
	fits := len(roomy) >= s.members && s.members*s.cpus <= s.beyondGuarantee()

	small, ml := l.backlogOf("small", 1, 1), &kind{}
	if s.cpusOfML > 0 {
		ml = l.backlogOf("ml", 1, s.cpusOfML)
	}
	l.run(time.Minute)

	large := l.backlogOf("large", s.members, s.cpus)
	l.run(3 * time.Minute)
	means := l.meanOf(15*time.Minute, small, large, ml)

	l.requireGuaranteeIsFree(s.guarantee-s.prodUses, "seed %d: %+v", seed, s)
	return poolOutcome{small: means[0], large: means[1] * float64(s.cpus), ml: means[2] * float64(s.cpusOfML), jobFits: fits}
}

func TestNoTeamStarvesBesidePoolsAndAGuarantee(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 100, 2)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := newPoolStory(seed)
			got := s.play(t, seed, true)
			story := fmt.Sprintf("%+v: small has %.1f cpus, large %.1f and ml %.1f", s, got.small, got.large, got.ml)
			t.Log(story)

			room, job := float64(s.beyondGuarantee()), float64(s.members*s.cpus)
			if got.jobFits {
				require.Greater(t, got.large, min(job, room/2)/4, story)
				require.Greater(t, got.small, s.leastOfSmall(), story)
			} else {
				require.InDelta(t, room, got.small, .3, story)
			}

			if s.cpusOfML > 0 {
				require.InEpsilon(t, len(s.ml)*s.ml[0], got.ml, .03, story)
			}
		})
	}
}

func TestShortcutsChangeNothingBesidePools(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 10, 1)) {
		s := newPoolStory(seed)
		require.Equal(t, s.play(t, seed, false), s.play(t, seed, true), "seed %d", seed)
	}
}

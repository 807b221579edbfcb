package batch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

const wholeAgent = "cpus:4;mem:128"

// runOneJob uses up the offers that come before the first hint. Only later ones tell the scheduler that the master keeps room.
func (b *team) runOneJob() {
	b.submitGang(gangSpec{id: "short", needs: one, runs: time.Second})
	b.c.Advance(2 * time.Second)
}

// overtakesOf puts a large job between two arrays of small ones, and counts the later jobs that start no later than it does.
// The early jobs end together, and the large one must start then.
func (b *team) overtakesOf(large gangSpec, early int) int {
	const runs = 30 * time.Second

	b.submitArray(early, gangSpec{id: "early", needs: one, runs: runs})
	b.c.Advance(5 * time.Second)

	large.id = "large"
	b.submitGang(large)
	b.submitArray(4*early, gangSpec{id: "late", needs: one, runs: runs})
	b.awaitStart("large", runs)

	return b.c.startsOf("late")
}

// Each quota leaves the lab one cpu more than its large job needs, so one small job is within its fair share, too.
func TestLaterJobsDoNotOvertakeALargeOneUnderQuota(t *testing.T) {
	gang := gangSpec{needs: wholeAgent, members: 2}

	t.Run("gang below a limit", func(t *testing.T) {
		c := newGangSite(t, 3)
		c.setQuota("cpus:9", "")
		require.LessOrEqual(t, c.plainTeam("lab").overtakesOf(gang, 9), 1)
	})

	t.Run("gang beside an unused guarantee", func(t *testing.T) {
		c := newGangSite(t, 3)
		c.setQuota("", "cpus:3")
		require.LessOrEqual(t, c.plainTeam("lab").overtakesOf(gang, 9), 1)
	})

	t.Run("single job beside a rival", func(t *testing.T) {
		c := newGangSite(t, 3)
		c.setQuota("cpus:5", "")
		c.plainTeam("rival").submitGang(gangSpec{id: "rival", needs: one})
		c.Advance(time.Second)
		require.LessOrEqual(t, c.plainTeam("lab").overtakesOf(gangSpec{needs: wholeAgent}, 5), 1)
	})
}

func TestLargeJobStartsWhenItsRoomUnderAnyQuotaIsFree(t *testing.T) {
	dice := long.Rand(t)

	for range long.Or(t, 100, 4) {
		agents := 2 + dice.IntN(3)
		members := 1 + dice.IntN(agents-1)
		cpus := 2 + dice.IntN(3)
		spare := dice.IntN(4)
		allowed := members*cpus + spare

		limit, guarantee := fmt.Sprint("cpus:", allowed), ""
		if dice.IntN(3) == 0 {
			limit, guarantee = "", fmt.Sprint("cpus:", 4*agents-allowed)
		}
		large := gangSpec{needs: fmt.Sprintf("cpus:%d;mem:128", cpus), members: members, executor: oneOf(dice, "", "mem:32")}

		t.Run(fmt.Sprintf("%d agents, %d x %d cpus, limit %q, guarantee %q", agents, members, cpus, limit, guarantee), func(t *testing.T) {
			c := newGangSite(t, agents)
			c.setQuota(limit, guarantee)
			lab := c.plainTeam("lab")
			lab.runOneJob()
			require.LessOrEqual(t, lab.overtakesOf(large, allowed), spare)
		})
	}
}

// requireBothGangsStart submits two gangs between early jobs and a backlog that outlasts the test. The quota has room for both gangs, but
// small jobs take all that is not kept for the first one. That gang needs all agents but one, so the second one must not keep two of them.
func requireBothGangsStart(t *testing.T, agents, early int, limit, guarantee string) {
	const runs = 20 * time.Second

	t.Run(fmt.Sprintf("%d agents, %d early jobs, limit %q, guarantee %q", agents, early, limit, guarantee), func(t *testing.T) {
		c := newGangSite(t, agents)
		c.setQuota(limit, guarantee)
		lab := c.plainTeam("lab")
		lab.runOneJob()
		lab.submitArray(early, gangSpec{id: "early", needs: one, runs: runs})
		c.Advance(5 * time.Second)

		lab.submitGang(gangSpec{id: "first", needs: "cpus:3;mem:128", members: agents - 1, runs: runs})
		lab.submitGang(gangSpec{id: "second", needs: two, members: 2, runs: runs})
		lab.submitArray(30*agents, gangSpec{id: "late", needs: one, runs: runs})

		lab.awaitStart("first", 3*runs)
		lab.awaitStart("second", 3*runs)
	})
}

func TestTwoGangsOfOneSchedulerDoNotDeadlock(t *testing.T) {
	for early := range 8 {
		requireBothGangsStart(t, 4, early, "cpus:13", "")
		requireBothGangsStart(t, 4, early, "", "cpus:2")
	}
}

func TestTwoGangsStartUnderAnyQuotaThatHasRoomForBoth(t *testing.T) {
	dice := long.Rand(t)

	for range long.Or(t, 60, 2) {
		members := 3 + dice.IntN(2)
		agents := members + 1
		allowed := 3*members + 4 + dice.IntN(members)
		early := dice.IntN(allowed + 1)

		limit, guarantee := fmt.Sprint("cpus:", allowed), ""
		if dice.IntN(2) == 0 {
			limit, guarantee = "", fmt.Sprint("cpus:", 4*agents-allowed)
		}
		requireBothGangsStart(t, agents, early, limit, guarantee)
	}
}

func TestVictimsDoNotRestartBeforeAnUrgentGangUnderALimit(t *testing.T) {
	c := newGangSite(t, 3)
	lab := c.preemptingTeam("lab")
	lab.submitArray(3, gangSpec{id: "earlier", needs: wholeAgent, runs: 4 * time.Second}) // so the scheduler knows all agents
	c.Advance(3 * time.Second)

	c.setQuota("cpus:9", "")
	lab.submitArray(7, gangSpec{id: "low", needs: one})
	c.Advance(20 * time.Second)

	lab.submitGang(gangSpec{id: "urgent", needs: wholeAgent, members: 2, priority: 1, executor: "mem:32"})
	lab.awaitStart("urgent", 15*time.Second)
	require.LessOrEqual(t, c.startsOf("low"), 7+1, "one victim fits beside the gang")
}

// A backlog holds 10 cpus of 11, and room is kept for a gang. The last cpu is withheld only from the later jobs of the gang's scheduler.
func TestWhoPassesAGangThatWaitsBelowALimit(t *testing.T) {
	for name, want := range map[string]struct {
		team     string
		priority int
		starts   int
	}{
		"an earlier job": {team: "lab/a", priority: 2, starts: 1},
		"another role":   {team: "lab/b", starts: 1},
		"a later job":    {team: "lab/a", priority: 1},
	} {
		t.Run(name, func(t *testing.T) {
			c := newGangSite(t, 4)
			c.setQuota("cpus:11", "")
			owner := c.plainTeam("lab/a")
			owner.runOneJob()

			owner.submitArray(20, gangSpec{id: "backlog", needs: two, runs: 100 * time.Second})
			c.Advance(time.Second)
			owner.submitGang(gangSpec{id: "gang", needs: wholeAgent, members: 2, priority: 1})
			c.Advance(2 * time.Second)

			sender := owner
			if want.team != owner.name {
				sender = c.plainTeam(want.team)
			}
			sender.submitGang(gangSpec{id: "small", needs: one, priority: want.priority})
			c.Advance(5 * time.Second)
			require.Equal(t, want.starts, c.startsOf("small"), sender.Explain("small"))
		})
	}
}

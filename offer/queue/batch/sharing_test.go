package batch_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// With an executor for each member, the gang would need more than the twelve CPUs.
func TestRoomIsKeptForAGangThatMustShareExecutors(t *testing.T) {
	for _, members := range []int{7, 9} {
		c := newGangSite(t, 3)
		c.plainTeam("rival").stream(300, 30*time.Second)
		c.Advance(time.Second)

		lab := c.plainTeam("lab")
		lab.submitGang(gangSpec{id: "gang", members: members, needs: one, executor: "cpus:1"})
		lab.requireStart("gang", 5*time.Minute)
	}
}

// The queue counts an executor for each member, so it misjudges each gang. Without preemption, the scheduler does not ask it.
func TestGangsThatShareExecutorsUnderPreemption(t *testing.T) {
	for name, scene := range map[string]struct {
		limit         string
		other, wanted gangSpec
	}{
		"beside a larger job of its executor": {
			wanted: gangSpec{members: 6, needs: one, executor: "cpus:1"},
			other:  gangSpec{needs: threeCPUs, executor: "cpus:1", runs: 2 * time.Second},
		},
		"beside a job above the limit": {
			limit:  "cpus:4",
			wanted: gangSpec{members: 3, needs: one, executor: "cpus:1"},
			other:  gangSpec{members: 2, needs: threeCPUs, priority: 1},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newGangSite(t, 2)
			c.setQuota(scene.limit, "")
			lab := c.preemptingTeam("lab")

			scene.wanted.id, scene.other.id = "wanted", "other"
			lab.submitGang(scene.wanted)
			lab.submitGang(scene.other)
			lab.requireStart("wanted", 5*time.Minute)
		})
	}
}

// With one executor the gang would fit into the limit, but its members cannot share a worker.
func TestAGangAboveTheLimitByItsExecutorsBlocksNoJob(t *testing.T) {
	c := newGangSite(t, 2)
	c.setQuota("cpus:7.5", "")
	lab := c.preemptingTeam("lab")
	lab.submitGang(gangSpec{id: "gang", members: 2, needs: threeCPUs, executor: "cpus:1", priority: 1})
	c.Advance(time.Minute)

	lab.submitArray(80, gangSpec{id: "short", needs: two, runs: time.Second})
	lab.requireStart("short-79", 5*time.Minute)
}

// The waiting job would save its executor. With that much more room, the urgent one seems to fit without a stop.
func TestAnUrgentJobPreemptsBesideAJobThatWouldSaveItsExecutor(t *testing.T) {
	c := newGangSite(t, 1)
	lab := c.preemptingTeam("lab")
	lab.submitGang(gangSpec{id: "running", needs: one, executor: smallExecutor})
	lab.requireStart("running", time.Minute)

	lab.submitGang(gangSpec{id: "urgent", needs: threeCPUs, priority: 1, hasFixedPort: true})
	lab.submitGang(gangSpec{id: "waiting", needs: two, executor: smallExecutor})
	for range 18 {
		before := lab.steps
		c.Advance(10 * time.Second)
		require.Less(t, lab.steps-before, mostSteps, "the scheduler spins")
	}
	require.Equal(t, []string{"urgent"}, c.running())
}

// The victim shares its executor with a more urgent job, so its end would free too little.
func TestNoJobIsPreemptedForRoomThatAnExecutorKeeps(t *testing.T) {
	c := newGangSite(t, 1)
	lab := c.preemptingTeam("lab")
	lab.submitGang(gangSpec{id: "high", needs: one, executor: "cpus:1", priority: 2})
	lab.submitGang(gangSpec{id: "low", needs: one, executor: "cpus:1"})
	lab.requireStart("low", time.Minute)

	lab.submitGang(gangSpec{id: "urgent", needs: threeCPUs, priority: 1})
	c.Advance(time.Minute)
	require.Len(t, c.starts["low"], 1)
	require.ElementsMatch(t, []string{"high", "low"}, c.running())
}

package simtest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// These tests are about how much of its pool a guarantee still needs, when the keeper computes fair shares on drained agents.

// department has 32 cpus for research/train, and 32 for all other roles. So the latter are the pool of research, which has a guarantee.
func department(t *testing.T, guarantee int) *lab {
	pools := offer.Ranking{Allow: func(r role.Name, g offer.Agent) bool { return (r == "research/train") == (g.ID() >= "agent4") }}

	l := rankedLab(t, offer.Config{Seed: 1, Policy: pools}, 0)
	for _, cpus := range []int{8, 8, 8, 8, 16, 16} {
		l.agent(cpusWithMem(cpus).String())
	}
	l.guarantee("research", guarantee)
	return l
}

// compete lets a team with tasks of 8 cpus join one with small tasks, and returns their mean cpus.
func (l *lab) compete(members int) (ofSmall, ofLarge float64) {
	small := l.backlogOf("small", 1, 1)
	l.run(time.Minute)
	large := l.backlogOf("large", members, 8)
	l.run(4 * time.Minute)

	means := l.meanOf(5*time.Minute, small, large)
	return means[0], 8 * means[1]
}

func TestAGuaranteeThatASubRoleMeetsElsewhereStarvesNobody(t *testing.T) {
	for _, guarantee := range []int{16, 28} {
		l := department(t, guarantee)
		l.backlogOf("research/train", 1, 4)

		small, large := l.compete(1)
		require.InDelta(t, 16, small, 2, "guarantee of %d", guarantee)
		require.InDelta(t, 16, large, 2, "guarantee of %d", guarantee)
	}
}

// The sub-role meets 8 cpus of the guarantee. The other 4 stay free, so no room is kept for a gang that needs the whole pool.
func TestTheRestOfAGuaranteeStaysInItsPool(t *testing.T) {
	for _, isService := range []bool{false, true} {
		l := department(t, 12)
		train := l.jobs(1, 8, day)
		train.service = isService
		l.join("", "research/train", train)

		small, _ := l.compete(4)
		require.InDelta(t, 32-4, small, .5, "service: %t", isService)

		etl := l.backlogOf("research/etl", 1, 1)
		l.run(time.Second)
		require.GreaterOrEqual(t, etl.running, 4, "service: %t", isService)
	}
}

// The services take their room from the drained agents. The guarantee that they meet must not take it a second time.
func TestAGuaranteeThatServicesMeetStarvesNobody(t *testing.T) {
	l := department(t, 16)
	services := l.jobs(2, 8, day)
	services.service = true
	l.join("", "research", services)
	l.run(time.Second)

	small, large := l.compete(1)
	require.InDelta(t, 8, small, 1)
	require.InDelta(t, 8, large, 1)
}

// The guarantee leaves 3 unreserved cpus. The large task needs only 2 of them, beside its reservation.
func TestAReservationLetsATaskFitBesideAGuarantee(t *testing.T) {
	reserved := resource.MustParse("cpus(large):4")
	l := partitions{main: []int{4, 4}, ml: []int{16}, guarantee: 5}.start(t, 1)
	l.ok(l.a.UpdateAgent(l.now, "agent0", cpusWithMem(4).Add(reserved)))
	l.backlogOf("small", 1, 1)
	l.run(time.Minute)

	large := l.jobs(1, 2, time.Minute)
	large.task = large.task.Add(reserved)
	l.join("", "large", large)
	l.run(5 * time.Minute)
	require.NotEmpty(t, large.starts)
}

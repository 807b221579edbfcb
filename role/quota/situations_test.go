package quota_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// These tests play the situations of docs/own-scheduler.md, each with and without the page's advice.

func wholeCPUs(n int) resource.Quantities {
	return resource.MustParse(fmt.Sprint("cpus:", n)).Quantities()
}

func hotfixGuarantee(t *testing.T, capacity int) (quota.Tree, error) {
	guarantee, err := quota.Parse("hotfix", "cpus:4", "")
	require.NoError(t, err)
	return quota.Tree{}.Update([]quota.Config{guarantee}, quota.Facts{Capacity: wholeCPUs(capacity)})
}

// webThenHotfix lets web, and then hotfix, start as many 1-CPU tasks as possible. Tasks can get the usable CPUs, and Admit is told that
// the counted ones are free. It returns the tasks of both teams.
func webThenHotfix(t *testing.T, quotas quota.Tree, usable, counted int) []int {
	var shares drf.Shares
	tasks := make([]int, 2)
	for i, team := range []role.Name{"web", "hotfix"} {
		for usable > 0 && quotas.Admit(team, wholeCPUs(1), wholeCPUs(max(counted, 0)), shares.Held) == nil {
			require.NoError(t, shares.Grant(team, wholeCPUs(1)))
			tasks[i]++
			usable--
			counted--
		}
	}
	return tasks
}

func TestGuaranteeHoldsBesideACordonedMachine(t *testing.T) {
	const open, cordoned = 6, 4
	quotas, err := hotfixGuarantee(t, open+cordoned)
	require.NoError(t, err)

	require.Equal(t, []int{6, 0}, webThenHotfix(t, quotas, open, open+cordoned), "free counts all machines")
	require.Equal(t, []int{2, 4}, webThenHotfix(t, quotas, open, open), "free counts the machines that accept tasks")
}

func TestPoolScalesFromZeroBesideAGuarantee(t *testing.T) {
	const rented, rentable = 0, 16
	_, err := hotfixGuarantee(t, rented)
	require.ErrorIs(t, err, quota.ErrOvercommit)

	quotas, err := hotfixGuarantee(t, rented+rentable)
	require.NoError(t, err)

	require.Zero(t, webThenHotfix(t, quotas, rentable, rented)[0], "free counts the rented machines")
	require.Equal(t, []int{12, 4}, webThenHotfix(t, quotas, rentable, rented+rentable), "free also counts the rentable ones")
}

func TestTeamsTakeTurnsIfSharesIsRebuilt(t *testing.T) {
	require.Equal(t, []int{150, 150, 150, 150, 0, 0}, startsWithRebuiltShares(t, false))
	require.Equal(t, []int{100, 100, 100, 100, 100, 100}, startsWithRebuiltShares(t, true))
}

// startsWithRebuiltShares returns the starts of six busy teams on four slots. Each of 600 passes replaces the oldest task.
func startsWithRebuiltShares(t *testing.T, replayOrder bool) []int {
	const slots = 4
	teams := []role.Name{"a", "b", "c", "d", "e", "f"}
	starts := make([]int, len(teams))
	var running, byLastStart []role.Name

	for range 600 {
		if len(running) == slots {
			running = running[1:]
		}

		shares := drf.NewShares(wholeCPUs(slots))
		for _, team := range running {
			require.NoError(t, shares.Grant(team, wholeCPUs(1)))
		}
		if replayOrder {
			for _, team := range byLastStart {
				require.NoError(t, shares.Grant(team, resource.Quantities{}))
			}
		}

		next := slices.MinFunc(teams, shares.Compare)
		starts[slices.Index(teams, next)]++
		running = append(running, next)
		byLastStart = slices.DeleteFunc(byLastStart, func(team role.Name) bool { return team == next })
		byLastStart = append(byLastStart, next)
	}
	return starts
}

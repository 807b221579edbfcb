package offertest_test

import (
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This scheduler lets the roles take turns. That looks fair, but a role gains by making its tasks larger. In your own test, t is the
// *testing.T.
func ExampleCheckDivision() {
	roundRobin := func(free resource.Quantities, task map[role.Name]resource.Quantities, _ []role.Weight) map[role.Name]int {
		started := map[role.Name]int{}
		for len(task) > 0 {
			for _, team := range slices.Sorted(maps.Keys(task)) {
				if !free.Contains(task[team]) {
					delete(task, team)
					continue
				}

				free = free.Sub(task[team])
				started[team]++
			}
		}
		return started
	}

	t := &printing{}
	offertest.CheckDivision(t, roundRobin, offertest.Skip(offertest.ResourceMonotonicity), offertest.Skip("weights"))
	// Output:
	// sharing incentive: on a cluster of 14 cpus and 12 GB
	//   user A, with tasks of 2 cpus and 1 GB, runs 5 tasks (10 cpus and 5 GB)
	//   user B, with tasks of 1 cpu and 1 GB, runs 4 tasks (4 cpus and 4 GB)
	// B should run 6 tasks: that is what fits into 1/2 of the cluster
	// envy-freeness: on a cluster of 7 cpus and 7 GB
	//   user A, with tasks of 3 cpus and 3 GB, runs 2 tasks (6 cpus and 6 GB)
	//   user B, with tasks of 1 cpu and 1 GB, runs 1 task (1 cpu and 1 GB)
	// B should run at least 6 tasks: that is what fits into the resources of A
	// strategy-proofness: on a cluster of 19 cpus and 67 GB
	//   user A, with tasks of 1 cpu and 3 GB, runs 9 tasks (9 cpus and 27 GB)
	//   user B, with tasks of 1 cpu and 5 GB, runs 8 tasks (8 cpus and 40 GB)
	// A should run at least 15 tasks: it gets room for as many if it claims that a task needs 3 cpus and 9 GB
	// bottleneck fairness: on a cluster of 137 cpus and 35 GB
	//   user A, with tasks of 4 cpus and 1 GB, runs 15 tasks (60 cpus and 15 GB)
	//   user B, with tasks of 5 cpus and 1 GB, runs 15 tasks (75 cpus and 15 GB)
	// A should run 17 tasks: all users need cpus most, so each should get 1/2 of that resource
}

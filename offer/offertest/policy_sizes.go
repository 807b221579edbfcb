package offertest

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file makes the contests in which a policy starves a team if it always prefers smaller tasks, or larger ones.
//
// Under a fair policy too, small tasks can starve large ones, by taking every gap before it is large enough. That must not fail. So the
// two sizes of a contest fit equally often into each machine: then a gap that fits one of them also fits the other.

// sizeContests lets the teams compete with hints at unequal tasks. Only f1 has a size of its own, because a policy may pick its favourite
// from just a few of the teams. That size is the smaller one where memory differs most, and the larger one where cpus do.
func (s *site) sizeContests(machines Script, teams []role.Name) (list []Script) {
	stage := s.stage(machines, teams...)
	for _, needs := range machines.needs() {
		task, _ := machines.taskOf(needs, max(tasksPerTeam*len(teams), len(machines)))
		if machines.roomFor(task) < len(teams) {
			continue
		}

		if small, large := machines.unequalTasks(task, "mem"); !small.Equal(large) {
			list = append(list, withJobs(stage, small, large))
		}
		if small, large := machines.unequalTasks(task, "cpus"); !small.Equal(large) {
			list = append(list, withJobs(stage, large, small))
		}
	}
	return list
}

// withJobs gives endless hinted tasks to the frameworks of a stage, and checks their shares.
func withJobs(stage Script, first, others resource.Quantities) Script {
	script := slices.Clone(stage)
	task := first
	for _, c := range stage {
		if c.Do == "add-framework" {
			script = append(script, Call{Do: "jobs", Framework: c.Framework, Unit: amountsText(task)})
			task = others
		}
	}
	return append(script, Call{Do: "compete", For: time.Minute}, Call{Do: "check-shares", For: fewTasksSpan})
}

// unequalTasks derives two tasks from task that fit equally often into each machine. The small one needs half as much of the named
// resource, if other resources can be the bottleneck. It also needs a little less of those, so that its dominant share is smaller too.
func (s Script) unequalTasks(task resource.Quantities, name string) (small, large resource.Quantities) {
	small, large = task, task
	if task.Len() > 1 {
		small = reduced(large, name, 50)
		for s.roomFor(small) > s.roomFor(large) {
			large = small
			small = reduced(large, name, 50)
		}
	}

	for other, amount := range large.All() {
		if small.Get(other) == amount && other != "gpus" { // gpus are whole
			small = s.trimmed(small, other)
		}
	}
	return small, large
}

// trimmed returns task with less of the named resource, as far as no more such tasks fit then.
func (s Script) trimmed(task resource.Quantities, name string) resource.Quantities {
	for _, percent := range []resource.Scalar{25, 10, 1} {
		if less := reduced(task, name, percent); s.roomFor(less) == s.roomFor(task) {
			return less
		}
	}
	return task
}

// reduced returns task with so many percent less of the named resource. No amount becomes 0.
func reduced(task resource.Quantities, name string, percent resource.Scalar) resource.Quantities {
	return task.Sub(resource.SumQuantities(resource.Quantity{Name: name, Amount: task.Get(name) * percent / 100}))
}

package offertest

import (
	"slices"
	"strings"

	"github.com/proffer-go/proffer/resource"
)

// This file invents tasks for a user's machines. The machines are a script of calls that add agents.

// plainAmounts returns the scalars that a task can ask for by name, whoever has reserved them.
func plainAmounts(r resource.Resources) resource.Quantities {
	return r.Filter(func(e resource.Resource) bool { return e.Disk == nil && !e.Revocable }).ScalarQuantities()
}

func amountsText(q resource.Quantities) string { return strings.ReplaceAll(q.String(), "; ", ";") }

// fraction returns about part/whole of each amount, and never 0. Gpus and all amounts from 1 on are whole numbers.
func fraction(q resource.Quantities, part, whole int) resource.Quantities {
	var list []resource.Quantity
	for name, all := range q.All() {
		amount, one := max(all/resource.Scalar(whole)*resource.Scalar(part), 1), resource.Whole(1)
		if amount > one || name == "gpus" {
			amount = max(amount/one*one, one)
		}
		list = append(list, resource.Quantity{Name: name, Amount: amount})
	}
	return resource.SumQuantities(list...)
}

func (s Script) amounts() (sum resource.Quantities) {
	for _, machine := range s {
		sum = sum.Add(plainAmounts(machine.Resources))
	}
	return sum
}

// needs lists the sets of resources that tasks need: all that some machine has, without its gpus and with them.
func (s Script) needs() (sets [][]string) {
	for _, machine := range s {
		var all []string
		for name := range plainAmounts(machine.Resources).All() {
			all = append(all, name)
		}
		for _, set := range [][]string{slices.DeleteFunc(slices.Clone(all), func(name string) bool { return name == "gpus" }), all} {
			if len(set) > 0 && !slices.ContainsFunc(sets, func(known []string) bool { return slices.Equal(known, set) }) {
				sets = append(sets, set)
			}
		}
	}
	return sets
}

// taskOf returns a task with these resources, of which n or somewhat more fit. If it finds none, it returns a small one and false.
func (s Script) taskOf(needs []string, n int) (task resource.Quantities, ok bool) {
	var total []resource.Quantity
	for _, name := range needs {
		total = append(total, resource.Quantity{Name: name, Amount: s.amounts().Get(name)})
	}
	for parts := n; !ok && parts <= 16*n; parts *= 2 {
		task = fraction(resource.SumQuantities(total...), 1, parts)
		ok = s.roomFor(task) >= n
	}
	return task, ok
}

// roomFor returns how many such tasks fit.
func (s Script) roomFor(task resource.Quantities) (room int) {
	for _, machine := range s {
		has, fit := plainAmounts(machine.Resources), resource.Scalar(mostTasks)
		for name, need := range task.All() {
			fit = min(fit, has.Get(name)/need)
		}
		room += int(fit)
	}
	return room
}

package queue

import (
	"fmt"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/resource"
)

// names maps each resource name to an index, so that amounts can be compared as numbers.
type names struct {
	index map[string]int
	list  []string
}

// maxNames is the largest number of different resource names of agents and jobs.
const maxNames = 256

func (n *names) vec(amounts resource.Quantities) (drf.Vec, error) {
	var v drf.Vec
	for name, q := range amounts.All() {
		i, ok := n.index[name]
		if !ok {
			if len(n.list) >= maxNames {
				return v, fmt.Errorf("the queue already has %d resource names, which is the maximum: %w", len(n.list), ErrTooMany)
			}
			i = len(n.list)
			n.index[name], n.list = i, append(n.list, name)
		}
		v.Set(i, int64(q))
	}
	return v, nil
}

// quantities returns the positive amounts of v, for callers.
func (n *names) quantities(v *drf.Vec) resource.Quantities {
	var list []resource.Quantity
	for i, name := range n.list {
		if q := v.Get(i); q > 0 {
			list = append(list, resource.Quantity{Name: name, Amount: resource.Scalar(q)})
		}
	}
	return resource.SumQuantities(list...)
}

// addTimes adds n times d to v.
func addTimes(v, d *drf.Vec, n int64) {
	for i := range d.Len() {
		if q := d.Get(i); q != 0 {
			v.Set(i, v.Get(i)+n*q)
		}
	}
}

// units returns how often needs fits into free, at most most times.
func units(free, needs *drf.Vec, most int) int {
	if most == 1 {
		if free.Contains(needs) {
			return 1
		}
		return 0
	}
	n := int64(most)
	for i := range needs.Len() {
		if q := needs.Get(i); q > 0 {
			n = min(n, free.Get(i)/q)
		}
	}
	return int(max(n, 0))
}

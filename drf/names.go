package drf

import "github.com/proffer-go/proffer/resource"

// A nameTable gives each resource name an index in a Vec. The zero value is empty.
type nameTable struct {
	list  []string // by index
	index map[string]int
}

// learn gives each name of q an index. It reuses the indices that are not in use, so names that come and go take no more memory.
func (t *nameTable) learn(q resource.Quantities, isInUse func(i int) bool) {
	isTaken := func(i int) bool { return isInUse(i) || q.Get(t.list[i]) > 0 }

	next := 0
	for name := range q.All() {
		if _, isKnown := t.index[name]; isKnown {
			continue
		}

		for next < len(t.list) && isTaken(next) {
			next++
		}
		t.set(next, name)
	}
}

// set gives index i, which is at most len(t.list), to name.
func (t *nameTable) set(i int, name string) {
	if t.index == nil {
		t.index = make(map[string]int)
	}

	if i == len(t.list) {
		t.list = append(t.list, name)
	} else {
		delete(t.index, t.list[i])
		t.list[i] = name
	}
	t.index[name] = i
}

// vec converts q, all of whose names must have an index.
func (t *nameTable) vec(q resource.Quantities) (v Vec) {
	for name, amount := range q.All() {
		v.Set(t.index[name], int64(amount))
	}
	return v
}

// quantities is the inverse of vec.
func (t *nameTable) quantities(held *Slim) resource.Quantities {
	var few [inline]resource.Quantity // so that the usual list stays on the stack
	amounts := few[:0]
	for i, name := range t.list {
		if amount := held.Get(i); amount > 0 {
			amounts = append(amounts, resource.Quantity{Name: name, Amount: resource.Scalar(amount)})
		}
	}
	return resource.SumQuantities(amounts...)
}

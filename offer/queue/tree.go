package queue

// tree is a sorted set of nodes (a treap). Each node knows the least values below it, so that a search can skip whole
// branches. The shape of a tree never affects a decision.
type tree struct {
	root, first, last *node
	added             uint64
	onlySorts         bool // the values of its nodes are ignored
}

// node is an element of a tree.
type node struct {
	left, right, up *node
	key             key
	rank            uint64
	own             vec // the values of this node; empty in trees that only sort
	least           vec // the least of each value, of this node and all below it
	job             *job
	agent           *agent // its id decides between equal keys
}

type key [3]int64

func (k *key) before(l *key) bool {
	switch {
	case k[0] != l[0]:
		return k[0] < l[0]
	case k[1] != l[1]:
		return k[1] < l[1]
	}
	return k[2] < l[2]
}

func (n *node) before(m *node) bool {
	if n.agent != nil && n.key == m.key {
		return n.agent.spec.ID < m.agent.spec.ID
	}
	return n.key.before(&m.key)
}

// sum computes n.least from the children of n, and reports whether it has changed.
func (n *node) sum() (changed bool) {
	var left, right vec
	if n.left != nil {
		left = n.left.least
	}
	if n.right != nil {
		right = n.right.least
	}
	if width := max(len(left), len(right), len(n.own)); len(n.least) < width {
		n.least.widen(width)
		changed = true
	}
	for i, old := range n.least {
		v := n.own.get(i)
		if i < len(left) {
			v = min(v, left[i])
		}
		if i < len(right) {
			v = min(v, right[i])
		}
		if v != old {
			n.least[i], changed = v, true
		}
	}
	return changed
}

// sumUp updates n and the nodes above it, after a change of its values or children.
func (n *node) sumUp() {
	for n != nil && n.sum() {
		n = n.up
	}
}

// next returns the node after n, or nil.
func (n *node) next() *node {
	if n.right != nil {
		for n = n.right; n.left != nil; {
			n = n.left
		}
		return n
	}
	for n.up != nil && n.up.right == n {
		n = n.up
	}
	return n.up
}

func (t *tree) insert(n *node) {
	t.added++
	x := t.added * 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	n.rank = (x ^ x>>27) * 0x94d049bb133111eb
	n.left, n.right, n.up = nil, nil, nil
	switch {
	case t.root == nil:
		t.root, t.first, t.last = n, n, n
	case t.last.before(n):
		n.up, t.last.right, t.last = t.last, n, n
	default:
		link := &t.root
		for *link != nil {
			if n.up = *link; n.before(n.up) {
				link = &n.up.left
			} else {
				link = &n.up.right
			}
		}
		if *link = n; t.first.left == n {
			t.first = n
		}
	}
	if !t.onlySorts {
		n.sum()
	}
	for n.up != nil && n.up.rank < n.rank {
		t.raise(n)
	}
	if !t.onlySorts {
		n.up.sumUp()
	}
}

func (t *tree) remove(n *node) {
	if t.first == n {
		t.first = n.next()
	}
	if t.last == n {
		t.last = n.up
		for m := n.left; m != nil; m = m.right {
			t.last = m
		}
	}
	for n.left != nil && n.right != nil {
		if n.left.rank > n.right.rank {
			t.raise(n.left)
		} else {
			t.raise(n.right)
		}
	}
	child := n.left
	if child == nil {
		child = n.right
	}
	if t.replace(n, child); !t.onlySorts {
		n.up.sumUp()
	}
	n.left, n.right, n.up = nil, nil, nil
}

// replace puts m, which may be nil, below the parent of n.
func (t *tree) replace(n, m *node) {
	switch {
	case n.up == nil:
		t.root = m
	case n.up.left == n:
		n.up.left = m
	default:
		n.up.right = m
	}
	if m != nil {
		m.up = n.up
	}
}

// raise rotates n above its parent.
func (t *tree) raise(n *node) {
	p := n.up
	t.replace(p, n)
	var moved *node
	if p.left == n {
		moved = n.right
		p.left, n.right = moved, p
	} else {
		moved = n.left
		p.right, n.left = moved, p
	}
	if p.up = n; moved != nil {
		moved.up = p
	}
	if !t.onlySorts {
		p.sum()
		n.sum()
	}
}

// find returns the first node at or below n whose values pass. If pass refuses some values, it must also refuse all
// larger ones.
func (n *node) find(pass func(vec) bool) *node {
	for ; n != nil && pass(n.least); n = n.right {
		if m := n.left.find(pass); m != nil {
			return m
		}
		if pass(n.own) {
			return n
		}
	}
	return nil
}

// findAfter is like find, for all nodes of the tree that come after n.
func (n *node) findAfter(pass func(vec) bool) *node {
	for {
		if m := n.right.find(pass); m != nil {
			return m
		}
		for n.up != nil && n.up.right == n {
			n = n.up
		}
		if n = n.up; n == nil || pass(n.own) {
			return n
		}
	}
}

// heap hands out items in their order, without sorting all of them first.
type heap[T any] struct {
	items  []T
	before func(a, b *T) bool
}

func newHeap[T any](items []T, before func(a, b *T) bool) heap[T] {
	h := heap[T]{items, before}
	for i := len(items)/2 - 1; i >= 0; i-- {
		h.sink(i)
	}
	return h
}

// sink moves item i to its place, after it has become larger.
func (h *heap[T]) sink(i int) {
	for {
		k := 2*i + 1
		if k+1 < len(h.items) && h.before(&h.items[k+1], &h.items[k]) {
			k++
		}
		if k >= len(h.items) || !h.before(&h.items[k], &h.items[i]) {
			return
		}
		h.items[i], h.items[k], i = h.items[k], h.items[i], k
	}
}

// pop removes the first item.
func (h *heap[T]) pop() {
	last := len(h.items) - 1
	h.items[0] = h.items[last]
	h.items = h.items[:last]
	h.sink(0)
}

package giveway

import stdheap "container/heap"

// item is a line or an entry. It knows its position in its heap, so that it can leave at any time.
type item[T any] interface {
	position() *int
	givesWayBefore(other T) bool
}

// heap has the item that gives way first at index 0.
type heap[T item[T]] []T

func (h *heap[T]) push(x T)   { stdheap.Push(h, x) }
func (h *heap[T]) remove(x T) { stdheap.Remove(h, *x.position()) }
func (h *heap[T]) fix(x T)    { stdheap.Fix(h, *x.position()) }

// The other methods are for container/heap.

func (h *heap[T]) Len() int           { return len(*h) }
func (h *heap[T]) Less(i, j int) bool { return (*h)[i].givesWayBefore((*h)[j]) }

func (h *heap[T]) Swap(i, j int) {
	items := *h
	items[i], items[j] = items[j], items[i]
	*items[i].position() = i
	*items[j].position() = j
}

func (h *heap[T]) Push(x any) {
	added := x.(T)
	*added.position() = len(*h)
	*h = append(*h, added)
}

func (h *heap[T]) Pop() any {
	items := *h
	last := len(items) - 1
	removed := items[last]

	clear(items[last:])
	*h = items[:last]
	return removed
}

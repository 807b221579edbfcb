package semaphore

// roster is a set whose order depends only on the calls. Each member has its own entry, so it can leave without a search.
type roster[T any] []*entry[T]

type entry[T any] struct {
	item     T
	index    int
	isListed bool
}

func (r *roster[T]) add(e *entry[T], item T) {
	if !e.isListed {
		*e = entry[T]{item: item, index: len(*r), isListed: true}
		*r = append(*r, e)
	}
}

func (r *roster[T]) remove(e *entry[T]) {
	if !e.isListed {
		return
	}

	list := *r
	last := len(list) - 1
	list[last].index = e.index
	list[e.index] = list[last]
	list[last] = nil

	*r = list[:last]
	e.isListed = false
}

func (r *roster[T]) last() T { return (*r)[len(*r)-1].item }

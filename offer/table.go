package offer

import (
	"cmp"
	"iter"
	"slices"
)

// This file has the tables that hold records and offers.

// table has records by number, and finds them by id. It uses the number of a dropped record again.
type table[K comparable, T any] struct {
	list  []*T // by number; nil where free
	spare []int32
	at    map[K]int32 // nil: its records are found in another way
}

func newTable[K comparable, T any]() table[K, T] { return table[K, T]{at: make(map[K]int32)} }

// next returns the number for the next record.
func (t *table[K, T]) next() int32 {
	if last := len(t.spare) - 1; last >= 0 {
		return t.spare[last]
	}
	return int32(len(t.list))
}

// put adds x with the number that next returns.
func (t *table[K, T]) put(id K, x *T) {
	i := t.next()
	if int(i) == len(t.list) {
		t.list = append(t.list, x)
	} else {
		t.list[i] = x
		t.spare = t.spare[:len(t.spare)-1]
	}
	if t.at != nil {
		t.at[id] = i
	}
}

// drop removes record number i.
func (t *table[K, T]) drop(id K, i int32) {
	delete(t.at, id)
	t.list[i] = nil
	t.spare = append(t.spare, i)
}

// get returns the record with this id, and nil if there is none.
func (t *table[K, T]) get(id K) *T {
	if i, ok := t.at[id]; ok {
		return t.list[i]
	}
	return nil
}

// has reports whether x is the record of number i, and not one that was dropped or is another allocator's.
func (t *table[K, T]) has(i int32, x *T) bool { return int(i) < len(t.list) && t.list[i] == x }

// len counts the records that have an id.
func (t *table[K, T]) len() int { return len(t.at) }

// all yields the records in the order of their numbers.
func (t *table[K, T]) all() iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for _, x := range t.list {
			if x != nil && !yield(x) {
				return
			}
		}
	}
}

// offerTable lists offers by id. Ids only grow, so they are also in the order of their deadlines: all offers have the same lifetime.
type offerTable struct {
	lastID   OfferID
	count    int
	list     []entry   // ended ones too, for a while
	oldest   int       // index in list of the first outstanding offer
	spare    []*offer  // records of ended offers, to use again
	rescinds []Rescind // not yet polled
}

// mostSpare bounds offerTable.spare.
const mostSpare = 1 << 12

// entry is an offer in the list. After the offer ended, its record is blank or belongs to another offer.
type entry struct {
	id OfferID
	*offer
}

func hasEnded(e entry) bool { return e.offer.id != e.id }

// get returns the offer with this id, and nil if there is none.
func (t *offerTable) get(id OfferID) *offer {
	if t.count == 0 || id < t.list[0].id {
		return nil
	}
	at := int(id - t.list[0].id)
	if at >= len(t.list) || t.list[at].id != id { // there are gaps before it
		at, _ = slices.BinarySearchFunc(t.list, id, func(e entry, id OfferID) int { return cmp.Compare(e.id, id) })
	}
	if at == len(t.list) || t.list[at].offer.id != id {
		return nil
	}
	return t.list[at].offer
}

// first returns the oldest outstanding offer, and nil if there is none.
func (t *offerTable) first() *offer {
	if t.count == 0 {
		return nil
	}
	return t.list[t.oldest].offer
}

// all lists the offers, the oldest first.
func (t *offerTable) all() []entry { return slices.DeleteFunc(slices.Clone(t.list), hasEnded) }

// put adds an offer, whose id is the largest.
func (t *offerTable) put(o offer) *offer {
	if len(t.spare) == 0 {
		for block := make([]offer, 32); len(block) > 0; block = block[1:] {
			t.spare = append(t.spare, &block[0])
		}
	}
	last := len(t.spare) - 1
	made := t.spare[last]
	*made, t.spare = o, t.spare[:last]
	t.list = append(t.list, entry{o.id, made})
	t.count++
	return made
}

// remove removes an outstanding offer.
func (t *offerTable) remove(o *offer) {
	*o = (offer{})
	if len(t.spare) < mostSpare {
		t.spare = append(t.spare, o)
	}
	if t.count--; len(t.list) > t.count+t.count/4+16 {
		t.list, t.oldest = slices.DeleteFunc(t.list, hasEnded), 0
	}
	for t.oldest < len(t.list) && hasEnded(t.list[t.oldest]) {
		t.oldest++
	}
}

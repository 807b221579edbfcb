package queue

import (
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue/internal/vector"
)

// backlog has all waiting jobs of a leaf, wherever they wait. Most come in the order of time, and are in a linked list.
type backlog struct {
	front, back *job
	wanted      wideSum
	others      jobTree // those that came too late for their place in the list
}

// inBacklog is the place of a waiting job in its backlog.
type inBacklog struct {
	earlier, later *job
	other          *node
}

func (b *backlog) arrive(j *job) {
	b.wanted.add(j.demand(), 1)
	j.inBacklog = inBacklog{earlier: b.back}
	switch {
	case b.back == nil:
		b.front, b.back = j, j
	case b.back.submitted <= j.submitted:
		b.back.later, b.back = j, j
	default:
		j.inBacklog = inBacklog{other: &node{Item: j, Key: key{int64(j.submitted), j.seq}}}
		b.others.Insert(j.other)
	}
}

func (b *backlog) depart(j *job) {
	b.wanted.add(j.demand(), -1)
	if j.other != nil {
		b.others.Remove(j.other)
	} else {
		toLater, toEarlier := &b.front, &b.back
		if j.earlier != nil {
			toLater = &j.earlier.later
		}
		if j.later != nil {
			toEarlier = &j.later.earlier
		}
		*toLater, *toEarlier = j.later, j.earlier
	}
	j.inBacklog = inBacklog{}
}

// backlogs yields all waiting jobs, role by role.
func (q *Queue) backlogs(yield func(*job) bool) {
	for _, t := range q.leaves {
		for j := t.front; j != nil; j = j.later {
			if !yield(j) {
				return
			}
		}
		for n := t.others.First; n != nil; n = n.Next() {
			if !yield(n.Item) {
				return
			}
		}
	}
}

// oldest returns the earliest time of submission, or never.
func (b *backlog) oldest() offer.Time {
	if b.front == nil {
		return firstTime(&b.others)
	}
	return min(b.front.submitted, firstTime(&b.others))
}

// wideSum is a sum of demands in two parts, because waiting jobs may want more than fits into an int64.
type wideSum struct {
	low   vec
	small [knownNames]int64 // memory for low
	high  vec
}

const lowBits = 30

func (s *wideSum) add(d demand, sign int64) {
	for r, need := range d.needs() {
		if need > 0 {
			total := d.total(r)
			s.low.Add(r, sign*(total&(1<<lowBits-1)))
			if high := total >> lowBits; high > 0 {
				s.high.Add(r, sign*high)
			}
		}
	}
}

// amounts returns the sum, but at most huge of each resource.
func (s *wideSum) amounts() (sum vec) {
	for r, low := range s.low {
		sum = append(sum, min(vector.Times(s.high.At(r), 1<<lowBits)+low, huge))
	}
	return sum
}

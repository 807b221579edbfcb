// Package timer has the timers of the master's and the agent's state machines. It reads no clock: the caller passes the time.
package timer

import (
	"container/heap"
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer"
)

// An Alarm calls Ring once, at the time for which it is set. Its owner keeps it and sets it again and again, so the number of alarms
// is limited. A new one is not set.
type Alarm struct {
	at   offer.Time
	seq  uint64 // order in which alarms were set, for equal times
	slot int    // index in the heap plus one; 0: not set
	Ring func()
}

// IsSet reports whether a waits to ring.
func (a *Alarm) IsSet() bool { return a.slot > 0 }

// At returns the time for which a was last set.
func (a *Alarm) At() offer.Time { return a.at }

// A Heap has the alarms that are set. The zero value is empty.
type Heap struct {
	alarms byTime
	seq    uint64
}

// Set sets an alarm, or moves it if it is set.
func (h *Heap) Set(a *Alarm, at offer.Time) {
	h.seq++
	a.at, a.seq = at, h.seq
	if a.IsSet() {
		heap.Fix(&h.alarms, a.slot-1)
		return
	}
	heap.Push(&h.alarms, a)
}

// Stop stops an alarm, if it is set.
func (h *Heap) Stop(a *Alarm) {
	if a.IsSet() {
		heap.Remove(&h.alarms, a.slot-1)
	}
}

// Clear stops all alarms.
func (h *Heap) Clear() {
	for _, a := range h.alarms {
		a.slot = 0
	}
	h.alarms = nil
}

// PostponeAll makes all alarms due later by d. Their order stays.
func (h *Heap) PostponeAll(d time.Duration) {
	if d <= 0 {
		return
	}
	for _, a := range h.alarms {
		a.at = a.at.Add(d)
	}
}

// Next returns the time of the earliest alarm, if any is set.
func (h *Heap) Next() (offer.Time, bool) {
	if len(h.alarms) == 0 {
		return 0, false
	}
	return h.alarms[0].at, true
}

// RingDue rings all alarms that are due, in order of time, including those that are set meanwhile.
func (h *Heap) RingDue(now offer.Time) {
	for len(h.alarms) > 0 && h.alarms[0].at <= now {
		heap.Pop(&h.alarms).(*Alarm).Ring()
	}
}

// Check returns an error unless the heap has as many alarms as their owners have set, and each knows its place.
func (h *Heap) Check(set int) error {
	if set != len(h.alarms) {
		return fmt.Errorf("%d in the heap, %d set", len(h.alarms), set)
	}
	for i, a := range h.alarms {
		if a.slot != i+1 {
			return fmt.Errorf("place %d holds the alarm of place %d", i, a.slot-1)
		}
	}
	return nil
}

// byTime implements heap.Interface.
type byTime []*Alarm

func (s *byTime) Len() int { return len(*s) }

func (s *byTime) Less(i, j int) bool {
	a, b := (*s)[i], (*s)[j]
	if a.at != b.at {
		return a.at < b.at
	}
	return a.seq < b.seq
}

func (s *byTime) Swap(i, j int) {
	all := *s
	all[i], all[j] = all[j], all[i]
	all[i].slot, all[j].slot = i+1, j+1
}

func (s *byTime) Push(x any) {
	a := x.(*Alarm)
	*s = append(*s, a)
	a.slot = len(*s)
}

func (s *byTime) Pop() any {
	last := len(*s) - 1
	a := (*s)[last]
	(*s)[last] = nil
	*s = (*s)[:last]
	a.slot = 0
	return a
}

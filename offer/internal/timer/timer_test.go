package timer_test

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/internal/timer"
)

// Alarms ring by time, and at equal times in the order in which they were last set.
func TestHeapAgreesWithASortedList(t *testing.T) {
	type entry struct {
		id int
		at offer.Time
	}
	var heap timer.Heap
	var list, rung []entry
	alarms := make([]timer.Alarm, 20)
	for id := range alarms {
		alarms[id].Ring = func() { rung = append(rung, entry{id, alarms[id].At()}) }
	}

	random := long.Rand(t)
	for range 5000 {
		id, at := random.IntN(len(alarms)), offer.Time(random.IntN(10))
		isChosen := func(e entry) bool { return e.id == id }

		switch random.IntN(20) {
		case 0:
			heap.Clear()
			list = nil
		case 1:
			heap.PostponeAll(time.Duration(at - 5))
			for i := range list {
				list[i].at += max(at-5, 0)
			}
		case 2, 3:
			heap.Stop(&alarms[id])
			list = slices.DeleteFunc(list, isChosen)
		case 4, 5:
			var due []entry
			for len(list) > 0 && list[0].at <= at {
				due, list = append(due, list[0]), list[1:]
			}
			rung = nil
			heap.RingDue(at)
			require.Equal(t, due, rung)
		default:
			heap.Set(&alarms[id], at)
			list = append(slices.DeleteFunc(list, isChosen), entry{id, at})
			slices.SortStableFunc(list, func(a, b entry) int { return cmp.Compare(a.at, b.at) })
		}

		require.NoError(t, heap.Check(len(list)))
		require.Equal(t, slices.ContainsFunc(list, isChosen), alarms[id].IsSet())
		next, ok := heap.Next()
		require.Equal(t, len(list) > 0, ok)
		if ok {
			require.Equal(t, list[0].at, next)
		}
	}
}

package master

import (
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master/internal/explain"
)

// mostKinds limits the kinds in one answer, because each takes a look at all agents.
const mostKinds = 256

const heldBack = "its scheduler holds these tasks back, for example until their key is free, or their semaphore has a slot"

// openKind is a kind whose reason depends on the agents.
type openKind struct {
	kind *WaitingKind
	task explain.Task
}

// addKinds sets the Kinds of the rows, and returns those that still lack a reason. tasks has the first task of each row.
func (q queryHandler) addKinds(rows []WaitingRow, tasks []explain.Task, offers map[clientKey][]offer.OfferID) (open []openKind) {
	left := mostKinds

	for i, w := range rows {
		f := q.frameworks[w.Framework]
		shapes, unlisted := q.waitingShapes(f, w)

		kinds := len(shapes) + min(unlisted, 1)
		if kinds < 2 || kinds > left {
			continue
		}
		left -= kinds

		rows[i].Kinds = make([]WaitingKind, kinds)
		if unlisted > 0 {
			rows[i].Kinds[kinds-1] = WaitingKind{Count: unlisted, Reason: heldBack}
		}

		for n, shape := range shapes {
			w.Unit = shape.Unit
			kind := &rows[i].Kinds[n]
			*kind = WaitingKind{Unit: shape.Unit, Count: shape.Count, Reason: q.ownReason(f, w, offers[w.client()])}

			if kind.Reason == "" {
				task := tasks[i]
				task.Unit, task.Shape = shape.Unit, shape
				open = append(open, openKind{kind, task})
			}
		}
	}
	return open
}

// waitingShapes returns the shapes of a row that ask for offers, and the number of its other tasks.
func (q queryHandler) waitingShapes(f *framework, w WaitingRow) (shapes []offer.Shape, unlisted int) {
	hint := f.hints[w.Role]
	if client, _ := q.alloc.ClientMetrics(w.Framework, w.Role); hint == nil || !client.Listed {
		return nil, 0
	}

	shapes = slices.DeleteFunc(slices.Concat(hint.Shapes, hint.More), func(s offer.Shape) bool { return s.Count == 0 })
	return shapes, hint.Unlisted
}

package batch

import (
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
)

// listing has the shapes for the hint of a line. If there are too many, it has the first ones, and some samples that stand for all later
// jobs. Without these, the master would see less work than waits, and give the line less than its share.
type listing struct {
	first   []*shape
	samples []*shape
	sorted  offer.Time // the shapes were last sorted then
	sorts   int        // chooses other samples each time, because some may never start
}

const (
	mostShapes  = 4 * offer.MaxShapes // in a hint, with those of Hint.More
	sampleCount = 8

	sortEvery     = time.Second      // the least time between two sorts of too many shapes
	resampleEvery = 10 * time.Second // the longest one
)

// firstShapes returns the shapes whose jobs would start first, at least one.
func (l *line) firstShapes() []*shape {
	list := &l.listing
	isGone := func(sh *shape) bool { return sh.jobs.Len() == 0 }
	list.first = slices.DeleteFunc(list.first, isGone)
	list.samples = slices.DeleteFunc(list.samples, isGone)

	stillServes := len(l.shapes) > mostShapes && len(list.first) > 0 && len(list.samples) > 0
	if next := list.sorted.Add(sortEvery); stillServes && next > l.now {
		l.wakeAt(next)
		return list.first
	}

	list.sorted = l.now
	list.samples = nil
	list.first = slices.AppendSeq(list.first[:0], maps.Values(l.shapes))
	slices.SortFunc(list.first, inOrder)

	if len(list.first) > mostShapes {
		list.sampleLater()
		l.wakeAt(l.now.Add(resampleEvery))
	}
	return list.first
}

// sampleLater replaces the later shapes by samples at equal distances.
func (list *listing) sampleLater() {
	const kept = mostShapes - sampleCount
	later := list.first[kept:]
	list.first = list.first[:kept]

	list.sorts++
	for i := range sampleCount {
		part := later[i*len(later)/sampleCount : (i+1)*len(later)/sampleCount]
		list.samples = append(list.samples, part[list.sorts%len(part)])
	}
}

// describeSamples is like describe. But the samples of single jobs also count all members that neither they nor first have.
func (l *line) describeSamples(first []offer.Shape) []offer.Shape {
	if len(l.listing.samples) == 0 {
		return nil
	}

	samples := l.describe(l.listing.samples)
	var singles []*offer.Shape
	for i := range samples {
		samples[i].TimeLimit = 0 // only the first shapes take backfill offers
		if samples[i].Members <= 1 {
			singles = append(singles, &samples[i])
		}
	}

	unlisted := l.members - waitingIn(offer.Hint{Shapes: first, More: samples})
	for i, s := range singles {
		part := unlisted / (len(singles) - i)
		s.Count += part
		unlisted -= part
	}
	return samples
}

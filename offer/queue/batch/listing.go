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
	peers   map[*shape]*peers // of each sample
	sorted  offer.Time        // the shapes were last sorted then
	sorts   int               // chooses other samples each time, because some may never start
}

const (
	mostShapes    = 4 * offer.MaxShapes // in a hint, with those of Hint.More
	sampleCount   = 8
	hostsPerPlace = 64 // a long list of hosts takes the place of other shapes, so that a hint stays small

	sortEvery     = time.Second      // the least time between two sorts of too many shapes
	resampleEvery = 10 * time.Second // the longest one
)

// firstShapes returns the shapes whose jobs would start first, at least one.
func (l *line) firstShapes() []*shape {
	list := &l.listing
	list.first = slices.DeleteFunc(list.first, (*shape).isGone)
	list.replaceGoneSamples()

	mayBeTooMany := len(l.shapes) > mostShapes || len(l.executors) > 0
	stillServes := mayBeTooMany && len(list.first) > 0 && len(list.samples) > 0
	if next := list.sorted.Add(sortEvery); stillServes && next > l.now {
		l.wakeAt(next)
		return list.first
	}

	list.sorted = l.now
	list.samples, list.peers = nil, nil
	list.first = slices.AppendSeq(list.first[:0], maps.Values(l.shapes))
	slices.SortFunc(list.first, inOrder)

	places := mostShapes - min(l.all.executors.ofRole[l.role].count, 1)
	if l.shapesWithin(places) < len(list.first) {
		l.sampleLater(places)
		l.wakeAt(l.now.Add(resampleEvery))
	}
	return list.first
}

func (sh *shape) isGone() bool { return sh.jobs.Len() == 0 }

// shapesWithin returns how many of the first shapes fit into so many places of a hint, at least one.
func (l *line) shapesWithin(places int) int {
	for i, sh := range l.listing.first {
		places -= l.placesOf(sh)
		if places < 0 {
			return max(i, 1)
		}
	}
	return len(l.listing.first)
}

// placesOf returns how much of a hint sh may take; see executors.split.
func (l *line) placesOf(sh *shape) int {
	hosts := l.warmHosts(sh)
	if len(hosts) == 0 || l.all.executors.lackingWorkers(hosts) == 0 {
		return 1
	}
	return 2 + len(hosts)/hostsPerPlace
}

// sampleLater replaces the later shapes by samples at equal distances.
func (l *line) sampleLater(places int) {
	list := &l.listing
	kept := l.shapesWithin(places - sampleCount)
	later := list.first[kept:]
	list.first = list.first[:kept]

	count := sampleCount
	if slices.ContainsFunc(later, func(sh *shape) bool { return l.placesOf(sh) > 1 }) {
		count /= 2
	}
	count = min(count, len(later))

	list.sorts++
	list.peers = map[*shape]*peers{}
	for i := range count {
		part := later[i*len(later)/count : (i+1)*len(later)/count]
		at := list.sorts % len(part)
		list.samples = append(list.samples, part[at])
		list.peers[part[at]] = l.peersOf(part, at)
	}
}

// replaceGoneSamples lets a peer take the place of each sample whose jobs have all started.
func (list *listing) replaceGoneSamples() {
	for i, sample := range list.samples {
		p := list.peers[sample]
		for len(p.shapes) > 1 && p.shapes[0].isGone() {
			p.shapes = p.shapes[1:]
		}

		list.samples[i] = p.shapes[0]
		list.peers[p.shapes[0]] = p
	}
	list.samples = slices.DeleteFunc(list.samples, (*shape).isGone)
}

// all returns the shapes that the hint asks room for.
func (list *listing) all() []*shape {
	all := slices.Clone(list.first)
	for _, sample := range list.samples {
		all = append(all, list.peers[sample].shapes...)
	}
	return all
}

// unlistedMembers returns how many waiting members the samples must count besides their own.
func (l *line) unlistedMembers() int {
	members, prefers := l.members, false
	for _, sh := range slices.Concat(l.listing.first, l.listing.samples) {
		members -= sh.jobs.Len() * sh.like.Count
		prefers = prefers || len(sh.hinted.Prefer) > 0
	}

	if prefers { // leftovers have the agents that the other jobs prefer, and they come only while a task is unlisted
		members--
	}
	return max(members, 0)
}

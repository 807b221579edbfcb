package queue

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"
	"sort"

	"github.com/proffer-go/proffer/offer/queue/internal/vector"
	"github.com/proffer-go/proffer/role"
)

// This file adds and drops jobs, with their roles and classes, and moves them into and out of lanes.

// add creates the record of a valid job. The job neither waits nor runs yet.
func (q *Queue) add(spec *Job, c compiled) *job {
	var buffer [8]int64
	d := vec(buffer[:knownNames])
	for e := range spec.Needs.Items() {
		i := q.names.Of(e.Name())
		for len(d) <= i {
			d = append(d, 0)
		}
		d[i] += int64(e.Quantity())
	}
	use := noDevices
	if d[gpus] > 0 || spec.GPUShare != 0 {
		use, d[gpus] = gpusOf(spec)
	}
	d = append(d, int64(max(spec.Count, 1)), int64(spec.Takes), 0)
	q.seq, q.number = q.seq+1, q.number+1
	j := &job{id: spec.ID, leaf: q.leafFor(spec.Role), priority: spec.Priority, number: q.number, seq: q.seq, submitted: q.now, hold: spec.Hold}
	j.setData(spec.Data)
	q.adopt(j, d, traits{match: c.match, gpus: use, protected: spec.Protected, apart: spec.Apart})
	q.setPrefer(j, c.prefer)
	q.lobby.join(j, spec.Key, spec.KeyLimit, spec.Priority)
	if spec.Semaphore != "" {
		j.setTicket(q.lobby.semaphores.Join(j, spec.Semaphore, spec.SemaphoreLimit, spec.Role))
	}

	q.waste.see(j)
	return j
}

// adopt gives j its values and its class, and enters it.
func (q *Queue) adopt(j *job, d vec, t traits) {
	n := len(d)
	values := vec(j.small[:])
	if 2*n != len(values) {
		values = make(vec, 2*n)
	}
	copy(values, d)
	j.node.Own, j.node.Least, j.node.Item = values[:n:n], values[n:], j
	q.joinClass(j, t)
	j.leaf.jobs++
	if j.leaf.jobs == 1 {
		q.busyRoles++
	}
	q.jobs[j.id] = j
}

func (q *Queue) joinClass(j *job, t traits) {
	j.class = q.classFor(j.demand(), t)
	j.class.jobs++
}

// setPrefer replaces the preferences of j.
func (q *Queue) setPrefer(j *job, list []*match) {
	for i, m := range list {
		list[i] = cmp.Or(q.matchOf[m.text], m) // the job may name a group twice
		q.useMatch(list[i], 1)
	}
	for _, m := range j.prefer {
		q.useMatch(m, -1)
	}
	j.prefer = list
}

// forget removes a job that neither waits nor runs.
func (q *Queue) forget(j *job) {
	delete(q.jobs, j.id)
	q.stops.yields.forget(j.id)
	q.discard(j)
}

// discard undoes add, except for the entry in Queue.jobs.
func (q *Queue) discard(j *job) {
	j.leaf.jobs--
	if j.leaf.jobs == 0 {
		q.busyRoles--
	}
	q.leaveClass(j.class)
	q.setPrefer(j, nil)
	q.lobby.forget(j)
}

// teamFor returns the node of a role. It creates the node if necessary.
func (q *Queue) teamFor(r role.Name) *team {
	if t := q.teamOf[r]; t != nil {
		return t
	}
	parent := q.root
	if name, ok := r.Parent(); ok {
		parent = q.teamFor(name)
	}
	t := q.newTeam(parent, r)
	t.weight, q.teamOf[r] = q.weights.Of(r), t
	return t
}

func (q *Queue) newTeam(parent *team, r role.Name) *team {
	q.teamsMade++
	t := q.blankTeam()
	t.name, t.number = r, q.teamsMade
	t.weight = 1
	t.useOwnMemory()
	t.past.Hold(int64(q.now), 0)

	t.parent = parent
	t.index = int32(len(parent.kids))
	parent.kids, q.teams = append(parent.kids, t), append(q.teams, t)
	if len(parent.kids) == 2 { // an only child has no share
		parent.work.addGroup()
		q.shareChanged(parent.kids[0])
		q.workChanged(parent.kids[0])
		q.kept.shareLimit(parent)
	}
	q.shareChanged(t)
	return t
}

// leafFor returns the leaf for the jobs of a role. It creates the leaf if necessary.
func (q *Queue) leafFor(r role.Name) *team {
	if t := q.teamOf[r]; t != nil && t.leaf != nil {
		return t.leaf
	}
	if len(q.leaves) >= q.mostLeaves() {
		q.dropIdle()
	}
	t := q.teamFor(r)
	t.leaf = q.newTeam(t, r)
	t.leaf.isLeaf = true
	q.leaves = append(q.leaves, t.leaf)
	q.inferOwnPast(t)
	return t.leaf
}

// classFor returns the class of a job. It creates the class if necessary.
func (q *Queue) classFor(d demand, t traits) *class {
	needs, m := d.needs(), t.match
	k := classKey{traits: t, count: vector.Leading(int64(d.count()), 3), estimated: d.takes() > 0}
	k.amounts = [knownNames]int64{cpus: vector.Leading(needs[cpus], 4), mem: min(needs[mem], 1), gpus: vector.Leading(needs[gpus], 1)}
	if len(needs) > knownNames {
		var others []byte
		for _, amount := range needs[knownNames:] {
			others = binary.AppendUvarint(others, uint64(bits.Len64(uint64(amount))+1)/2)
		}
		k.others = string(others)
	}
	if c := q.lastClass; c != nil && c.jobs > 0 && c.classKey == k {
		return c
	}

	c := q.retired
	if c != nil && c.classKey == k {
		q.retired = nil
	} else if c = q.classOf[k]; c != nil {
		q.lastClass = c
		return c
	} else {
		c = new(class)
		q.classOf[k] = c
	}

	if needs[cpus] == 0 && !q.filesAll {
		q.fileAll()
	}
	*c = class{classKey: k, id: int32(len(q.classes)), lanes: c.lanes[:0], floor: append(c.floor[:0], k.amounts[:]...)}
	for _, amount := range needs[knownNames:] {
		c.floor = append(c.floor, min(amount, 1))
	}
	if n := len(q.freeIDs); n > 0 {
		c.id, q.freeIDs = q.freeIDs[n-1], q.freeIDs[:n-1]
		q.classes[c.id] = c
	} else {
		q.classes = append(q.classes, c)
	}
	q.useMatch(m, 1)
	if m != nil {
		m.classes = append(m.classes, c)
		m.classesChanged()
		if len(m.classes) == 1 {
			q.constraints++
		}
	}
	if !m.isNarrow() {
		q.wide.Add(c.id)
	}
	return c
}

// leaveClass records that a job has left c, and removes a class without jobs.
func (q *Queue) leaveClass(c *class) {
	c.jobs--
	if c.jobs > 0 {
		return
	}

	if q.retired != nil {
		delete(q.classOf, q.retired.classKey)
	}
	q.retired = c

	q.classes[c.id], q.freeIDs = nil, append(q.freeIDs, c.id)
	q.wide.Drop(c.id)
	if m := c.match; m != nil {
		m.classes = remove(m.classes, c)
		m.classesChanged()
		if len(m.classes) == 0 {
			q.constraints--
		}
		q.useMatch(m, -1)
	}
}

// laneFor returns the lane of a leaf for a class. It creates the lane if necessary.
func (t *team) laneFor(c *class) *lane {
	l := t.laneOf(c)
	switch {
	case l != nil:
		return l
	case t.usual == nil:
		l = new(lane)
		t.usual = l
	case t.usual.class == nil:
		l = t.usual
	default:
		if t.otherLanes == nil {
			t.otherLanes = map[*class]*lane{}
		}
		l = new(lane)
		t.otherLanes[c] = l
	}
	l.class, l.leaf, l.at, c.lanes = c, t, len(c.lanes), append(c.lanes, l)
	return l
}

// dropLane removes a lane whose last job has left.
func (t *team) dropLane(l *lane) {
	c := l.class
	if l != t.usual {
		delete(t.otherLanes, c)
	}
	l.leaveRefuser()
	t.live.Drop(c.id)
	c.lanes[len(c.lanes)-1].at = l.at
	c.lanes, l.class = without(c.lanes, l.at), nil
}

// enqueue lets j wait in its lane.
func (q *Queue) enqueue(j *job) {
	t, c := j.leaf, j.class
	l := t.laneFor(c)
	j.lane, j.node.Key = l, j.turn()
	was := l.jobs.First
	l.jobs.Append(&j.node)
	if l.jobs.First != was {
		q.sortLane(l, was != nil)
	}
	if was == nil || !l.jobs.IsChain() {
		l.sum()
	}
	if t.waiting == 0 {
		t.largest = t.largest[:0]
	}
	t.largest.Widen(len(j.needs()))
	for r := range j.needs() {
		t.largest[r] = max(t.largest[r], j.demand().total(r))
	}
	c.welcome(j)
	q.revive(l)
	q.countWaiting(j, 1)
	q.kept.enqueued(j)
	q.invalidate()
}

// dequeue takes j out of its lane. Room is no longer kept for it.
func (q *Queue) dequeue(j *job) {
	l, t, c := j.lane, j.leaf, j.class
	q.kept.dequeued(j)
	q.forgetFinding(j)
	if c.witness == j {
		c.witness = nil
	}
	first := l.jobs.First == &j.node
	l.jobs.Remove(&j.node)
	if first {
		q.sortLane(l, true)
	}
	if l.jobs.Root != nil && !l.jobs.IsChain() {
		l.sum()
	} else if l.jobs.Root == nil {
		t.dropLane(l)
	}
	j.lane, j.node.Own[len(j.node.Own)-1] = nil, 0
	q.countWaiting(j, -1)
}

// sortLane moves l to its place after its first job has changed.
func (q *Queue) sortLane(l *lane, listed bool) {
	t := l.leaf
	locate := func() int {
		return sort.Search(len(t.lanes), func(i int) bool { return !t.lanes[i].head.Before(&l.head) })
	}
	if listed {
		at := locate()
		t.lanes = slices.Delete(t.lanes, at, at+1)
	}
	if l.jobs.First != nil {
		l.head = l.jobs.First.Key
		t.lanes = slices.Insert(t.lanes, locate(), l)
	}
	if q.hasRelatives(t) { // the first jobs of its lanes are its candidates
		q.shareChanged(t)
	}
}

// countWaiting adds j to the counts of waiting jobs if n is 1, and removes it if n is -1.
func (q *Queue) countWaiting(j *job, n int) {
	for t := j.leaf; t != nil; t = t.parent {
		if !t.isLeaf {
			t.countNeeds(j, n)
		}

		t.waiting += n
		if t.waiting == max(n, 0) {
			q.checkLack(t)
			q.shareChanged(t)
			q.workChanged(t)
		}
	}
}

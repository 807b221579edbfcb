package queue

import (
	"cmp"
	"slices"
)

// lobby comes before the lanes. It has the jobs that are on hold, or that wait for their key or semaphore. They are in no
// lane, so the code that starts jobs, keeps room and stops jobs does not see them.
type lobby struct {
	q    *Queue
	keys map[string]*keyLine

	// Jobs that can never start do not count for a key. So the lobby must look again when agents or quota change.
	skipping map[*keyLine]bool // the keys whose front may move when more jobs can start
	watches  map[*class]*watch // those whose front may move when fewer can, by its class
	review   review

	semaphores semaphores
	hasPassed  bool // passTurns has ended turns in this Poll
}

// keyLine has the jobs with one key.
type keyLine struct {
	name    string
	jobs    int     // also those on hold
	running []*job  // in the order of their starts
	waiting jobTree // by submission, without those on hold
	urgent  jobTree // the same by role, and then by priority
	mixed   bool    // the waiting jobs may differ
	front   *job    // the first of them that is not skipped, or nil if none waits; see findFront
	open    *job    // front while it has left the lobby, or nil

	watch   *watch // not nil: it is known that front can start some day
	watchAt int    // index in watch.lines
}

// jobKey is the place of a job in the line of its key, and of its semaphore. Other jobs save this memory.
type jobKey struct {
	line            *keyLine
	limit, priority int // as in Job. job.priority may be inherited
	node, urgency   node
	ticket          *ticket
}

// join gives a new job its key.
func (g *lobby) join(j *job, name string, limit, priority int) {
	if name == "" && limit == 0 {
		return
	}
	j.key = &jobKey{limit: limit, priority: priority}
	if name == "" {
		return
	}
	l := g.keys[name]
	if l == nil {
		l = &keyLine{name: name, waiting: jobTree{OnlySorts: true}, urgent: jobTree{OnlySorts: true}}
		g.keys[name] = l
	}
	j.key.line = l
	l.jobs++
}

// ownPriority returns Job.Priority.
func (j *job) ownPriority() int {
	if j.key == nil {
		return j.priority
	}
	return j.key.priority
}

// forget undoes join. The job neither waits nor runs.
func (g *lobby) forget(j *job) {
	if t := j.ticket(); t != nil {
		t.Forget()
	}
	if l := j.keyLine(); l != nil {
		l.jobs--
		if l.jobs == 0 {
			delete(g.keys, l.name)
		}
		g.update(l)
	}
}

// enter lets j wait: in its lane if it may start, and otherwise in the lobby.
func (g *lobby) enter(j *job) {
	j.leaf.arrive(j)
	switch l := j.keyLine(); {
	case l == nil && !j.hold:
		g.admit(j)
	case l != nil:
		j.priority = j.key.priority
		g.list(j)
		g.update(l)
	}
}

// list adds a waiting job to the line of its key.
func (g *lobby) list(j *job) {
	if j.hold {
		return
	}
	l := j.key.line
	l.mixed = l.front != nil && (l.mixed || !j.isLike(l.front))
	j.key.node = node{Item: j, Key: key{j.number, j.seq}}
	j.key.urgency = node{Item: j, Key: key{j.leaf.number, ^int64(j.key.priority), j.seq}}
	l.waiting.Insert(&j.key.node)
	l.urgent.Insert(&j.key.urgency)
	if l.front == nil || bySubmission(j, l.front) < 0 {
		g.setFront(l, &j.key.node)
	}
}

// leave undoes enter. The caller then lets the job run, enter again or be forgotten, which updates its key.
func (g *lobby) leave(j *job) {
	g.recall(j)
	j.leaf.depart(j)
	l := j.keyLine()
	if l == nil || j.hold {
		return
	}
	next := j.key.node.Next()
	l.waiting.Remove(&j.key.node)
	l.urgent.Remove(&j.key.urgency)
	if l.front == j {
		g.setFront(l, cmp.Or(next, l.waiting.Last))
	}
	if l.open == j {
		l.open = nil
	}
}

// recall takes j back into the lobby.
func (g *lobby) recall(j *job) {
	switch {
	case j.promise != nil:
		g.q.stops.withdraw(j.promise)
	case j.lane != nil:
		g.q.dequeue(j)
	}

	if t := j.ticket(); t != nil {
		t.Leave()
	}
}

// began is called when j has begun to run.
func (g *lobby) began(j *job) {
	if l := j.keyLine(); l != nil {
		l.running = append(l.running, j)
		g.update(l)
	}
}

// ended undoes began. The caller then lets the job enter again or be forgotten.
func (g *lobby) ended(j *job) {
	if j.ticket() != nil {
		j.freeSlot()
	}
	if l := j.keyLine(); l != nil {
		l.running = remove(l.running, j)
	}
}

// updated is called when the program has set the priority of a running job.
func (g *lobby) updated(j *job) {
	if j.key != nil {
		j.key.priority = j.priority
	}
	if l := j.keyLine(); l != nil {
		g.update(l)
	}
}

// update lets the right job of l leave the lobby, and no other. It also sets the priorities that jobs inherit.
func (g *lobby) update(l *keyLine) {
	g.findFront(l)
	for i := 0; i < len(l.running) && g.q.cfg.Reclaim != 0; i++ { // only stops look at their priorities
		if j := l.running[i]; j.priority != l.priorityOf(j) {
			j.priority = l.priorityOf(j)
			g.q.stops.refile(j.run)
		}
	}
	j, was := l.front, l.open
	if j != nil && l.isFullFor(j) {
		j = nil
	}
	if was != nil && was != j {
		g.recall(was)
		was.priority = was.key.priority
	}
	l.open = j
	switch {
	case j == nil || j == was && j.priority == l.priorityOf(j):
	case j.promise != nil:
		j.priority = l.priorityOf(j)
	default:
		g.recall(j)
		j.priority = l.priorityOf(j)
		g.admit(j)
		g.q.stops.welcome(j)
	}
}

// priorityOf returns the priority of a job that runs or is in front. If a more urgent job of its role waits for the key,
// it inherits that priority. Otherwise less urgent jobs could hold up both.
func (l *keyLine) priorityOf(j *job) int {
	for n := l.urgent.After(j.leaf.number - 1); n != nil && n.Item.leaf == j.leaf && n.Item.key.priority > j.key.priority; n = n.Next() {
		if bySubmission(n.Item, l.front) >= 0 { // it is not skipped
			return n.Item.key.priority
		}
	}
	return j.key.priority
}

func (l *keyLine) isFullFor(j *job) bool { return len(l.running) >= max(j.key.limit, 1) }

// blocker returns a job that keeps the waiting job j from its key, or nil.
func (g *lobby) blocker(j *job) *job {
	l := j.keyLine()
	switch {
	case l == nil:
		return nil
	case l.isFullFor(j):
		return l.running[0]
	case len(g.q.agentOf) == 0:
		return nil
	}
	from := &l.front.key.node
	if g.review != 0 {
		from = l.waiting.First
	}
	if first := g.firstPossible(from).Item; bySubmission(first, j) < 0 {
		return first
	}
	return nil
}

// hasFollower reports whether a later job with the key of r has started or got a promise since r has started.
func (r *run) hasFollower() bool {
	l := r.job.keyLine()
	return l != nil && (l.running[len(l.running)-1] != r.job || l.open != nil && l.open.promise != nil)
}

// wouldBreakPromise reports whether r, if it waited again, would come before a job for which others were stopped.
func (r *run) wouldBreakPromise() bool {
	l := r.job.keyLine()
	return l != nil && l.open != nil && l.open.promise != nil && l.open.promise.state == promised && r.job.comesBackBefore(l.open)
}

// mayLoseItsTurn reports whether a job is being stopped that then comes before the waiting job j, for its key.
func (j *job) mayLoseItsTurn() bool {
	l := j.keyLine()
	return l != nil && slices.ContainsFunc(l.running, func(k *job) bool { return k.run.state == stopping && k.comesBackBefore(j) })
}

// comesBackBefore reports whether the running job j, if it waited again, would have its key before k.
func (j *job) comesBackBefore(k *job) bool {
	return !j.hold && j.run.ending != Cancelled && bySubmission(j, k) < 0
}

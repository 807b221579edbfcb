package queue

// This file starts jobs, and takes back the starts that the program has not seen yet.

// start starts a job that fits. If its semaphore has no slot for it, the job returns to the lobby instead.
func (q *Queue) start(a query) {
	if t := a.job.ticket(); t != nil && !t.MayStart() {
		t.Miss()
		return
	}

	if q.search.found != a.job || q.search.foundAt != q.stamp {
		q.fits(&a)
	}
	q.launch(&a, q.choose(&a))
}

// launch starts a job on these agents.
func (q *Queue) launch(a *query, slots []slot) {
	j := a.job
	r := newRun(j)
	r.grew = q.grew
	r.insists, r.before = j.late || j.insists(), waited{j.front, j.leaf.head == j, j.claim.isBinding(), j.passed, j.displaced}
	for _, s := range slots {
		q.occupy(r, s.agent, s.count, nil, nil)
	}
	q.kept.started(a, r)
	j.takeSlot()
	q.lobby.leave(j)
	q.useAsks(r, 1)
	j.attempt++
	r.fresh, q.begun = true, append(q.begun, r)
	q.begin(r, q.now)
}

// startIfFits starts j out of turn, if it fits.
func (q *Queue) startIfFits(j *job) bool {
	obeysAllClaims := !j.claim.isBinding() && !q.hasReservations(j.leaf)
	fits := q.mayHaveRoom(j.leaf, j.class, j.demand()) && (!obeysAllClaims || q.probe(j.class, j.demand(), true)) && q.fitsNow(j, obeysAll)
	if fits {
		q.start(q.queryFor(j, obeysAll))
	}
	return fits
}

// unstart undoes launch, for a start that the program has not seen yet.
func (q *Queue) unstart(r *run) {
	j := r.job
	q.end(r)
	j.attempt--
	j.front = r.before.front
	q.useAsks(r, -1)
	q.lobby.enter(j)
	q.kept.takenBack(j, r.before)
}

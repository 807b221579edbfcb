package batch

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// ReasonTooManyStarts is the reason in the last status of a job that has used up [Config.MaxStarts].
const ReasonTooManyStarts msg.Reason = "TOO_MANY_STARTS"

const defaultMaxStarts = 5

// suspects finds the jobs that crash their workers.
//
// A crash does not tell which job has caused it. So a lost job with few starts left is a suspect, and shares its worker with fewer and
// fewer such jobs: first 16, then 4. For its last start it is alone: the worker is closed to all other jobs. Only a job that was lost
// alone is given up.
type suspects struct {
	busy    map[offer.AgentID]*worker // the workers on which members run
	waiting []*job                    // the suspects, in the order of submission

	alone     int // suspects that run alone
	mostAlone int // half of the workers, so that other jobs go on
	vacancies vacancies

	affected affected // by the changes since the last review
}

// worker has what the scheduler runs on an agent, in all roles.
type worker struct {
	spec     offer.AgentSpec
	members  map[*member]bool
	starts   int // since it was last empty
	suspects [lastStart + 1]int
}

// affected says which jobs may now use other workers than before.
type affected uint8

const (
	noJobs affected = iota
	onlySuspects
	allJobs
)

// suspicion says how near a job is to its last start.
type suspicion uint8

const (
	unsuspected suspicion = iota
	threeStartsLeft
	twoStartsLeft
	lastStart
)

// perWorker limits the jobs with one suspicion on a worker.
var perWorker = [...]int{unsuspected: math.MaxInt, threeStartsLeft: 16, twoStartsLeft: 4, lastStart: 1}

// crashRecord is what suspects knows of a job.
type crashRecord struct {
	maxStarts int // 0: no bound
	crashes   int
	suspicion suspicion
}

func newSuspects() *suspects {
	return &suspects{busy: map[offer.AgentID]*worker{}, mostAlone: 1, vacancies: newVacancies()}
}

func (ss *suspects) affect(jobs affected) { ss.affected = max(ss.affected, jobs) }

func (ss *suspects) setWorkers(count int) {
	ss.mostAlone = max(count/2, 1)
	ss.affect(onlySuspects)
}

// began records a member that was launched or adopted.
func (ss *suspects) began(m *member) {
	j, id := m.attempt.job, m.agent.spec.ID
	w := ss.busy[id]
	if w == nil {
		w = &worker{members: map[*member]bool{}}
		ss.busy[id] = w
	}
	w.spec = m.agent.spec
	w.members[m] = true
	w.starts++

	ss.count(w, j.suspicion, 1)
	ss.forget(j)
	if j.suspicion == lastStart {
		ss.vacancies.reset()
	}
}

// ended undoes began. It reports whether m has had its worker to itself.
func (ss *suspects) ended(now offer.Time, m *member) (wasAlone bool) {
	id := m.agent.spec.ID
	w := ss.busy[id]
	delete(w.members, m)
	ss.count(w, m.attempt.job.suspicion, -1)

	if len(w.members) == 0 {
		delete(ss.busy, id)
		ss.vacancies.becameEmpty(now, id)
		ss.affect(onlySuspects)
	}
	return w.starts == 1
}

func (ss *suspects) count(w *worker, level suspicion, n int) {
	w.suspects[level] += n
	switch level {
	case unsuspected:
	case lastStart:
		ss.alone += n
		ss.affect(allJobs)
	default:
		ss.affect(onlySuspects)
	}
}

// crashed counts a loss in which the worker of j may have died. It reports whether j is given up.
func (ss *suspects) crashed(now offer.Time, j *job, on offer.AgentID, wasAlone bool) (givenUp bool) {
	if j.maxStarts == 0 {
		return false
	}

	j.crashes++
	switch left := j.maxStarts - j.crashes; {
	case left <= 0 && wasAlone:
		return true
	case left <= 1:
		j.suspicion = lastStart
		ss.vacancies.expectEmpty(now, on)
		ss.affect(allJobs)
	case left == 2:
		j.suspicion = twoStartsLeft
	case left == 3:
		j.suspicion = threeStartsLeft
	}
	return false
}

// waits records that a job waits again.
func (ss *suspects) waits(j *job) {
	if j.suspicion != unsuspected {
		at, _ := slices.BinarySearchFunc(ss.waiting, j, byNumber)
		ss.waiting = slices.Insert(ss.waiting, at, j)
		ss.affect(onlySuspects)
	}
}

// forget undoes waits.
func (ss *suspects) forget(j *job) { ss.waiting = without(ss.waiting, j) }

// hasTurn is false while too many suspects run alone, if j needs that, too.
func (ss *suspects) hasTurn(j *job) bool { return j.suspicion != lastStart || ss.alone < ss.mostAlone }

// needsEmptyWorker reports whether a waiting suspect would start as soon as it had one.
func (ss *suspects) needsEmptyWorker(j *job) bool {
	return j.suspicion == lastStart && ss.hasTurn(j) && !j.isHeld(forKey)
}

// isWanted reports whether a suspect could have its last start on this worker.
func (ss *suspects) isWanted(spec offer.AgentSpec) bool {
	return slices.ContainsFunc(ss.waiting, func(j *job) bool { return ss.needsEmptyWorker(j) && j.allows(spec) })
}

// admits reports whether a job with this suspicion may start on a worker.
func (ss *suspects) admits(level suspicion, id offer.AgentID) bool {
	w := ss.busy[id]
	switch {
	case level == lastStart:
		return w == nil
	case ss.vacancies.isClosed(id):
		return false
	case w == nil:
		return true
	}
	return w.suspects[lastStart] == 0 && w.suspects[level] < perWorker[level]
}

// closesWorkers reports whether a worker may be closed to unsuspected jobs.
func (ss *suspects) closesWorkers() bool { return ss.alone > 0 || len(ss.vacancies.closedUntil) > 0 }

// closedTo returns the workers that do not admit a job with this suspicion, sorted.
func (ss *suspects) closedTo(level suspicion) []offer.AgentID {
	if level == unsuspected && !ss.closesWorkers() {
		return nil
	}

	ids := slices.Collect(maps.Keys(ss.busy))
	ids = slices.AppendSeq(ids, maps.Keys(ss.vacancies.closedUntil))
	ids = slices.DeleteFunc(ids, func(id offer.AgentID) bool { return ss.admits(level, id) })
	slices.Sort(ids)
	return slices.Compact(ids)
}

// offered notes an offer to any role. If its worker is empty, a suspect may need it.
func (ss *suspects) offered(now offer.Time, spec offer.AgentSpec) {
	isUseful := ss.busy[spec.ID] == nil && ss.isWanted(spec)
	if isUseful && ss.vacancies.keepEmpty(now, spec.ID) {
		ss.affect(allJobs)
	}
}

// review closes and opens workers. It returns which jobs all changes since the last review affect.
func (ss *suspects) review(now offer.Time) affected {
	var changed bool
	if slices.ContainsFunc(ss.waiting, ss.needsEmptyWorker) {
		changed = ss.vacancies.review(now, ss.easiestToEmpty)
	} else {
		changed = ss.vacancies.reset()
	}
	if changed {
		ss.affect(allJobs)
	}

	jobs := ss.affected
	ss.affected = noJobs
	return jobs
}

// easiestToEmpty returns the wanted worker with the fewest members, or "". All its jobs must have started since the given time, because
// a job that has run for long will probably run for long.
func (ss *suspects) easiestToEmpty(since offer.Time) (best offer.AgentID) {
	fewest := math.MaxInt
	for _, id := range slices.Sorted(maps.Keys(ss.busy)) {
		w := ss.busy[id]
		if len(w.members) < fewest && w.mayEmptySoon(since) && ss.isWanted(w.spec) {
			best, fewest = id, len(w.members)
		}
	}
	return best
}

func (w *worker) mayEmptySoon(since offer.Time) bool {
	for m := range w.members { // any order
		if m.attempt.since < since || m.attempt.job.service {
			return false
		}
	}
	return true
}

// explain says what a suspect waits for.
func (r crashRecord) explain() string {
	wanted := "a worker that runs no other job"
	if r.suspicion != lastStart {
		wanted = fmt.Sprintf("room on a worker with fewer than %d such jobs", perWorker[r.suspicion])
	}
	return fmt.Sprintf("may crash its worker: it was lost in %d of %d allowed starts, and waits for %s", r.crashes, r.maxStarts, wanted)
}

// lastStatus returns the status with which a job is given up.
func (r crashRecord) lastStatus(loss msg.TaskStatus) msg.TaskStatus {
	cause := cmp.Or(loss.Message, string(loss.Reason))
	loss.Reason = ReasonTooManyStarts
	loss.Message = fmt.Sprintf("it probably crashes its worker: it was lost with its worker in %d of its starts, and in the last one it was "+
		"the only job there (%s); look into the log of agent %s, or raise batch.Config.MaxStarts", r.crashes, cause, loss.Agent)
	return loss
}

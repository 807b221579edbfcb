package batch

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// keys makes queue.Job.Key hold over all roles. The queue of a role knows only its own jobs. So a job with a key is on
// hold there until its turn, and its role asks for no offers for it. The keys of a queue cannot do this work: it sees only
// the offers of its role, and would skip every job that does not fit into them.
type keys struct {
	session *session
	hasRole func(role.Name) bool

	byName  map[string]*key
	leftOut []*job         // the waiting jobs with keyTurn.leftOut, and some that no longer have it
	moved   map[*line]bool // a turn has begun or ended there since touchMoved
	since   offer.Time     // offers could come since then
	next    offer.Time     // when to look for jobs that are too large
	seen    seenRoom

	workersSince offer.Time // the number of workers has last changed then, or the scheduler has first heard it
}

// key has the jobs with one key. It exists while there are some.
type key struct {
	running []*job
	waiting []*job          // in the order of submission
	open    []*job          // those of them that are not on hold
	held    map[*line][]int // the priorities of the others, by role, in rising order

	lastAble uint64 // the number of the last waiting job that the master does not bar; 0: none
}

// keyTurn is what keys knows of a job.
type keyTurn struct {
	priority int        // as submitted; Job.Priority may be inherited
	opened   offer.Time // its turn began then
	leftOut  bool       // it seems that it can never start, so later jobs of its key may pass it
}

// Workers come and go, and a deploy must not change the order of a key. So a job counts as unable to start only after keyPatience.
const (
	keyPatience      = time.Minute
	keyCheckInterval = keyPatience / 4
)

func byNumber(a, b *job) int { return cmp.Compare(a.number, b.number) }

func (j *job) keyLimit() int { return max(j.KeyLimit, 1) }

// enter records a job that begins to wait.
func (ks *keys) enter(j *job) {
	if j.Key == "" {
		return
	}
	k := ks.byName[j.Key]
	if k == nil {
		k = &key{held: map[*line][]int{}}
		ks.byName[j.Key] = k
	}
	at, _ := slices.BinarySearchFunc(k.waiting, j, byNumber)
	k.waiting = slices.Insert(k.waiting, at, j)
	k.addHeld(j)
	if !ks.isBarred(j) {
		k.lastAble = max(k.lastAble, j.number)
	}
	ks.review(j)
}

// leave records that j no longer waits. Call review when its queue knows that, too.
func (ks *keys) leave(j *job) {
	if k := ks.byName[j.Key]; k != nil {
		k.waiting, k.open = without(k.waiting, j), without(k.open, j)
		j.leftOut = false
		if j.isHeld(forKey) {
			k.dropHeld(j)
		}
		if j.number == k.lastAble {
			ks.findLastAble(k)
		}
	}
}

// isBarred reports whether the master says that j can never start.
func (ks *keys) isBarred(j *job) bool { return ks.session.obstacles.of(j).isLasting() }

func (ks *keys) findLastAble(k *key) {
	k.lastAble = 0
	for _, j := range slices.Backward(k.waiting) {
		if !ks.isBarred(j) {
			k.lastAble = j.number
			return
		}
	}
}

// blocksInVain reports whether j is barred, and a later job of its key is not. Barred jobs must not pass each other: their obstacle may
// be gone, because offers come sooner than the master's word.
func (ks *keys) blocksInVain(j *job) bool {
	return j.number < ks.byName[j.Key].lastAble && ks.isBarred(j)
}

func (k *key) addHeld(j *job) {
	k.held[j.line] = slices.Insert(k.held[j.line], k.afterHeld(j), j.priority)
}

func (k *key) dropHeld(j *job) {
	at := k.afterHeld(j)
	if k.held[j.line] = slices.Delete(k.held[j.line], at-1, at); len(k.held[j.line]) == 0 {
		delete(k.held, j.line)
	}
}

// afterHeld returns the index of the first held priority that is higher than the priority of j. So equal priorities move no memory.
func (k *key) afterHeld(j *job) int {
	list := k.held[j.line]
	return sort.Search(len(list), func(i int) bool { return list[i] > j.priority })
}

// inherit gives a job that runs or has its turn the highest priority of its role's jobs that wait for the key. Otherwise
// less urgent jobs could hold up both for ever.
func (ks *keys) inherit(k *key, j *job) {
	priority := j.priority
	if held := k.held[j.line]; len(held) > 0 {
		priority = max(priority, held[len(held)-1])
	}
	if priority != j.Priority {
		j.line.setPriority(j, priority)
		ks.moved[j.line] = true
	}
}

// without removes j from a list in the order of submission.
func without(list []*job, j *job) []*job {
	switch at, has := slices.BinarySearchFunc(list, j, byNumber); {
	case !has:
		return list
	case at == 0: // the usual case must not move a long list
		list[0] = nil
		return list[1:]
	default:
		return slices.Delete(list, at, at+1)
	}
}

// began records that j runs.
func (ks *keys) began(now offer.Time, j *job) {
	ks.leave(j)
	if k := ks.byName[j.Key]; k != nil {
		k.running = append(k.running, j)
		for _, m := range j.attempt.members { // an adopted job had no offers
			ks.seen.add(now, m.agent)
		}
	}
}

// ended undoes began.
func (ks *keys) ended(j *job) {
	if k := ks.byName[j.Key]; k != nil {
		k.running = slices.DeleteFunc(k.running, func(other *job) bool { return other == j })
	}
}

// isFull reports whether too many jobs run with the key of j.
func (ks *keys) isFull(j *job) bool {
	k := ks.byName[j.Key]
	return k != nil && len(k.running) >= j.keyLimit()
}

// review releases the jobs whose turn it is, and holds all others with the key of changed.
func (ks *keys) review(changed *job) {
	k := ks.byName[changed.Key]
	if k == nil {
		return
	}
	open := k.turns()
	for ks.leaveOutBarred(open) {
		open = k.turns()
	}

	for _, j := range k.open {
		if _, stays := slices.BinarySearchFunc(open, j, byNumber); !stays {
			j.line.hold(j, forKey, true)
			k.addHeld(j)
			ks.moved[j.line] = true
		}
	}
	for _, j := range open {
		if j.isHeld(forKey) {
			j.line.hold(j, forKey, false)
			k.dropHeld(j)
			j.opened = ks.session.now
			ks.moved[j.line] = true
		}
	}
	k.open = open
	for _, j := range slices.Concat(k.running, open) {
		ks.inherit(k, j)
	}
	switch {
	case len(k.running)+len(k.waiting) == 0:
		delete(ks.byName, changed.Key)
	case k.holdsUp():
		ks.next = min(ks.next, ks.session.now.Add(keyCheckInterval))
	}
}

// leaveOutBarred leaves out the jobs that block their key in vain. It reports whether there was a new one.
func (ks *keys) leaveOutBarred(open []*job) (found bool) {
	now := ks.session.now
	for _, j := range open {
		if j.leftOut || !ks.blocksInVain(j) {
			continue
		}

		since := ks.workersSince
		if !j.isHeld(forKey) {
			since = min(since, max(j.opened, ks.since))
		}

		isAboveLimit := ks.session.obstacles.of(j).cause == aboveLimit
		if due := since.Add(keyPatience); !isAboveLimit && now < due {
			ks.next = min(ks.next, due)
			continue
		}

		ks.leaveOut(j)
		found = true
	}
	return found
}

func (ks *keys) leaveOut(j *job) {
	j.leftOut = true
	ks.leftOut = append(ks.leftOut, j)
}

// touchMoved asks for another visit of the lines whose turns have changed, which may have happened during their own visit.
func (ks *keys) touchMoved() {
	for l := range ks.moved { // any order: visitDue sorts them
		l.touch()
	}
	clear(ks.moved)
}

// turns returns the first waiting jobs, as many as the limit allows. They have one role, so its queue keeps their order.
// Jobs that are left out do not count, but go on asking for offers.
func (k *key) turns() (open []*job) {
	var first *job
	taken := len(k.running)
	for _, j := range k.waiting {
		switch {
		case j.leftOut:
			if len(k.running) < j.keyLimit() {
				open = append(open, j)
			}
		case taken >= j.keyLimit() || first != nil && first.line != j.line:
			return open
		default:
			open, first, taken = append(open, j), cmp.Or(first, j), taken+1
		}
	}
	return open
}

// holdsUp reports whether jobs wait behind one that only lacks offers.
func (k *key) holdsUp() bool { return len(k.open) > 0 && len(k.waiting) > len(k.open) }

// leaveOutTooLarge lets later jobs pass those for which no offers have had room. Its reviews also find those that the master bars.
func (ks *keys) leaveOutTooLarge() {
	if ks.session.now < ks.next {
		return
	}
	ks.next = never
	for _, k := range ks.byName { // any order
		ks.findLastAble(k)
	}
	ks.readmit()

	seen := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(ks.byName)) {
		k := ks.byName[name]
		if !k.holdsUp() {
			continue
		}
		for _, j := range k.open {
			if !j.leftOut && !j.isHeld(forSearch) && ks.session.now.Sub(max(j.opened, ks.since)) >= keyPatience && !ks.hasSeenRoom(j, seen) {
				ks.leaveOut(j)
			}
		}
		ks.review(k.open[0])
	}
}

// readmit gives jobs their place back if new offers, to whichever role, have had room for them.
func (ks *keys) readmit() {
	if len(ks.leftOut) == 0 {
		return
	}

	jobs := ks.leftOut
	ks.leftOut = nil // a review may leave out others

	seen := map[string]bool{}
	jobs = slices.DeleteFunc(jobs, func(j *job) bool {
		if j.leftOut && !ks.blocksInVain(j) && ks.hasSeenRoom(j, seen) {
			j.leftOut = false
			ks.review(j)
		}
		return !j.leftOut
	})
	ks.leftOut = append(jobs, ks.leftOut...)
}

// hasSeenRoom reports whether offers have had room for j. seen caches the results by shape.
func (ks *keys) hasSeenRoom(j *job, seen map[string]bool) bool {
	if !ks.hasRole(j.Role) {
		return false
	}
	if _, known := seen[j.shape]; !known {
		seen[j.shape] = ks.seen.fits(ks.session.now, j)
	}
	return seen[j.shape]
}

// explain says why a job waits for its key.
func (ks *keys) explain(j *job) string {
	k := ks.byName[j.Key]
	if first := slices.IndexFunc(k.waiting, func(w *job) bool { return !w.leftOut }); !ks.isFull(j) && first >= 0 {
		return fmt.Sprintf("waits for its key %q: job %q comes first", j.Key, k.waiting[first].ID)
	}
	return fmt.Sprintf("waits for its key %q: it is in use by %d of at most %d jobs", j.Key, len(k.running), j.keyLimit())
}

package batch

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// keys makes queue.Job.Key hold over all roles. The queue of a role knows only its own jobs. So a job with a key is on
// hold there until its turn, and its role asks for no offers for it. The keys of a queue cannot do this work: it sees only
// the offers of its role, and would skip every job that does not fit into them.
type keys struct {
	session *session
	hasRole func(role.Name) bool
	orphans map[string]int // orphans.byKey; read-only

	byName   map[string]*key
	byDigest map[string]*key
	leftOut  []*job         // the waiting jobs that are left out, and some that no longer are
	moved    map[*line]bool // a turn has begun or ended there since touchMoved
	since    offer.Time     // offers could come since then
	next     offer.Time     // when to look for jobs that are too large
	seen     seenRoom

	workersSince offer.Time // the number of workers has last changed then, or the scheduler has first heard it
}

// key has the jobs with one key. It exists while there are some.
type key struct {
	digest  string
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
	place    keyPlace
}

// keyPlace says whether later jobs of its key may pass a waiting job.
type keyPlace uint8

const (
	inOrderOfKey keyPlace = iota // they may not

	// leftOut: no offer has had room for it. It keeps asking for offers, because only an offer can show new room.
	leftOut

	// givesWay: the master bars it. It is on hold until the master lifts the bar. If it asked for offers, barred jobs could pass each
	// other, because offers come sooner than the master's word.
	givesWay
)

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
		k = &key{digest: taskmeta.DigestOf(j.Key), held: map[*line][]int{}}
		ks.byDigest[k.digest] = k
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
		k.waiting = without(k.waiting, j)
		k.open = without(k.open, j)
		j.place = inOrderOfKey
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

// followBar lets j give way if it would block its key in vain: it is barred, and a later job is not.
func (ks *keys) followBar(k *key, j *job) {
	blocksInVain := j.number < k.lastAble && ks.isBarred(j)
	switch {
	case !blocksInVain && j.place == givesWay:
		j.place = inOrderOfKey
	case !blocksInVain || j.place == givesWay:
	case ks.session.now >= ks.endOfPatience(j):
		j.place = givesWay
	default:
		ks.next = min(ks.next, ks.endOfPatience(j))
	}
}

// endOfPatience returns when a barred job begins to give way.
func (ks *keys) endOfPatience(j *job) offer.Time {
	if ks.session.obstacles.of(j).cause == aboveLimit {
		return 0
	}

	since := max(ks.workersSince, j.submittedAt) // its worker may be started on demand
	if !j.isHeld(forKey) {
		since = min(since, max(j.opened, ks.since))
	}
	return since.Add(keyPatience)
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
		j.followSemaphore()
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

// holders returns the number of jobs that run with a key.
func (ks *keys) holders(k *key) int { return len(k.running) + ks.orphans[k.digest] }

// isFull reports whether too many jobs run with the key of j.
func (ks *keys) isFull(j *job) bool {
	k := ks.byName[j.Key]
	return k != nil && ks.holders(k) >= j.keyLimit()
}

// review releases the jobs whose turn it is, and holds all others with the key of changed.
func (ks *keys) review(changed *job) {
	k := ks.byName[changed.Key]
	if k == nil {
		return
	}

	open := ks.turns(k)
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
		delete(ks.byDigest, k.digest)
	case k.holdsUp():
		ks.next = min(ks.next, ks.session.now.Add(keyCheckInterval))
	}
}

// touchMoved asks for another visit of the lines whose turns have changed, which may have happened during their own visit.
func (ks *keys) touchMoved() {
	for l := range ks.moved { // any order: visitDue sorts them
		l.touch()
	}
	clear(ks.moved)
}

// turns returns the first waiting jobs, as many as the limit allows. They have one role, so its queue keeps their order.
// It also returns the jobs that are left out, which do not count.
func (ks *keys) turns(k *key) (open []*job) {
	var first *job
	taken := ks.holders(k)
	for _, j := range k.waiting {
		ks.followBar(k, j)

		switch {
		case j.place == givesWay:
		case j.place == leftOut:
			if ks.holders(k) < j.keyLimit() {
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

// leaveOutTooLarge lets later jobs pass a job if no offer has had room for it. Its reviews also follow the bars of the master.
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
			isOverdue := !j.isHeld(forSearch|forSemaphore|forLostAttempt|forBackoff) && ks.session.now.Sub(max(j.opened, ks.since)) >= keyPatience
			if isOverdue && j.place == inOrderOfKey && !ks.isBarred(j) && !ks.hasSeenRoom(j, seen) {
				j.place = leftOut
				ks.leftOut = append(ks.leftOut, j)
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

	seen := map[string]bool{}
	ks.leftOut = slices.DeleteFunc(ks.leftOut, func(j *job) bool {
		if j.place == leftOut && ks.hasSeenRoom(j, seen) {
			j.place = inOrderOfKey
			ks.review(j)
		}
		return j.place != leftOut
	})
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
	isNext := func(w *job) bool { return w.place == inOrderOfKey }
	if first := slices.IndexFunc(k.waiting, isNext); !ks.isFull(j) && first >= 0 {
		return fmt.Sprintf("waits for its key %q: job %q comes first", j.Key, k.waiting[first].ID)
	}

	text := fmt.Sprintf("waits for its key %q: it is in use by %d of at most %d jobs", j.Key, ks.holders(k), j.keyLimit())
	if n := ks.orphans[k.digest]; n > 0 {
		text += fmt.Sprintf(", of which %d began before a restart", n)
	}
	return text
}

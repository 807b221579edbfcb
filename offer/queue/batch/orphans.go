package batch

import (
	"maps"
	"slices"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// orphans has the running tasks that hold a key, a semaphore or a volume, but belong to no attempt of this scheduler. They wait for their
// adoption, or are being killed. Only the answer to a reconciliation says which key and semaphore they hold.
type orphans struct {
	session *session
	changed func(taskmeta.Locks) // their counts have changed

	tasks       map[msg.TaskID]*orphan
	members     map[orphanJob]int
	byKey       map[string]int // jobs, by the digest
	bySemaphore map[string]int
	byBase      map[string]int                        // tasks
	guarded     map[string]*job                       // those with volumes, by base
	lost        map[offer.AgentID]map[msg.TaskID]*job // tasks of these jobs that may still run; see offered
	next        offer.Time                            // of the roll call
}

type orphan struct {
	job     orphanJob
	agent   offer.AgentID
	isAsked bool // it has not answered the last roll call
}

// orphanJob stands for one start of a job. Its members count once.
type orphanJob struct {
	base, stamp string
	locks       taskmeta.Locks
}

func newOrphans(shared *session, changed func(taskmeta.Locks)) *orphans {
	return &orphans{
		session:     shared,
		changed:     changed,
		tasks:       map[msg.TaskID]*orphan{},
		members:     map[orphanJob]int{},
		byKey:       map[string]int{},
		bySemaphore: map[string]int{},
		byBase:      map[string]int{},
		guarded:     map[string]*job{},
		lost:        map[offer.AgentID]map[msg.TaskID]*job{},
		next:        never,
	}
}

// note takes the status of a task that no job waits for.
func (o *orphans) note(t msg.TaskStatus) {
	switch known := o.tasks[t.Task]; {
	case !mayRun(t):
		if known != nil && !unreachable(t) {
			o.forgetLost(known.agent, t.Task)
		}
		o.remove(t.Task)
	case known != nil && known.job.locks != (taskmeta.Locks{}):
		known.isAsked = false
	case t.Reason == msg.ReasonReconciliation:
		o.add(t)
	case t.Reason == msg.ReasonAgentReregistered: // its agent was unreachable when the scheduler asked for all tasks
		o.add(t)
		_ = o.session.driver.Reconcile(msg.TaskRef{Task: t.Task, Agent: t.Agent})
	case len(o.guarded) > 0:
		o.add(t)
	}
}

func (o *orphans) add(t msg.TaskStatus) {
	j := orphanJob{locks: taskmeta.LocksOf(t.Labels)}
	j.base, j.stamp = splitTaskID(t.Task)
	if j.locks == (taskmeta.Locks{}) && o.guarded[j.base] == nil {
		return
	}

	addTo(o.byBase, j.base, 1)
	o.remove(t.Task) // it may have been known without its locks
	o.tasks[t.Task] = &orphan{job: j, agent: t.Agent}
	o.next = min(o.next, o.session.now.Add(returnWait))

	if addTo(o.members, j, 1) == 1 {
		o.count(j.locks, 1)
	}
	o.follow(j.base)
}

// guard keeps a job with volumes from starting while an orphan of its own runs. Otherwise two attempts would write at once, when a
// partitioned agent returns with the lost one.
func (o *orphans) guard(j *job) {
	if j.hasVolumes {
		o.guarded[j.base] = j
		o.follow(j.base)
	}
}

func (o *orphans) unguard(j *job) {
	if o.guarded[j.base] != j {
		return
	}

	delete(o.guarded, j.base)
	for agent, tasks := range o.lost { // any order
		for id, owner := range tasks { // any order
			if owner == j {
				o.forgetLost(agent, id)
			}
		}
	}
}

// noteEnd is called for a member that may have started. t is its last status.
func (o *orphans) noteEnd(m *member, t msg.TaskStatus) {
	j, agent := m.attempt.job, m.agent.spec.ID
	if !j.hasVolumes || hasResult(t) {
		return
	}

	if o.lost[agent] == nil {
		o.lost[agent] = map[msg.TaskID]*job{}
	}
	o.lost[agent][m.id] = j
}

func (o *orphans) forgetLost(agent offer.AgentID, id msg.TaskID) {
	delete(o.lost[agent], id)
	if len(o.lost[agent]) == 0 {
		delete(o.lost, agent)
	}
}

// offered lets the lost tasks of an agent count as orphans until the master denies that. The offer may be the first sign that the agent is
// back, as after an outage of the scheduler or of the master.
func (o *orphans) offered(agent offer.AgentID) {
	if len(o.lost[agent]) == 0 {
		return
	}

	for _, id := range slices.Sorted(maps.Keys(o.lost[agent])) {
		if o.tasks[id] == nil {
			o.add(msg.TaskStatus{Task: id, Agent: agent})
			_ = o.session.driver.Reconcile(msg.TaskRef{Task: id, Agent: agent})
		}
	}
}

// follow holds or releases the guarded job with this base, if there is one that waits.
func (o *orphans) follow(base string) {
	if j := o.guarded[base]; j != nil && j.attempt == nil {
		j.line.hold(j, forLostAttempt, o.byBase[base] > 0)
	}
}

// remove forgets a task that has ended, is lost, or was adopted.
func (o *orphans) remove(id msg.TaskID) {
	task := o.tasks[id]
	if task == nil {
		return
	}

	delete(o.tasks, id)
	if addTo(o.members, task.job, -1) == 0 {
		o.count(task.job.locks, -1)
	}

	addTo(o.byBase, task.job.base, -1)
	o.follow(task.job.base)
}

func (o *orphans) count(locks taskmeta.Locks, n int) {
	addTo(o.byKey, locks.Key, n)
	addTo(o.bySemaphore, locks.Semaphore, n)
	o.changed(locks)
}

// addTo changes a count, and returns it. The map keeps no zero.
func addTo[K comparable](counts map[K]int, of K, n int) int {
	counts[of] += n
	if counts[of] == 0 {
		delete(counts, of)
	}
	return counts[of]
}

// reconnect begins a new roll call, because the answers to the last one may be lost.
func (o *orphans) reconnect() {
	for _, task := range o.tasks { // any order
		task.isAsked = false
		o.next = o.session.now
	}
}

// rollCall returns the tasks to ask for. Those that have not answered since the last call count as lost: a new master says nothing of a
// task whose agent stays away.
func (o *orphans) rollCall() (refs []msg.TaskRef) {
	if o.session.now < o.next {
		return nil
	}

	o.next = never
	for _, id := range slices.Sorted(maps.Keys(o.tasks)) {
		task := o.tasks[id]
		if task.isAsked {
			o.remove(id)
			continue
		}

		task.isAsked = true
		refs = append(refs, msg.TaskRef{Task: id, Agent: task.agent})
		o.next = o.session.now.Add(returnWait)
	}
	return refs
}

// followOrphans is called when more or fewer orphans hold these locks.
func (s *Scheduler) followOrphans(locks taskmeta.Locks) {
	s.semaphores.SetOutsiders(locks.Semaphore, s.orphans.bySemaphore[locks.Semaphore])
	if k := s.keys.byDigest[locks.Key]; k != nil && len(k.waiting) > 0 {
		s.keys.review(k.waiting[0])
	}
}

// labelLocks lets the task of j tell a later scheduler what it holds. With stored launches, that one knows it already.
func (s *Scheduler) labelLocks(j *job, task *msg.TaskInfo) {
	if s.cfg.StoredLaunches {
		return
	}

	var locks taskmeta.Locks
	if j.Key != "" {
		locks.Key = s.keys.byName[j.Key].digest
	}
	if j.slot != nil {
		locks.Semaphore, _ = j.slot.Spec()
	}
	task.Labels = locks.AddTo(task.Labels)
}

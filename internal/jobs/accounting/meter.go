// Package accounting counts what the tasks of a cluster hold over time, by day, role and user. It is for proffer usage. It has no clock
// and no store: a Meter follows the events of one master, and its owner stores the changes.
//
// A new leader fills the gap since the last write. That has limits:
//
//   - The age of an executor, or of a process that has survived SIGKILL, may be unknown; see longestGuess.
//   - No gap is filled before the cluster's first write, or for an agent that the new leader marks unreachable.
//   - If the clocks of the two leaders differ, the gap is wrong by that difference.
//
// A task may count too long while its framework has not acknowledged an update, because the news of its end waits behind that update.
package accounting

import (
	"cmp"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// key says whose a task is.
type key struct {
	Role     role.Name `json:"role"`
	User     string    `json:"user"`           // the principal of its framework, or else UnixUser
	UnixUser string    `json:"unix,omitempty"` // of its framework
	// Borrowed is set for preemptible work. An older release ignores it, and adds both rows up.
	Borrowed bool `json:"borrowed,omitempty"`
}

// size has amounts of cpus, gpus and mem. They are integers, so a sum returns to exactly zero.
type size [3]resource.Scalar

func sizeOf(r resource.Resources) size {
	return size{r.Quantity("cpus"), r.Quantity("gpus"), r.Quantity("mem")}
}

// account is what the tasks of one key hold now, or what all agents have.
type account struct {
	key     key // zero: the agents
	holds   size
	holders int
	since   offer.Time // the days have its use until then
}

// holder is a task or an executor.
type holder struct {
	msg.Holder
	agent    offer.AgentID
	leftover bool
}

type holding struct {
	account *account
	size    size
}

// gap is what a task held while no master counted, because its agent had not returned to the new leader.
type gap struct {
	key         key
	size        size
	agent       offer.AgentID
	began, back offer.Time
}

// use is what an account has held for some time.
type use struct {
	key      key
	size     size
	from, to offer.Time
}

// maxEarly limits the uses that wait for Load. Only Load tells whether the former leader has stored their time, too.
const maxEarly = 100_000

// longestGuess limits a gap if the age of the task is unknown.
const longestGuess = time.Hour

// Meter counts for one master, from its first event on. The zero value is ready. It is safe for concurrent use.
type Meter struct {
	// Lends says that the master has offer.Rules.Lend. Set it before the first event.
	Lends bool

	mu  sync.Mutex
	now offer.Time // never goes back

	owners   map[offer.FrameworkID]key // without a role
	holders  map[holder]holding
	staging  map[holder]offer.Time // see lending.go
	accounts map[key]*account
	agents   map[offer.AgentID]size
	capacity account

	awaited  map[offer.AgentID]bool // agents of the registry that have not returned
	returned offer.AgentID          // the awaited agent whose report causes the present events
	step     offer.Time             // the time of the latest event
	gaps     []gap                  // that wait for Load
	early    []use                  // the same

	days    map[day]*dayRecord
	expired []day   // to be deleted from the store
	before  *cursor // what the former leader stored; nil until Load
	byRole  map[role.Name]*Amounts
}

func (m *Meter) advance(now offer.Time) {
	if m.days == nil {
		m.owners, m.holders, m.accounts = map[offer.FrameworkID]key{}, map[holder]holding{}, map[key]*account{}
		m.agents, m.awaited = map[offer.AgentID]size{}, map[offer.AgentID]bool{}
		m.staging = map[holder]offer.Time{}
		m.days, m.byRole = map[day]*dayRecord{}, map[role.Name]*Amounts{}
	}
	m.now = max(m.now, now)
}

// Note takes the next event of the master.
func (m *Meter) Note(now offer.Time, e master.Event) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.advance(now)
	if now != m.step {
		m.step, m.returned = now, ""
	}
	switch e := e.(type) {
	case master.TaskAdded:
		if m.Lends && isStaging(e.Task) {
			m.staging[holderOf(e.Task)] = m.now
		} else {
			m.noteTask(e.Task, true)
		}
	case master.TaskUpdated:
		m.noteStart(e.Task)
		if !holds(e.Task) {
			m.noteTask(e.Task, false)
		}
	case master.TaskRemoved:
		delete(m.staging, holderOf(e.Task))
		m.countPreemption(e.Task)
		m.noteTask(e.Task, false)
	case master.LeftoverChanged:
		if e.Gone {
			m.release(holderOf(e.Task))
		} else {
			m.hold(holderOf(e.Task), m.ownerOf(e.Framework), e.Task)
		}
	case master.ExecutorAdded:
		x := e.Executor
		m.noteTask(&master.TaskReport{Framework: x.Info.Framework, Agent: x.Agent, Executor: x.Info.ID, Role: x.Role,
			Resources: x.Info.Resources, Launched: now}, true)
	case master.ExecutorRemoved:
		m.release(holder{Holder: msg.Holder{Framework: e.Executor.Framework, Executor: e.Executor.Executor}, agent: e.Executor.Agent})
	case master.FrameworkAdded:
		m.owners[e.Framework.Info.ID] = m.ownerOf(&e.Framework.Info)
	case master.FrameworkUpdated:
		m.owners[e.Framework.Info.ID] = m.ownerOf(&e.Framework.Info)
	case master.FrameworkRemoved:
		delete(m.owners, e.Framework)
	default:
		m.noteAgent(e)
	}
}

func (m *Meter) noteAgent(e master.Event) {
	switch e := e.(type) {
	case master.AgentsInherited:
		for _, a := range e.Recovered {
			m.awaited[a.Info.ID] = true
		}
	case master.AgentAdded:
		id := e.Agent.Info.ID
		m.resize(id, sizeOf(e.Agent.Total))
		if m.awaited[id] {
			m.returned = id
			m.fill(gap{size: m.agents[id], agent: id, back: m.now})
		}
		delete(m.awaited, id)
	case master.AgentUpdated:
		m.resize(e.Agent.Info.ID, sizeOf(e.Agent.Total))
	case master.AgentRemoved:
		m.resize(e.Agent, size{})
		delete(m.agents, e.Agent)
	case master.AgentUnreachable:
		delete(m.awaited, e.Agent.ID)
	case master.AgentGone:
		delete(m.awaited, e.Agent.ID)
	}
}

// maxName limits the bytes of a role or a user.
const maxName = 255

func (m *Meter) ownerOf(f *msg.FrameworkInfo) key {
	return key{User: msg.CutText(cmp.Or(f.Principal, f.User), maxName), UnixUser: msg.CutText(f.User, maxName),
		Borrowed: m.Lends && f.Preemptible()}
}

func (k key) inRole(r role.Name) key {
	k.Role = role.Name(msg.CutText(string(r), maxName))
	return k
}

func holds(t *master.TaskReport) bool { return !t.State.Terminal() && t.Unreachable == 0 }

func holderOf(t *master.TaskReport) holder {
	h := holder{Holder: msg.Holder{Framework: t.Framework, Task: t.ID}, agent: t.Agent, leftover: t.Leftover}
	if t.ID == "" {
		h.Executor = t.Executor
	}
	return h
}

func (m *Meter) noteTask(t *master.TaskReport, added bool) {
	if added && holds(t) {
		m.hold(holderOf(t), m.owners[t.Framework], t)
	} else {
		m.release(holderOf(t))
	}
}

func (m *Meter) hold(h holder, k key, t *master.TaskReport) {
	m.release(h)
	k = k.inRole(t.Role)
	s := sizeOf(t.Resources)
	if k.Role == "" || s == (size{}) {
		return
	}
	a := m.accounts[k]
	if a == nil {
		a = &account{key: k}
		m.accounts[k] = a
	}
	m.change(a, s, 1)
	m.holders[h] = holding{a, s}
	if t.Agent == m.returned {
		g := gap{k, s, t.Agent, t.Launched, m.now}
		if t.Launched == m.step { // its agent has not said when it began
			g.began = m.now.Add(-longestGuess)
		}
		m.fill(g)
	}
}

func (m *Meter) release(h holder) {
	held, ok := m.holders[h]
	if !ok {
		return
	}
	delete(m.holders, h)
	m.returned = "" // the report is over; if h becomes a leftover now, its gap must not count again
	m.change(held.account, held.size, -1)
	if held.account.holders == 0 {
		delete(m.accounts, held.account.key)
	}
}

func (m *Meter) resize(id offer.AgentID, s size) {
	if old := m.agents[id]; old != s {
		m.change(&m.capacity, old, -1)
		m.change(&m.capacity, s, 1)
		m.agents[id] = s
	}
}

// change adds a size to an account from now on, or with the sign -1 removes it.
func (m *Meter) change(a *account, s size, sign int) {
	m.settle(a)
	a.holders += sign
	for i := range s {
		a.holds[i] += resource.Scalar(sign) * s[i]
	}
}

// settle adds the use of an account until now to the days.
func (m *Meter) settle(a *account) {
	switch {
	case a.holds == size{} || a.since == m.now:
	case m.before != nil: // the former leader may have written late, or its clock may be ahead
		m.count(a.key, a.holds, max(a.since, m.before.Until), m.now)
	case len(m.early) < maxEarly:
		m.early = append(m.early, use{a.key, a.holds, a.since, m.now})
	default:
		m.count(a.key, a.holds, a.since, m.now)
	}
	a.since = m.now
}

func (m *Meter) settleAll(now offer.Time) {
	m.advance(now)
	for _, a := range m.accounts { // any order: it decides only which roles of a full day are folded
		m.settle(a)
	}
	m.settle(&m.capacity)
}

// fill counts a gap, from where the former leader has stopped.
func (m *Meter) fill(g gap) {
	if m.before == nil {
		m.gaps = append(m.gaps, g)
		return
	}
	if until := m.before.of(g.agent); until > 0 {
		m.count(g.key, g.size, max(g.began, until), g.back)
	}
}

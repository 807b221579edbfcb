package master

import (
	"cmp"
	"fmt"
	"maps"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// The allocator lends, and agents stop the borrowers (docs/lending.md). The master lets the members of a gang start together, although
// they wait for different stops. It also counts the stops.

// lending is empty without offer.Rules.Lend.
type lending struct {
	gangs     map[gangKey]map[msg.TaskID]readyMember
	preempted uint64
	byRole    map[role.Name]uint64 // with the roles below
}

type gangKey struct {
	framework offer.FrameworkID
	taskmeta.Gang
}

// readyMember is a task of a gang that has room, until it ends.
type readyMember struct {
	*task
	link *link // of its agent at that time
}

func (m *Machine) lend() time.Duration { return m.cfg.Allocator.Rules.Lend }

// borrows reports whether the allocator treats a framework as a borrower.
func (m *Machine) borrows(info msg.FrameworkInfo) bool { return m.lend() > 0 && info.Preemptible() }

// setLending is called after each registration. An older agent would start regular tasks on top of borrowers.
func (m *Machine) setLending(a *agent) {
	m.noteFault(m.alloc.SetAgentLending(m.now, a.info.ID, a.capabilities.Lending))
}

// gangOf returns false if no agent holds t back for a gang.
func (m *Machine) gangOf(t *task) (gangKey, bool) {
	if m.lend() == 0 || t.stray {
		return gangKey{}, false
	}
	g := taskmeta.GangOf(t.Labels)
	return gangKey{t.Framework, g}, g.Members > 0
}

// followMember is called when a task enters the books, changes its state, or leaves them. A member that runs, or whose agent holds
// nothing back, sends no MemberReady.
func (m *Machine) followMember(t *task, now countedTask) {
	switch key, is := m.gangOf(t); {
	case !is:
	case !now.holds:
		delete(m.lending.gangs[key], t.ID)
		if len(m.lending.gangs[key]) == 0 {
			delete(m.lending.gangs, key)
		}
	case now.state != msg.TaskStaging || !m.agents[t.Agent].capabilities.Lending:
		m.addReady(key, t)
	}
}

func (m *Machine) memberReady(a *agent, b msg.MemberReady) error {
	if t := a.tasks[taskKey{b.Framework, b.Task}]; t != nil && t.holds() {
		if key, is := m.gangOf(t); is {
			m.addReady(key, t)
		}
	}
	return nil
}

// addReady starts a gang with its last member. A member that asks again has missed the answer.
func (m *Machine) addReady(key gangKey, t *task) {
	ready := m.lending.gangs[key]
	if ready == nil {
		ready = map[msg.TaskID]readyMember{}
		m.lending.gangs[key] = ready
	}
	wasComplete := len(ready) >= key.Members
	ready[t.ID] = readyMember{t, m.agents[t.Agent].link}
	if !wasComplete && len(ready) == key.Members { // an agent that has lost its link may have restarted, and dropped its member
		maps.DeleteFunc(ready, func(_ msg.TaskID, x readyMember) bool {
			return x.State == msg.TaskStaging && m.agents[x.Agent].link != x.link
		})
	}
	switch {
	case wasComplete:
		m.startMember(t)
	case len(ready) == key.Members:
		for _, member := range sortedValues(ready, cmp.Compare[msg.TaskID]) {
			m.startMember(member.task)
		}
	}
}

func (m *Machine) startMember(t *task) {
	if a := m.agents[t.Agent]; t.State == msg.TaskStaging && a.capabilities.Lending {
		m.toAgent(a, msg.StartMember{Framework: t.Framework, Task: t.ID})
	}
}

// awaitedStops returns a reason for each role in which a launched task of f waits for borrowers. f may be nil.
func (m *Machine) awaitedStops(f *framework) map[role.Name]string {
	if f == nil || m.lend() == 0 || m.borrows(f.info) {
		return nil
	}

	reasons := map[role.Name]string{}
	for _, t := range sortedValues(f.tasks, cmp.Compare[msg.TaskID]) {
		a := m.agents[t.Agent]
		if t.State != msg.TaskStaging || a == nil || reasons[t.Role] != "" {
			continue
		}

		if books, _ := m.alloc.Agent(t.Agent); !books.Overbooked.IsEmpty() {
			reasons[t.Role] = fmt.Sprintf("its task starts on %s when preemptible work there has stopped; that has a grace period of up to %v",
				a.info.Hostname, m.lend())
		}
	}
	return reasons
}

// countPreemption is called with each new status of a task. At Bounds.Roles it forgets the roles that the allocator no longer knows.
func (m *Machine) countPreemption(t *task, s msg.TaskStatus) {
	if m.lend() == 0 || !s.Preempted() {
		return
	}
	l := &m.lending
	l.preempted++
	if l.byRole[t.Role] == 0 && len(l.byRole) >= m.cfg.Bounds.Roles {
		maps.DeleteFunc(l.byRole, func(r role.Name, _ uint64) bool {
			_, known := m.alloc.RoleMetrics(r)
			return !known
		})
	}
	for r, ok := t.Role, true; ok; r, ok = r.Parent() {
		l.byRole[r]++
	}
}

// preemptions is RolesResult.Preemptions.
func (m *Machine) preemptions() map[role.Name]uint64 {
	if len(m.lending.byRole) == 0 {
		return nil
	}
	return maps.Clone(m.lending.byRole)
}

func (m *Machine) lendingMetrics(out *figures) {
	if m.lend() == 0 {
		return
	}
	out.add("master/lend_secs", m.lend().Seconds())
	out.add("master/tasks_preempted", float64(m.lending.preempted))
	for _, name := range measured {
		x, _ := m.alloc.NameMetrics(name)
		out.add("master/"+name+"_borrowed", x.Borrowed.Float())
	}
}

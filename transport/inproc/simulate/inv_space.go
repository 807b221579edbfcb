package simulate

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// space: the tasks and executors on an agent use no more than the agent has, including volumes and reservations, so nothing is used
// twice (docs/reservations.md §5). Tasks count until they have really ended, also after their framework.
type space struct {
	nothing
	w    *world
	uses map[msg.Node][]spaceUse // by agent, in the order they started
}

// spaceUse is the resources of a task, or of an executor without its tasks.
type spaceUse struct {
	by   msg.Node   // node of the executor
	task msg.TaskID // "" for the executor itself
	r    resource.Resources
}

// String names the task or the executor, with its resources.
func (u spaceUse) String() string { return fmt.Sprintf("%s %s %s", u.by, u.task, u.r) }

func newSpace(w *world) *space {
	return &space{w: w, uses: map[msg.Node][]spaceUse{}}
}

func (*space) name() string { return "resource used twice" }

func (s *space) began(p *player, t msg.TaskInfo) error {
	a := p.info.Agent
	if e := p.info.Executor.Resources; !e.IsEmpty() && !slices.ContainsFunc(s.uses[a], func(u spaceUse) bool { return u.by == p.node }) {
		s.uses[a] = append(s.uses[a], spaceUse{p.node, "", e})
	}
	s.uses[a] = append(s.uses[a], spaceUse{p.node, t.ID, t.Resources})
	m := s.w.c.Agent(a)
	if m == nil {
		return nil // its process has ended, so messages to it do not count
	}
	sum := s.used(a)
	if total := m.Total(); !total.Contains(sum) {
		return fmt.Errorf("with task %s, the tasks and executors on %s use %s; the agent has %s: %v", t.ID, a, sum, total, s.uses[a])
	}
	return nil
}

// used returns the sum of all resources in use. A shared volume counts once, however many tasks use it (docs/resources.md §7).
func (s *space) used(a msg.Node) (sum resource.Resources) {
	for _, u := range s.uses[a] {
		r := u.r.Unallocate()
		sum = sum.Add(r.NonShared())
		if shared := r.Shared(); !sum.Contains(shared) {
			sum = sum.Add(shared.SubSaturating(sum))
		}
	}
	return sum
}

func (s *space) ended(p *player, t msg.TaskInfo) {
	s.drop(p.info.Agent, func(u spaceUse) bool { return u.by == p.node && u.task == t.ID })
}

// died: an executor that ended uses nothing. An agent that restarts knows earlier executors only from its checkpoint.
func (s *space) died(n msg.Node) {
	if a := agentOf(n); a != n {
		s.drop(a, func(u spaceUse) bool { return u.by == n })
		return
	}
	s.drop(n, func(u spaceUse) bool { return !s.w.keeps(u.by) })
}

func (s *space) wiped(n msg.Node) { delete(s.uses, n) }

func (s *space) drop(a msg.Node, which func(spaceUse) bool) {
	s.uses[a] = slices.DeleteFunc(s.uses[a], which)
}

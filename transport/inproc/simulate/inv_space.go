package simulate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// space: the tasks and executors on an agent use no more than the agent has, including volumes and reservations, so nothing is used
// twice (docs/reservations.md §5). Tasks count until they have really ended, also after their framework or after SIGKILL. No two
// tasks have the same gpu.
type space struct {
	nothing
	w     *world
	uses  map[msg.Node][]spaceUse // by agent, in the order they started
	usage *usage                  // is told when each use begins and ends
}

// spaceUse is the resources of a task, or of an executor without its tasks.
type spaceUse struct {
	by   *player
	task msg.TaskID // "" for the executor itself
	r    resource.Resources
	gpus []string
	left *survivor // not nil: only this process is left
}

func (u spaceUse) holder() msg.Holder {
	if u.task == "" {
		return msg.Holder{Framework: u.by.info.Framework.ID, Executor: u.by.info.Executor.ID}
	}
	return msg.Holder{Framework: u.by.info.Framework.ID, Task: u.task}
}

// gpusOf returns the devices that a task may use.
func gpusOf(t msg.TaskInfo) []string {
	const variable = "CUDA_VISIBLE_DEVICES"
	list := ""
	for _, l := range t.Labels {
		if l.Key == variable {
			list = *l.Value
		}
	}
	if t.Command != nil {
		for _, v := range t.Command.Env {
			if v.Name == variable {
				list = v.Value
			}
		}
	}
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
}

// String names the task or the executor, with its resources.
func (u spaceUse) String() string { return fmt.Sprintf("%s %s %s", u.by.node, u.task, u.r) }

func newSpace(w *world, u *usage) *space {
	return &space{w: w, usage: u, uses: map[msg.Node][]spaceUse{}}
}

func (*space) name() string { return "resource used twice" }

func (s *space) began(p *player, t msg.TaskInfo) error {
	a := p.info.Agent
	if t.Command == nil && !slices.ContainsFunc(s.uses[a], func(u spaceUse) bool { return u.by == p }) {
		s.add(spaceUse{by: p, r: p.info.Executor.Resources})
	}
	others, gpus := s.uses[a], gpusOf(t)
	s.add(spaceUse{by: p, task: t.ID, r: t.Resources, gpus: gpus})
	m := s.w.c.Agent(a)
	if m == nil {
		return nil // its process has ended, so messages to it do not count
	}
	sum := s.used(a)
	// Regular work may reserve what is borrowed, so for borrowers only the amounts count.
	regular := slices.DeleteFunc(slices.Clone(s.uses[a]), func(u spaceUse) bool { return s.w.borrowers[u.holder().Framework] })
	if total := m.Total(); !total.Contains(sumOf(regular)) || !total.ContainsQuantities(sum.Quantities()) {
		return fmt.Errorf("with task %s, the tasks and executors on %s use %s; the agent has %s: %v", t.ID, a, sum, total, s.uses[a])
	}
	for _, u := range others {
		if slices.ContainsFunc(gpus, func(gpu string) bool { return slices.Contains(u.gpus, gpu) }) {
			return fmt.Errorf("task %s gets the gpus %v, but %v belong to %s", t.ID, gpus, u.gpus, u)
		}
	}
	return nil
}

func (s *space) add(u spaceUse) {
	a := u.by.info.Agent
	s.uses[a] = append(s.uses[a], u)
	s.usage.takes(u)
}

func (s *space) used(a msg.Node) resource.Resources { return sumOf(s.uses[a]) }

// sumOf adds up resources in use. A shared volume counts once, however many tasks use it (docs/resources.md §7).
func sumOf(uses []spaceUse) (sum resource.Resources) {
	for _, u := range uses {
		r := u.r.Unallocate()
		sum = sum.Add(r.NonShared())
		if shared := r.Shared(); !sum.Contains(shared) {
			sum = sum.Add(shared.SubSaturating(sum))
		}
	}
	return sum
}

func (s *space) ended(p *player, t msg.TaskInfo) {
	s.drop(p.info.Agent, func(u spaceUse) bool { return u.by == p && u.task == t.ID && u.left == nil })
}

// died: an executor that ended uses nothing. An agent that restarts knows earlier executors only from its checkpoint.
func (s *space) died(n msg.Node) {
	if a := agentOf(n); a != n {
		s.drop(a, func(u spaceUse) bool { return u.by.node == n && u.left == nil })
		return
	}
	s.drop(n, func(u spaceUse) bool { return !s.w.keeps(u.by.node) && u.left == nil })
}

func (s *space) wiped(n msg.Node) { s.drop(n, func(spaceUse) bool { return true }) }

func (s *space) drop(a msg.Node, which func(spaceUse) bool) {
	for _, u := range s.uses[a] {
		if which(u) {
			s.usage.frees(u)
		}
	}
	s.uses[a] = slices.DeleteFunc(s.uses[a], which)
}

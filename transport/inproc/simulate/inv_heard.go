package simulate

import (
	"fmt"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// heard: a scheduler that stays connected hears the end or the loss of each task, without asking (docs/failures.md §3).
//
// A link loses messages only when it breaks. So it is enough that the master has sent that update by the end of the step in which it
// drops the task. Checking at rest would find nothing, because the tenants reconcile.
type heard struct {
	nothing
	masters map[msg.Node]*audience
}

// audience has the connected schedulers of one master, and what its current step has dropped.
type audience struct {
	frameworks map[msg.Link]offer.FrameworkID
	tasks      map[taskKey]awaitedEnd

	dropped    map[taskKey]bool
	unlisted   map[taskKey]bool // unreachable tasks whose agent is back without them; their schedulers must ask (docs/failures.md §5)
	goneAgents []offer.AgentID
}

// awaitedEnd is a task of which its scheduler has got no terminal update on the current link.
type awaitedEnd struct {
	agent         offer.AgentID
	isUnreachable bool // the scheduler knows that. It must hear more only if the agent is marked gone
}

func newHeard() *heard { return &heard{masters: map[msg.Node]*audience{}} }

func (*heard) name() string { return "task ends unheard" }

func (h *heard) died(n msg.Node) { delete(h.masters, n) }

func (h *heard) observe(o host.Observation) error {
	switch x := o.What.(type) {
	case host.Sent:
		h.sent(o.Node, x.Link, x.Body)
	case host.Lost: // the link is about to break
		h.sent(o.Node, x.Link, x.Body)
	case host.MasterEvent:
		h.audienceOf(o.Node).noteEvent(x.Event)
	}
	return nil
}

func (h *heard) audienceOf(n msg.Node) *audience {
	if h.masters[n] == nil {
		h.masters[n] = &audience{
			frameworks: map[msg.Link]offer.FrameworkID{},
			tasks:      map[taskKey]awaitedEnd{},
			dropped:    map[taskKey]bool{},
			unlisted:   map[taskKey]bool{},
		}
	}
	return h.masters[n]
}

func (h *heard) sent(from msg.Node, link msg.Link, body msg.Message) {
	switch b := body.(type) {
	case msg.Subscribed:
		a := h.audienceOf(from)
		a.disconnect(b.Framework)
		a.frameworks[link] = b.Framework
	case msg.Update:
		h.audienceOf(from).noteUpdate(link, b.Status)
	}
}

func (a *audience) disconnect(id offer.FrameworkID) {
	maps.DeleteFunc(a.frameworks, func(_ msg.Link, f offer.FrameworkID) bool { return f == id })
	maps.DeleteFunc(a.tasks, func(k taskKey, _ awaitedEnd) bool { return k.framework == id })
}

func (a *audience) isConnected(id offer.FrameworkID) bool {
	return slices.Contains(slices.Collect(maps.Values(a.frameworks)), id)
}

func (a *audience) noteUpdate(link msg.Link, s msg.TaskStatus) {
	id, isConnected := a.frameworks[link]
	key := taskKey{id, s.Task}
	_, isAwaited := a.tasks[key]

	switch {
	case !isConnected:
	case s.State.Terminal() || s.State == msg.TaskUnknown:
		delete(a.tasks, key)
	case s.State != msg.TaskUnreachable || isAwaited:
		a.tasks[key] = awaitedEnd{agent: s.Agent, isUnreachable: s.State == msg.TaskUnreachable}
	}
}

func (a *audience) noteEvent(event master.Event) {
	switch e := event.(type) {
	case master.FrameworkUpdated:
		if e.Framework.State != master.FrameworkConnected {
			a.disconnect(e.Framework.Info.ID)
		}
	case master.FrameworkRemoved:
		a.disconnect(e.Framework)
	case master.AgentAdded:
		for key, end := range a.tasks { // any order: it fills a set
			if end.agent == e.Agent.Info.ID && end.isUnreachable {
				a.unlisted[key] = true
			}
		}
	case master.TaskAdded:
		key := taskKey{e.Task.Framework, e.Task.ID}
		delete(a.dropped, key) // its agent is back
		delete(a.unlisted, key)
		if !e.Task.State.Terminal() && a.isConnected(key.framework) {
			a.tasks[key] = awaitedEnd{agent: e.Task.Agent}
		}
	case master.TaskRemoved:
		a.dropped[taskKey{e.Task.Framework, e.Task.ID}] = true
	case master.AgentRemoved:
		for key, end := range a.tasks { // any order: it fills a set
			if end.agent == e.Agent {
				a.dropped[key] = true
			}
		}
	case master.AgentGone:
		a.goneAgents = append(a.goneAgents, e.Agent.ID)
	}
}

func (h *heard) stepped() error {
	for node, a := range h.masters { // any order: only one of them has made the step
		if err := a.endStep(); err != nil {
			return fmt.Errorf("%s %w", node, err)
		}
	}
	return nil
}

func (a *audience) endStep() error {
	for key := range a.unlisted { // any order: it only deletes
		delete(a.tasks, key)
	}
	clear(a.unlisted)

	for _, key := range slices.SortedFunc(maps.Keys(a.dropped), taskKey.compare) {
		end, isAwaited := a.tasks[key]
		isTold := end.isUnreachable && !slices.Contains(a.goneAgents, end.agent)
		if isAwaited && !isTold {
			return fmt.Errorf("drops task %s of %s on %s, and does not tell its connected scheduler", key.task, key.framework, end.agent)
		}
	}

	clear(a.dropped)
	a.goneAgents = nil
	return nil
}

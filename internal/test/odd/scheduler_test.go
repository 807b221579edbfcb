package odd_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A scheduler makes odd calls for a framework with one role, over any link.
type scheduler struct {
	*history
	send   func(msg.Message)
	info   msg.FrameworkInfo
	hint   *offer.Hint
	offers []msg.Offer
	tasks  []msg.TaskID
	named  int // the tasks so far
}

func newScheduler(h *history, r role.Name) *scheduler {
	canUseAll := !h.oneIn(4)
	info := msg.FrameworkInfo{
		Name: string(r), User: "user", Roles: []role.Name{r}, Checkpoint: !h.oneIn(4), FailoverTimeout: h.duration(time.Hour),
		MinAllocatable: h.minimums(r), Constraints: h.offerConstraints(r),
		Capabilities: msg.Capabilities{
			MultiRole: true, PartitionAware: canUseAll, ReservationRefinement: canUseAll,
			GPUResources: canUseAll, SharedResources: canUseAll, RevocableResources: canUseAll,
		},
	}
	if h.oneIn(6) {
		info.Labels = []resource.Label{{Key: msg.PreemptibleLabel}}
	}
	return &scheduler{history: h, info: info}
}

func (s *scheduler) node() msg.Node     { return msg.Node(s.info.Name) }
func (s *scheduler) ownRole() role.Name { return s.info.Roles[0] }

func (s *scheduler) subscription() msg.Subscribe {
	return msg.Subscribe{Framework: s.info, WantsStanding: true}
}

func (s *scheduler) receive(event msg.Message) {
	switch e := event.(type) {
	case msg.Subscribed:
		s.info.ID = e.Framework
		s.offers = nil
		s.send(msg.SetHint{Role: s.ownRole(), Hint: s.hint}) // as a driver does
	case msg.Error:
		s.log("  error for", s.info.Name, e.Message)
		s.info.ID = ""
	case msg.Offers:
		s.offers = append(s.offers, e.Offers...)
	case msg.Rescind:
		s.offers = slices.DeleteFunc(s.offers, func(o msg.Offer) bool { return o.ID == e.Offer })
	case msg.InverseOffers:
		s.send(msg.DeclineInverse{Offers: []msg.OfferID{e.Offers[0].ID}, Filters: s.filters()})
	case msg.Update:
		s.log("  update", e.Status.Task, e.Status.State, e.Status.Message)
		if e.Status.UUID != (msg.UUID{}) {
			s.send(msg.Acknowledge{Agent: e.Status.Agent, Task: e.Status.Task, UUID: e.Status.UUID})
		}
	}
}

func (s *scheduler) setHint(agents []offer.AgentID) {
	s.hint = s.dice.hint(agents)
	s.log("hint", s.info.Name, s.hint)
	s.send(msg.SetHint{Role: s.ownRole(), Hint: s.hint})
}

func (s *scheduler) filters() msg.Filters {
	return msg.Filters{Refuse: s.duration(0, 5*time.Second, time.Hour), None: s.oneIn(4)}
}

// answerOffers answers only a few, because a hint of many gangs gets many.
func (s *scheduler) answerOffers() {
	for range 5 {
		if o, found := takeOne(s.dice, &s.offers); found {
			s.send(msg.Accept{Offers: []msg.OfferID{o.ID}, Operations: s.operationsOn(o), Filters: s.filters()})
		}
	}
}

func (s *scheduler) operationsOn(o msg.Offer) []msg.Operation {
	if op := s.operation(o.Resources, s.ownRole()); op != nil && s.oneIn(3) {
		return []msg.Operation{{Do: msg.Change{Op: op}}}
	}

	task := s.task()
	task.Resources = s.partOf(o.Resources, unitOf(s.hint))
	if task.Resources.IsEmpty() {
		return nil
	}

	s.named++
	task.ID = msg.TaskID(fmt.Sprint("task-", s.named))
	task.Agent = o.Agent
	s.tasks = append(s.tasks, task.ID)
	return []msg.Operation{msg.Launch(task)}
}

func (s *scheduler) killTask() {
	if id, found := takeOne(s.dice, &s.tasks); found {
		s.send(msg.Kill{Task: id, Policy: msg.KillPolicy{Grace: s.duration(0, time.Second)}})
	}
}

// task returns a command without id, agent and resources.
func (d *dice) task() msg.TaskInfo {
	return msg.TaskInfo{
		Name: "task", Command: &msg.CommandInfo{Value: "work", Shell: true},
		MaxCompletion: d.duration(0, 0, time.Minute), Kill: msg.KillPolicy{Grace: d.duration(0, time.Second)},
	}
}

// agentsIn returns the ids of the registered agents, and an unknown one.
func agentsIn(state master.Snapshot) []offer.AgentID {
	ids := []offer.AgentID{"unknown"}
	for _, agent := range state.Agents {
		ids = append(ids, agent.Info.ID)
	}
	return ids
}

package replicas

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// declineFor can be long, because the scheduler revives offers whenever it needs something new.
const declineFor = time.Minute

// answer has all offers of one agent, and what a pass does with them.
type answer struct {
	place
	offers []msg.Offer
	left   resource.Resources
	reply  framework.Reply
}

func (a *answer) latest() *msg.Offer { return &a.offers[len(a.offers)-1] }

func (a *answer) isUsed() bool { return len(a.reply.Tasks)+len(a.reply.Operations) > 0 }

// ResourceOffers implements [framework.Scheduler].
func (s *Scheduler) ResourceOffers(_ framework.Driver, offers []msg.Offer) {
	s.note(func(l *link) { l.offers = append(l.offers, offers...) })
}

// OfferRescinded implements [framework.Scheduler].
func (s *Scheduler) OfferRescinded(_ framework.Driver, id msg.OfferID) {
	s.note(func(l *link) {
		l.offers = slices.DeleteFunc(l.offers, func(o msg.Offer) bool { return o.ID == id })
	})
}

// takeOffers returns an empty answer for each agent that is on offer.
func (s *Scheduler) takeOffers() (answers []*answer) {
	byAgent := map[offer.AgentID]*answer{}
	for _, o := range s.session.link.offers {
		a := byAgent[o.Agent]
		if a == nil {
			a = &answer{place: placeOf(o, s.cfg.MaxPer)}
			byAgent[o.Agent] = a
			answers = append(answers, a)
		}

		a.offers = append(a.offers, o)
		a.left = a.left.Add(o.Resources.Unallocate())
	}

	s.session.link.offers = nil
	return answers
}

func (s *Scheduler) send(answers []*answer) {
	for _, a := range answers {
		a.reply.RefuseFor = declineFor
		if a.isUsed() {
			a.reply.RefuseFor = offer.NoRefusal // the next replica may want the rest
		}
		s.check(framework.Answer(s.session.driver, a.reply, a.offers...))
	}
}

// discard declines the offers, because the decisions could not be saved. Reconciliation later finds that their operations are lost.
func (s *Scheduler) discard(answers []*answer) {
	for _, a := range answers {
		for _, t := range a.reply.Tasks {
			s.forget(t.ID)
		}
		a.reply = framework.Reply{}
	}

	s.send(answers)
}

// unplaced returns the replicas that look for a machine, grouped by version. Those that are down come first.
func (s *Scheduler) unplaced() (groups [][]*replica) {
	for _, wanted := range []need{needsPlace, needsSuccessor} {
		for _, r := range s.wanted() {
			if s.needOf(r) != wanted {
				continue
			}

			i := slices.IndexFunc(groups, func(g []*replica) bool { return s.nextVersion(g[0]) == s.nextVersion(r) })
			if i < 0 {
				groups = append(groups, []*replica{r})
			} else {
				groups[i] = append(groups[i], r)
			}
		}
	}
	return groups
}

// placeReplicas gives each agent at most one new replica of a version, so that replicas spread even without a limit.
func (s *Scheduler) placeReplicas(answers []*answer) {
	if len(answers) == 0 || s.isSearching() {
		return
	}

	taken := s.occupancy()
	slices.SortStableFunc(answers, func(a, b *answer) int {
		byFailure := cmp.Compare(s.agents[a.Agent].lastFailure, s.agents[b.Agent].lastFailure)
		return cmp.Or(byFailure, cmp.Compare(taken.onHost(a.Host), taken.onHost(b.Host)))
	})

	for _, waiting := range s.unplaced() {
		for _, a := range answers {
			if len(waiting) > 0 && s.suits(a, taken) && s.place(waiting[0], a) {
				waiting = waiting[1:]
				for _, displaced := range taken.add(a.place) {
					s.forget(displaced)
				}
			}
		}
	}
}

// place reports whether r fits into a, and then starts it there.
func (s *Scheduler) place(r *replica, a *answer) bool {
	z := s.templateOf(r).size
	found, fits := z.find(a.left)
	if !fits {
		return false
	}

	if z.VolumeMiB == 0 {
		s.launch(r, a, found)
		return true
	}

	if r.Task != nil { // of a version without a volume
		s.upgrade(r)
	}
	r.Volume = s.newVolume(r, a)
	s.reserveAndCreate(r, a, found)
	return true
}

// launch adds a task for r to the answer.
func (s *Scheduler) launch(r *replica, a *answer, uses resource.Resources) {
	from := s.templateOf(r)
	t := &task{
		ID:        msg.TaskID(s.record.newID(r.index, s.clock.now)),
		place:     a.place,
		Version:   s.nextVersion(r),
		Ports:     from.pickedPorts(uses),
		phase:     starting,
		confirmed: true,
	}

	view := r.view(t)
	s.addPeers(&view, r)

	info := from.build(view)
	if err := validateTask(info); err != nil {
		s.fail(r, err.Error())
		return
	}

	info.ID = t.ID
	info.Name = cmp.Or(info.Name, s.cfg.Name)
	info.Executor = s.ownExecutor(r, info.Executor)
	info.Agent = a.Agent
	info.Resources = uses
	a.reply.Tasks = append(a.reply.Tasks, info)
	a.left = a.left.SubSaturating(uses)

	t.Unhealthy = info.HealthCheck != nil
	t.awaitsCheck = t.Unhealthy
	s.assign(r, t)
}

// assign makes t the task of r, or the successor of a task that still runs.
func (s *Scheduler) assign(r *replica, t *task) {
	if r.Task != nil && r.Task.phase == lost {
		s.forget(r.Task.ID)
	}

	if r.Task == nil {
		r.Task = t
	} else {
		r.Successor = t
	}
	s.tasks[t.ID] = r
}

// validateTask rejects what the scheduler would otherwise ignore. The master checks the rest.
func validateTask(t msg.TaskInfo) error {
	hasResources := !t.Resources.IsEmpty() || t.Executor != nil && !t.Executor.Resources.IsEmpty()
	if hasResources {
		return errors.New("Config.Task sets the Resources of the task or its executor; put them into Config.Needs")
	}
	return nil
}

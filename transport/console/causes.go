package console

import (
	"maps"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// borrows reports whether regular work may preempt the tasks of a framework.
func (f *feed) borrows(id offer.FrameworkID) bool {
	return f.roles.lends && f.books.frameworks[id].Info.Preemptible()
}

// causeOf explains a state for which the task's own message names only a signal.
func causeOf(t *master.TaskReport) string {
	switch t.Forwarded.Reason {
	case msg.ReasonAgentDraining:
		return "its agent was drained"
	case msg.ReasonContainerPreempted:
		return "regular work needed its resources"
	}
	return ""
}

// A takeback is an agent on which regular tasks wait until borrowers have ended.
type takeback struct {
	over     amounts // what must end
	borrowed amounts
}

// takebacks returns those of all agents.
func (f *feed) takebacks() map[offer.AgentID]takeback {
	if !f.roles.lends {
		return nil
	}

	all := map[offer.AgentID]takeback{}
	for _, t := range f.books.tasks { // any order: it adds
		if !holds(t) || !f.borrows(t.Framework) {
			continue
		}

		if all[t.Agent].borrowed == nil {
			all[t.Agent] = takeback{over: amounts{}, borrowed: amounts{}}
		}
		all[t.Agent].borrowed.plus(amountsOf(t.Resources))
	}

	for id, back := range all {
		for _, x := range f.books.fillsOf(id) {
			back.over.add(x.Name, x.Over)
		}
	}

	maps.DeleteFunc(all, func(_ offer.AgentID, back takeback) bool { return len(back.over) == 0 })
	return all
}

// ends reports whether the other borrowers hold too little, so that t must end. The agent picks them, and the master learns of it later.
func (back takeback) ends(t *master.TaskReport) bool {
	own := amountsOf(t.Resources)
	for name, over := range back.over {
		if own[name] > 0 && back.borrowed[name]-own[name] < over {
			return true
		}
	}
	return false
}

// markLending marks the borrowers among rows, and the tasks on both sides of a takeback.
func (f *feed) markLending(rows []taskRow) {
	takebacks := f.takebacks()

	for i := range rows {
		row, t := &rows[i], rows[i].task
		row.Borrows = f.borrows(t.Framework)

		switch back, isTakenBack := takebacks[t.Agent]; {
		case !isTakenBack || !holds(t):
		case row.Borrows && back.ends(t):
			row.State, row.Cause = "ENDING", "regular work takes its resources back, and it has a grace period"
		case row.Borrows:
			row.Cause = "it may be ending: regular work takes back a part of what is borrowed on its agent"
		case t.State == msg.TaskStaging:
			row.Cause = "it starts when preemptible work on its agent has stopped"
		}
	}
}

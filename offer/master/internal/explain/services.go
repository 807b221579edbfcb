package explain

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file tells agents that are busy for now from agents on which services (offer.Hint.Services) leave too little for good.

// servicesInReach returns how much the services on an agent certainly hold of the resources that role r may use. used has the resources of
// all tasks there. A hint does not say whether a service runs in a reservation, so it is assumed to do so if it can.
func servicesInReach(services resource.Quantities, used resource.Resources, r role.Name) resource.Quantities {
	if services.IsEmpty() {
		return services
	}

	used = used.Unallocate()
	inReach := used.AllocatableTo(r).Quantities()
	outOfReach := used.Quantities().Sub(inReach)

	held := services.Sub(outOfReach)
	ended := held.Sub(inReach) // a hint can be outdated
	return held.Sub(ended)
}

// servicesBlock reports whether a task fits beside the services of none of these agents.
func servicesBlock(rooms []*room, unit resource.Quantities) bool {
	return !slices.ContainsFunc(rooms, func(r *room) bool { return r.besideServices.Contains(unit) })
}

// addBesideServices counts a worker on which so many members would fit if nothing ran. Its services leave left.
func (found *survey) addBesideServices(w *inspected, left resource.Quantities, s offer.Shape, usable int) {
	if w.Services.IsEmpty() {
		found.besideServices += usable
		return
	}

	members := membersIn(left, s)
	found.besideServices += members

	if members < usable && (found.blocked == nil || left.Contains(found.blockedRoom)) {
		found.blocked, found.blockedRoom = w, left
	}
}

// heldByServices returns the obstacle of a shape that would fit if no services ran.
func (found *survey) heldByServices(s offer.Shape) msg.Obstacle {
	detail := fmt.Sprintf("the workers can hold %d of its %d members beside them", found.besideServices, s.Members)
	if s.Members <= 1 {
		detail = fmt.Sprintf("it needs %s, and %s has only %s beside them", s.Unit, found.blocked.Spec.Hostname, lack(found.blockedRoom, s.Unit))
	}
	return msg.Obstacle{Cause: taskmeta.HeldByServices, Detail: detail}
}

// BesideOldTasks returns an obstacle unless a shape fits into left, the part of one agent that old tasks leave. They count as services.
func BesideOldTasks(left resource.Quantities, s offer.Shape) msg.Obstacle {
	if membersIn(left, s) >= max(s.Members, 1) {
		return msg.Obstacle{}
	}
	return msg.Obstacle{Cause: taskmeta.HeldByServices, Detail: "it does not fit beside the tasks that have run during its whole wait"}
}

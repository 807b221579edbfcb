package replicas

import (
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// A replica with a volume can change its cpus and mem. Its reservation grows while the old task runs, so a busy or small machine pauses
// the rollout, and stops nothing. It shrinks only when the new task is steady, so a rollback needs no free resources.
//
// The size comes from offers, because the result of an operation may stay unknown. But an offer lacks what another framework of the
// role holds, so the scheduler may reserve too much. A changed reservation is therefore unsettled until its task provably uses all of
// it: by the scheduler's own account, or because offers have long had no spare part.

func isResizable(name string) bool { return name == "cpus" || name == "mem" }

// withoutResizable returns the part of a size that a replica with a volume must keep.
func (z size) withoutResizable() size {
	z.Needs = z.Needs.Filter(func(e resource.Resource) bool { return !isResizable(e.Name) })
	return z
}

// lacks returns the cpus and mem that the reservation still needs for a task of this size.
func (v *volume) lacks(unit resource.Quantities) resource.Quantities {
	missing := unit.Sub(v.Reserved.Add(v.spare))
	return missing.Filter(func(name string, _ resource.Scalar) bool { return isResizable(name) })
}

// isGrowing reports whether a growth is unconfirmed. Offers show it before the agent has stored it.
func (v *volume) isGrowing() bool { return v.Stage == created && v.Operation != "" }

// mustGrow reports whether the reservation of r is too small for the current version.
func (s *Scheduler) mustGrow(r *replica) bool {
	if r.Volume == nil || r.Volume.Stage != created || s.isSurplus(r) {
		return false
	}

	v := r.Volume
	unit := s.current().unit
	return !v.Reserved.Contains(unit) && (v.isGrowing() || !v.lacks(unit).IsEmpty())
}

// keepsVersionToGrow reports whether r stays with its old version until its reservation has grown. That makes no sense if the old
// version does not fit either, as after an adoption: r would ask for offers of a size that it may never get.
func (s *Scheduler) keepsVersionToGrow(r *replica) bool {
	if !s.mustGrow(r) {
		return false
	}

	old, isKnown := s.templates[r.Version]
	cannotStart := isKnown && r.Task == nil && !r.Volume.lacks(old.unit).IsEmpty()
	return !cannotStart
}

// mayShrink reports whether the reservation of r may have a spare part that no task will need.
func (s *Scheduler) mayShrink(r *replica) bool {
	v := r.Volume
	return v != nil && v.Unsettled && v.Reserved.Contains(s.current().unit) && s.isSteady(r)
}

// usesItsVolume reports whether a task of r occupies volume.Reserved, so that offers have only the spare part of the reservation.
func (r *replica) usesItsVolume() bool {
	t := r.Task
	return t != nil && t.confirmed && t.phase != lost && !t.Stopping
}

// measure notes the size of the reservation of r, from an offer of its machine.
func (s *Scheduler) measure(r *replica, a *answer) {
	v := r.Volume
	own := a.reservedFor(v.ID)

	switch {
	case own.PersistentVolumes().IsEmpty():
		if r.usesItsVolume() && s.mustGrow(r) {
			v.spare = own.Quantities()
		}
	case v.Unsettled || own.ContainsQuantities(v.Reserved):
		v.Reserved = own.Quantities()
		v.spare = resource.Quantities{}
	}

	if !s.mustGrow(r) {
		v.nextGrowth = 0
	}
}

// resizeReservations runs after the launches, so that growth takes no resources from a replica that is down.
func (s *Scheduler) resizeReservations(homes map[*replica]*answer) {
	for _, r := range s.wanted() {
		a := homes[r]
		switch {
		case a == nil:
		case r.Volume.isGrowing():
		case s.mustGrow(r):
			s.grow(r, a)
		case s.mayShrink(r):
			s.shrink(r, a)
		}
	}
}

func (s *Scheduler) grow(r *replica, a *answer) {
	v := r.Volume
	isMeasured := r.usesItsVolume() || msg.HoldsVolume(a.left, s.cfg.Role, v.ID)

	missing := v.lacks(s.current().unit)
	found := resizablePart(a.left.Unreserved().NonRevocable(), missing)
	if !isMeasured || !found.ContainsQuantities(missing) || !s.clock.every(repeatInterval, &v.nextGrowth) {
		return
	}

	reserved, err := s.labelled(r, found)
	if err != nil {
		s.check(err)
		return
	}

	v.unsettle()
	v.ceiling.raise(missing)
	v.Operation = s.request(a, r.index, msg.Reserve(reserved))
	a.left = a.left.SubSaturating(found)
}

func (s *Scheduler) shrink(r *replica, a *answer) {
	v := r.Volume
	own := a.reservedFor(v.ID)
	if !own.PersistentVolumes().IsEmpty() { // the task has ended, and its update is on the way
		return
	}

	spare := resizablePart(own, own.Quantities())
	v.spare = resource.Quantities{}
	if spare.IsEmpty() {
		v.absence.count(&s.clock)
		v.Unsettled = !v.absence.isProven()
		return
	}

	v.unsettle()
	if s.clock.every(repeatInterval, &v.nextRelease) {
		v.ceiling.release = s.request(a, r.index, msg.Unreserve(spare))
		v.ceiling.released = spare.Quantities()
		a.left = a.left.SubSaturating(spare)
	}
}

// occupy returns the part of a reservation that a task of this size uses. The rest is spare.
func (v *volume) occupy(own resource.Resources, unit resource.Quantities) resource.Resources {
	spare := resizablePart(own, own.Quantities().Sub(unit))
	if !spare.IsEmpty() {
		v.unsettle()
	}

	uses := own.SubSaturating(spare)
	v.Reserved = uses.Quantities()
	v.spare = spare.Quantities()
	return uses
}

func (v *volume) unsettle() {
	if !v.Unsettled {
		v.ceiling = ceiling{amount: v.Reserved}
	}

	v.Unsettled = true
	v.absence = absence{}
}

// resizeEnded notes the result of an operation on the reservation of v.
func (v *volume) resizeEnded(status msg.OperationStatus) {
	v.ceiling.lower(status)
	if status.Operation != v.Operation {
		return
	}

	v.Operation = ""
	if status.State != msg.OperationFinished {
		v.spare = resource.Quantities{}
	}
}

// settle ends a resize at once if nothing can be spare. That is the usual case.
func (s *Scheduler) settle(r *replica) {
	v := r.Volume
	if s.mayShrink(r) && v.ceiling.isKnown() && v.Reserved.Contains(v.ceiling.amount) {
		v.Unsettled = false
	}
}

// ceiling is an upper bound of an unsettled reservation. It is unknown after an adoption, or a restart of the program.
type ceiling struct {
	amount   resource.Quantities
	release  msg.OperationID // the latest one
	released resource.Quantities
}

func (c *ceiling) isKnown() bool { return !c.amount.IsEmpty() }

// raise counts a growth, whether it succeeds or not.
func (c *ceiling) raise(by resource.Quantities) {
	if c.isKnown() {
		c.amount = c.amount.Add(by)
	}
}

// lower counts a release that has succeeded.
func (c *ceiling) lower(status msg.OperationStatus) {
	if status.Operation == c.release && status.State == msg.OperationFinished {
		*c = ceiling{amount: c.amount.Sub(c.released)}
	}
}

// resizablePart returns the cpus and mem of r, up to these amounts.
func resizablePart(r resource.Resources, amounts resource.Quantities) (part resource.Resources) {
	for e := range r.All() {
		e.Scalar = min(e.Scalar, amounts.Sub(part.Quantities()).Get(e.Name))
		if isResizable(e.Name) && e.Scalar > 0 {
			piece, _ := resource.New(e) // a smaller amount of a valid resource is valid
			part = part.Add(piece)
		}
	}
	return part
}

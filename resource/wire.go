package resource

import "github.com/proffer-go/proffer/role"

// Wire is one resource exactly as its JSON has it, in any [Form]. Role and Reservation are the older fields for reservations, and are nil
// in the form [PostRefinement].
//
// Mesos compatibility: only an HTTP layer that talks to old Mesos clients needs Wire, [Upgrade], [Downgrade] and [ForEndpoint]. Other
// programs use [Resource].
type Wire struct {
	Resource    Resource        // all other fields; its Reservations are the JSON field "reservations"
	Role        *string         // the JSON field "role"; nil if it is absent
	Reservation *OldReservation // the JSON field "reservation"; nil if it is absent
}

// OldReservation is the JSON field "reservation" of the form [PreRefinement]. Its presence makes the reservation to [Wire.Role] dynamic.
// Its own Type and Role must be absent; they exist only so that [Wire.Check] can reject them.
//
// Mesos compatibility: only code that talks to old Mesos clients needs this type.
type OldReservation struct {
	Type      ReservationType // 0: absent
	Role      *string         // nil: absent
	Principal *string
	Labels    []Label
}

// Form selects the JSON fields that express the reservations of a resource. Mesos changed these fields when it added refined reservations.
//
// Mesos compatibility: only old Mesos clients need a form other than PostRefinement, which MarshalJSON writes.
type Form uint8

// The forms.
const (
	PostRefinement Form = iota // only the list "reservations"
	PreRefinement              // only the older fields "role" and "reservation", which hold at most one reservation
	Endpoint                   // both if possible, as in the responses of Mesos's HTTP endpoints
)

// Check returns an error that wraps ErrForm if the JSON fields "role", "reservation" and "reservations" contradict one another.
func (w Wire) Check() error {
	if v := w.Reservation; v != nil && (v.Type != 0 || v.Role != nil) {
		return why(ErrForm, "reservation must not have a type or a role")
	}
	if len(w.Resource.Reservations) == 0 {
		if w.Reservation != nil && (w.Role == nil || *w.Role == string(role.Default)) {
			return why(ErrForm, "role \"*\" with a reservation")
		}
		return nil
	}
	if w.Role == nil && w.Reservation == nil {
		return nil
	}
	if len(w.Resource.Reservations) > 1 {
		return why(ErrForm, "with several reservations, the fields role and reservation must be absent")
	}
	top := w.Resource.Reservations[0]
	switch {
	case w.Role != nil && *w.Role != string(top.Role):
		return why(ErrForm, "role %s, but reserved to %s", excerpt(*w.Role), excerpt(string(top.Role)))
	case top.Type == Static && w.Reservation != nil:
		return why(ErrForm, "a STATIC reservation and the field reservation exclude each other")
	case top.Type == Static:
		return nil
	case (w.Role == nil) != (w.Reservation == nil):
		return why(ErrForm, "with a DYNAMIC reservation, role and reservation must be both present or both absent")
	}
	old := Reservation{Type: Dynamic, Role: top.Role, Principal: w.Reservation.Principal, Labels: w.Reservation.Labels}
	if !old.Equal(top) {
		return why(ErrForm, "the field reservation and the entry of reservations differ")
	}
	return nil
}

// Upgrade converts w to the form [PostRefinement]. An existing stack has priority over the old fields. Without a stack, role "*" means
// unreserved, and any other role gives one reservation: DYNAMIC if the field reservation is present, and otherwise STATIC. Upgrade does not
// check w. It is idempotent.
//
// Mesos compatibility: see [Wire].
func Upgrade(w Wire) Wire {
	out := Wire{Resource: w.Resource}
	if len(w.Resource.Reservations) > 0 || w.Role == nil || *w.Role == string(role.Default) {
		return out
	}
	v := Reservation{Type: Static, Role: role.Name(*w.Role)}
	if old := w.Reservation; old != nil {
		v.Type, v.Principal, v.Labels = Dynamic, old.Principal, old.Labels
	}
	out.Resource.Reservations = []Reservation{v}
	return out
}

// Downgrade converts w from any form to the form [PreRefinement]. The error wraps ErrForm if the stack has more than one reservation.
// Principal and labels of a STATIC reservation are lost.
//
// Mesos compatibility: see [Wire].
func Downgrade(w Wire) (Wire, error) {
	u := Upgrade(w)
	stack := u.Resource.Reservations
	if len(stack) > 1 {
		return w, why(ErrForm, "a refined reservation cannot be expressed in the pre-refinement form")
	}
	u.Resource.Reservations = nil
	oldFields(&u, stack)
	return u, nil
}

// ForEndpoint converts w from any form to the form [Endpoint]: it has the list "reservations", and also the older fields if they can
// express that list.
//
// Mesos compatibility: see [Wire].
func ForEndpoint(w Wire) Wire {
	u := Upgrade(w)
	if stack := u.Resource.Reservations; len(stack) <= 1 {
		oldFields(&u, stack)
	}
	return u
}

// oldFields sets role and reservation for a stack with at most one reservation.
func oldFields(w *Wire, stack []Reservation) {
	r := string(role.Default)
	if len(stack) == 1 {
		v := stack[0]
		r = string(v.Role)
		if v.Type == Dynamic {
			w.Reservation = &OldReservation{Principal: v.Principal, Labels: v.Labels}
		}
	}
	w.Role = &r
}

// in converts r to form f.
func (r Resource) in(f Form) (Wire, error) {
	w := Wire{Resource: r}
	switch f {
	case PreRefinement:
		return Downgrade(w)
	case Endpoint:
		return ForEndpoint(w), nil
	}
	return w, nil
}

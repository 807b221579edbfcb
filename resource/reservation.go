package resource

import (
	"cmp"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/base/usertext"
	"github.com/proffer-go/proffer/role"
)

// ReservationType says whether a reservation is static or dynamic.
type ReservationType uint8

// The types of reservations. Zero is invalid.
const (
	Static  ReservationType = 1 // part of the agent's configuration; only a restart of the agent changes it
	Dynamic ReservationType = 2 // made at run time, by an operator or a framework, and kept until it is unreserved
)

// String returns the type's name in JSON, such as "STATIC".
func (t ReservationType) String() string {
	switch t {
	case Static:
		return "STATIC"
	case Dynamic:
		return "DYNAMIC"
	}
	return "UNKNOWN"
}

// A Label is a key with an optional value. Frameworks use labels to tell their reservations apart.
type Label struct {
	Key   string
	Value *string // nil: none, which differs from ""
}

// A Reservation sets a resource aside for a role and its sub-roles.
//
// A resource has a stack of reservations. Each later one refines the one before: it must be dynamic, and for a role below the earlier role,
// such as "eng/web" after "eng".
type Reservation struct {
	Type      ReservationType
	Role      role.Name
	Principal *string // the authenticated user who made it, or nil
	Labels    []Label // comparisons ignore their order, and exact duplicates
}

// Equal reports whether type, role, principal and labels agree.
func (v Reservation) Equal(w Reservation) bool {
	return compareReservation(v.normal(), w.normal()) == 0
}

// normal returns a copy of v with its labels in normal form.
func (v Reservation) normal() Reservation {
	v.Principal = clonePtr(v.Principal)
	v.Labels = normalLabels(v.Labels)
	return v
}

// normalLabels returns a sorted copy without exact duplicates, and nil for an empty list.
func normalLabels(ls []Label) []Label {
	if len(ls) == 0 {
		return nil
	}
	out := make([]Label, len(ls))
	for i, l := range ls {
		out[i] = Label{l.Key, clonePtr(l.Value)}
	}
	slices.SortFunc(out, compareLabel)
	return slices.CompactFunc(out, func(a, b Label) bool { return compareLabel(a, b) == 0 })
}

// compareLabel orders labels. A label without a value comes after those with one.
func compareLabel(a, b Label) int {
	c := strings.Compare(a.Key, b.Key)
	if c == 0 && (a.Value == nil || b.Value == nil) {
		return -comparePtr(a.Value, b.Value)
	}
	return cmp.Or(c, comparePtr(a.Value, b.Value))
}

// compareReservation orders reservations in normal form.
func compareReservation(a, b Reservation) int {
	return cmp.Or(
		cmp.Compare(a.Type, b.Type),
		cmp.Compare(a.Role, b.Role),
		comparePtr(a.Principal, b.Principal),
		slices.CompareFunc(a.Labels, b.Labels, compareLabel),
	)
}

// comparePtr orders strings. nil comes first.
func comparePtr(a, b *string) int {
	switch {
	case a == b:
		return 0
	case a == nil:
		return -1
	case b == nil:
		return 1
	}
	return strings.Compare(*a, *b)
}

func clonePtr(p *string) *string {
	if p == nil {
		return nil
	}
	s := *p
	return &s
}

// checkStack validates a reservation with its refinements (docs/reservations.md §1).
func checkStack(stack []Reservation) error {
	if len(stack) > MaxStack {
		return why(ErrTooMany, "%d reservations in one stack, at most %d", len(stack), MaxStack)
	}
	for i, v := range stack {
		if err := checkReservation(v); err != nil {
			return err
		}
		if i == 0 {
			continue
		}
		if v.Type != Dynamic {
			return why(ErrReservation, "reservation %d to %s is %s: only the first reservation may be STATIC", i, excerpt(string(v.Role)), v.Type)
		}
		if !v.Role.IsStrictSubroleOf(stack[i-1].Role) {
			return why(ErrReservation, "reservation %d is to %s, which is not below %s", i, excerpt(string(v.Role)), excerpt(string(stack[i-1].Role)))
		}
	}
	return nil
}

func checkReservation(v Reservation) error {
	if v.Type != Static && v.Type != Dynamic {
		return why(ErrReservation, "a reservation must be STATIC or DYNAMIC")
	}
	if v.Role == role.Default {
		return why(ErrReservation, "nothing can be reserved to \"*\"")
	}
	if err := usertext.AllowStored(v.Role.Validate()); err != nil { // Resource.check looks for invisible characters
		return why(ErrReservation, "reserved to %s: %v", excerpt(string(v.Role)), err)
	}
	if v.Principal != nil {
		if err := checkText("principal", *v.Principal); err != nil {
			return err
		}
	}
	return checkLabels(v.Labels)
}

func checkLabels(ls []Label) error {
	if len(ls) > MaxLabels {
		return why(ErrTooMany, "%d labels, at most %d", len(ls), MaxLabels)
	}
	for _, l := range ls {
		if err := checkText("label key", l.Key); err != nil {
			return err
		}
		if l.Value != nil {
			if err := checkText("label value", *l.Value); err != nil {
				return err
			}
		}
	}
	return nil
}

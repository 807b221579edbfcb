package reservation

import (
	"fmt"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Action is a kind of operation that needs permission.
type Action uint8

// The actions of Permission.
const (
	ReserveAction Action = iota + 1
	UnreserveAction
	CreateAction
	DestroyAction
	ResizeAction
)

var actionNames = [...]string{"unknown", "reserve", "unreserve", "create", "destroy", "resize"}

// String names the action in lower case.
func (a Action) String() string {
	if int(a) < len(actionNames) {
		return actionNames[a]
	}
	return actionNames[0]
}

// A Permission is one action that the caller of an operation must be authorized for; see [Permissions].
type Permission struct {
	Action    Action
	Role      role.Name // the role that the reservation or volume belongs to
	Principal *string   // who made the reservation or volume; nil if that is unknown, and for ReserveAction
}

// Permissions lists the actions that op needs authorization for, in order and without duplicates. This package authorizes nothing itself:
// it applies every valid operation.
//
// A [Reserve] with a Source needs an UnreserveAction for each reservation that it removes, the last one first, and then a ReserveAction for
// each that it adds. If op is malformed, the error is the one that [Apply] would return.
func Permissions(op Op) ([]Permission, error) {
	if err := checkParts(op); err != nil {
		return nil, fmt.Errorf("%s: %w", Name(op), err)
	}
	var l permissions
	switch op := op.(type) {
	case Reserve:
		if err := l.reserve(op); err != nil {
			return nil, fmt.Errorf("%s: %w", Name(op), err)
		}
	case Unreserve:
		for r := range op.Resources.All() {
			l.pop(r.Reservations, max(len(r.Reservations)-1, 0))
		}
	case Create:
		l.volumes(CreateAction, op.Volumes)
	case Destroy:
		l.volumes(DestroyAction, op.Volumes)
	case Resize:
		l.add(Permission{ResizeAction, op.Volume.Owner(), principalOf(op.Volume)})
	}
	return l, nil
}

type permissions []Permission

func (l *permissions) reserve(op Reserve) error {
	if op.Source.IsEmpty() {
		for r := range op.Resources.All() {
			l.push(r.Reservations, max(len(r.Reservations)-1, 0))
		}
		return nil
	}
	common, err := resource.ReservationAncestor(op.Source, op.Resources)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrSource, err)
	}
	for r := range op.Source.All() {
		l.pop(r.Reservations, len(common))
	}
	for r := range op.Resources.All() {
		l.push(r.Reservations, len(common))
	}
	return nil
}

// pop takes stack back to its first keep entries.
func (l *permissions) pop(stack []resource.Reservation, keep int) {
	for i := len(stack) - 1; i >= keep; i-- {
		l.add(Permission{UnreserveAction, stack[i].Role, stack[i].Principal})
	}
}

// push reserves what comes after the first keep entries of stack.
func (l *permissions) push(stack []resource.Reservation, keep int) {
	for _, v := range stack[keep:] {
		l.add(Permission{Action: ReserveAction, Role: v.Role})
	}
}

func (l *permissions) volumes(a Action, r resource.Resources) {
	for v := range r.All() {
		l.add(Permission{a, v.Owner(), principalOf(v)})
	}
}

func principalOf(r resource.Resource) *string {
	if !r.IsPersistentVolume() {
		return nil
	}
	return r.Disk.Persistence.Principal
}

// add keeps the first of equal permissions.
func (l *permissions) add(p Permission) {
	for _, q := range *l {
		if q.Action == p.Action && q.Role == p.Role && samePrincipal(q.Principal, p.Principal) {
			return
		}
	}
	*l = append(*l, p)
}

func samePrincipal(a, b *string) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}

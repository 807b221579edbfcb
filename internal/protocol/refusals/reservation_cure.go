package refusals

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
)

// WithReservationCure adds to the error of a call how to write a dynamic reservation, if the call lacks one. The master's own text names no
// Go code, because it also goes to HTTP clients.
func WithReservationCure(principal string, call msg.OperatorCall, err error) error {
	change, ok := call.(msg.ChangeAgent)
	lacksReservation := errors.Is(err, reservation.ErrNotDynamic) || errors.Is(err, reservation.ErrNotReserved) ||
		errors.Is(err, reservation.ErrNotContained)
	if !ok || !lacksReservation {
		return err
	}

	var named resource.Resources
	switch op := change.Op.(type) {
	case reservation.Reserve:
		named = op.Resources
	case reservation.Unreserve:
		named = op.Resources
	}

	for e := range named.All() {
		if !e.IsDynamicallyReserved() {
			return fmt.Errorf(`%w; name the role and the principal, as in resource.MustParse("cpus(db):2", resource.DynamicBy(%q))`,
				err, cmp.Or(principal, "ops"))
		}
	}
	return err
}

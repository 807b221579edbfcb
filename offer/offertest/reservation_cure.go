package offertest

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
)

// withReservationCure adds to the error of a call how to write a dynamic reservation, if the call lacks one. The master's own text names no
// Go code, because it also goes to HTTP clients.
func withReservationCure(call msg.OperatorCall, err error) error {
	change, ok := call.(msg.ChangeAgent)
	if !ok || err == nil {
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
			return fmt.Errorf(`%w; name the role and the principal, as in resource.MustParse("cpus(db):2", resource.DynamicBy("ops"))`, err)
		}
	}
	return err
}

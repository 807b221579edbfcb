package framework

import (
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
)

// Release returns the operations that destroy the volumes in r, and then undo the dynamic reservations in r, including those of the
// volumes' disk. r is a part of one offer. Nothing happens until you pass the result to [Answer] as [Reply.Operations]; then the agent
// permanently deletes the volumes' files.
//
// An offer also has the volumes and reservations of other frameworks in its role, and of the roles above it. Release does not check who
// made them, so select yours first, with [resource.Resources.ReservedTo] or [resource.Resources.Filter].
//
// Unreserved resources and static reservations need no operation, so the result may be empty. A refined reservation returns to the role
// that had it before. Each entry of r gets its own operations: if the master rejects one, as for a shared volume that is in use, the
// others still take effect.
func Release(r resource.Resources) []msg.Operation {
	var destroy, unreserve []msg.Operation
	for e := range r.Unallocate().Reserved().All() {
		// One copy, also of a shared volume. An entry of a collection is valid, and a volume can always be converted to its disk.
		entry, _ := resource.Build([]resource.Option{resource.ForeignNames(), resource.Stored()}, e)
		if e.IsPersistentVolume() {
			destroy = append(destroy, msg.Destroy(entry))
			entry, _ = reservation.Convert(entry, reservation.Destroy{Volumes: entry})
		}

		if e.IsDynamicallyReserved() {
			unreserve = append(unreserve, msg.Unreserve(entry))
		}
	}
	return append(destroy, unreserve...)
}

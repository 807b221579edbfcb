package reservation

import (
	"errors"
	"fmt"
	"strings"

	"github.com/proffer-go/proffer/resource"
)

// The errors of this package. Returned errors wrap them, and name the operation and the
// resources. If a resource is invalid by itself, the error comes from package resource.
var (
	// ErrNotContained means that the operation needs more resources than there are. It is resource.ErrNotContained.
	ErrNotContained = resource.ErrNotContained
	// ErrNotConserved means that the operation would change the amount of a resource.
	ErrNotConserved = errors.New("operation would change the totals")
	// ErrEmpty means that the operation names no resources.
	ErrEmpty = errors.New("operation names no resources")
	// ErrUnknownOp means that the operation is nil or not a type of this package.
	ErrUnknownOp = errors.New("unknown operation")
	// ErrProvider means that the resources differ in their ProviderID, or that a volume with a ProviderID was to be resized.
	ErrProvider = errors.New("resources of different providers")
	// ErrAllocation means that a framework's resources lack an allocation role or have several, or that an operator's resources have one.
	ErrAllocation = errors.New("wrong allocation role")
	// ErrRole means that the resources are allocated or reserved to a role other than that of the offers, or to a role that the framework
	// lacks.
	ErrRole = errors.New("wrong role")
	// ErrNotDynamic means that an operation would make or remove a reservation that is not dynamic. See resource.DynamicBy.
	ErrNotDynamic = errors.New("reservation is not dynamic")
	// ErrNotReserved means that the resources must be reserved. It is resource.ErrNotReserved.
	ErrNotReserved = resource.ErrNotReserved
	// ErrPrincipal means that the reservation or volume does not name the caller's principal.
	ErrPrincipal = errors.New("principal is not the caller's")
	// ErrRevocable means that revocable resources cannot be reserved, and volumes cannot be made from them.
	ErrRevocable = errors.New("resources are revocable")
	// ErrVolume means that the operation does not work on a persistent volume; destroy the volume first.
	ErrVolume = errors.New("resource is a persistent volume")
	// ErrNotVolume means that the resource is not a persistent volume, or its mount information is wrong.
	ErrNotVolume = errors.New("not a usable persistent volume")
	// ErrSource means that Reserve.Source and Reserve.Resources differ in more than their reservations, or that the entries of one differ
	// in theirs.
	ErrSource = errors.New("source does not match what is reserved")
	// ErrDuplicateID means that the role already has a volume with this id on the agent, or that a launch names a volume twice.
	ErrDuplicateID = errors.New("volume id is taken")
	// ErrShared means that the framework or the operation does not support shared volumes.
	ErrShared = errors.New("shared volume not allowed")
	// ErrInUse means that a task or executor uses the volume.
	ErrInUse = errors.New("volume is in use")
	// ErrAdditionalCopies means that a shared volume cannot be destroyed, because the total has more copies of it than the operation
	// removes.
	ErrAdditionalCopies = errors.New("more copies of the shared volume remain")
	// ErrAmount means that a volume cannot grow or shrink by this amount.
	ErrAmount = errors.New("impossible amount")
	// ErrIndivisible means that a volume cannot be resized: it fills a MOUNT disk, or Resize.Grow is not from the same disk and
	// reservation.
	ErrIndivisible = errors.New("disk cannot be resized")
	// ErrIncompatible means that the agent no longer has the resources that its saved reservations and volumes need.
	ErrIncompatible = errors.New("incompatible agent resources")
	// ErrMixedRevocable means that a launch has both revocable and non-revocable resources of one name.
	ErrMixedRevocable = errors.New("both revocable and non-revocable")
	// ErrOverlap means that two tasks of a group, or a task and its executor, need the same port or the same member of a set.
	ErrOverlap = errors.New("ranges or sets overlap")
	// ErrExecutor means that an executor has less than MinExecutorCPUs or MinExecutorMem, or that the executor of a task group has no disk.
	ErrExecutor = errors.New("executor too small")
	// ErrLimit means that a launch has a limit that is not allowed, or a limit below its request.
	ErrLimit = errors.New("illegal limit")
	// ErrNotInUse means that UseTracker.Release was called without a matching Acquire.
	ErrNotInUse = errors.New("volume is not in use")
	// ErrMalformed means that the JSON text is not an operation.
	ErrMalformed = errors.New("malformed operation")
)

// citeMax bounds how much of a resource an error repeats, in bytes.
const citeMax = 400

// cite prints resources for an error, and cuts long ones.
func cite(r fmt.Stringer) string {
	s := r.String()
	if len(s) <= citeMax {
		return s
	}
	return strings.ToValidUTF8(s[:citeMax], "") + "…"
}

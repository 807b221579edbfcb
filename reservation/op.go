package reservation

import (
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// An Op is a [Reserve], [Unreserve], [Create], [Destroy] or [Resize]. Pass it as a value: a pointer is [ErrUnknownOp].
type Op interface{ isOp() }

var (
	_ Op = Reserve{}
	_ Op = Unreserve{}
	_ Op = Create{}
	_ Op = Destroy{}
	_ Op = Resize{}
)

// Reserve changes Source into Resources, with other reservations. If Source is empty, the operation adds
// the last reservation of Resources. That one must be dynamic. This reserves two cpus for the role db, as the principal ops:
//
//	reservation.Reserve{Resources: resource.MustParse("cpus(db):2", resource.DynamicBy("ops"))}
//
// A static reservation needs no operation. It is a part of the agent's resources: "cpus:4;cpus(db):8" is 12 cpus, 8 of them for db.
// It can be refined by a dynamic one. It cannot be unreserved or replaced through Source, because the agent would not start again.
//
// The reservation's principal must be the caller. Reservations with different principals or labels are not merged. Revocable resources cannot
// be reserved, because they can disappear. Nor can volumes, because they would lose their files; Mesos allows that.
type Reserve struct{ Resources, Source resource.Resources }

// Unreserve removes the last reservation of Resources. Write them as in [Reserve], with the same principal.
// A volume must be destroyed before its disk is unreserved, so that no files are lost by accident.
type Unreserve struct{ Resources resource.Resources }

// Create makes Volumes, which are persistent volumes, from reserved disk.
//
// The agent's own disk and a PATH disk can be divided into volumes of any size. A MOUNT disk can only become one volume as a whole. BLOCK and
// RAW disks have no volumes, because agents cannot mount them.
//
// The id names the volume's directory. So it must be a valid file name, and unique for the role on the agent. The container path must be
// relative and stay inside the sandbox, even through symbolic links.
type Create struct{ Volumes resource.Resources }

// Destroy makes persistent volumes plain reserved disk again.
type Destroy struct{ Volumes resource.Resources }

// Resize grows a volume by Grow or shrinks it by Shrink; exactly one is set.
//
// It never frees the whole volume. A volume that is shared or in use cannot be resized. You can use a resized volume only in a later offer,
// because the agent must confirm the change first.
type Resize struct {
	Volume resource.Resource  // as it is before
	Grow   resource.Resources // the disk to add: one entry, reserved as the volume is
	Shrink resource.Scalar    // how much to free, in thousandths of a MiB
}

func (Reserve) isOp()   {}
func (Unreserve) isOp() {}
func (Create) isOp()    {}
func (Destroy) isOp()   {}
func (Resize) isOp()    {}

// Name returns the name of op in the HTTP API, such as "RESERVE", and "UNKNOWN" for nil.
func Name(op Op) string {
	switch op := op.(type) {
	case Reserve:
		return "RESERVE"
	case Unreserve:
		return "UNRESERVE"
	case Create:
		return "CREATE"
	case Destroy:
		return "DESTROY"
	case Resize:
		if op.Grow.IsEmpty() {
			return "SHRINK_VOLUME"
		}
		return "GROW_VOLUME"
	}
	return "UNKNOWN"
}

// Unallocated returns op without the allocation roles of its resources. Only masters and frameworks use these roles; agents do not.
func Unallocated(op Op) Op {
	switch o := op.(type) {
	case Reserve:
		return Reserve{Resources: o.Resources.Unallocate(), Source: o.Source.Unallocate()}
	case Unreserve:
		return Unreserve{Resources: o.Resources.Unallocate()}
	case Create:
		return Create{Volumes: o.Volumes.Unallocate()}
	case Destroy:
		return Destroy{Volumes: o.Volumes.Unallocate()}
	case Resize:
		o.Volume.AllocationRole = ""
		o.Grow = o.Grow.Unallocate()
		return o
	}
	return op
}

// Context has the facts that [Apply] needs to check an operation: who applies it, and the volumes of the agent.
type Context struct {
	Operator      bool        // not a framework: resources carry no allocation role
	Principal     *string     // of the caller; nil: unknown, so that any is right
	Roles         []role.Name // of the framework; empty: just Role
	Role          role.Name   // of the offers: filled in where a resource names none; "" for operators
	SharedCapable bool        // the framework can handle shared volumes
	// Volumes has the agent's volumes that are not in the total: their ids are taken, too.
	Volumes resource.Resources
	// InUse reports whether a task or executor uses the volume; pass UseTracker.InUse. nil: no volume is in use.
	InUse func(owner role.Name, id string) bool
}

func (c Context) inUse(r resource.Resource) bool {
	return c.InUse != nil && c.InUse(r.Owner(), r.Disk.Persistence.ID)
}

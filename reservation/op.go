package reservation

import (
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// An Op is an operation on an agent's resources: a [Reserve], [Unreserve], [Create], [Destroy] or [Resize]. Pass it by value; a pointer to
// one is rejected with [ErrUnknownOp].
type Op interface{ isOp() }

var (
	_ Op = Reserve{}
	_ Op = Unreserve{}
	_ Op = Create{}
	_ Op = Destroy{}
	_ Op = Resize{}
)

// Reserve is the operation that dynamically reserves resources for a role. The reservation lasts until an [Unreserve], even if its
// framework ends. Resources describes the result. This reserves two CPUs for the role db, as the principal ops:
//
//	reservation.Reserve{Resources: resource.MustParse("cpus(db):2", resource.DynamicBy("ops"))}
//
// Normally Source is empty, and the operation adds the last reservation of Resources, which must be dynamic. To move reserved resources to
// another role in one step, set Source to the same resources with their current reservations.
//
// A static reservation needs no operation, because it is part of the agent's configuration: "cpus:4;cpus(db):8" is 12 CPUs, 8 of them for
// db. A dynamic reservation for a sub-role can refine it. It cannot be unreserved or replaced through Source, because the agent could then
// not restart.
//
// The reservation's principal must be the caller. Reservations with different principals or labels are not merged. Revocable resources
// cannot be reserved, because they can disappear. Nor can volumes, because they would lose their files; Mesos allows that.
type Reserve struct{ Resources, Source resource.Resources }

// Unreserve is the operation that undoes a [Reserve]: it removes the last reservation of Resources, which must be dynamic. Describe
// Resources as they are reserved now, with the principal and labels of that reservation.
//
// A volume must be destroyed before its disk is unreserved, so that no files are lost by accident.
type Unreserve struct{ Resources resource.Resources }

// Create is the operation that turns reserved disk into the persistent volumes in Volumes. The agent makes a directory for each. If the
// directory exists already, the volume gets its files: Create never deletes any, even if it fails.
//
// The agent's root disk and a PATH disk can be divided into volumes of any size; see [resource.SourceType]. The size counts for scheduling,
// but is not enforced. A MOUNT disk can only become one volume as a whole. BLOCK and RAW disks have no volumes, because agents cannot mount
// them.
//
// The id in [resource.Persistence] names the volume's directory. So it must be a valid file name, and unique for the role on the agent. The
// container path must be relative and stay inside the task's sandbox (its working directory), even through symbolic links.
//
// The size of a shared volume counts once for each role, so a parent can show less disk than its children together. Destroying such a
// volume rescinds the offers that contain it.
type Create struct{ Volumes resource.Resources }

// Destroy is the operation that deletes persistent volumes. The agent permanently deletes all their files; on a MOUNT disk, that is
// everything on the disk. The disk space stays reserved until an [Unreserve].
//
// A volume that a task or executor uses cannot be destroyed ([ErrInUse]).
type Destroy struct{ Volumes resource.Resources }

// Resize is the operation that grows or shrinks a persistent volume. Set exactly one of Grow and Shrink. It changes only the size that
// counts for scheduling, and deletes no files.
//
// A volume cannot shrink to 0. It cannot be resized if it is shared, in use, or on a MOUNT disk. You can use a resized volume only in a
// later offer, because the agent must confirm the change first.
type Resize struct {
	Volume resource.Resource  // the volume, with its current size
	Grow   resource.Resources // the space to add: one entry of the same disk, with the same reservations as the volume
	Shrink resource.Scalar    // the space to free, in thousandths of a MiB; it stays reserved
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

// Context describes who asks for an operation, and the state of the agent's volumes. [Apply] and [Pool] validate operations against it. It
// is unrelated to context.Context.
type Context struct {
	Operator      bool        // the caller is an operator, not a framework, so resources must have no allocation role
	Principal     *string     // the caller, whom new reservations and volumes must name; nil skips that check
	Roles         []role.Name // the framework's roles; if it is empty, only Role is checked
	Role          role.Name   // the offers' role, and the default allocation role of resources; "" for an operator
	SharedCapable bool        // the framework has the capability SharedResources, so it may create shared volumes
	// Volumes lists the agent's other volumes, which are not in the total. A new volume cannot reuse their ids either.
	Volumes resource.Resources
	// InUse reports whether a task or executor uses a volume, which then cannot be destroyed or resized. Pass UseTracker.InUse. If it is
	// nil, no volume is in use.
	InUse func(owner role.Name, id string) bool
}

func (c Context) inUse(r resource.Resource) bool {
	return c.InUse != nil && c.InUse(r.Owner(), r.Disk.Persistence.ID)
}

package msg

import (
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Operation is one step of an [Accept]. An ID asks for feedback on a resource operation. Launches have no ID.
type Operation struct {
	ID OperationID
	Do Action
}

// Tasks returns the tasks that o launches.
func (o Operation) Tasks() []TaskInfo {
	switch do := o.Do.(type) {
	case LaunchTasks:
		return do.Tasks
	case LaunchGroup:
		return do.Tasks
	}
	return nil
}

// An Action is [LaunchTasks], [LaunchGroup], [Change] or [Unsupported].
type Action interface{ isAction() }

// LaunchTasks launches tasks independently: an invalid one does not affect the others.
type LaunchTasks struct{ Tasks []TaskInfo }

// LaunchGroup launches tasks under one executor: all of them or none.
type LaunchGroup struct {
	Executor ExecutorInfo
	Tasks    []TaskInfo
}

// Change reserves or unreserves resources, or creates, destroys or resizes volumes.
type Change struct{ Op reservation.Op }

// Unsupported is an operation of Mesos that this master does not support, for example CREATE_DISK. The framework gets an error.
type Unsupported struct{ Name string }

func (Unsupported) isAction() {}
func (LaunchTasks) isAction() {}
func (LaunchGroup) isAction() {}
func (Change) isAction()      {}

// Launch returns an operation that launches tasks.
func Launch(tasks ...TaskInfo) Operation { return Operation{Do: LaunchTasks{Tasks: tasks}} }

// Reserve returns an operation that reserves r. The entries of r already have the new reservation as their last one.
func Reserve(r resource.Resources) Operation {
	return Operation{Do: Change{reservation.Reserve{Resources: r}}}
}

// Unreserve returns an operation that removes the last reservation from r. It fails if r has a volume, even after Destroy:
// name the plain disk instead, as framework.Release does.
func Unreserve(r resource.Resources) Operation {
	return Operation{Do: Change{reservation.Unreserve{Resources: r}}}
}

// Create returns an operation that creates persistent volumes.
func Create(volumes resource.Resources) Operation {
	return Operation{Do: Change{reservation.Create{Volumes: volumes}}}
}

// Destroy returns an operation that destroys persistent volumes and their data.
func Destroy(volumes resource.Resources) Operation {
	return Operation{Do: Change{reservation.Destroy{Volumes: volumes}}}
}

// HoldsVolume reports whether r has the persistent volume with this owner and id. Together they identify it on its agent.
func HoldsVolume(r resource.Resources, owner role.Name, id string) bool {
	for v := range r.PersistentVolumes().All() {
		if v.Owner() == owner && v.Disk.Persistence.ID == id {
			return true
		}
	}
	return false
}

package links

import (
	"reflect"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// messageBytes gives the result of valueBytes. For the messages of each task it needs no reflection. A test compares both ways.
func messageBytes(m msg.Message) int {
	switch m := m.(type) {
	case msg.Offers:
		return sizeOf[msg.Offers]() + offerBytes(m.Offers)
	case msg.Accept:
		return sizeOf[msg.Accept]() + textListBytes(m.Offers) + operationBytes(m.Operations)
	case msg.RunTasks:
		return sizeOf[msg.RunTasks]() + len(m.Role) + frameworkBytes(&m.Framework) + executorBytes(&m.Executor) + taskBytes(m.Tasks)
	case msg.LaunchOnExecutor:
		return sizeOf[msg.LaunchOnExecutor]() + taskBytes(m.Tasks)
	case msg.ExecutorUpdate:
		return sizeOf[msg.ExecutorUpdate]() + statusBytes(&m.Status)
	case msg.StatusUpdate:
		return sizeOf[msg.StatusUpdate]() + len(m.Framework) + statusBytes(&m.Status)
	case msg.Update:
		return sizeOf[msg.Update]() + statusBytes(&m.Status)
	}
	return valueBytes(reflect.ValueOf(m))
}

func sizeOf[T any]() int { return int(reflect.TypeFor[T]().Size()) }

// The functions below give the result of indirectBytes.

// rareBytes is for a field that is mostly nil.
func rareBytes[T any](field T, isNil bool) int {
	if isNil {
		return 0
	}
	return indirectBytes(reflect.ValueOf(field))
}

func textListBytes[T ~string](list []T) (sum int) {
	for _, text := range list {
		sum += sizeOf[T]() + len(text)
	}
	return sum
}

func labelBytes(labels []resource.Label) (sum int) {
	for _, label := range labels {
		sum += sizeOf[resource.Label]() + len(label.Key)
		if label.Value != nil {
			sum += sizeOf[string]() + len(*label.Value)
		}
	}
	return sum
}

func offerBytes(offers []msg.Offer) (sum int) {
	for i := range offers {
		o := &offers[i]
		sum += sizeOf[msg.Offer]() + 2*hiddenBytes // resources and attributes
		sum += len(o.ID) + len(o.Framework) + len(o.Role) + len(o.Agent)
		sum += len(o.Hostname) + len(o.IP) + len(o.Domain.Region) + len(o.Domain.Zone)
		sum += textListBytes(o.Executors) + textListBytes(o.BusyVolumes)
	}
	return sum
}

func operationBytes(operations []msg.Operation) (sum int) {
	for _, op := range operations {
		sum += sizeOf[msg.Operation]() + len(op.ID)
		if launch, isLaunch := op.Do.(msg.LaunchTasks); isLaunch {
			sum += sizeOf[msg.LaunchTasks]() + taskBytes(launch.Tasks)
		} else {
			sum += valueBytes(reflect.ValueOf(op.Do))
		}
	}
	return sum
}

func taskBytes(tasks []msg.TaskInfo) (sum int) {
	for i := range tasks {
		t := &tasks[i]
		sum += sizeOf[msg.TaskInfo]() + 2*hiddenBytes // resources and limits
		sum += len(t.ID) + len(t.Name) + len(t.Agent) + len(t.Container) + len(t.Discovery)
		sum += len(t.Data) + labelBytes(t.Labels) + textListBytes(t.Unlimited)

		sum += rareBytes(t.Command, t.Command == nil)
		sum += rareBytes(t.Check, t.Check == nil)
		sum += rareBytes(t.HealthCheck, t.HealthCheck == nil)
		if t.Executor != nil {
			sum += sizeOf[msg.ExecutorInfo]() + executorBytes(t.Executor)
		}
	}
	return sum
}

func executorBytes(e *msg.ExecutorInfo) int {
	sum := hiddenBytes // resources
	sum += len(e.ID) + len(e.Framework) + len(e.Name) + len(e.Container) + len(e.Discovery)
	sum += len(e.Data) + labelBytes(e.Labels)
	sum += rareBytes(e.Command, e.Command == nil)
	return sum
}

func frameworkBytes(f *msg.FrameworkInfo) int {
	sum := len(f.ID) + len(f.Name) + len(f.User) + len(f.Principal) + len(f.Hostname) + len(f.WebUIURL)
	sum += textListBytes(f.Roles) + labelBytes(f.Labels)
	sum += rareBytes(f.MinAllocatable, f.MinAllocatable == nil)
	sum += rareBytes(f.Constraints, f.Constraints == nil)
	return sum
}

func statusBytes(s *msg.TaskStatus) int {
	sum := hiddenBytes // the limitation
	sum += len(s.Task) + len(s.Reason) + len(s.Message) + len(s.Agent) + len(s.Executor) + len(s.Container)
	sum += len(s.Data) + labelBytes(s.Labels)

	sum += rareBytes(s.Healthy, s.Healthy == nil)
	sum += rareBytes(s.Check, s.Check == nil)
	sum += rareBytes(s.Networks, s.Networks == nil)
	return sum
}

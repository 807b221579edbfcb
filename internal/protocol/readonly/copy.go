package readonly

import (
	"bytes"
	"reflect"
	"slices"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// Copy returns a value that shares no changeable memory with v. Private fields are shared: in messages, only immutable
// values such as resources have them.
func Copy[T any](v T) T {
	detach(reflect.ValueOf(&v).Elem())
	return v
}

// detach replaces all that v refers to by copies.
func detach(v reflect.Value) {
	if !v.CanSet() || v.IsZero() {
		return
	}

	switch v.Kind() {
	case reflect.Pointer:
		v.Set(copyOf(v.Elem()).Addr())
	case reflect.Interface:
		v.Set(copyOf(v.Elem()))
	case reflect.Struct:
		for i := range v.NumField() {
			detach(v.Field(i))
		}
	case reflect.Slice:
		detachList(v)
	case reflect.Map:
		own := reflect.MakeMapWithSize(v.Type(), v.Len())
		for key, value := range v.Seq2() { // any order: it fills a map
			own.SetMapIndex(key, copyOf(value))
		}
		v.Set(own)
	}
}

func detachList(v reflect.Value) {
	own := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
	reflect.Copy(own, v)
	v.Set(own)

	if v.Type().Elem().Kind() == reflect.Uint8 {
		return
	}
	for i := range v.Len() {
		detach(v.Index(i))
	}
}

// copyOf returns an addressable copy of v.
func copyOf(v reflect.Value) reflect.Value {
	own := reflect.New(v.Type()).Elem()
	own.Set(v)
	detach(own)
	return own
}

// CopyMessage is like [Copy], but faster for the messages that a scheduler sends for each task.
func CopyMessage(m msg.Message) msg.Message {
	switch body := m.(type) {
	case msg.Acknowledge: // it refers to nothing
		return m
	case msg.Accept:
		body.Offers = slices.Clone(body.Offers)
		body.Operations = copyEach(body.Operations, copyOperation)
		return body
	}
	return Copy(m)
}

func copyOperation(op msg.Operation) msg.Operation {
	launch, isLaunch := op.Do.(msg.LaunchTasks)
	if !isLaunch {
		return Copy(op)
	}

	op.Do = msg.LaunchTasks{Tasks: copyEach(launch.Tasks, CopyTask)}
	return op
}

// CopyTask is like [Copy], but faster.
func CopyTask(t msg.TaskInfo) msg.TaskInfo {
	t.Data = bytes.Clone(t.Data)
	t.Labels = copyLabels(t.Labels)
	t.Unlimited = slices.Clone(t.Unlimited)
	t.Command = copyRare(t.Command)
	t.Check = copyRare(t.Check)
	t.HealthCheck = copyRare(t.HealthCheck)

	if t.Executor != nil {
		e := *t.Executor
		e.Data = bytes.Clone(e.Data)
		e.Labels = copyLabels(e.Labels)
		e.Command = copyRare(e.Command)
		t.Executor = &e
	}
	return t
}

// CopyStatus is like [Copy], but faster.
func CopyStatus(s msg.TaskStatus) msg.TaskStatus {
	s.Data = bytes.Clone(s.Data)
	s.Labels = copyLabels(s.Labels)
	s.Networks = copyEach(s.Networks, Copy)
	s.Healthy = copyRare(s.Healthy)
	s.Check = copyRare(s.Check)
	return s
}

func copyLabels(labels []resource.Label) []resource.Label {
	labels = slices.Clone(labels)
	values := make([]string, len(labels))
	for i, l := range labels {
		if l.Value != nil {
			values[i] = *l.Value
			labels[i].Value = &values[i]
		}
	}
	return labels
}

// copyRare copies a field that is mostly nil.
func copyRare[T any](field *T) *T {
	if field == nil {
		return nil
	}
	return Copy(field)
}

func copyEach[T any](list []T, copyOne func(T) T) []T {
	list = slices.Clone(list)
	for i := range list {
		list[i] = copyOne(list[i])
	}
	return list
}

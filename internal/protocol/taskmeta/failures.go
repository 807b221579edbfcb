package taskmeta

import (
	"errors"

	"github.com/proffer-go/proffer/resource"
)

// These labels are in the last status of a function's task, and say how it has failed.
const (
	// PanicLabel says that the function has panicked, or has ended its goroutine.
	PanicLabel = "proffer/panic"
	// InputLabel says that the input could not be decoded.
	InputLabel = "proffer/bad-input"
	// KindLabel has the text of a proffer.Error. A status may have several.
	KindLabel = "proffer/error"
)

// Package proffer exports and explains these.
var (
	ErrPanic = errors.New("proffer: the function has panicked")
	ErrInput = errors.New("proffer: the worker cannot decode the input")
)

// A Failure is an error of a host.Func that adds labels to the task's last status.
type Failure struct {
	Cause  error
	Labels []resource.Label
}

func (f *Failure) Error() string { return f.Cause.Error() }

// ErrorsOf turns the labels of a last status into errors. newKind makes one for the value of a KindLabel.
func ErrorsOf(labels []resource.Label, newKind func(string) error) []error {
	var found []error
	for _, l := range labels {
		switch {
		case l.Key == PanicLabel:
			found = append(found, ErrPanic)
		case l.Key == InputLabel:
			found = append(found, ErrInput)
		case l.Key == KindLabel && l.Value != nil:
			found = append(found, newKind(*l.Value))
		}
	}
	return found
}

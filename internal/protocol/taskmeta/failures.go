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

// ErrorKind is the value of a KindLabel. Users know it as proffer.Error.
type ErrorKind string

// Error returns e as it was declared.
func (e ErrorKind) Error() string { return string(e) }

// As always returns false, so it changes no result of [errors.As]. With it, a worker finds each kind in a list that hides its members.
func (e ErrorKind) As(target any) bool {
	if found, ok := target.(interface{ AddKind(ErrorKind) }); ok {
		found.AddKind(e)
	}
	return false
}

// ErrorsOf turns the labels of a last status into errors.
func ErrorsOf(labels []resource.Label) []error {
	var found []error
	for _, l := range labels {
		switch {
		case l.Key == PanicLabel:
			found = append(found, ErrPanic)
		case l.Key == InputLabel:
			found = append(found, ErrInput)
		case l.Key == KindLabel && l.Value != nil:
			found = append(found, ErrorKind(*l.Value))
		}
	}
	return found
}

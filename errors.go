package proffer

import (
	"slices"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/protocol/wiring"
	"github.com/proffer-go/proffer/resource"
)

// An Error is a kind of failure that travels from the function of a [Func] to its caller, also to another process. Declare it once, for
// callers and agents:
//
//	const ErrNotFound proffer.Error = "not found"
//
// If the function returns an Error, or wraps some, then [errors.Is] and [errors.As] find them in the error of [Func.Do]. Two with the
// same text are the same kind. The first 16 different ones travel, if each is UTF-8 of at most 256 bytes. A worker of a release without
// Error sends none.
//
// Of any other error only the text arrives. So [context.DeadlineExceeded] always means the caller's own deadline.
type Error string

// Error returns e as it was declared.
func (e Error) Error() string { return string(e) }

// The error of [Func.Do] wraps one of these if the function has not returned at all. They are no [Error], so they do not travel on if a
// function returns the error of its own call.
var (
	// ErrPanic means that the function has panicked, or has called runtime.Goexit. The worker logs the stack.
	ErrPanic = taskmeta.ErrPanic

	// ErrInput means that the worker could not decode the input, and has not called the function. Usually caller and worker have declared
	// the [Func] with different types.
	ErrInput = taskmeta.ErrInput
)

const (
	maxKinds     = 16
	maxKindBytes = 256
)

func init() {
	wiring.NewKind = func(text string) error { return Error(text) }
}

// inputFailure returns the error of a task whose input cannot be decoded.
func inputFailure(err error) error {
	return &taskmeta.Failure{Cause: err, Labels: []resource.Label{taskmeta.Mark(taskmeta.InputLabel)}}
}

// functionFailure returns the error of a task whose function has returned err.
func functionFailure(err error) error {
	failure := &taskmeta.Failure{Cause: err}
	for _, kind := range appendKinds(nil, err) {
		failure.Labels = append(failure.Labels, resource.Label{Key: taskmeta.KindLabel, Value: new(string(kind))})
	}
	return failure
}

// appendKinds appends each new Error in the tree of err that can travel, in the order of errors.As.
func appendKinds(kinds []Error, err error) []Error {
	switch err := err.(type) {
	case Error:
		canTravel := len(err) <= maxKindBytes && utf8.ValidString(string(err))
		if canTravel && len(kinds) < maxKinds && !slices.Contains(kinds, err) {
			return append(kinds, err)
		}

	case interface{ Unwrap() error }:
		return appendKinds(kinds, err.Unwrap())

	case interface{ Unwrap() []error }:
		for _, wrapped := range err.Unwrap() {
			kinds = appendKinds(kinds, wrapped)
		}
	}
	return kinds
}

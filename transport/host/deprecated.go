package host

import "github.com/proffer-go/proffer/transport"

// What is an [Event].
//
// Deprecated: use Event.
type What = Event

// Told is a [StreamItem].
//
// Deprecated: use StreamItem.
type Told = StreamItem

// Adopter is an [AdoptingLauncher].
//
// Deprecated: use AdoptingLauncher.
type Adopter = AdoptingLauncher

// Local is a [FunctionLauncher].
//
// Deprecated: use FunctionLauncher.
type Local = FunctionLauncher

// NewLocal is [NewFunctionLauncher].
//
// Deprecated: use NewFunctionLauncher.
func NewLocal(tr transport.Transport, ex Executors, opts ...Option) *Local {
	return NewFunctionLauncher(tr, ex, opts...)
}

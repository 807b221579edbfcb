// Package resource parses resources from text and JSON into immutable collections, and computes with them.
//
// Equal inputs give equal outputs, byte for byte: the package has no clock, lock, goroutine or global state (docs/resources.md).
//
// # Memory
//
// Every value of this package is immutable, and any number of goroutines may read it. Constructors copy their
// arguments. Accessors and iterators return slices and pointers that belong to the collection, above all inside a
// Resource: only read them, or change a copy from Resource.Clone. The exception is Sum, a mutable accumulator for one
// goroutine.
//
// # Units
//
// A Scalar counts thousandths: of a core for cpus, of a MiB for mem and disk, of a device for gpus.
package resource

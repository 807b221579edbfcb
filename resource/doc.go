// Package resource describes what your machines have and your jobs need. It parses resources from text and JSON into immutable
// collections, and computes with them.
//
// Start from [Parse] or [MustParse], which read a text such as "cpus:4;mem:1024" into [Resources]. [FromAmounts] makes them from
// numbers. [ParseAttributes] reads the [Attributes] of a machine. [Quantities] and [Limits] are plain amounts by name, as in a quota.
// [docs/resources.md] has the syntax and the rules.
//
// Equal inputs give equal outputs, byte for byte: the package has no clock, lock, goroutine or global state.
//
// # Memory
//
// Every value of this package is immutable, and any number of goroutines may read it. Constructors copy their arguments. Accessors and
// iterators return slices and pointers that belong to the collection, above all inside a [Resource]: only read them, or change a copy from
// [Resource.Clone]. The exception is [Sum], a mutable accumulator for one goroutine.
//
// # Units
//
// A [Scalar] counts thousandths: of a core for cpus, of a MiB for mem and disk, of a device for gpus.
//
// [docs/resources.md]: https://github.com/proffer-go/proffer/blob/main/docs/resources.md
package resource

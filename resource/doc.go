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
// # Differences from Mesos
//
// Proffer refuses input that Mesos would guess at, drop, or check only when a task starts:
//
//   - invalid JSON, a space inside a number, and texts such as [1-2-3], {a,,b} and cpus::1;
//   - wrong units, amounts above [MaxScalar], and names with invisible characters;
//   - volumes, revocable resources and dynamic reservations in an agent's configuration;
//   - unknown or repeated keys in JSON that people write, and contradictions between its old and new fields.
//
// [Resources.Sub] fails if resources are missing, where Mesos subtracts as much as possible. [Resources.Contains] counts equal disks, which
// Mesos does not. The order of entries does not depend on how a value was built. The text of an attribute loses only its leading and trailing
// spaces, where Mesos removes all spaces.
//
// [docs/resources.md]: https://github.com/proffer-go/proffer/blob/main/docs/resources.md
package resource

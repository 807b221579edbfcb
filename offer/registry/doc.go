// Package registry defines how a master stores what it must not forget; you need it only to write your own store. It converts records to
// keys and values for a [Store], and back.
//
// A registry is a key-value store with one revision. A [Commit] is a set of puts and deletes. It succeeds as a whole if the store is at the
// revision that the commit names, and otherwise changes nothing. So if a new leader has written, the old one cannot write any more: it is
// fenced ([docs/failures.md §7]). Frameworks, tasks, executors, offers and filters are not stored, because agents and frameworks report
// them again.
//
// This package itself uses no file and no socket. [Memory] is a Store in memory. Package
// [github.com/proffer-go/proffer/offer/registry/filestore] has a Store in a directory, and package
// [github.com/proffer-go/proffer/offer/registry/registrytest] tests any Store. Equal records give equal bytes.
//
// Neither a Store nor its users may change the keys and values of an [Op].
//
// [docs/failures.md §7]: https://github.com/proffer-go/proffer/blob/main/docs/failures.md#7-masters
package registry
